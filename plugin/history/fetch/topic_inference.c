/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/topic_inference.h"

#include <string.h>

#include "containers/hash.h"
#include "model/topic_ids.h"
#include "wire/record/internal.h"
#include "wire/record/batch_parser.h"

/* Number of recent batches that can be recognized. Each replaces the previous one in its slot. */
#define BATCH_SLOTS 8192
/* Offsets identify nothing once a client reads the same partition index of more topics than this. */
#define MAX_RANGES 64

/* In order of precedence. */
enum pairing_kind { PAIRING_BATCH, PAIRING_OFFSETS, PAIRING_KINDS };

/* One identical batch, or a committed offset that advanced twice. */
static const unsigned required_matches[PAIRING_KINDS] = {1, 2};

/* A topic name or ID, and what the evidence pairs it with. */
struct node {
    const struct kafka_topic *topic;
    struct pairing {
        struct node *partner; /* the first match, or NULL */
        bool is_ambiguous;    /* something else matched too, or the match was contradicted */
        unsigned matches;
        uint32_t frame; /* frame that reached the required number of matches, or 0 */
    } pairing[PAIRING_KINDS];
    const struct kafka_record_topic *internal; /* the internal topic that all records so far fit, or NULL */
    uint32_t internal_frame;                   /* frame of the first of them */
    bool is_ordinary;                          /* the contents need no further examination */
};

/* Has no padding. The checksum covers the records, their timestamps and the producer's ID and sequence. */
struct fingerprint {
    int64_t timestamp;
    uint32_t crc;
    int32_t partition;
    uint8_t broker[16]; /* address only, since producers and followers use different listeners */
};

/* The offsets that a client fetched from one partition. */
struct range {
    struct node *node;
    int64_t first;
    int64_t end;                 /* exclusive */
    int64_t committed;           /* highest commit within the range, or -1 */
    const struct node *excluded; /* the last topic that was committed beyond the range, or NULL */
    struct range *next;
};

/* A client's ranges for one partition index. */
struct consumer {
    struct consumer_key {
        const struct kafka_client *client;
        intptr_t partition;
    } key;
    unsigned range_count; /* MAX_RANGES + 1 if some are missing */
    struct range *ranges;
};

struct kafka_topic_inference {
    wmem_map_t *nodes;     /* struct kafka_topic → struct node */
    wmem_map_t *consumers; /* struct consumer_key → struct consumer */

    struct batch_slot {
        struct fingerprint fingerprint;
        struct node *produced_to; /* NULL if the batch was fetched first, as it is by a mirroring tool */
    } batches[BATCH_SLOTS];
};

static unsigned hash_consumer(const void *key)
{
    return kafka_hash(key, sizeof(struct consumer_key));
}

static gboolean consumers_equal(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct consumer_key)) == 0;
}

static struct kafka_topic_inference *ensure_state(struct kafka_history *history)
{
    if (history->topic_inference == NULL) {
        history->topic_inference = wmem_new0(history->scope, struct kafka_topic_inference);
        history->topic_inference->nodes = wmem_map_new(history->scope, kafka_direct_hash, g_direct_equal);
        history->topic_inference->consumers = wmem_map_new(history->scope, hash_consumer, consumers_equal);
    }
    return history->topic_inference;
}

static struct node *ensure_node(struct kafka_history *history, const struct kafka_topic *topic)
{
    struct node *node = wmem_map_lookup(ensure_state(history)->nodes, topic);

    if (node == NULL) {
        node = wmem_new0(history->scope, struct node);
        node->topic = topic;
        wmem_map_insert(history->topic_inference->nodes, topic, node);
    }
    return node;
}

static const struct pairing *strongest_pairing(const struct node *node)
{
    return &node->pairing[node->pairing[PAIRING_BATCH].partner != NULL ? PAIRING_BATCH : PAIRING_OFFSETS];
}

/* Names a node that is an ID, or withdraws its name. `id` may be NULL. */
static void publish(const struct kafka_history *history, const struct node *id)
{
    const struct pairing *pairing = id != NULL && id->topic->ref.is_id ? strongest_pairing(id) : NULL;

    if (pairing != NULL && id->internal != NULL) {
        const struct kafka_topic_ref name = {(const uint8_t *)id->internal->name, strlen(id->internal->name), false};
        kafka_topics_infer_name(history->model->topics, id->topic, &name, id->internal_frame);
    } else if (pairing != NULL && pairing->partner != NULL) {
        const struct pairing *reverse = strongest_pairing(pairing->partner);
        const struct kafka_topic_ref *name = &pairing->partner->topic->ref;
        bool is_conclusive = pairing->frame != 0 && !pairing->is_ambiguous && !reverse->is_ambiguous &&
                             reverse->partner == id && !name->is_id;
        kafka_topics_infer_name(history->model->topics, id->topic, is_conclusive ? name : NULL, pairing->frame);
    }
}

enum match { MATCH_POSSIBLE, MATCH_SUPPORTED, MATCH_CONTRADICTED };

/* Returns whether the node's verdict may have changed. */
static bool add_match(struct node *node, struct node *partner, enum pairing_kind kind, enum match match, uint32_t frame)
{
    struct pairing *pairing = &node->pairing[kind];

    if (pairing->is_ambiguous) {
        return false;
    }
    if (pairing->partner == NULL) {
        pairing->partner = partner;
    }
    pairing->is_ambiguous = pairing->partner != partner || match == MATCH_CONTRADICTED;
    if (match == MATCH_SUPPORTED && pairing->frame == 0 && ++pairing->matches == required_matches[kind]) {
        pairing->frame = frame;
        return true;
    }
    return pairing->is_ambiguous;
}

static void pair(const struct kafka_decoded *message, struct node *one, struct node *other, enum pairing_kind kind,
                 enum match match)
{
    struct node *nodes[] = {one, other};

    for (size_t i = 0; i < G_N_ELEMENTS(nodes); i++) {
        if (add_match(nodes[i], nodes[1 - i], kind, match, message->info.at.frame)) {
            publish(message->history, nodes[i]);
            publish(message->history, nodes[i]->pairing[PAIRING_BATCH].partner);
            publish(message->history, nodes[i]->pairing[PAIRING_OFFSETS].partner);
        }
    }
}

static void match_batch(const struct kafka_decoded *message, struct node *node, int32_t partition,
                        const struct kafka_batch *batch)
{
    const struct kafka_endpoint *broker = &message->connection->broker.endpoint;
    struct fingerprint fingerprint = {.timestamp = batch->base_timestamp, .crc = batch->crc, .partition = partition};
    struct batch_slot *slot =
        &message->history->topic_inference->batches[(batch->crc + (uint32_t)partition) % BATCH_SLOTS];
    bool is_produce = message->info.is_request;

    memcpy(fingerprint.broker, broker->address, broker->length);
    if (memcmp(&slot->fingerprint, &fingerprint, sizeof fingerprint) != 0) {
        *slot = (struct batch_slot){fingerprint, is_produce ? node : NULL};
    } else if (slot->produced_to != NULL && slot->produced_to != node) {
        /* Batches do not distinguish two topics that receive identical ones. */
        pair(message, slot->produced_to, node, PAIRING_BATCH, is_produce ? MATCH_CONTRADICTED : MATCH_SUPPORTED);
    }
}

static void extend_range(const struct kafka_history *history, struct consumer_key key, struct node *node,
                         const struct kafka_batch *batch)
{
    struct consumer *consumer = wmem_map_lookup(history->topic_inference->consumers, &key);

    if (consumer == NULL) {
        consumer = wmem_memdup(history->scope, &(struct consumer){.key = key}, sizeof *consumer);
        wmem_map_insert(history->topic_inference->consumers, &consumer->key, consumer);
    }
    struct range *range = consumer->ranges;
    while (range != NULL && range->node != node) {
        range = range->next;
    }
    if (range == NULL) {
        if (consumer->range_count > MAX_RANGES) {
            return;
        }
        range = wmem_memdup(history->scope, &(struct range){node, INT64_MAX, -1, -1, NULL, consumer->ranges},
                            sizeof *range);
        consumer->ranges = range;
        consumer->range_count++;
    }
    int64_t end = kafka_add64(kafka_batch_last_offset(batch), 1);
    range->first = MIN(range->first, batch->base_offset);
    range->end = MAX(range->end, end);
}

static void on_record(void *context, const struct kafka_data_record *record)
{
    struct node *node = context;

    if (node->internal != NULL) {
        node->is_ordinary |=
            !kafka_internal_walk(node->internal, record->data, &record->key, &record->value, &kafka_noop_visitor, NULL);
    } else if (!node->is_ordinary && !record->value.is_null) {
        node->internal = kafka_internal_recognize(record->data, &record->key, &record->value);
        node->is_ordinary = node->internal == NULL;
    }
}

/*
 * Infers from a batch's records whether a topic ID without a known name is an internal topic. Coordinators do not
 * compress by default, so at most one batch of an ordinary topic is read, and none decompressed.
 */
static void match_contents(const struct kafka_decoded *message, struct node *node,
                           const struct kafka_record_set_entry *entry)
{
    const struct kafka_record_topic *previous = node->internal;
    const struct kafka_topic_name *name =
        kafka_topic_ids_find(message->history->model->topic_ids, node->topic->ref.bytes);
    struct kafka_batch_parser parser = {.options.show_passwords = true, .max_records = UINT32_MAX};

    if ((name != NULL && !name->is_inferred) || kafka_attributes_codec(entry->batch.attributes) != KAFKA_CODEC_NONE) {
        node->is_ordinary = true;
    } else {
        (void)kafka_parser_read(&parser, entry, message->info.body.cursor.data, NULL, on_record, node);
    }
    if (node->is_ordinary) {
        node->internal = NULL;
    }
    if (node->internal != previous) {
        node->internal_frame = message->info.at.frame;
        kafka_topics_infer_name(message->history->model->topics, node->topic, NULL, 0);
        publish(message->history, node);
    }
}

void kafka_topic_inference_track_entry(const struct kafka_decoded *message, const struct kafka_partition *partition,
                                       const struct kafka_record_set_entry *entry)
{
    if (entry->kind != KAFKA_ENTRY_BATCH || !kafka_batch_has_header(&entry->batch) || partition->topic == NULL) {
        return;
    }
    struct node *node = ensure_node(message->history, partition->topic);
    bool is_consumer = !message->info.is_request && !message->connection->is_replication;
    const struct consumer_key key = {is_consumer ? kafka_client_if_distinct(message->sender->client) : NULL,
                                     partition->index};

    if (partition->topic->ref.is_id && !node->is_ordinary && !message->info.is_request &&
        !kafka_entry_is_control(entry)) {
        match_contents(message, node, entry);
    }
    match_batch(message, node, partition->index, &entry->batch);
    if (key.client != NULL) {
        extend_range(message->history, key, node, &entry->batch);
    }
}

/*
 * Links topic names to IDs by comparing a commit with the offsets that the client fetched from the same partition
 * index. A commit within a range suggests the same topic, more so if it advances. One beyond it contradicts that.
 */
static void match_commit(const struct kafka_decoded *message, const struct kafka_item *commit)
{
    const struct consumer_key key = {kafka_client_if_distinct(message->sender->client), commit->partition->index};
    const struct consumer *consumer = wmem_map_lookup(message->history->topic_inference->consumers, &key);
    struct node *node = ensure_node(message->history, commit->partition->topic);

    for (struct range *range = consumer != NULL ? consumer->ranges : NULL; range != NULL; range = range->next) {
        if (commit->offset > range->end || consumer->range_count > MAX_RANGES) {
            /* A client does not commit records that it has not received. */
            range->excluded = node;
            if (range->node->pairing[PAIRING_OFFSETS].partner == node) {
                pair(message, node, range->node, PAIRING_OFFSETS, MATCH_CONTRADICTED);
            }
        } else if (commit->offset >= range->first) {
            bool has_advanced = range->excluded != node && range->committed >= 0 && commit->offset > range->committed;
            range->committed = MAX(range->committed, commit->offset);
            pair(message, node, range->node, PAIRING_OFFSETS, has_advanced ? MATCH_SUPPORTED : MATCH_POSSIBLE);
        }
    }
}

void kafka_topic_inference_track_commit(const struct kafka_decoded *message)
{
    KAFKA_FOR_EACH_ITEM (item, message) {
        if (message->history->topic_inference != NULL && item->has_offset && item->partition->topic != NULL) {
            match_commit(message, item);
        }
    }
}
