/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Follows the TLS records of a connection to find alerts and failed handshakes (RFC 5246, RFC 8446). Needs no keys. */
#ifndef KAFKA_NET_TLS_H
#define KAFKA_NET_TLS_H

#include "net/connections.h"

/* Reads the records in a segment for which kafka_tcp_track() has just returned `flow`. */
void kafka_tls_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment);

/*
 * Completes the tracking of any segment after Wireshark has dissected it. `is_decrypted` is true if a record was
 * decrypted. `alert` is the first plaintext of KAFKA_TLS_ALERT_SIZE bytes, or NULL. First pass only.
 */
void kafka_tls_end_segment(struct kafka_tcp_flow *flow, const struct kafka_frame_time *now, bool is_decrypted,
                           const uint8_t *alert);

/* Names a failure like an error code, e.g. "TLS_UNKNOWN_CA". The string is static or allocated in `scope`. */
const char *kafka_tls_failure_name(wmem_allocator_t *scope, const struct kafka_tls_failure *failure);

#endif
