/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks Fetch responses: high watermarks, fetch offsets, records of internal topics,
 * transaction markers and session state.
 */
#ifndef KAFKA_HISTORY_FETCH_RESPONSE_H
#define KAFKA_HISTORY_FETCH_RESPONSE_H

#include "history/exchange_state.h"
#include "history/fetch/skips.h"

/* The offset at which one partition of a Fetch response was requested. */
struct kafka_fetch_position {
    size_t offset; /* byte offset of the records field in the PDU */
    int64_t fetch_offset;
    const struct kafka_jump *jump; /* or NULL */
};

/* Returns the fetch offset for the records field at byte `offset` of the PDU, or -1 if unknown. `state` may be NULL. */
int64_t kafka_fetch_offset_find(const struct kafka_exchange_state *state, size_t offset);

struct kafka_fetch_lag {
    int64_t lag;            /* offsets up to the high watermark; -1 if unknown, or if the position is beyond it */
    bool exceeds_watermark; /* there are records at or after the high watermark, as a follower may receive */
};

/*
 * Computes the fetch lag in one partition of a Fetch response. `records` covers the record set, and `offset` is the
 * byte offset of its field in the PDU. `state` may be NULL, and `high_watermark` negative if it is unknown.
 */
struct kafka_fetch_lag kafka_fetch_lag_find(const struct kafka_exchange_state *state, struct kafka_cursor records,
                                            size_t offset, int64_t high_watermark);

/* Tracks a Fetch response and sets *wait if the broker may have waited for data. First pass only. */
void kafka_track_fetch_response(const struct kafka_decoded *message, struct kafka_wait *wait);

#endif
