/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/key_fields.h"

#include <string.h>

#include "wire/header.h"
#include "wire/walk.h"

struct search {
    struct kafka_key_fields *fields;
    size_t captured;
    unsigned array_depth; /* number of arrays enclosing the current field */
};

static void on_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix, int32_t count)
{
    struct search *search = context;

    (void)field;
    (void)offset;
    (void)prefix;
    if (search->array_depth == 0 && count > 0) {
        search->fields->elements += (uint32_t)count;
    }
    search->array_depth++;
}

static void on_array_end(void *context, size_t end)
{
    struct search *search = context;

    (void)end;
    search->array_depth--;
}

static void store_if_captured(const struct search *search, const struct kafka_leaf *leaf, struct kafka_span *span)
{
    if (leaf->value.offset + leaf->value.length <= search->captured) {
        *span = leaf->value;
    }
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    const struct search *search = context;
    struct kafka_key_fields *fields = search->fields;

    if (search->array_depth > 0) {
        return;
    }
    switch (leaf->field->meaning) {
    case KAFKA_MEANING_GROUP_ID:
        store_if_captured(search, leaf, &fields->group_id);
        break;
    case KAFKA_MEANING_PROTOCOL_TYPE:
        store_if_captured(search, leaf, &fields->protocol_type);
        break;
    case KAFKA_MEANING_PROTOCOL_NAME:
        store_if_captured(search, leaf, &fields->protocol_name);
        break;
    case KAFKA_MEANING_SASL_MECHANISM:
        store_if_captured(search, leaf, &fields->sasl_mechanism);
        break;
    case KAFKA_MEANING_SASL_BYTES:
        fields->sasl_bytes = leaf->value;
        break;
    case KAFKA_MEANING_ENVELOPE_REQUEST:
        fields->envelope_request = leaf->value;
        break;
    case KAFKA_MEANING_ENVELOPE_RESPONSE:
        fields->envelope_response = leaf->value;
        break;
    case KAFKA_MEANING_COORDINATOR_TYPE:
        fields->coordinator_type = (int8_t)leaf->integer;
        break;
    case KAFKA_MEANING_ERROR_CODE:
        fields->has_error = true;
        fields->error = (int16_t)leaf->integer;
        break;
    case KAFKA_MEANING_THROTTLE_TIME:
        fields->throttle_time = leaf->integer;
        break;
    default:
        break;
    }
}

void kafka_key_fields_read(const struct kafka_body *body, struct kafka_key_fields *fields)
{
    const struct kafka_span none = {.is_null = true};
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct search search = {.fields = fields, .captured = body->cursor.captured};
    struct kafka_cursor cursor = body->cursor;

    *fields = (struct kafka_key_fields){
        .group_id = none,
        .protocol_type = none,
        .protocol_name = none,
        .sasl_mechanism = none,
        .sasl_bytes = none,
        .envelope_request = none,
        .envelope_response = none,
    };
    visitor.leaf = on_leaf;
    visitor.array_begin = on_array_begin;
    visitor.array_end = on_array_end;
    (void)kafka_walk(&cursor, body->message, body->version, &visitor, &search);
}

/* Returns whether the field is always present in this version, that is, defined and not tagged. */
static bool has_field(const struct kafka_field *field, int16_t version)
{
    return kafka_versions_has(field->versions, version) && !kafka_versions_has(field->tagged, version);
}

/*
 * Fast check for a throttle time of zero. The field is normally the first or the last untagged one. In flexible
 * versions it is adjacent to a tag section, which is usually empty and thus adds a fifth zero byte.
 */
static bool is_clearly_not_throttled(const struct kafka_message *message, int16_t version,
                                     const struct kafka_cursor *bytes)
{
    static const uint8_t zeros[5];
    const struct kafka_struct *layout = message->body;
    size_t size = kafka_versions_has(message->flexible, version) ? 5 : 4;
    bool is_first = true;

    for (size_t i = 0; i < layout->count; i++) {
        const struct kafka_field *field = &layout->fields[i];
        if (field->meaning == KAFKA_MEANING_THROTTLE_TIME && has_field(field, version)) {
            size_t offset = is_first ? bytes->offset + KAFKA_RESPONSE_FIXED_SIZE : bytes->limit - size;
            const struct kafka_cursor value = {bytes->data, offset, bytes->limit, bytes->captured};
            bool is_inside = offset >= bytes->offset && offset <= bytes->limit;
            return is_inside && kafka_need(&value, size) == KAFKA_OK && memcmp(bytes->data + offset, zeros, size) == 0;
        }
        if (has_field(field, version)) {
            is_first = false;
        }
    }
    return true;
}

int64_t kafka_throttle_time(const struct kafka_api *api, int16_t version, const struct kafka_cursor *bytes)
{
    struct kafka_body body;
    struct kafka_key_fields fields;

    if (is_clearly_not_throttled(api->response, version, bytes) ||
        !kafka_find_response_body(bytes, api, version, &body)) {
        return 0;
    }
    kafka_key_fields_read(&body, &fields);
    return fields.throttle_time;
}

struct version_search {
    int16_t api_key;
    bool is_match;
    int16_t version;
};

static void on_version_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct version_search *version_search = context;

    if (leaf->field->path == KAFKA_PATH_ApiVersionsResponse_ApiKeys_ApiKey) {
        version_search->is_match = leaf->integer == version_search->api_key;
    } else if (leaf->field->path == KAFKA_PATH_ApiVersionsResponse_ApiKeys_MaxVersion && version_search->is_match) {
        version_search->version = (int16_t)leaf->integer;
    }
}

int16_t kafka_advertised_max_version(const struct kafka_body *body, int16_t api_key)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;
    struct version_search version_search = {.api_key = api_key, .version = -1};

    visitor.leaf = on_version_leaf;
    (void)kafka_walk(&cursor, body->message, body->version, &visitor, &version_search);
    return version_search.version;
}
