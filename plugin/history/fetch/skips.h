/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows the positions of consumers, and finds their jumps. Offsets are skipped if a consumer jumped over them, and no
 * member of its group can have fetched them. Fetch offsets are compared with the ends of batches, so compaction,
 * markers and aborted records leave no holes. The tables and the offset-reset finding both count from these jumps.
 */
#ifndef KAFKA_HISTORY_FETCH_SKIPS_H
#define KAFKA_HISTORY_FETCH_SKIPS_H

#include "history/fetch/jump.h"

/* Tracks an OffsetFetch response or a ListOffsets request. */
void kafka_skips_track_lookup(const struct kafka_decoded *message);

/* Tracks a partition in the response to a commit by the sender's group. */
void kafka_skips_track_commit(const struct kafka_decoded *response, const struct kafka_partition *partition);

/*
 * Tracks a partition of a consumer's Fetch response. `offset` is the fetch offset, and `next` follows the last batch;
 * each is -1 if unknown. Returns the jump, which lives as long as the history, or NULL.
 */
const struct kafka_jump *kafka_skips_track_fetch(const struct kafka_decoded *response, const struct kafka_item *item,
                                                 int64_t offset, int64_t next);

/* Returns a copy of the jump. A provisional one is judged by what the capture has shown so far. */
struct kafka_jump kafka_jump_resolve(const struct kafka_model *model, const struct kafka_jump *jump);

#endif
