/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds segments that were captured twice with different bytes. The receiver drops a damaged segment and its sender
 * retransmits it, but reassembly has used the first copy by then. TCP checksums cannot show which copy is right,
 * because offloading makes them wrong in many captures.
 */
#ifndef KAFKA_NET_TRACK_CONFLICTS_H
#define KAFKA_NET_TRACK_CONFLICTS_H

#include "net/connections.h"

/* Compares a segment that kafka_tcp_track() has just seen with the recent ones, and updates tcp->conflict_frame. */
void kafka_conflicts_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment);

/* Returns whether a segment in or before `frame` differs from another copy. `tcp` may be NULL. */
static inline bool kafka_has_conflict(const struct kafka_tcp *tcp, uint32_t frame)
{
    return tcp != NULL && tcp->conflict_frame != 0 && tcp->conflict_frame <= frame;
}

#endif
