/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks sequence gaps in a direction, which retransmitted or out-of-order segments may fill later. */
#ifndef KAFKA_STREAM_GAPS_H
#define KAFKA_STREAM_GAPS_H

#include "compat.h"

#include "stream/call.h"

/* Returns the open gap that starts at the call's first byte, or NULL. */
struct kafka_gap *kafka_gap_find(const struct kafka_call *call);

/* Records a gap that ends at the call's first byte. Only the latest KAFKA_MAX_GAPS gaps are remembered. */
void kafka_gap_open(const struct kafka_call *call);

/*
 * Switches the call to a temporary direction state for filling `gap`, since the real state is already past it. If the
 * call reaches the end of the gap, appends any saved message tail, replacing call->tvb and call->data.
 */
void kafka_gap_enter(struct kafka_call *call, struct kafka_gap *gap);

/* In later passes, appends the message tail that kafka_gap_enter() appended to this call, if any. */
void kafka_gap_replay(struct kafka_call *call);

/*
 * Finishes a first-pass call, shrinking or closing the gap that it filled, if any. `offset` is where more data was
 * requested, or call->length.
 */
void kafka_gap_leave(struct kafka_call *call, size_t offset);

#endif
