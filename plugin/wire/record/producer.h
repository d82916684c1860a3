/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the per-partition sequence numbers of an idempotent producer (KIP-98) for gaps, duplicates and reordering. */
#ifndef KAFKA_WIRE_RECORD_PRODUCER_H
#define KAFKA_WIRE_RECORD_PRODUCER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Maximum number of cached batches. A broker caches only five, but much later retries are also worth linking. */
#define KAFKA_PRODUCER_MAX_CACHED 1024

/* The inclusive sequence range of a batch, and the frame that carried it. */
struct kafka_producer_batch {
    int32_t first;
    int32_t last;
    uint32_t frame;
    uint32_t offset; /* in bytes, within its request */
    void *request;   /* the caller's handle for the request; opaque here */
};

/* State of one producer on one partition. Must initially be zeroed. The caller allocates and grows `cache`. */
struct kafka_producer {
    bool is_known; /* at least one batch was seen */
    int16_t epoch;
    uint32_t epoch_frame; /* frame of the first batch in this epoch */
    struct kafka_producer_batch last;
    struct kafka_producer_batch *cache; /* ring buffer of recent batches in this epoch */
    uint32_t cache_count;
    uint32_t cache_capacity;
    uint32_t next; /* index to overwrite next once the cache is full */
};

enum kafka_sequence_status {
    KAFKA_PRODUCER_IN_ORDER,     /* the expected sequence, or the first batch seen */
    KAFKA_PRODUCER_WRAPPED,      /* the expected sequence, wrapping from INT32_MAX to 0 */
    KAFKA_PRODUCER_DUPLICATE,    /* same epoch and sequence range as an earlier batch */
    KAFKA_PRODUCER_GAP,          /* above the expected sequence */
    KAFKA_PRODUCER_OUT_OF_ORDER, /* below the expected sequence, but not a known duplicate */
    KAFKA_PRODUCER_NEW_EPOCH,    /* first batch of a higher epoch, starting at sequence 0 */
    KAFKA_PRODUCER_NEW_EPOCH_NOT_AT_ZERO,
    KAFKA_PRODUCER_FENCED, /* lower epoch than an earlier batch */
};

struct kafka_sequence_result {
    enum kafka_sequence_status status;
    uint32_t frame;     /* frame of the earlier batch used for comparison */
    int32_t expected;   /* expected first sequence */
    int16_t last_epoch; /* the producer's epoch before this batch */
    void *original;     /* for a duplicate: `request` of the first attempt; otherwise NULL */
};

/* Classifies a batch against the earlier ones and updates the producer state. */
void kafka_producer_add_batch(struct kafka_producer *producer, int16_t epoch, const struct kafka_producer_batch *batch,
                              struct kafka_sequence_result *result);

/*
 * Returns the capacity, in batches, that the cache should have before the next kafka_producer_add_batch(). It is never
 * less than the current capacity.
 */
uint32_t kafka_producer_needed_capacity(const struct kafka_producer *producer);

#endif
