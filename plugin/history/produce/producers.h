/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks idempotent producers (KIP-98). Checks batch sequence numbers per producer and partition, across connections,
 * and stores only the anomalies. Also tracks which broker allocated each producer ID.
 */
#ifndef KAFKA_HISTORY_PRODUCE_PRODUCERS_H
#define KAFKA_HISTORY_PRODUCE_PRODUCERS_H

#include <wsutil/wmem/wmem.h>

#include "model/topics.h"
#include "wire/record/batch.h"
#include "wire/record/producer.h"
#include "history/in_flight.h"

struct kafka_producers;

/* Allocates empty state that lives as long as `scope`.  */
struct kafka_producers *kafka_producers_new(wmem_allocator_t *scope);

/* A batch that is not the expected successor of the previous one. */
struct kafka_batch_anomaly {
    size_t offset; /* byte offset of the batch in the PDU */
    struct kafka_sequence_result report;
};

/*
 * Tracks a batch produced to a partition. `offset` is its byte offset in the PDU. If the batch is out of
 * sequence, appends a struct kafka_batch_anomaly to *anomalies (see list.h). Returns the exchange of the first attempt
 * if the batch is a retry, otherwise NULL. First pass only.
 */
struct kafka_exchange *kafka_producers_track_batch(struct kafka_producers *producers,
                                                   const struct kafka_partition *partition,
                                                   const struct kafka_batch *batch, struct kafka_exchange *exchange,
                                                   size_t offset, wmem_array_t **anomalies);

/* Records that `broker` owns the block of producer IDs that ends just before `next`. */
void kafka_producers_add_block(struct kafka_producers *producers, int32_t broker, int64_t next);

/* Returns the broker that allocated a producer ID, or -1 if unknown. */
int32_t kafka_producers_find_broker(const struct kafka_producers *producers, int64_t producer_id);

#endif
