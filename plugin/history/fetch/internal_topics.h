/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Extracts state from records of internal topics: topic names, broker listeners, producer IDs, leaders and ISRs, and
 * the previous values of transaction states and partition leaders.
 */
#ifndef KAFKA_HISTORY_FETCH_INTERNAL_TOPICS_H
#define KAFKA_HISTORY_FETCH_INTERNAL_TOPICS_H

#include <wsutil/wmem/wmem.h>

#include "wire/partitions.h"
#include "model/model.h"
#include "net/time.h"

struct kafka_producers;
struct kafka_transactions;

/* Returns the record schema of an internal topic, or NULL for other topics and for unresolved topic IDs. */
const struct kafka_record_topic *kafka_internal_topic_find(const struct kafka_topic_ids *ids,
                                                           const struct kafka_topic_ref *topic);

/* History of transaction states and partition leaders. */
struct kafka_internal_log;

/* The trackers that are updated from internal records. */
struct kafka_trackers {
    struct kafka_model *model;
    struct kafka_producers *producers;
    struct kafka_transactions *transactions;
};

/* Allocates empty state that lives as long as `scope`. */
struct kafka_internal_log *kafka_internal_log_new(wmem_allocator_t *scope, const struct kafka_trackers *trackers);

/*
 * Tracks a record set of the partition `ref`; ignores all but internal topics. The bytes examined are deducted from
 * *budget (see kafka_find_records()). Snapshot records are not treated as changes. First pass only.
 */
void kafka_internal_track(struct kafka_internal_log *log, const struct kafka_partition_ref *ref,
                          const struct kafka_cursor *records, size_t *budget, const struct kafka_frame_time *now,
                          bool is_snapshot);

/* A record of an internal topic. `key` and `value` are spans in `data`. */
struct kafka_logged_record {
    const struct kafka_record_topic *topic;
    int32_t partition;
    int64_t offset; /* log offset, or -1 if unknown */
    const uint8_t *data;
    const struct kafka_span *key;
    const struct kafka_span *value;
};

/*
 * If a record changes a transaction's state or a partition's leader, returns that field and sets *previous to the old
 * value. Returns NULL if nothing changes or the capture lacks records since the old value was set.
 */
const struct kafka_field *kafka_internal_find_previous(const struct kafka_internal_log *log,
                                                       const struct kafka_logged_record *record, int32_t *previous);

#endif
