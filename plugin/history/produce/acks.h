/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The offsets that a broker assigned to produced records. */
#ifndef KAFKA_HISTORY_PRODUCE_ACKS_H
#define KAFKA_HISTORY_PRODUCE_ACKS_H

#include "history/decoded.h"

/* The result for one partition of a Produce response. */
struct kafka_ack {
    const struct kafka_partition *partition;
    int64_t base_offset; /* offset assigned to the first record, or -1 */
    int16_t error;
    int64_t append_time; /* LogAppendTime in milliseconds since the Unix epoch; -1 for CreateTime */
};

/* Returns the results in a Produce response, allocated in the history's scope. */
struct kafka_acks *kafka_acks_store(const struct kafka_decoded *response);

/* Returns a partition's result, or NULL if `acks` is NULL or the partition is absent. Any pass. */
const struct kafka_ack *kafka_acks_find(const struct kafka_acks *acks, const struct kafka_partition *partition);

#endif
