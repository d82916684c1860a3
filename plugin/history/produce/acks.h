/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The offsets that a broker assigned to produced records. Produce responses are frequent and this information is rarely
 * needed, so each response is stored verbatim and parsed on first use.
 */
#ifndef KAFKA_HISTORY_PRODUCE_ACKS_H
#define KAFKA_HISTORY_PRODUCE_ACKS_H

#include <wsutil/wmem/wmem.h>

#include "history/history.h"
#include "history/topics.h"
#include "wire/body.h"

/* The result for one partition of a Produce response. */
struct kafka_ack {
    struct kafka_topic_partition topic_partition;
    int64_t base_offset; /* offset assigned to the first record, or -1 */
    int16_t error;
    int64_t append_time; /* LogAppendTime in milliseconds since the Unix epoch; -1 for CreateTime */
};

/* A stored Produce response. */
struct kafka_acks;

/* Copies the captured part of a Produce response body into `scope`. */
struct kafka_acks *kafka_acks_store(wmem_allocator_t *scope, const struct kafka_body *body);

/* Returns a partition's result, or NULL if `acks` is NULL or the partition is absent. Any pass. */
const struct kafka_ack *kafka_acks_find(const struct kafka_history *history, struct kafka_acks *acks,
                                        const struct kafka_partition_ref *ref);

#endif
