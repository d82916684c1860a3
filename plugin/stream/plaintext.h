/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Dissects the segments of a plaintext connection. The first pass reassembles them (net/reassembly.h) and shows each
 * message in the packet that completes it. Later passes show the PDUs that were stored for the packet.
 */
#ifndef KAFKA_STREAM_PLAINTEXT_H
#define KAFKA_STREAM_PLAINTEXT_H

#include "compat.h"

#include "stream/call.h"

/* Dissects a call that has sequence numbers. Returns false if its connection is not recognized as Kafka. */
bool kafka_plaintext_dissect(struct kafka_call *segment);

/* Buffers the current segment of a client's `flow` without showing it or claiming its connection. First pass only. */
void kafka_plaintext_hold(tvbuff_t *payload, packet_info *pinfo, struct kafka_tcp_flow *flow);

#endif
