/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the bytes that the capture dropped (drops_state.h). */
#ifndef KAFKA_NET_TRACK_DROPS_H
#define KAFKA_NET_TRACK_DROPS_H

#include "net/connections.h"

/*
 * Records the bytes of a flow that an ACK at `now` covers, but that are not in the capture. They arrived, so the
 * capture dropped them. Call before the stream offset `acknowledged` is applied to the flow.
 */
void kafka_drops_track(const struct kafka_tcp_flow *flow, const struct kafka_frame_time *now, int64_t acknowledged);

/* Copies the newer drops of `other`. Returns whether `drops` changed. */
bool kafka_drops_merge(struct kafka_drops *drops, const struct kafka_drops *other);

/* Returns the frame of the latest drop, according to the packets so far, or 0. */
uint32_t kafka_drops_frame(const struct kafka_drops *drops);

/* Returns the latest frame after a pause or a drop, in which the capture may have stopped; or 0. */
static inline uint32_t kafka_tcp_resumed_frame(const struct kafka_tcp_connections *all)
{
    return MAX(all->pause_frame, kafka_drops_frame(&all->drops));
}

#endif
