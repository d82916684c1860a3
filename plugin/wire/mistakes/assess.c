/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/mistakes/assess.h"

#include <string.h>

#include <glib.h>

#include "wire/nested.h"
#include "wire/plausible.h"

struct assessor {
    const struct kafka_body *body;
    bool is_request;
    const struct kafka_field *owner;
    struct kafka_group_protocol protocol; /* the type is NULL unless the message has one */
    struct kafka_assessment result;
};

static void limit_credibility(struct assessor *assessor, enum kafka_credibility limit)
{
    assessor->result.credibility = MIN(assessor->result.credibility, limit);
}

static void add_to_layout(struct assessor *assessor, uint64_t value)
{
    assessor->result.layout = kafka_mix_layout(assessor->result.layout, value);
}

static bool is_valid_in(const struct kafka_cursor *bytes, enum kafka_nested_kind kind,
                        struct kafka_group_protocol protocol)
{
    struct kafka_nested nested;
    enum kafka_nested_result result = kafka_nested_find(bytes, kind, &protocol, &nested);

    /* A version that is newer than the schema is more likely misread than real. */
    return result == KAFKA_NESTED_UNKNOWN ||
           (result == KAFKA_NESTED_FITS && nested.declared_version <= nested.message->versions.last);
}

/* If the message does not name its protocol type, the types that have a schema are assumed. */
static bool is_valid_nested(const struct assessor *assessor, const struct kafka_leaf *leaf, enum kafka_nested_kind kind)
{
    static const char *const types[] = {"consumer", "connect"};
    const struct kafka_cursor bytes = kafka_enter_span(&assessor->body->cursor, &leaf->value);

    if (leaf->value.length == 0) {
        return true;
    }
    if (assessor->protocol.type != NULL) {
        return is_valid_in(&bytes, kind, assessor->protocol);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(types); i++) {
        if (is_valid_in(&bytes, kind,
                        (struct kafka_group_protocol){.type = types[i], .type_length = strlen(types[i])})) {
            return true;
        }
    }
    return false;
}

/* An encoder that writes an integer too wide still has a value of the proper type. */
static bool is_in_range(const struct kafka_leaf *leaf)
{
    size_t size = kafka_fixed_size(leaf->field->type);

    if (leaf->length <= size) {
        return true;
    }
    int64_t count = INT64_C(1) << (8 * size);
    bool is_unsigned = leaf->field->type == KAFKA_TYPE_UINT16 || leaf->field->type == KAFKA_TYPE_UINT32;
    int64_t min = is_unsigned ? 0 : -count / 2;
    return leaf->integer >= min && leaf->integer < min + count;
}

static bool is_refuted_by(const struct assessor *assessor, const struct kafka_leaf *leaf)
{
    if (kafka_is_integer(leaf->field->type)) {
        return !is_in_range(leaf);
    }
    switch (leaf->field->meaning) {
    case KAFKA_MEANING_CONSUMER_METADATA:
        return !is_valid_nested(assessor, leaf, KAFKA_NESTED_METADATA);
    case KAFKA_MEANING_CONSUMER_ASSIGNMENT:
        return !is_valid_nested(assessor, leaf, KAFKA_NESTED_ASSIGNMENT);
    default:
        return leaf->field->type == KAFKA_TYPE_RECORDS &&
               !kafka_is_usual_value(&assessor->body->cursor, leaf, assessor->is_request);
    }
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct assessor *assessor = context;
    const struct kafka_cursor *cursor = &assessor->body->cursor;

    add_to_layout(assessor, (uintptr_t)leaf->field);
    add_to_layout(assessor, leaf->offset);
    add_to_layout(assessor, leaf->length);
    add_to_layout(assessor, leaf->value.length);
    if (leaf->field->meaning == KAFKA_MEANING_PROTOCOL_TYPE && leaf->value.length > 0) {
        assessor->protocol.type = (const char *)cursor->data + leaf->value.offset;
        assessor->protocol.type_length = leaf->value.length;
    }
    if (is_refuted_by(assessor, leaf)) {
        limit_credibility(assessor, KAFKA_REFUTED);
    } else if (!kafka_is_usual_value(cursor, leaf, assessor->is_request)) {
        limit_credibility(assessor, KAFKA_UNUSUAL);
    }
}

static void on_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix, int32_t count)
{
    (void)count;
    add_to_layout(context, (uintptr_t)field);
    add_to_layout(context, offset);
    add_to_layout(context, prefix);
}

static void on_struct_begin(void *context, const struct kafka_field *field, int32_t index, size_t offset, bool is_null)
{
    struct assessor *assessor = context;

    (void)index;
    (void)offset;
    if (field == assessor->owner && !is_null) {
        assessor->result.owner_count++;
    }
}

static void on_struct_end(void *context, size_t end)
{
    add_to_layout(context, end);
}

static void on_tag_begin(void *context, const struct kafka_tag *tag)
{
    if (tag->field == NULL) {
        limit_credibility(context, KAFKA_UNUSUAL);
    }
}

struct kafka_assessment kafka_assess(const struct kafka_body *body, bool is_request, const struct kafka_field *owner)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;
    struct assessor assessor = {
        .body = body, .is_request = is_request, .owner = owner, .result.credibility = KAFKA_CREDIBLE};

    visitor.leaf = on_leaf;
    visitor.array_begin = on_array_begin;
    visitor.struct_begin = on_struct_begin;
    visitor.struct_end = on_struct_end;
    visitor.tag_begin = on_tag_begin;
    add_to_layout(&assessor, cursor.offset);
    (void)kafka_walk(&cursor, body->message, body->version, &visitor, &assessor);
    return assessor.result;
}
