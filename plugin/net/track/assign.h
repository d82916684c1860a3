/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Assigns each segment to a connection. */
#ifndef KAFKA_NET_TRACK_ASSIGN_H
#define KAFKA_NET_TRACK_ASSIGN_H

#include "net/connections.h"

/* Number of connections that this process has tracked, for tests. */
extern uint64_t kafka_tracked_connections;

/*
 * Returns the flow that a segment belongs to, and adds a connection if necessary. The two directions of a redirected
 * connection form one record, although they name different servers.
 */
struct kafka_tcp_flow *kafka_tcp_ensure_flow(struct kafka_tcp_connections *all,
                                             const struct kafka_tcp_segment *segment);

/* Returns whether a segment with new endpoints is the missing direction of a redirected connection. */
bool kafka_tcp_completes_connection(const struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment);

/* Returns whether a sequence number is too far from those of the flow for reordering to explain it. */
bool kafka_tcp_is_distant(const struct kafka_tcp_flow *flow, uint32_t sequence);

#endif
