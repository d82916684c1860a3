/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Bytes that were acknowledged but are not in the capture. A tap may deliver an ACK before its data, so a drop counts
 * only as long as its bytes are missing.
 */
#ifndef KAFKA_NET_DROPS_H
#define KAFKA_NET_DROPS_H

#include <stdbool.h>

#include "net/periods.h"
#include "net/ranges.h"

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

/* Appends a copy of `drop`. To bound time and memory, the oldest drops become final. */
void kafka_drops_add(struct kafka_drops *drops, const struct kafka_drop *drop);

/* Adds what is newer in `other`. Returns whether there was anything. */
bool kafka_drops_merge(struct kafka_drops *drops, const struct kafka_drops *other);

/* Returns the frame of the latest drop, according to the packets so far, or 0. */
uint32_t kafka_drops_frame(const struct kafka_drops *drops);

#endif
