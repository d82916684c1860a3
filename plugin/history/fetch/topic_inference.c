/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/topic_inference.h"

#include <string.h>

#include "history/clients.h"
#include "containers/hash.h"
#include "history/topic_ids.h"
#include "wire/record/internal.h"
#include "wire/record/reader.h"

/* Number of recent batches that can be recognized. Each replaces the previous one in its slot. */
#define BATCH_SLOTS 8192
/* Offsets identify nothing once a client reads the same partition index of more topics than this. */
#define MAX_RANGES 64

/* In order of precedence. */
enum evidence_kind { EVIDENCE_BATCH, EVIDENCE_OFFSETS, EVIDENCE_KINDS };

/* One identical batch, or a committed offset that advanced twice. */
static const unsigned required_matches[EVIDENCE_KINDS] = {1, 2};

/* A topic name or ID, and what the evidence pairs it with. */
struct node {
    const struct kafka_topic *topic;
    struct evidence {
        struct node *partner; /* the first match, or NULL */
        bool is_ambiguous;    /* something else matched too, or the match was contradicted */
        unsigned matches;
        uint32_t frame; /* frame that reached the required number of matches, or 0 */
    } evidence[EVIDENCE_KINDS];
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
struct reader {
    struct reader_key {
        const struct kafka_client_state *client;
        intptr_t partition;
    } key;
    unsigned range_count; /* MAX_RANGES + 1 if some are missing */
    struct range *ranges;
};

struct kafka_topic_inference {
    wmem_map_t *nodes;   /* struct kafka_topic → struct node */
    wmem_map_t *readers; /* struct reader_key → struct reader */
    const struct kafka_field *committed_offset;
    struct batch_slot {
        struct fingerprint fingerprint;
        struct node *produced_to; /* NULL if the batch was fetched first, as it is by a mirroring tool */
    } batches[BATCH_SLOTS];
};

static unsigned hash_reader(const void *key)
{
    return kafka_hash(key, sizeof(struct reader_key));
}

static gboolean readers_equal(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct reader_key)) == 0;
}

static struct kafka_topic_inference *ensure_state(struct kafka_history *history)
{
    if (history->topic_inference == NULL) {
        history->topic_inference = wmem_new0(history->scope, struct kafka_topic_inference);
        history->topic_inference->nodes = wmem_map_new(history->scope, kafka_direct_hash, g_direct_equal);
        history->topic_inference->readers = wmem_map_new(history->scope, hash_reader, readers_equal);
        history->topic_inference->committed_offset =
            kafka_field_at(kafka_apis[KAFKA_API_OFFSET_COMMIT].request, "Topics.Partitions.CommittedOffset");
    }
    return history->topic_inference;
}

static struct node *ensure_node(struct kafka_history *history, const struct kafka_topic_ref *ref)
{
    const struct kafka_topic *topic = kafka_topic_intern(history->topics, ref);
    struct node *node = wmem_map_lookup(ensure_state(history)->nodes, topic);

    if (node == NULL) {
        node = wmem_new0(history->scope, struct node);
        node->topic = topic;
        wmem_map_insert(history->topic_inference->nodes, topic, node);
    }
    return node;
}

static const struct evidence *strongest_evidence(const struct node *node)
{
    return &node->evidence[node->evidence[EVIDENCE_BATCH].partner != NULL ? EVIDENCE_BATCH : EVIDENCE_OFFSETS];
}

/* Names a node that is an ID, or withdraws its name. `id` may be NULL. */
static void publish(const struct kafka_history *history, const struct node *id)
{
    const struct evidence *evidence = id != NULL && id->topic->ref.is_id ? strongest_evidence(id) : NULL;

    if (evidence != NULL && id->internal != NULL) {
        const struct kafka_topic_ref name = {(const uint8_t *)id->internal->name, strlen(id->internal->name), false};
        kafka_topic_ids_set_inferred(history->topic_ids, id->topic->ref.bytes, &name, id->internal_frame);
    } else if (evidence != NULL && evidence->partner != NULL) {
        const struct evidence *reverse = strongest_evidence(evidence->partner);
        const struct kafka_topic_ref *name = &evidence->partner->topic->ref;
        bool is_conclusive = evidence->frame != 0 && !evidence->is_ambiguous && !reverse->is_ambiguous &&
                             reverse->partner == id && !name->is_id;
        kafka_topic_ids_set_inferred(history->topic_ids, id->topic->ref.bytes, is_conclusive ? name : NULL,
                                     evidence->frame);
    }
}

enum match { MATCH_POSSIBLE, MATCH_SUPPORTED, MATCH_CONTRADICTED };

/* Returns whether the node's verdict may have changed. */
static bool add_evidence(struct node *node, struct node *partner, enum evidence_kind kind, enum match match,
                         uint32_t frame)
{
    struct evidence *evidence = &node->evidence[kind];

    if (evidence->is_ambiguous) {
        return false;
    }
    if (evidence->partner == NULL) {
        evidence->partner = partner;
    }
    evidence->is_ambiguous = evidence->partner != partner || match == MATCH_CONTRADICTED;
    if (match == MATCH_SUPPORTED && evidence->frame == 0 && ++evidence->matches == required_matches[kind]) {
        evidence->frame = frame;
        return true;
    }
    return evidence->is_ambiguous;
}

static void pair(const struct kafka_tracking *tracking, struct node *one, struct node *other, enum evidence_kind kind,
                 enum match match)
{
    struct node *nodes[] = {one, other};

    for (size_t i = 0; i < G_N_ELEMENTS(nodes); i++) {
        if (add_evidence(nodes[i], nodes[1 - i], kind, match, tracking->info.at.frame)) {
            publish(tracking->history, nodes[i]);
            publish(tracking->history, nodes[i]->evidence[EVIDENCE_BATCH].partner);
            publish(tracking->history, nodes[i]->evidence[EVIDENCE_OFFSETS].partner);
        }
    }
}

static void match_batch(const struct kafka_tracking *tracking, struct node *node, int32_t partition,
                        const struct kafka_batch *batch)
{
    const struct kafka_endpoint *broker = &tracking->connection->broker.endpoint;
    struct fingerprint fingerprint = {.timestamp = batch->base_timestamp, .crc = batch->crc, .partition = partition};
    struct batch_slot *slot =
        &tracking->history->topic_inference->batches[(batch->crc + (uint32_t)partition) % BATCH_SLOTS];
    bool is_produce = tracking->info.is_request;

    memcpy(fingerprint.broker, broker->address, broker->length);
    if (memcmp(&slot->fingerprint, &fingerprint, sizeof fingerprint) != 0) {
        *slot = (struct batch_slot){fingerprint, is_produce ? node : NULL};
    } else if (slot->produced_to != NULL && slot->produced_to != node) {
        /* Batches do not distinguish two topics that receive identical ones. */
        pair(tracking, slot->produced_to, node, EVIDENCE_BATCH, is_produce ? MATCH_CONTRADICTED : MATCH_SUPPORTED);
    }
}

static void extend_range(const struct kafka_history *history, struct reader_key key, struct node *node,
                         const struct kafka_batch *batch)
{
    struct reader *reader = wmem_map_lookup(history->topic_inference->readers, &key);

    if (reader == NULL) {
        reader = wmem_memdup(history->scope, &(struct reader){.key = key}, sizeof *reader);
        wmem_map_insert(history->topic_inference->readers, &reader->key, reader);
    }
    struct range *range = reader->ranges;
    while (range != NULL && range->node != node) {
        range = range->next;
    }
    if (range == NULL) {
        if (reader->range_count > MAX_RANGES) {
            return;
        }
        range =
            wmem_memdup(history->scope, &(struct range){node, INT64_MAX, -1, -1, NULL, reader->ranges}, sizeof *range);
        reader->ranges = range;
        reader->range_count++;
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

/* Coordinators do not compress by default, so at most one batch of an ordinary topic is read, and none decompressed. */
static void match_contents(const struct kafka_tracking *tracking, struct node *node,
                           const struct kafka_record_set_entry *entry)
{
    const struct kafka_record_topic *previous = node->internal;
    const struct kafka_topic_name *name = kafka_topic_ids_find(tracking->history->topic_ids, node->topic->ref.bytes);
    struct kafka_reader reader = {.options.show_passwords = true, .max_records = UINT32_MAX};

    if ((name != NULL && !name->is_inferred) || kafka_attributes_codec(entry->batch.attributes) != KAFKA_CODEC_NONE) {
        node->is_ordinary = true;
    } else {
        (void)kafka_reader_read(&reader, entry, tracking->info.body.cursor.data, NULL, on_record, node);
    }
    node->internal = node->is_ordinary ? NULL : node->internal;
    if (node->internal != previous) {
        node->internal_frame = tracking->info.at.frame;
        kafka_topic_ids_set_inferred(tracking->history->topic_ids, node->topic->ref.bytes, NULL, 0);
        publish(tracking->history, node);
    }
}

void kafka_topic_inference_track_entry(const struct kafka_tracking *tracking, const struct kafka_partition_ref *ref,
                                       const struct kafka_record_set_entry *entry)
{
    if (entry->kind != KAFKA_ENTRY_BATCH || !kafka_batch_has_header(&entry->batch) || ref->topic.bytes == NULL) {
        return;
    }
    struct node *node = ensure_node(tracking->history, &ref->topic);
    bool is_consumer = !tracking->info.is_request && !tracking->connection->is_replication;
    const struct reader_key key = {is_consumer ? kafka_client_state_get(tracking) : NULL, ref->partition};

    if (ref->topic.is_id && !node->is_ordinary && !tracking->info.is_request && !kafka_entry_is_control(entry)) {
        match_contents(tracking, node, entry);
    }
    match_batch(tracking, node, ref->partition, &entry->batch);
    if (key.client != NULL) {
        extend_range(tracking->history, key, node, &entry->batch);
    }
}

static void on_commit_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    const struct kafka_tracking *tracking = context;
    const struct kafka_topic_inference *state = tracking->history->topic_inference;

    if (leaf->field != state->committed_offset || ref->topic.bytes == NULL) {
        return;
    }
    const struct reader *reader =
        wmem_map_lookup(state->readers, &(struct reader_key){kafka_client_state_get(tracking), ref->partition});
    struct node *node = ensure_node(tracking->history, &ref->topic);
    for (struct range *range = reader != NULL ? reader->ranges : NULL; range != NULL; range = range->next) {
        if (leaf->integer > range->end || reader->range_count > MAX_RANGES) {
            /* A client does not commit records that it has not received. */
            range->excluded = node;
            if (range->node->evidence[EVIDENCE_OFFSETS].partner == node) {
                pair(tracking, node, range->node, EVIDENCE_OFFSETS, MATCH_CONTRADICTED);
            }
        } else if (leaf->integer >= range->first) {
            bool has_advanced = range->excluded != node && range->committed >= 0 && leaf->integer > range->committed;
            range->committed = MAX(range->committed, leaf->integer);
            pair(tracking, node, range->node, EVIDENCE_OFFSETS, has_advanced ? MATCH_SUPPORTED : MATCH_POSSIBLE);
        }
    }
}

void kafka_topic_inference_track_commit(const struct kafka_tracking *tracking)
{
    if (tracking->history->topic_inference != NULL) {
        (void)kafka_walk_partitions(&tracking->info.body, on_commit_leaf, (void *)tracking);
    }
}
