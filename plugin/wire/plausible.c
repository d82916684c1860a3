/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/plausible.h"

#include "wire/text/kind.h"

/* Upper bounds with headroom for future Kafka releases. */
#define ERROR_CODE_MAX  200
#define API_KEY_MAX     200
#define API_VERSION_MAX 100

/* Lower bound for negative sentinel values (ListOffsets uses -1 to -6). */
#define SPECIAL_MIN (-16)

#define PORT_MAX 65535

/* From here on, the first byte of an int32 is not zero. As a throttle time, it is more than four hours. */
#define UNUSUAL_MIN (1 << 24)

#define UNKNOWN_TAG_MAX 15

#define RECORDS_LENGTH_OFFSET 8
#define RECORDS_MAGIC_OFFSET  16
#define RECORDS_MAGIC_MAX     2

struct plausibility {
    struct kafka_cursor *cursor; /* the cursor being walked */
    const uint8_t *data;
    size_t captured;
    bool is_request;
    bool failed;
    bool has_unknown_tags;
    uint64_t layout;
};

static bool is_plausible_integer(enum kafka_meaning meaning, int64_t value)
{
    switch (meaning) {
    case KAFKA_MEANING_ERROR_CODE:
        return value >= -1 && value <= ERROR_CODE_MAX;
    case KAFKA_MEANING_API_KEY:
        return value >= 0 && value <= API_KEY_MAX;
    case KAFKA_MEANING_API_VERSION:
        return value >= -1 && value <= API_VERSION_MAX;
    case KAFKA_MEANING_ACKS:
        return value >= -1 && value <= 1;
    case KAFKA_MEANING_ISOLATION_LEVEL:
        return value == 0 || value == 1;
    case KAFKA_MEANING_PORT:
        return value >= -1 && value <= PORT_MAX;
    case KAFKA_MEANING_PARTITION:
    case KAFKA_MEANING_BROKER_ID:
    case KAFKA_MEANING_SUBJECT_BROKER:
    case KAFKA_MEANING_IN_SYNC_REPLICA:
    case KAFKA_MEANING_PRODUCER_ID:
    case KAFKA_MEANING_PRODUCER_EPOCH:
    case KAFKA_MEANING_OFFSET:
    case KAFKA_MEANING_POSITION:
    case KAFKA_MEANING_EPOCH:
    case KAFKA_MEANING_MEMBER_EPOCH:
    case KAFKA_MEANING_GENERATION:
    case KAFKA_MEANING_LIST_OFFSETS_TIMESTAMP:
    case KAFKA_MEANING_DURATION_MS:
        return value >= SPECIAL_MIN;
    default:
        return true;
    }
}

static bool is_plausible_string(const struct plausibility *walk, const struct kafka_leaf *leaf)
{
    const struct kafka_span *value = &leaf->value;

    if (value->length == 0 && !value->is_null) {
        /* An absent value is null, not empty. However, a request that uses topic IDs leaves the names empty. */
        return leaf->field->meaning != KAFKA_MEANING_TRANSACTIONAL_ID &&
               (walk->is_request || leaf->field->meaning != KAFKA_MEANING_TOPIC_NAME);
    }
    return value->offset + value->length > walk->captured || kafka_is_text(walk->data + value->offset, value->length);
}

/* Checks the length and magic of the first entry, which have the same offsets in every record format. */
static bool is_plausible_record_set(const struct plausibility *walk, const struct kafka_leaf *leaf)
{
    const struct kafka_span *value = &leaf->value;
    const uint8_t *entry = walk->data + value->offset;
    bool is_unaligned = leaf->field->nullable.last < leaf->field->nullable.first; /* part of a snapshot */

    if (is_unaligned || value->length <= RECORDS_MAGIC_OFFSET ||
        value->offset + RECORDS_MAGIC_OFFSET >= walk->captured) {
        return true;
    }
    return entry[RECORDS_MAGIC_OFFSET] <= RECORDS_MAGIC_MAX && (int32_t)kafka_load32(entry + RECORDS_LENGTH_OFFSET) > 0;
}

static bool is_plausible_leaf(const struct plausibility *walk, const struct kafka_leaf *leaf)
{
    switch (leaf->field->type) {
    case KAFKA_TYPE_STRING:
        return is_plausible_string(walk, leaf);
    case KAFKA_TYPE_RECORDS:
        return is_plausible_record_set(walk, leaf);
    case KAFKA_TYPE_INT8:
    case KAFKA_TYPE_INT16:
    case KAFKA_TYPE_INT32:
    case KAFKA_TYPE_INT64:
        return is_plausible_integer(leaf->field->meaning, leaf->integer);
    default:
        return true;
    }
}

/* A misread string often starts with the length or the small number that precedes or replaces it. */
static bool starts_with_control(const struct plausibility *walk, const struct kafka_leaf *leaf)
{
    const struct kafka_span *value = &leaf->value;
    bool has_text = leaf->field->type == KAFKA_TYPE_STRING && value->length > 0 && value->offset < walk->captured;

    return has_text && walk->data[value->offset] < ' ';
}

bool kafka_is_usual_value(const struct kafka_cursor *cursor, const struct kafka_leaf *leaf, bool is_request)
{
    const struct plausibility walk = {.data = cursor->data, .captured = cursor->captured, .is_request = is_request};

    switch (leaf->field->meaning) {
    case KAFKA_MEANING_THROTTLE_TIME:
    case KAFKA_MEANING_PARTITION:
    case KAFKA_MEANING_GENERATION:
        return leaf->integer >= -1 && leaf->integer < UNUSUAL_MIN;
    default:
        return is_plausible_leaf(&walk, leaf) && !starts_with_control(&walk, leaf);
    }
}

static void hash_field(struct plausibility *walk, const struct kafka_field *field, size_t offset)
{
    walk->layout = kafka_mix_layout(walk->layout, (uint64_t)(uintptr_t)field + offset);
}

/* Aborts the walk by pretending that the capture ends here. */
static void fail(struct plausibility *walk)
{
    walk->failed = true;
    walk->cursor->captured = walk->cursor->offset;
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct plausibility *walk = context;

    hash_field(walk, leaf->field, leaf->offset);
    if (!is_plausible_leaf(walk, leaf)) {
        fail(walk);
    }
}

/*
 * Notes an unknown tagged field. These are legal, but a high tag number fails the plausibility check, because it more
 * likely indicates a false match.
 */
static void on_tag_begin(void *context, const struct kafka_tag *tag)
{
    struct plausibility *walk = context;

    if (tag->field == NULL) {
        walk->has_unknown_tags = true;
        if (tag->tag > UNKNOWN_TAG_MAX) {
            walk->failed = true;
        }
    }
}

static void on_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix, int32_t count)
{
    (void)prefix;
    (void)count;
    hash_field(context, field, offset);
}

/* Any problem other than truncation disqualifies the layout. */
static void on_problem(void *context, const struct kafka_problem *problem)
{
    if (problem->kind != KAFKA_PROBLEM_TRUNCATED) {
        fail(context);
    }
}

struct kafka_trial_parse kafka_check_plausibility(const struct kafka_cursor *cursor,
                                                  const struct kafka_message *message, int16_t version, bool is_request)
{
    struct kafka_cursor copy = *cursor;
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct plausibility walk = {
        .cursor = &copy, .data = cursor->data, .captured = cursor->captured, .is_request = is_request};

    visitor.leaf = on_leaf;
    visitor.array_begin = on_array_begin;
    visitor.tag_begin = on_tag_begin;
    visitor.problem = on_problem;
    enum kafka_walk_result result = kafka_walk(&copy, message, version, &visitor, &walk);
    return (struct kafka_trial_parse){
        .result = walk.failed ? KAFKA_WALK_MALFORMED : result,
        .layout = walk.layout,
        .has_unknown_tags = walk.has_unknown_tags,
    };
}
