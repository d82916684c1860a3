/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Applies the segments of the first pass, and the ICMP errors about them, to their connections. */
#ifndef KAFKA_NET_TRACK_TRACK_H
#define KAFKA_NET_TRACK_TRACK_H

#include "net/connections.h"

/* Tracks a segment and returns its sender's flow. */
struct kafka_tcp_flow *kafka_tcp_track(struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment);

/* Records an ICMP error that quotes a sequence number of the flow. Ignores it unless the flow has sent that number. */
void kafka_tcp_track_icmp(struct kafka_tcp_flow *flow, uint32_t sequence, const struct kafka_icmp *error);

#endif
