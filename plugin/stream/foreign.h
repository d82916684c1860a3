/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Identifies other protocols on Kafka ports and passes TLS to Wireshark's TLS dissector. */
#ifndef KAFKA_STREAM_FOREIGN_H
#define KAFKA_STREAM_FOREIGN_H

#include "compat.h"

/* Returns a static description of the protocol whose signature `bytes` starts with, or NULL if there is none. */
const char *kafka_foreign_protocol(const uint8_t *bytes, size_t length);

/*
 * Like kafka_foreign_protocol(), but returns "text" for any other printable text. Use only where a message should
 * start, since message bodies may contain text.
 */
const char *kafka_foreign_protocol_or_text(const uint8_t *bytes, size_t length);

/* Requests reassembly of all of `tvb` with the next segment. Returns false if reassembly is not possible. */
bool kafka_request_next_segment(tvbuff_t *tvb, packet_info *pinfo);

/*
 * If `tvb` starts with a TLS record and the connection is not known to be plaintext Kafka, assigns the connection to
 * the TLS dissector from `first_frame` onward, with Kafka as its application protocol. Requests more data if the record
 * header is incomplete. Returns the number of bytes consumed, or 0 if the bytes are not TLS.
 */
int kafka_try_tls(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data, uint32_t first_frame);

/* Call once, during handoff. `stream` is the dissector for decrypted data. */
void kafka_foreign_handoff(dissector_handle_t stream);

#endif
