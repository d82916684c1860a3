/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/internal_topics.h"

#include <inttypes.h>
#include <string.h>

#include "model/brokers.h"
#include "containers/hash.h"
#include "history/produce/producers.h"
#include "history/produce/transactions.h"
#include "model/topic_ids.h"
#include "wire/record/internal.h"
#include "wire/record/topic_records.h"
#include "model/partitions.h"

/* The latest contiguous range of offsets seen in a partition. */
struct log_range {
    int64_t start; /* first offset of the range */
    int64_t next;
};

/* The latest value of an entity (a transaction's state or a partition's leader) and the offset that set it. */
struct last_value {
    int32_t value;
    int64_t offset;
};

/* All maps have string keys. */
struct kafka_internal_log {
    wmem_allocator_t *scope;
    struct kafka_trackers trackers;
    wmem_map_t *seen;     /* topic and partition → struct log_range */
    wmem_map_t *last;     /* make_key() → struct last_value */
    wmem_map_t *previous; /* make_offset_key() → the struct last_value that the record replaced */
};

const struct kafka_record_topic *kafka_internal_topic_find(const struct kafka_topic_ids *ids,
                                                           const struct kafka_topic_ref *topic)
{
    if (topic->bytes == NULL) {
        return NULL;
    }
    if (!topic->is_id) {
        return kafka_record_topic_find((const char *)topic->bytes, topic->length);
    }
    const struct kafka_topic_name *name = kafka_topic_ids_find(ids, topic->bytes);
    return name != NULL ? kafka_record_topic_find(name->name, strlen(name->name)) : NULL;
}

struct kafka_internal_log *kafka_internal_log_new(wmem_allocator_t *scope, const struct kafka_trackers *trackers)
{
    struct kafka_internal_log *log = wmem_new(scope, struct kafka_internal_log);

    log->scope = scope;
    log->trackers = *trackers;
    log->seen = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    log->last = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    log->previous = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    return log;
}

/* The update described by one record. */
struct change {
    const struct kafka_field *field; /* field that holds the new value, or NULL */
    int32_t value;
    struct kafka_span id; /* transactional ID or topic ID */
    int32_t partition;
    size_t isr_offset; /* of its first element */
    uint32_t isr_size; /* includes the leader; 0 if the record has no ISR */
};

static bool is_tracked_field(const struct kafka_field *field)
{
    return field->meaning == KAFKA_MEANING_TRANSACTION_STATE ||
           (field->meaning == KAFKA_MEANING_BROKER_ID && strcmp(field->name, "Leader") == 0);
}

/*
 * Collects what a record of an internal topic changes: a transaction's state, or a partition's leader and ISR.
 * `leaf->index` is negative unless the leaf is an array element.
 */
static void on_change_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct change *change = context;

    if (leaf->field->meaning == KAFKA_MEANING_TRANSACTIONAL_ID || leaf->field->meaning == KAFKA_MEANING_TOPIC_ID) {
        change->id = leaf->value;
    } else if (leaf->field->meaning == KAFKA_MEANING_PARTITION && leaf->index < 0) {
        change->partition = (int32_t)leaf->integer;
    } else if (is_tracked_field(leaf->field)) {
        change->field = leaf->field;
        change->value = (int32_t)leaf->integer;
    } else if (leaf->field->meaning == KAFKA_MEANING_IN_SYNC_REPLICA && leaf->index >= 0) {
        if (leaf->index == 0) {
            change->isr_offset = leaf->offset;
        }
        change->isr_size = (uint32_t)leaf->index + 1;
    }
}

/* Returns false if the record cannot be parsed. */
static bool read_change(const struct kafka_logged_record *record, struct change *change)
{
    struct kafka_visitor visitor = kafka_noop_visitor;

    visitor.leaf = on_change_leaf;
    *change = (struct change){0};
    return kafka_internal_walk(record->topic, record->data, record->key, record->value, &visitor, change);
}

/* Returns the map key of the changed entity. The ID is hex-encoded because it may contain any byte. */
static char *make_key(wmem_allocator_t *scope, const struct kafka_logged_record *record, const struct change *change)
{
    static const char digits[] = "0123456789abcdef";
    char *id = wmem_alloc(NULL, 2 * change->id.length + 1);
    char *end = id;

    for (size_t i = 0; i < change->id.length; i++) {
        uint8_t byte = record->data[change->id.offset + i];
        *end++ = digits[byte >> 4];
        *end++ = digits[byte & 15];
    }
    *end = '\0';
    char *key = wmem_strdup_printf(scope, "%s %d %s %d", record->topic->name, record->partition, id, change->partition);
    wmem_free(NULL, id);
    return key;
}

static char *make_offset_key(wmem_allocator_t *scope, const char *key, int64_t offset)
{
    return wmem_strdup_printf(scope, "%s %" PRId64, key, offset);
}

/*
 * Adds a record to its partition's range of consecutive offsets, which restarts after a gap. Returns the range, or NULL
 * if it is already past the record's offset.
 */
static const struct log_range *extend_range(struct kafka_internal_log *log, const struct kafka_logged_record *record)
{
    char *name = wmem_strdup_printf(NULL, "%s %d", record->topic->name, record->partition);
    struct log_range *seen = wmem_map_lookup(log->seen, name);

    if (seen == NULL) {
        seen = wmem_new(log->scope, struct log_range);
        *seen = (struct log_range){record->offset, record->offset};
        wmem_map_insert(log->seen, wmem_strdup(log->scope, name), seen);
    }
    wmem_free(NULL, name);
    if (record->offset < seen->next) {
        return NULL;
    }
    if (record->offset > seen->next) {
        seen->start = record->offset;
    }
    seen->next = kafka_add64(record->offset, 1);
    return seen;
}

static void track_leadership(const struct kafka_model *model, const struct kafka_logged_record *record,
                             const struct change *change, const struct kafka_frame_time *now)
{
    bool has_leader = change->field != NULL && change->field->meaning == KAFKA_MEANING_BROKER_ID && change->value >= -1;
    const struct kafka_partition_ref ref = {{record->data + change->id.offset, change->id.length, true},
                                            change->partition};
    const struct kafka_leadership_update update = {
        .leader = has_leader ? change->value : KAFKA_LEADER_UNKNOWN,
        .epoch = -1,
        .isr = change->isr_size > 0 ? record->data + change->isr_offset : NULL,
        .isr_count = change->isr_size,
    };

    if ((has_leader || update.isr != NULL) && change->id.length == KAFKA_UUID_SIZE) {
        (void)kafka_partition_update(model, kafka_partition_intern(model->topics, &ref), &update, now);
    }
}

static void track_change(struct kafka_internal_log *log, const struct kafka_logged_record *record,
                         const struct kafka_frame_time *now)
{
    const struct log_range *seen = extend_range(log, record);
    struct change change;

    if (seen == NULL || !read_change(record, &change)) {
        return;
    }
    track_leadership(log->trackers.model, record, &change, now);
    if (change.field == NULL) {
        return;
    }
    char *key = make_key(log->scope, record, &change);
    struct last_value *last = wmem_map_lookup(log->last, key);
    if (last == NULL) {
        last = wmem_new(log->scope, struct last_value);
        wmem_map_insert(log->last, key, last);
    } else {
        if (last->offset >= seen->start && last->value != change.value) {
            wmem_map_insert(log->previous, make_offset_key(log->scope, key, record->offset),
                            wmem_memdup(log->scope, last, sizeof *last));
        }
        wmem_free(log->scope, key);
    }
    *last = (struct last_value){change.value, record->offset};
}

const struct kafka_field *kafka_internal_find_previous(const struct kafka_internal_log *log,
                                                       const struct kafka_logged_record *record, int32_t *previous)
{
    struct change change;

    if (record->offset < 0 || wmem_map_size(log->previous) == 0 || !read_change(record, &change) ||
        change.field == NULL) {
        return NULL;
    }
    char *key = make_key(NULL, record, &change);
    char *offset_key = make_offset_key(NULL, key, record->offset);
    const struct last_value *last = wmem_map_lookup(log->previous, offset_key);
    wmem_free(NULL, key);
    wmem_free(NULL, offset_key);
    if (last == NULL) {
        return NULL;
    }
    *previous = last->value;
    return change.field;
}

/* Broker or producer information collected from one record. */
struct registration {
    const struct kafka_trackers *trackers;
    const uint8_t *data;
    uint32_t frame;
    int32_t broker;                     /* -1 until read */
    int64_t broker_epoch;               /* -1 until read */
    struct kafka_span host;             /* host of the current endpoint */
    struct kafka_span transactional_id; /* empty until read */
};

static void add_listener(const struct registration *registration, uint16_t port)
{
    const struct kafka_name host = {registration->data + registration->host.offset, registration->host.length};

    kafka_brokers_advertise(registration->trackers->model, (struct kafka_broker_id){NULL, registration->broker}, host,
                            port, NULL, registration->frame);
}

/*
 * In a transaction state record, the ID is the current, previous or next producer ID of the transactional ID. In a
 * record that allocates a block of IDs to a broker, it is the start of the next block. Without a valid broker epoch,
 * such a record only gives the total number of IDs allocated.
 */
static void track_producer_id(const struct registration *registration, int64_t producer_id)
{
    const struct kafka_span *id = &registration->transactional_id;

    if (id->length > 0 && producer_id >= 0) {
        kafka_transactions_add_producer(registration->trackers->transactions,
                                        (const char *)registration->data + id->offset, id->length, producer_id);
    } else if (registration->broker >= 0 && registration->broker_epoch > 0) {
        kafka_producers_add_block(registration->trackers->producers, registration->broker, producer_id);
    }
}

static void on_registration_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct registration *registration = context;

    switch (leaf->field->meaning) {
    case KAFKA_MEANING_BROKER_ID:
        registration->broker = (int32_t)leaf->integer;
        break;
    case KAFKA_MEANING_EPOCH:
        registration->broker_epoch = leaf->integer;
        break;
    case KAFKA_MEANING_HOST:
        registration->host = leaf->value;
        break;
    case KAFKA_MEANING_PORT:
        add_listener(registration, (uint16_t)leaf->integer);
        break;
    case KAFKA_MEANING_TRANSACTIONAL_ID:
        registration->transactional_id = leaf->value;
        break;
    case KAFKA_MEANING_PRODUCER_ID:
        track_producer_id(registration, leaf->integer);
        break;
    default:
        break;
    }
}

static void track_registration(const struct kafka_trackers *trackers, const struct kafka_logged_record *record,
                               uint32_t frame)
{
    struct registration registration = {
        .trackers = trackers, .data = record->data, .frame = frame, .broker = -1, .broker_epoch = -1};
    struct kafka_visitor visitor = kafka_noop_visitor;

    if (kafka_internal_walk(record->topic, record->data, record->key, record->value, &visitor, NULL)) {
        visitor.leaf = on_registration_leaf;
        (void)kafka_internal_walk(record->topic, record->data, record->key, record->value, &visitor, &registration);
    }
}

/* State for iterating over a record set. */
struct record_context {
    struct kafka_internal_log *log;
    struct kafka_logged_record record;
    const struct kafka_frame_time *now;
    bool is_snapshot; /* snapshot offsets are not log offsets */
};

static void on_record(void *context, const struct kafka_data_record *found)
{
    const uint8_t *data = found->data;
    struct record_context *ctx = context;
    struct kafka_topic_mapping naming;

    ctx->record.data = data;
    ctx->record.key = &found->key;
    ctx->record.value = &found->value;
    ctx->record.offset = found->offset;
    if (!ctx->is_snapshot) {
        track_change(ctx->log, &ctx->record, ctx->now);
    }
    if (ctx->record.topic->types[0].key == NULL && kafka_topic_record_read(data, &found->value, &naming)) {
        kafka_topics_add_name(ctx->log->trackers.model->topics, &naming, NULL, ctx->now->frame);
    } else {
        track_registration(&ctx->log->trackers, &ctx->record, ctx->now->frame);
    }
}

static bool is_tracked_topic(const struct kafka_record_topic *topic)
{
    return strcmp(topic->name, "__cluster_metadata") == 0 || strcmp(topic->name, "__transaction_state") == 0;
}

void kafka_internal_track(struct kafka_internal_log *log, const struct kafka_partition_ref *ref,
                          const struct kafka_cursor *records, size_t *budget, const struct kafka_frame_time *now,
                          bool is_snapshot)
{
    const struct kafka_record_topic *topic = kafka_internal_topic_find(log->trackers.model->topic_ids, &ref->topic);
    struct record_context ctx = {log, {.topic = topic, .partition = ref->partition}, now, is_snapshot};

    if (topic != NULL && is_tracked_topic(topic)) {
        kafka_find_records(records, budget, on_record, &ctx);
    }
}
