/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Infers from the first bytes of segments what a TCP connection carries, and which side is the client. */
#ifndef KAFKA_NET_TRACK_CONTENT_H
#define KAFKA_NET_TRACK_CONTENT_H

#include "net/connections.h"

/* Tracks a segment with new data at stream offset `start`, after it was counted in its flow and connection. */
void kafka_content_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t start);

#endif
