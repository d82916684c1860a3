/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Bytes that were acknowledged but are not in the capture. A tap may deliver an ACK before its data, so a drop counts
 * only as long as its bytes are missing. Maintained by track/drops.h.
 */
#ifndef KAFKA_NET_DROPS_STATE_H
#define KAFKA_NET_DROPS_STATE_H

#include "net/periods.h"
#include "net/ranges.h"

struct kafka_tcp_flow;

struct kafka_drop {
    const struct kafka_tcp_flow *flow;
    struct kafka_tcp_span span;
    struct kafka_frame_time at; /* of the ACK */
};

/* Must be zero-initialized. */
struct kafka_drops {
    struct kafka_drop *recent; /* oldest first; lives as long as the flows */
    uint16_t count;
    uint16_t capacity;
    uint32_t final_frame; /* the latest loss that no later packet can undo, or 0 */
};

#endif
