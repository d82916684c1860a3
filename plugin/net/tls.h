/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Follows the TLS records of a connection to find alerts and failed handshakes (RFC 5246, RFC 8446). Needs no keys. */
#ifndef KAFKA_NET_TLS_H
#define KAFKA_NET_TLS_H

#include "net/connections.h"

/* Reads the records in a segment for which kafka_tcp_track() has just returned `flow`. */
void kafka_tls_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment);

/* How TCP passes a segment to TLS (host/tls_order.h). */
enum kafka_tls_ordering {
    KAFKA_TLS_UNORDERED, /* as it was captured */
    KAFKA_TLS_ORDERED,   /* once the earlier bytes have been captured */
    KAFKA_TLS_GATED,     /* likewise, and once the peer's hello has been passed on */
};

/* Updates flow->tls.order for the latest segment, whose frame it must already have. */
void kafka_tls_track_order(struct kafka_tcp_flow *flow, enum kafka_tls_ordering ordering);

/* Completes the tracking of any segment after Wireshark has dissected, and possibly decrypted, it. */
void kafka_tls_end_segment(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment);

/* Names a failure like an error code, e.g. "TLS_UNKNOWN_CA". The string is static or allocated in `scope`. */
const char *kafka_tls_failure_name(wmem_allocator_t *scope, const struct kafka_tls_failure *failure);

#endif
