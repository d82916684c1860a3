/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds skipped offsets: those that a consumer jumped over, and that no member of its group can have fetched. It
 * compares fetch offsets with the ends of batches, so compaction, markers and aborted records leave no holes.
 */
#ifndef KAFKA_HISTORY_FETCH_SKIPS_H
#define KAFKA_HISTORY_FETCH_SKIPS_H

#include "history/decoded.h"

/* A member begins to fetch within this time. If it is first seen later, it may have used another leader so far. */
#define KAFKA_MAX_START_DELAY (10000 * KAFKA_MILLISECOND)

/* The skipped offsets just below a fetch offset. */
struct kafka_skip {
    int64_t count;
    const struct kafka_group *group;   /* NULL if unknown */
    struct kafka_frame_time no_commit; /* the OffsetFetch response that had no offset; otherwise frame 0 */
    bool wants_latest;                 /* the client then asked ListOffsets for the latest offset */
    bool is_unknown;                   /* `count` is 0, because the offsets may have been fetched outside the capture */
    /* For kafka_skips_count_late(), if `count` is 0 because the topic had no name: */
    const struct kafka_client *client;
    const struct kafka_exchange *exchange;
    int64_t offset;
    int64_t log_start;
};

/* Tracks an OffsetFetch response or a ListOffsets request. */
void kafka_skips_track_lookup(const struct kafka_decoded *message);

/*
 * Tracks a partition of a consumer's Fetch response. `offset` is the fetch offset, and `next` follows the last batch;
 * each is -1 if unknown. Returns the skip, which lives as long as the history, or NULL.
 */
const struct kafka_skip *kafka_skips_track_fetch(const struct kafka_decoded *response, const struct kafka_item *item,
                                                 int64_t offset, int64_t next);

/* Returns the offsets skipped from an expired commit that was looked up under a name which the fetch did not have yet.
 */
int64_t kafka_skips_count_late(const struct kafka_model *model, const struct kafka_skip *skip,
                               const struct kafka_partition *partition);

#endif
