/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/avro/decode.h"

#include <string.h>

#include "wire/cursor.h"
#include "wire/payload/avro/type.h"
#include "wire/payload/text.h"
#include "wire/text/builder.h"

/*
 * Nulls and records occupy no bytes, so a tiny value can expand without bound. Limiting the events by the bytes read
 * keeps such a value from spending the budget that it shares with others.
 */
#define FREE_EVENTS     4096
#define EVENTS_PER_BYTE 32

#define MAX_FIELD_IN_ERROR 80

struct decoder {
    struct kafka_cursor cursor;
    struct kafka_value_walk *walk;
    enum kafka_value_status status;
    unsigned depth;
    uint64_t events;
    const struct kafka_avro_member *field; /* innermost record field, for errors; may be NULL */
};

static bool read_value(struct decoder *decoder, const struct kafka_avro_member *member, size_t start);
static bool read_type(struct decoder *decoder, const struct kafka_avro_type *type, struct kafka_value_event *event);

static bool fail(struct decoder *decoder, enum kafka_value_status status, const char *message)
{
    const struct kafka_avro_member *field = decoder->field;
    struct kafka_text text;

    kafka_text_init(&text, decoder->walk->error, sizeof decoder->walk->error);
    kafka_text_string(&text, message);
    if (field != NULL) {
        kafka_text_string(&text, " in field ");
        kafka_text_put(&text, field->name, kafka_utf8_prefix(field->name, field->name_length, MAX_FIELD_IN_ERROR));
    }
    decoder->status = status;
    return false;
}

static bool require(struct decoder *decoder, bool condition, const char *message)
{
    if (!condition) {
        fail(decoder, KAFKA_VALUE_MISMATCH, message);
    }
    return condition;
}

static bool emit(struct decoder *decoder, const struct kafka_value_event *event)
{
    struct kafka_value_walk *walk = decoder->walk;
    size_t cost = 1 + (event->name_length + event->size) / 16;
    bool is_affordable = cost <= walk->budget;

    walk->budget -= MIN(cost, walk->budget);
    if (!is_affordable || ++decoder->events > FREE_EVENTS + (uint64_t)decoder->cursor.offset * EVENTS_PER_BYTE) {
        return fail(decoder, KAFKA_VALUE_LIMIT, "too much data to decode");
    }
    if (walk->callback != NULL) {
        walk->callback(walk->context, event);
    }
    return true;
}

static bool read_long(struct decoder *decoder, int64_t *value)
{
    enum kafka_status status = kafka_read_varlong(&decoder->cursor, value);

    return require(decoder, status == KAFKA_OK,
                   status == KAFKA_BAD_VARINT ? "invalid varint" : "unexpected end of data");
}

/* Reads the index of a union branch or an enum symbol. Returns NULL on failure. */
static const struct kafka_avro_member *read_choice(struct decoder *decoder, const struct kafka_avro_type *type)
{
    const char *problem = type->encoding == KAFKA_AVRO_ENUM ? "invalid enum index" : "invalid union index";
    int64_t index;

    if (!read_long(decoder, &index) || !require(decoder, (uint64_t)index < type->count, problem)) {
        return NULL;
    }
    return &type->members[index];
}

static bool read_fixed(struct decoder *decoder, int64_t size, struct kafka_value_event *event)
{
    if (!require(decoder, (uint64_t)size <= kafka_declared_remaining(&decoder->cursor),
                 size < 0 ? "negative length" : "unexpected end of data")) {
        return false;
    }
    event->bytes = decoder->cursor.data + decoder->cursor.offset;
    event->size = (size_t)size;
    decoder->cursor.offset += event->size;
    if (event->kind == KAFKA_VALUE_DECIMAL && (size == 0 || size > KAFKA_DECIMAL_MAX_BYTES)) {
        event->kind = KAFKA_VALUE_BYTES;
    }
    return true;
}

static bool read_bytes(struct decoder *decoder, struct kafka_value_event *event)
{
    int64_t size;

    return read_long(decoder, &size) && read_fixed(decoder, size, event);
}

static bool read_string(struct decoder *decoder, struct kafka_value_event *event)
{
    return read_bytes(decoder, event) &&
           require(decoder, kafka_value_is_utf8(event->bytes, event->size), "invalid UTF-8");
}

/* Reads a boolean, float, double or part of a duration. */
static bool read_little_endian(struct decoder *decoder, int size, struct kafka_value_event *event)
{
    uint64_t bits = 0;

    if (!require(decoder, (size_t)size <= kafka_declared_remaining(&decoder->cursor), "unexpected end of data")) {
        return false;
    }
    for (int i = 0; i < size; i++) {
        bits |= (uint64_t)decoder->cursor.data[decoder->cursor.offset++] << (8 * i);
    }
    if (event->kind == KAFKA_VALUE_DOUBLE) {
        memcpy(&event->real, &bits, sizeof bits);
    } else if (event->kind == KAFKA_VALUE_FLOAT) {
        uint32_t low = (uint32_t)bits;
        float real;
        memcpy(&real, &low, sizeof real);
        event->real = real;
    } else {
        event->integer = (int64_t)bits;
    }
    return true;
}

static bool read_integer(struct decoder *decoder, const struct kafka_avro_type *type, struct kafka_value_event *event)
{
    if (!read_long(decoder, &event->integer)) {
        return false;
    }
    bool fits = type->encoding == KAFKA_AVRO_LONG || (event->integer >= INT32_MIN && event->integer <= INT32_MAX);
    if (type->per_second > 0) {
        kafka_value_set_time(event, event->integer, type->per_second);
    }
    return require(decoder, fits, "int out of range");
}

static bool read_symbol(struct decoder *decoder, const struct kafka_avro_type *type, struct kafka_value_event *event)
{
    const struct kafka_avro_member *symbol = read_choice(decoder, type);

    if (symbol != NULL) {
        event->bytes = (const uint8_t *)symbol->name;
        event->size = symbol->name_length;
    }
    return symbol != NULL;
}

/* Contents that are not a decimal of a supported size remain bytes. */
static bool read_big_decimal(struct decoder *decoder, struct kafka_value_event *event)
{
    if (!read_bytes(decoder, event)) {
        return false;
    }
    struct kafka_cursor inner = {event->bytes, 0, event->size, event->size};
    int32_t size;
    if (kafka_read_varint(&inner, &size) != KAFKA_OK || size <= 0 || size > KAFKA_DECIMAL_MAX_BYTES ||
        (size_t)size > kafka_declared_remaining(&inner)) {
        return true;
    }
    const uint8_t *unscaled = inner.data + inner.offset;
    inner.offset += (size_t)size;
    if (kafka_read_varint(&inner, &event->scale) == KAFKA_OK && kafka_declared_remaining(&inner) == 0) {
        event->kind = KAFKA_VALUE_DECIMAL;
        event->bytes = unscaled;
        event->size = (size_t)size;
    }
    return true;
}

/* Reads the record of a scale and an unscaled value. Consumes nothing and returns false unless that is a decimal. */
static bool read_variable_decimal(struct decoder *decoder, struct kafka_value_event *event)
{
    struct kafka_cursor cursor = decoder->cursor;
    int32_t size;

    if (kafka_read_varint(&cursor, &event->scale) != KAFKA_OK || kafka_read_varint(&cursor, &size) != KAFKA_OK ||
        size <= 0 || size > KAFKA_DECIMAL_MAX_BYTES || (size_t)size > kafka_declared_remaining(&cursor)) {
        return false;
    }
    decoder->cursor = cursor;
    return read_fixed(decoder, size, event);
}

static bool read_fields(struct decoder *decoder, const struct kafka_avro_type *type)
{
    const struct kafka_avro_member *outer = decoder->field;

    for (size_t i = 0; i < type->count; i++) {
        decoder->field = &type->members[i];
        if (!read_value(decoder, &type->members[i], decoder->cursor.offset)) {
            return false;
        }
    }
    decoder->field = outer;
    return true;
}

static bool read_element(struct decoder *decoder, const struct kafka_avro_type *type)
{
    struct kafka_avro_member element = type->members[0];
    size_t start = decoder->cursor.offset;

    if (type->encoding == KAFKA_AVRO_MAP) {
        struct kafka_value_event key = {.kind = KAFKA_VALUE_STRING};
        if (!read_string(decoder, &key)) {
            return false;
        }
        element.name = (const char *)key.bytes;
        element.name_length = key.size;
    }
    return read_value(decoder, &element, start);
}

/* Arrays and maps are blocks of elements, ending with an empty one. A negative count is followed by a size in bytes. */
static bool read_blocks(struct decoder *decoder, const struct kafka_avro_type *type)
{
    int64_t count;

    do {
        int64_t size = 0;
        if (!read_long(decoder, &count) || (count < 0 && !read_long(decoder, &size))) {
            return false;
        }
        size_t start = decoder->cursor.offset;
        for (int64_t left = count; left != 0; left += count < 0 ? 1 : -1) {
            if (!read_element(decoder, type)) {
                return false;
            }
        }
        if (!require(decoder, count >= 0 || (uint64_t)size == decoder->cursor.offset - start, "wrong block size")) {
            return false;
        }
    } while (count != 0);
    return true;
}

/* Emits the opening event, and turns `event` into the closing one. */
static bool open_container(struct decoder *decoder, struct kafka_value_event *event)
{
    if (decoder->depth++ == KAFKA_VALUE_MAX_DEPTH) {
        return fail(decoder, KAFKA_VALUE_LIMIT, "nested too deeply");
    }
    bool is_emitted = emit(decoder, event);
    *event = (struct kafka_value_event){.kind = KAFKA_VALUE_END, .offset = event->offset};
    return is_emitted;
}

static bool read_union(struct decoder *decoder, const struct kafka_avro_type *type, struct kafka_value_event *event)
{
    const struct kafka_avro_member *branch = read_choice(decoder, type);

    if (branch == NULL) {
        return false;
    }
    /* A union with null merely makes a value optional. */
    bool is_optional = type->count == 2 && (type->members[0].type->kind == KAFKA_VALUE_NULL ||
                                            type->members[1].type->kind == KAFKA_VALUE_NULL);
    if (!is_optional && branch->type->kind != KAFKA_VALUE_NULL) {
        event->type = branch->type->name;
    }
    if (branch->name == NULL || decoder->depth == 0) {
        return read_type(decoder, branch->type, event);
    }
    event->kind = KAFKA_VALUE_OBJECT;
    return open_container(decoder, event) && read_value(decoder, branch, decoder->cursor.offset);
}

/* Leaves the last event of the value in `event`, for the caller to emit. */
static bool read_type(struct decoder *decoder, const struct kafka_avro_type *type, struct kafka_value_event *event)
{
    event->kind = type->kind;
    event->scale = type->scale;
    switch (type->encoding) {
    case KAFKA_AVRO_NULL:
        break;
    case KAFKA_AVRO_BOOLEAN:
        return read_little_endian(decoder, 1, event) && require(decoder, event->integer <= 1, "invalid boolean");
    case KAFKA_AVRO_INT:
    case KAFKA_AVRO_LONG:
        return read_integer(decoder, type, event);
    case KAFKA_AVRO_FLOAT:
    case KAFKA_AVRO_UINT32:
        return read_little_endian(decoder, 4, event);
    case KAFKA_AVRO_DOUBLE:
        return read_little_endian(decoder, 8, event);
    case KAFKA_AVRO_BYTES:
        return read_bytes(decoder, event);
    case KAFKA_AVRO_STRING:
        return read_string(decoder, event);
    case KAFKA_AVRO_ENUM:
        return read_symbol(decoder, type, event);
    case KAFKA_AVRO_FIXED:
        return read_fixed(decoder, type->size, event);
    case KAFKA_AVRO_BIG_DECIMAL:
        return read_big_decimal(decoder, event);
    case KAFKA_AVRO_RECORD:
        if (type->kind == KAFKA_VALUE_DECIMAL && read_variable_decimal(decoder, event)) {
            return true;
        }
        event->kind = KAFKA_VALUE_OBJECT;
        /* The name of a union branch already is that of its type. */
        event->type = event->name != type->name ? type->name : NULL;
        return open_container(decoder, event) && read_fields(decoder, type);
    case KAFKA_AVRO_ARRAY:
    case KAFKA_AVRO_MAP:
        return open_container(decoder, event) && read_blocks(decoder, type);
    case KAFKA_AVRO_UNION:
        return read_union(decoder, type, event);
    }
    return true;
}

static bool read_value(struct decoder *decoder, const struct kafka_avro_member *member, size_t start)
{
    struct kafka_value_event event = {.name = member->name, .name_length = member->name_length, .offset = start};

    if (!read_type(decoder, member->type, &event)) {
        return false;
    }
    decoder->depth -= event.kind == KAFKA_VALUE_END;
    event.length = decoder->cursor.offset - start;
    return emit(decoder, &event);
}

static bool read_values(struct decoder *decoder, const struct kafka_avro_member *member, uint64_t count)
{
    struct kafka_value_event event = {.kind = KAFKA_VALUE_ARRAY};
    bool is_valid = open_container(decoder, &event);

    for (uint64_t i = 0; is_valid && i < count; i++) {
        is_valid = read_value(decoder, member, decoder->cursor.offset);
    }
    event.length = decoder->cursor.offset;
    return is_valid && emit(decoder, &event);
}

/* Decodes a single value if `count` is NULL. */
static enum kafka_value_status decode(const struct kafka_avro_type *type, const uint64_t *count, const uint8_t *data,
                                      size_t size, struct kafka_value_walk *walk)
{
    struct decoder decoder = {.cursor = {size > 0 ? data : (const uint8_t *)"", 0, size, size}, .walk = walk};
    const struct kafka_avro_member root = {.type = type};

    if (count != NULL ? read_values(&decoder, &root, *count) : read_value(&decoder, &root, 0)) {
        require(&decoder, decoder.cursor.offset == size, "bytes left over after the value");
    }
    return decoder.status;
}

enum kafka_value_status kafka_avro_decode(const struct kafka_avro_schema *schema, const uint8_t *data, size_t size,
                                          struct kafka_value_walk *walk)
{
    return decode(schema->root, NULL, data, size, walk);
}

enum kafka_value_status kafka_avro_decode_values(const struct kafka_avro_schema *schema, uint64_t count,
                                                 const uint8_t *data, size_t size, struct kafka_value_walk *walk)
{
    return decode(schema->root, &count, data, size, walk);
}

enum kafka_value_status kafka_avro_decode_confluent(const struct kafka_avro_schema *schema, const uint8_t *data,
                                                    size_t size, struct kafka_value_walk *walk)
{
    struct kafka_avro_type root = *schema->root;

    if (root.encoding == KAFKA_AVRO_BYTES && root.kind == KAFKA_VALUE_BYTES) {
        root.encoding = KAFKA_AVRO_FIXED;
        root.size = (int32_t)MIN(size, INT32_MAX);
    }
    return decode(&root, NULL, data, size, walk);
}

const char *kafka_avro_value_type(const struct kafka_avro_schema *schema, const uint8_t *data, size_t size)
{
    const struct kafka_avro_type *root = schema->root;
    struct kafka_cursor cursor = {data, 0, size, size};
    int64_t index;

    if (root->encoding == KAFKA_AVRO_UNION && kafka_read_varlong(&cursor, &index) == KAFKA_OK &&
        (uint64_t)index < root->count) {
        return root->members[index].type->name;
    }
    return root->name;
}
