/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/produce/producers.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "history/exchange_state.h"
#include "model/clusters.h"
#include "net/connections.h"

/* All releases allocate producer IDs to brokers in blocks of this size, from 0 (KIP-730, and ZooKeeper before it). */
#define BLOCK_SIZE 1000

struct producer_entry {
    struct kafka_producer_partition key;
    struct kafka_producer producer;
    const struct kafka_connection *connection; /* of all batches from `connection_frame` on */
    uint32_t connection_frame;
    const char *cluster; /* ID, or NULL if unknown */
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

/* Each cluster assigns its own producer IDs. */
static struct producer_entry *ensure_producer(struct kafka_producers *producers, struct kafka_producer_partition key,
                                              const char *cluster)
{
    struct producer_entry *entry = wmem_map_lookup(producers->all, &key);

    if (entry != NULL && kafka_clusters_differ(entry->cluster, cluster)) {
        key.cluster = cluster;
        entry = wmem_map_lookup(producers->all, &key);
    }
    if (entry == NULL) {
        entry = wmem_new0(producers->scope, struct producer_entry);
        entry->key = key;
        wmem_map_insert(producers->all, &entry->key, entry);
    }
    entry->cluster = kafka_clusters_join(entry->cluster, cluster);
    struct kafka_producer *producer = &entry->producer;
    uint32_t capacity = kafka_producer_needed_capacity(producer);
    if (capacity > producer->cache_capacity) {
        producer->cache = wmem_realloc(producers->scope, producer->cache, capacity * sizeof *producer->cache);
        producer->cache_capacity = capacity;
    }
    return entry;
}

static bool is_gap(const struct kafka_batch_anomaly *anomaly)
{
    return anomaly->report.status == KAFKA_PRODUCER_GAP ||
           anomaly->report.status == KAFKA_PRODUCER_NEW_EPOCH_NOT_AT_ZERO;
}

static enum kafka_sequence_status compare_sequence(int32_t actual, int32_t expected)
{
    if (actual == expected) {
        return KAFKA_PRODUCER_IN_ORDER;
    }
    return actual > expected ? KAFKA_PRODUCER_GAP : KAFKA_PRODUCER_OUT_OF_ORDER;
}

/*
 * Checks the sequence of a batch that was captured after later ones against the batch sent before it, and returns that
 * one (zeroed if none). Also reevaluates a sequence gap at the batch sent after it, which this one may fill.
 */
static struct kafka_producer_batch insert_batch(struct producer_entry *entry, const struct kafka_producer_batch *batch,
                                                struct kafka_sequence_result *result)
{
    struct kafka_producer *producer = &entry->producer;
    const struct kafka_producer_batch last = producer->last;
    struct kafka_producer_batch before = {0};
    struct kafka_producer_batch after = last;

    for (uint32_t i = 0; i < producer->cache_count; i++) {
        const struct kafka_producer_batch *each = &producer->cache[i];
        if (each->frame < entry->connection_frame) {
            continue;
        }
        if (kafka_is_sent_before(batch->request, each->request)) {
            if (kafka_is_sent_before(each->request, after.request)) {
                after = *each;
            }
        } else if (before.request == NULL || !kafka_is_sent_before(each->request, before.request)) {
            before = *each;
        }
    }
    producer->last = before;
    kafka_producer_add_batch(producer, producer->epoch, batch, result);
    producer->last = last;
    if (before.request == NULL && result->original == NULL) {
        result->status = KAFKA_PRODUCER_IN_ORDER;
    }
    const struct kafka_exchange_state *state = ((const struct kafka_exchange *)after.request)->state;
    struct kafka_batch_anomaly *next =
        state != NULL ? kafka_list_find(state->anomalies, after.offset, sizeof *next) : NULL;
    if (next != NULL && is_gap(next) && result->original == NULL && result->status != KAFKA_PRODUCER_OUT_OF_ORDER) {
        next->report.expected = kafka_sequence_add(batch->last, 1);
        next->report.frame = batch->frame;
        next->report.status = compare_sequence(after.first, next->report.expected);
    }
    return before;
}

struct kafka_exchange *kafka_producers_track_batch(const struct kafka_decoded *request,
                                                   const struct kafka_partition *partition,
                                                   const struct kafka_batch *batch, wmem_array_t **anomalies)
{
    struct kafka_producers *producers = request->history->producers;
    struct kafka_exchange *exchange = request->exchange;
    const struct kafka_tcp *tcp = request->connection->tcp;
    struct kafka_batch_anomaly anomaly = {.offset = batch->offset - request->info.start};
    const struct kafka_producer_batch sequences = {batch->base_sequence, kafka_batch_last_sequence(batch),
                                                   exchange->request_frame, (uint32_t)anomaly.offset, exchange};
    struct producer_entry *entry = ensure_producer(
        producers, (struct kafka_producer_partition){batch->producer_id, partition, NULL}, request->info.cluster);
    struct kafka_producer_batch before = entry->producer.last;

    if (entry->connection != request->connection) {
        entry->connection = request->connection;
        entry->connection_frame = exchange->request_frame;
    }
    if (exchange == request->connection->last_request || before.frame < entry->connection_frame ||
        !kafka_is_sent_before(exchange, before.request)) {
        kafka_producer_add_batch(&entry->producer, batch->producer_epoch, &sequences, &anomaly.report);
    } else if (batch->producer_epoch == entry->producer.epoch) {
        before = insert_batch(entry, &sequences, &anomaly.report);
    }
    if (is_gap(&anomaly) && tcp != NULL && !tcp->is_decrypted) {
        const struct kafka_exchange *previous = before.frame >= entry->connection_frame ? before.request : NULL;
        anomaly.flow = tcp->client;
        anomaly.between.start =
            previous != NULL ? kafka_tcp_offset(tcp->client, previous->request_sequence) : tcp->client->sent.start;
        anomaly.between.end = kafka_tcp_offset(tcp->client, exchange->request_sequence);
    }
    if (anomaly.report.status != KAFKA_PRODUCER_IN_ORDER) {
        kafka_list_add(anomalies, producers->scope, &anomaly, sizeof anomaly);
    }
    return anomaly.report.original;
}

const struct kafka_batch_anomaly *kafka_producers_find_anomaly(wmem_array_t *anomalies, size_t offset)
{
    const struct kafka_batch_anomaly *found = kafka_list_find(anomalies, offset, sizeof *found);

    if (found == NULL || found->report.status == KAFKA_PRODUCER_IN_ORDER) {
        return NULL;
    }
    /* The expected batch may be among the bytes that the capture lacks. */
    bool may_be_capture_loss = found->flow != NULL && kafka_tcp_lacks(found->flow, found->between);
    return may_be_capture_loss ? NULL : found;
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
