/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recognizes a connection that was captured before and after address translation, which changes addresses and ports
 * but not sequence numbers. The leg that is nearest to the client is the original. The others are copies: they have
 * their own record, so that they can be decoded, but are not in the list of connections.
 */
#ifndef KAFKA_NET_COPIES_H
#define KAFKA_NET_COPIES_H

#include "net/connections.h"

/*
 * Links the flow's connection to another one that had the same segment. Either of the two may become the copy. Call
 * after kafka_tcp_track(). Takes amortized constant time.
 */
void kafka_copies_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment);

/* Returns the same direction of the original connection, which is `leg` itself unless that is a copy. */
struct kafka_tcp_flow *kafka_tcp_original(const struct kafka_tcp_flow *leg);

/* Returns whether a connection is a copy. `tcp` may be NULL. */
static inline bool kafka_tcp_is_copy(const struct kafka_tcp *tcp)
{
    return tcp != NULL && tcp->flows[0].leg.original != NULL;
}

#endif
