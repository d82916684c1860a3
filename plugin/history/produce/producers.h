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
#include "history/decoded.h"
#include "net/ranges.h"

struct kafka_producers;

/* Allocates empty state that lives as long as `scope`.  */
struct kafka_producers *kafka_producers_new(wmem_allocator_t *scope);

/* A batch that is not the expected successor of the previous one. */
struct kafka_batch_anomaly {
    size_t offset; /* byte offset of the batch in the PDU */
    struct kafka_sequence_result report;
    /* For a sequence gap in plaintext: the bytes sent since the previous batch. Otherwise, `flow` is NULL. */
    const struct kafka_tcp_flow *flow;
    struct kafka_tcp_span between;
};

/*
 * Returns the anomaly of the batch at a byte offset, or NULL. `anomalies` may be NULL. A sequence gap does not count
 * while the missing batches may be in bytes that have not been captured.
 */
const struct kafka_batch_anomaly *kafka_producers_find_anomaly(wmem_array_t *anomalies, size_t offset);

/*
 * Tracks a batch produced to a partition. If the batch is out of
 * sequence, appends a struct kafka_batch_anomaly to *anomalies (see list.h). Returns the exchange of the first attempt
 * if the batch is a retry, otherwise NULL. First pass only.
 */
struct kafka_exchange *kafka_producers_track_batch(const struct kafka_decoded *request,
                                                   const struct kafka_partition *partition,
                                                   const struct kafka_batch *batch, wmem_array_t **anomalies);

/* Records that `broker` owns the block of producer IDs that ends just before `next`. */
void kafka_producers_add_block(struct kafka_producers *producers, int32_t broker, int64_t next);

/* Returns the broker that allocated a producer ID, or -1 if unknown. */
int32_t kafka_producers_find_broker(const struct kafka_producers *producers, int64_t producer_id);

#endif
