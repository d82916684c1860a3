/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/internal.h"

#include <string.h>

#include "wire/fit.h"
#include "wire/secret.h"
#include "wire/text/kind.h"
#include "wire/walk.h"

/* The only frame version defined for metadata records. */
#define FRAME_VERSION 1

const struct kafka_record_topic *kafka_record_topic_find(const char *name, size_t length)
{
    for (size_t i = 0; i < kafka_record_topic_count; i++) {
        const char *known = kafka_record_topics[i].name;
        if (strlen(known) == length && memcmp(known, name, length) == 0) {
            return &kafka_record_topics[i];
        }
    }
    return NULL;
}

static const struct kafka_record_type *find_type(const struct kafka_record_topic *topic, int32_t type)
{
    for (size_t i = 0; i < topic->count; i++) {
        if (topic->types[i].type == type) {
            return &topic->types[i];
        }
    }
    return NULL;
}

static enum kafka_status read_int16(struct kafka_cursor *cursor, struct kafka_internal_number *number)
{
    int16_t value = 0;
    size_t offset = cursor->offset;
    enum kafka_status status = kafka_read_int16(cursor, &value);

    *number = (struct kafka_internal_number){value, offset, cursor->offset - offset};
    return status;
}

static enum kafka_status read_uvarint(struct kafka_cursor *cursor, struct kafka_internal_number *number)
{
    uint32_t value = 0;
    size_t offset = cursor->offset;
    enum kafka_status status = kafka_read_uvarint(cursor, &value);

    if (status == KAFKA_OK && value > INT16_MAX) {
        status = KAFKA_BAD_VARINT;
    }
    *number = (struct kafka_internal_number){(int32_t)value, offset, cursor->offset - offset};
    return status;
}

/* The key starts with the record type, and the value with its version. */
static enum kafka_status read_coordinator_prefixes(const uint8_t *data, const struct kafka_span *key,
                                                   const struct kafka_span *value, struct kafka_internal_record *record)
{
    struct kafka_cursor in_key = kafka_open_span(data, key);
    struct kafka_cursor in_value = kafka_open_span(data, value);
    enum kafka_status status = read_int16(&in_key, &record->type);

    if (status == KAFKA_OK && !value->is_null) {
        status = read_int16(&in_value, &record->version);
    }
    record->key_start = in_key.offset;
    record->value_start = in_value.offset;
    return status;
}

static enum kafka_status read_metadata_prefixes(const uint8_t *data, const struct kafka_span *value,
                                                struct kafka_internal_record *record)
{
    struct kafka_cursor cursor = kafka_open_span(data, value);
    enum kafka_status status = read_uvarint(&cursor, &record->frame);

    if (status == KAFKA_OK && record->frame.value != FRAME_VERSION) {
        status = KAFKA_BAD_LENGTH;
    }
    if (status == KAFKA_OK) {
        status = read_uvarint(&cursor, &record->type);
    }
    if (status == KAFKA_OK) {
        status = read_uvarint(&cursor, &record->version);
    }
    record->value_start = cursor.offset;
    return status;
}

enum kafka_status kafka_internal_read(const struct kafka_record_topic *topic, const uint8_t *data,
                                      const struct kafka_span *key, const struct kafka_span *value,
                                      struct kafka_internal_record *record)
{
    bool has_key = topic->types[0].key != NULL;

    *record = (struct kafka_internal_record){.key_start = key->offset, .value_start = value->offset};
    enum kafka_status status =
        has_key ? read_coordinator_prefixes(data, key, value, record) : read_metadata_prefixes(data, value, record);
    record->definition = status == KAFKA_OK ? find_type(topic, record->type.value) : NULL;
    return status;
}

static bool walk_part(const uint8_t *data, const struct kafka_message *message, int32_t version,
                      const struct kafka_span *bytes, size_t start, const struct kafka_visitor *visitor, void *context)
{
    size_t end = bytes->offset + bytes->length;
    struct kafka_cursor cursor = {data, start, end, end};

    return kafka_versions_has(message->versions, version) &&
           kafka_walk(&cursor, kafka_fit_layout(&cursor, message, (int16_t)version), (int16_t)version, visitor,
                      context) == KAFKA_WALK_COMPLETE;
}

bool kafka_internal_walk(const struct kafka_record_topic *topic, const uint8_t *data, const struct kafka_span *key,
                         const struct kafka_span *value, const struct kafka_visitor *visitor, void *context)
{
    struct kafka_internal_record record;

    if (kafka_internal_read(topic, data, key, value, &record) != KAFKA_OK || record.definition == NULL) {
        return false;
    }
    const struct kafka_message *in_key = record.definition->key;
    return (in_key == NULL ||
            walk_part(data, in_key, in_key->versions.first, key, record.key_start, visitor, context)) &&
           (value->is_null || walk_part(data, record.definition->value, record.version.value, value, record.value_start,
                                        visitor, context));
}

static void on_name_leaf(void *name, const struct kafka_leaf *leaf)
{
    if (leaf->field->meaning == KAFKA_MEANING_GROUP_ID || leaf->field->meaning == KAFKA_MEANING_TRANSACTIONAL_ID) {
        *(struct kafka_span *)name = leaf->value;
    }
}

const struct kafka_record_topic *kafka_internal_recognize(const uint8_t *data, const struct kafka_span *key,
                                                          const struct kafka_span *value)
{
    struct kafka_visitor visitor = kafka_noop_visitor;

    visitor.leaf = on_name_leaf;
    for (size_t i = 0; i < kafka_record_topic_count && !value->is_null; i++) {
        const struct kafka_record_topic *topic = &kafka_record_topics[i];
        struct kafka_span name = {0};
        if (topic->types[0].key != NULL && kafka_internal_walk(topic, data, key, value, &visitor, &name) &&
            name.length > 0 && kafka_is_text(data + name.offset, name.length)) {
            return topic;
        }
    }
    return NULL;
}

bool kafka_internal_has_secrets(const struct kafka_record_topic *topic)
{
    for (size_t i = 0; i < topic->count; i++) {
        if (kafka_has_secrets(topic->types[i].value->body)) {
            return true;
        }
    }
    return false;
}

const struct kafka_record_topic *kafka_internal_detect_sensitive(const uint8_t *data, const struct kafka_span *key,
                                                                 const struct kafka_span *value)
{
    /* Only metadata records contain secrets. They have no key and start with the frame version (KIP-631). */
    if (key->length > 0 || value->length == 0 || data[value->offset] != FRAME_VERSION) {
        return NULL;
    }
    for (size_t i = 0; i < kafka_record_topic_count; i++) {
        const struct kafka_record_topic *topic = &kafka_record_topics[i];
        struct kafka_internal_record record;
        if (kafka_internal_read(topic, data, key, value, &record) == KAFKA_OK && record.definition != NULL &&
            kafka_has_secrets(record.definition->value->body) &&
            kafka_internal_walk(topic, data, key, value, &kafka_noop_visitor, NULL)) {
            return topic;
        }
    }
    return NULL;
}

bool kafka_internal_may_be_secret(const struct kafka_record_topic *topic, const uint8_t *data,
                                  const struct kafka_span *key, const struct kafka_span *value)
{
    struct kafka_internal_record record;

    if (value->length == 0 || !kafka_internal_has_secrets(topic)) {
        return false;
    }
    (void)kafka_internal_read(topic, data, key, value, &record);
    return record.definition == NULL || kafka_has_secrets(record.definition->value->body);
}

struct masking {
    struct kafka_config config;
    const uint8_t *data;
    const struct kafka_span *value;
    size_t captured;
    uint8_t *copy;
};

static void mask_range(const struct masking *masking, size_t offset, size_t length)
{
    memset(masking->copy + (offset - masking->value->offset), '*', length);
}

static void on_mask_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct masking *masking = context;

    if (leaf->field->meaning == KAFKA_MEANING_CONFIG_NAME) {
        masking->config.name = leaf->value;
    } else if (kafka_may_be_secret(leaf->field) &&
               kafka_is_secret(&masking->config, masking->data, leaf, masking->captured)) {
        mask_range(masking, leaf->value.offset, leaf->value.length);
    }
}

void kafka_internal_mask(const struct kafka_record_topic *topic, const uint8_t *data, const struct kafka_span *key,
                         const struct kafka_span *value, uint8_t *copy)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_internal_record record;
    size_t end = value->offset + value->length;
    struct masking masking = {.data = data, .value = value, .captured = end, .copy = copy};

    (void)kafka_internal_read(topic, data, key, value, &record);
    size_t decoded_end = record.value_start;
    if (record.definition != NULL && kafka_versions_has(record.definition->value->versions, record.version.value)) {
        struct kafka_cursor cursor = {data, record.value_start, end, end};
        visitor.leaf = on_mask_leaf;
        (void)kafka_walk(&cursor, record.definition->value, (int16_t)record.version.value, &visitor, &masking);
        decoded_end = cursor.offset;
    }
    /* Undecoded bytes could contain a secret. */
    mask_range(&masking, decoded_end, end - decoded_end);
}
