/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Computes the lag of committed offsets from the last high watermark seen for each partition. */
#ifndef KAFKA_HISTORY_FETCH_LAG_H
#define KAFKA_HISTORY_FETCH_LAG_H

#include <wsutil/wmem/wmem.h>

#include "history/topics.h"
#include "wire/body.h"

/* The high watermarks of all partitions. */
struct kafka_watermarks;

/* Allocates empty state that lives as long as `scope`. Borrows `topics`. */
struct kafka_watermarks *kafka_watermarks_new(wmem_allocator_t *scope, struct kafka_topics *topics);

/*
 * Records a partition's high watermark. `fetched` is the topic as the response identifies it, and `key` has its current
 * name. Returns the frame of the previous update, or 0. First pass only.
 */
uint32_t kafka_watermarks_update(struct kafka_watermarks *watermarks, const struct kafka_topic_partition *key,
                                 const struct kafka_topic_ref *fetched, int64_t offset, uint32_t frame);

/* The distance from a committed offset to the high watermark. */
struct kafka_commit_lag {
    int64_t lag;                        /* never negative */
    const struct kafka_topic *topic_id; /* the ID under which the high watermark was fetched, or NULL */
    uint32_t frame;                     /* frame that reported the high watermark; 0 if the lag is unknown */
    struct kafka_topic_partition topic_partition;
    int64_t offset; /* the offset to commit */
};

/*
 * Returns a struct kafka_commit_lag for each offset in an OffsetCommit or TxnOffsetCommit request, in wire order, or
 * NULL if it has no offsets. First pass only.
 */
wmem_array_t *kafka_watermarks_track_commit(const struct kafka_watermarks *watermarks, const struct kafka_body *body);

/* Returns whether the lag is known and does not depend on an inferred topic name that has since been withdrawn. */
bool kafka_commit_lag_is_valid(const struct kafka_watermarks *watermarks, const struct kafka_commit_lag *lag);

/* Returns an element of a result of kafka_watermarks_track_commit(), or NULL if there is none or it is not valid. */
const struct kafka_commit_lag *kafka_commit_lag_at(const struct kafka_watermarks *watermarks, wmem_array_t *lags,
                                                   uint32_t index);

#endif
