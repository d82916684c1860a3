/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/errors.h"

#include "history/forwarded.h"
#include "history/exchange_state.h"
#include "containers/list.h"

/* The walker nests at most 32 structs. */
#define MAX_DEPTH 34

/* No struct in the schema has more error codes. */
#define MAX_CODES 2

/* Resource types of configs (KIP-133, KIP-848) and ACLs (KIP-140). */
enum { RESOURCE_TOPIC = 2, RESOURCE_ACL_GROUP = 3, RESOURCE_ACL_TRANSACTIONAL_ID = 5, RESOURCE_CONFIG_GROUP = 32 };

/* An open struct. Its subject may precede or follow its codes. */
struct level {
    struct kafka_response_error subject;
    const struct kafka_field *fields[MAX_CODES];
    int16_t codes[MAX_CODES];
    unsigned code_count;
    uint32_t items_before;
    bool has_failed; /* this struct or an enclosing one */
};

struct walk {
    const struct kafka_exchange_state *state; /* may be NULL */
    const struct kafka_cursor *bytes;
    wmem_allocator_t *pool;
    struct kafka_response_errors totals;
    enum kafka_meaning resource_meaning; /* what the next resource name is */
    struct level *level;                 /* top of the stack */
};

static void on_struct_begin(void *context, const struct kafka_field *field _U_, int32_t index _U_, size_t offset _U_,
                            bool is_null _U_)
{
    struct walk *walk = context;

    walk->level[1] = walk->level[0];
    walk->level++;
    walk->level->code_count = 0;
    walk->level->items_before = walk->totals.succeeded + walk->totals.failed;
}

static void end_level(struct walk *walk)
{
    struct level *level = walk->level;

    for (unsigned i = 0; i < level->code_count; i++) {
        if (level->codes[i] != 0) {
            level->subject.code = level->codes[i];
            level->subject.field = level->fields[i];
            kafka_list_add(&walk->totals.list, walk->pool, &level->subject, sizeof level->subject);
        }
    }
    if (level->code_count > 0) {
        walk->totals.succeeded +=
            !level->has_failed && level->items_before == walk->totals.succeeded + walk->totals.failed;
        walk->totals.failed += level->codes[0] != 0;
    }
}

static void on_struct_end(void *context, size_t end _U_)
{
    struct walk *walk = context;

    end_level(walk);
    walk->level--;
}

static enum kafka_meaning resource_meaning(const struct kafka_leaf *type)
{
    bool is_acl = type->field->meaning == KAFKA_MEANING_RESOURCE_TYPE;

    if (type->integer == RESOURCE_TOPIC) {
        return KAFKA_MEANING_TOPIC_NAME;
    }
    if (type->integer == (is_acl ? RESOURCE_ACL_GROUP : RESOURCE_CONFIG_GROUP)) {
        return KAFKA_MEANING_GROUP_ID;
    }
    return is_acl && type->integer == RESOURCE_ACL_TRANSACTIONAL_ID ? KAFKA_MEANING_TRANSACTIONAL_ID
                                                                    : KAFKA_MEANING_SUBJECT_NAME;
}

/* Resolves the meanings that depend on a type field. */
static enum kafka_meaning specific_meaning(const struct walk *walk, enum kafka_meaning meaning)
{
    if (meaning == KAFKA_MEANING_RESOURCE_NAME) {
        return walk->resource_meaning;
    }
    if (meaning != KAFKA_MEANING_COORDINATOR_KEY || walk->state == NULL) {
        return meaning;
    }
    switch (walk->state->coordinator_type) {
    case KAFKA_COORDINATOR_GROUP:
        return KAFKA_MEANING_GROUP_ID;
    case KAFKA_COORDINATOR_TRANSACTION:
        return KAFKA_MEANING_TRANSACTIONAL_ID;
    default:
        return meaning;
    }
}

static void on_name(struct walk *walk, const struct kafka_leaf *leaf)
{
    struct kafka_response_error *subject = &walk->level->subject;
    const struct kafka_name name = {walk->bytes->data + leaf->value.offset, leaf->value.length};

    switch (specific_meaning(walk, leaf->field->meaning)) {
    case KAFKA_MEANING_TOPIC_NAME:
        kafka_partition_ref_set_topic(&subject->ref.topic, walk->bytes->data, leaf, false);
        break;
    case KAFKA_MEANING_TOPIC_ID:
        if (subject->ref.topic.bytes == NULL) {
            kafka_partition_ref_set_topic(&subject->ref.topic, walk->bytes->data, leaf, true);
        }
        break;
    case KAFKA_MEANING_GROUP_ID:
        subject->group = name;
        break;
    case KAFKA_MEANING_MEMBER_ID:
        subject->member = name;
        break;
    case KAFKA_MEANING_GROUP_INSTANCE_ID:
        subject->instance = name;
        break;
    case KAFKA_MEANING_TRANSACTIONAL_ID:
        subject->transactional_id = name;
        break;
    case KAFKA_MEANING_COORDINATOR_KEY:
    case KAFKA_MEANING_SUBJECT_NAME:
    case KAFKA_MEANING_UPDATED_FEATURE:
        subject->resource = name;
        break;
    case KAFKA_MEANING_ERROR_MESSAGE:
        /* The message for a single record is more specific than the one that follows for its batch. */
        if (leaf->field->path ==
            KAFKA_PATH_ProduceResponse_Responses_PartitionResponses_RecordErrors_BatchIndexErrorMessage) {
            walk->level[-1].subject.message = name;
        } else if (subject->message.length == 0 ||
                   leaf->field->path != KAFKA_PATH_ProduceResponse_Responses_PartitionResponses_ErrorMessage) {
            subject->message = name;
        }
        break;
    case KAFKA_MEANING_QUOTA_ENTITY_NAME: /* always nested in the entry that it identifies */
        walk->level[-1].subject.resource = name;
        break;
    default:
        break;
    }
}

/*
 * Collects the error codes of the current struct and what they concern: names, a partition and the first offline
 * replica. Other array elements (index >= 0) are ignored.
 */
static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct walk *walk = context;
    struct level *level = walk->level;
    enum kafka_meaning meaning = leaf->field->meaning;

    if (leaf->field->path == KAFKA_PATH_MetadataResponse_Topics_Partitions_OfflineReplicas && leaf->index == 0) {
        level->subject.offline_replica = (int32_t)leaf->integer;
    }
    if (leaf->index >= 0) {
        return;
    }
    if (meaning == KAFKA_MEANING_ERROR_CODE && level->code_count < MAX_CODES) {
        level->fields[level->code_count] = leaf->field;
        level->codes[level->code_count++] = (int16_t)leaf->integer;
        if (level->codes[0] != 0) {
            level->has_failed = true;
        }
    } else if (meaning == KAFKA_MEANING_PARTITION) {
        level->subject.ref.partition = (int32_t)leaf->integer;
    } else if (meaning == KAFKA_MEANING_RESOURCE_TYPE || meaning == KAFKA_MEANING_CONFIG_RESOURCE_TYPE) {
        walk->resource_meaning = resource_meaning(leaf);
    } else if (leaf->value.length > 0 && leaf->value.offset + leaf->value.length <= walk->bytes->captured) {
        on_name(walk, leaf);
    }
}

/* Returns whether the body is complete. */
static bool walk_body(struct walk *walk, const struct kafka_body *body, const struct kafka_response_error *subject)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;

    visitor.leaf = on_leaf;
    visitor.struct_begin = on_struct_begin;
    visitor.struct_end = on_struct_end;
    walk->bytes = &body->cursor;
    *walk->level = (struct level){.subject = *subject};
    enum kafka_walk_result result = kafka_walk(&cursor, body->message, body->version, &visitor, walk);
    end_level(walk);
    return result == KAFKA_WALK_COMPLETE;
}

static struct kafka_response_errors find_errors(const struct kafka_decoded *response)
{
    const struct kafka_exchange *exchange = response->exchange;
    const struct kafka_body *body = &response->info.body;
    int16_t api_key = response->info.api_key;
    const struct kafka_exchange_state *state = exchange != NULL ? exchange->state : NULL;
    const struct kafka_forwarded *forwarded = state != NULL ? state->forwarded : NULL;
    const struct kafka_identity *sender = forwarded != NULL ? forwarded->identity : response->sender;
    struct level levels[MAX_DEPTH];
    struct walk walk = {.state = state, .pool = response->pool, .level = levels};
    struct kafka_response_error subject = {
        .is_forwarded = forwarded != NULL, .ref.partition = -1, .offline_replica = -1};
    struct kafka_body inner;
    bool lacks_inner = api_key == KAFKA_API_ENVELOPE;

    if (sender != NULL) {
        subject.client_id = sender->names[KAFKA_IDENTITY_CLIENT_ID];
        subject.group = sender->names[KAFKA_IDENTITY_GROUP_ID];
        subject.member = sender->names[KAFKA_IDENTITY_MEMBER_ID];
        subject.transactional_id = sender->names[KAFKA_IDENTITY_TRANSACTIONAL_ID];
    }
    if (forwarded != NULL && kafka_forwarded_find_response(forwarded, body, &inner)) {
        subject.api_key = forwarded->api_key;
        lacks_inner = !walk_body(&walk, &inner, &subject);
    }
    subject.api_key = api_key;
    /* A rejected Envelope has no embedded response. */
    walk.totals.is_complete = walk_body(&walk, body, &subject) && (!lacks_inner || levels[0].has_failed);
    return walk.totals;
}

const struct kafka_response_errors *kafka_response_errors(const struct kafka_decoded *message)
{
    static const struct kafka_response_errors incomplete = {.is_complete = false};
    static const struct kafka_response_errors complete = {.is_complete = true};

    if (message->info.is_request || message->info.body.message == NULL) {
        return &incomplete;
    }
    const struct kafka_contents *contents = kafka_contents(message);
    if (!contents->has_errors && message->info.api_key != KAFKA_API_ENVELOPE) {
        return contents->result == KAFKA_WALK_COMPLETE ? &complete : &incomplete;
    }
    if (message->cache->errors == NULL) {
        const struct kafka_response_errors errors = find_errors(message);
        message->cache->errors = wmem_memdup(message->pool, &errors, sizeof errors);
    }
    return message->cache->errors;
}

bool kafka_error_is_at_least(const struct kafka_response_error *error, enum kafka_severity severity)
{
    const struct kafka_error *type = kafka_error_find(error->code);

    return type == NULL || kafka_error_severity(type, error->api_key) >= severity;
}

uint32_t kafka_count_errors(const struct kafka_decoded *message)
{
    wmem_array_t *errors = kafka_response_errors(message)->list;
    uint32_t count = 0;

    for (uint32_t i = 0; i < kafka_list_count(errors); i++) {
        count += kafka_error_is_at_least(wmem_array_index(errors, i), KAFKA_SEVERITY_NOTE);
    }
    return count;
}
