/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/produce/producers.h"

#include "containers/hash.h"
#include "containers/list.h"

/* All releases allocate producer IDs to brokers in blocks of this size, from 0 (KIP-730, and ZooKeeper before it). */
#define BLOCK_SIZE 1000

struct producer_entry {
    struct kafka_producer_partition key;
    struct kafka_producer producer;
};

struct block {
    int64_t first;
    int32_t broker;
};

struct kafka_producers {
    wmem_allocator_t *scope;

    wmem_map_t *all;    /* struct kafka_producer_partition → struct producer_entry */
    wmem_map_t *blocks; /* first producer ID of a block → struct block */
};

struct kafka_producers *kafka_producers_new(wmem_allocator_t *scope)
{
    struct kafka_producers *producers = wmem_new0(scope, struct kafka_producers);

    producers->scope = scope;

    producers->all = wmem_map_new(scope, kafka_producer_partition_hash, kafka_producer_partitions_equal);
    producers->blocks = wmem_map_new(scope, kafka_int64_hash, g_int64_equal);
    return producers;
}

static struct kafka_producer *ensure_producer(struct kafka_producers *producers,
                                              const struct kafka_producer_partition *key)
{
    struct producer_entry *entry = wmem_map_lookup(producers->all, key);

    if (entry == NULL) {
        entry = wmem_new0(producers->scope, struct producer_entry);
        entry->key = *key;
        wmem_map_insert(producers->all, &entry->key, entry);
    }
    struct kafka_producer *producer = &entry->producer;
    uint32_t capacity = kafka_producer_needed_capacity(producer);
    if (capacity > producer->cache_capacity) {
        producer->cache = wmem_realloc(producers->scope, producer->cache, capacity * sizeof *producer->cache);
        producer->cache_capacity = capacity;
    }
    return producer;
}

struct kafka_exchange *kafka_producers_track_batch(struct kafka_producers *producers,
                                                   const struct kafka_partition *partition,
                                                   const struct kafka_batch *batch, struct kafka_exchange *exchange,
                                                   size_t offset, wmem_array_t **anomalies)
{
    struct kafka_batch_anomaly anomaly = {.offset = offset};
    struct kafka_producer_batch sequences = {batch->base_sequence, kafka_batch_last_sequence(batch),
                                             exchange->request_frame, exchange};
    struct kafka_producer_partition key = {batch->producer_id, partition};

    kafka_producer_add_batch(ensure_producer(producers, &key), batch->producer_epoch, &sequences, &anomaly.report);
    if (anomaly.report.status != KAFKA_PRODUCER_IN_ORDER) {
        kafka_list_add(anomalies, producers->scope, &anomaly, sizeof anomaly);
    }
    return anomaly.report.original;
}

void kafka_producers_add_block(struct kafka_producers *producers, int32_t broker, int64_t next)
{
    if (next < BLOCK_SIZE || next % BLOCK_SIZE != 0) {
        return;
    }
    const struct block block = {next - BLOCK_SIZE, broker};
    struct block *known = wmem_map_lookup(producers->blocks, &block.first);
    if (known != NULL) {
        known->broker = broker;
        return;
    }
    known = wmem_memdup(producers->scope, &block, sizeof block);
    wmem_map_insert(producers->blocks, &known->first, known);
}

int32_t kafka_producers_find_broker(const struct kafka_producers *producers, int64_t producer_id)
{
    int64_t first = producer_id - producer_id % BLOCK_SIZE;
    const struct block *block = producer_id >= 0 ? wmem_map_lookup(producers->blocks, &first) : NULL;

    return block != NULL ? block->broker : -1;
}
