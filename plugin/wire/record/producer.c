/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/producer.h"

#include "wire/record/batch.h"

#define INITIAL_CAPACITY 4

uint32_t kafka_producer_needed_capacity(const struct kafka_producer *producer)
{
    if (producer->cache_count < producer->cache_capacity || producer->cache_capacity == KAFKA_PRODUCER_MAX_CACHED) {
        return producer->cache_capacity;
    }
    return producer->cache_capacity == 0 ? INITIAL_CAPACITY : 2 * producer->cache_capacity;
}

static void cache_batch(struct kafka_producer *producer, const struct kafka_producer_batch *batch)
{
    if (producer->cache_count < producer->cache_capacity) {
        producer->cache[producer->cache_count++] = *batch;
    } else if (producer->cache_capacity > 0) {
        producer->cache[producer->next] = *batch;
        producer->next = (producer->next + 1) % producer->cache_capacity;
    }
}

static const struct kafka_producer_batch *find_cached(const struct kafka_producer *producer,
                                                      const struct kafka_producer_batch *batch)
{
    for (uint32_t i = 0; i < producer->cache_count; i++) {
        if (producer->cache[i].first == batch->first && producer->cache[i].last == batch->last) {
            return &producer->cache[i];
        }
    }
    return NULL;
}

static void begin_epoch(struct kafka_producer *producer, int16_t epoch, const struct kafka_producer_batch *batch)
{
    producer->is_known = true;
    producer->epoch = epoch;
    producer->epoch_frame = batch->frame;
    producer->cache_count = 0;
    producer->next = 0;
    producer->last = *batch;
    cache_batch(producer, batch);
}

/* Classifies and records a batch of the current epoch. */
static enum kafka_sequence_status track_sequence(struct kafka_producer *producer,
                                                 const struct kafka_producer_batch *batch,
                                                 struct kafka_sequence_result *result)
{
    if (batch->first == result->expected) {
        bool is_wrapped = batch->first < producer->last.last || batch->last < batch->first;
        producer->last = *batch;
        cache_batch(producer, batch);
        return is_wrapped ? KAFKA_PRODUCER_WRAPPED : KAFKA_PRODUCER_IN_ORDER;
    }
    const struct kafka_producer_batch *original = find_cached(producer, batch);
    if (original != NULL) {
        result->frame = original->frame;
        result->original = original->request;
        return KAFKA_PRODUCER_DUPLICATE;
    }
    /* Sequences wrap, so compare them with serial number arithmetic. */
    uint32_t distance = ((uint32_t)batch->first - (uint32_t)result->expected) & INT32_MAX;
    bool is_ahead = distance < UINT32_C(1) << 30;
    cache_batch(producer, batch);
    /* A producer that restarts at sequence 0 continues from there. */
    if (is_ahead || batch->first == 0) {
        producer->last = *batch;
    }
    return is_ahead ? KAFKA_PRODUCER_GAP : KAFKA_PRODUCER_OUT_OF_ORDER;
}

void kafka_producer_add_batch(struct kafka_producer *producer, int16_t epoch, const struct kafka_producer_batch *batch,
                              struct kafka_sequence_result *result)
{
    *result = (struct kafka_sequence_result){
        .status = KAFKA_PRODUCER_IN_ORDER,
        .frame = producer->last.frame,
        .expected = kafka_sequence_add(producer->last.last, 1),
        .last_epoch = producer->epoch,
    };
    if (!producer->is_known) {
        begin_epoch(producer, epoch, batch);
    } else if (epoch > producer->epoch) {
        result->status = batch->first == 0 ? KAFKA_PRODUCER_NEW_EPOCH : KAFKA_PRODUCER_NEW_EPOCH_NOT_AT_ZERO;
        begin_epoch(producer, epoch, batch);
    } else if (epoch < producer->epoch) {
        result->status = KAFKA_PRODUCER_FENCED;
        result->frame = producer->epoch_frame;
    } else {
        result->status = track_sequence(producer, batch, result);
    }
}
