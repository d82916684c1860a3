/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Generates a message for any layout, along with the leaves that a parser must find in it. This is an independent
 * implementation of the protocol guide and shares no code with the walker.
 */
#ifndef KAFKA_TESTS_UNIT_MESSAGE_GENERATOR_H
#define KAFKA_TESTS_UNIT_MESSAGE_GENERATOR_H

#include "builder.h"

#include "wire/schema/schema.h"

struct expected_leaf {
    const struct kafka_field *field;
    int32_t index;
    size_t offset;
    size_t length;
};

struct generator {
    struct builder bytes;
    int16_t version;
    bool flexible;
    bool is_full; /* emit every field and no nulls instead of choosing at random */
    uint32_t random_state;
    unsigned depth;
    size_t leaf_count;
    struct expected_leaf leaves[1 << 13];
};

static inline void generate_struct(struct generator *generator, const struct kafka_struct *layout);

/* Returns a pseudorandom number less than `bound`. */
static inline uint32_t random_below(struct generator *generator, uint32_t bound)
{
    generator->random_state = generator->random_state * 1664525U + 1013904223U;
    return (generator->random_state >> 16) % bound;
}

static inline void expect_leaf(struct generator *generator, const struct kafka_field *field, int32_t index,
                               size_t start)
{
    assert_true(generator->leaf_count < sizeof generator->leaves / sizeof *generator->leaves);
    generator->leaves[generator->leaf_count++] =
        (struct expected_leaf){field, index, start, generator->bytes.size - start};
}

/* Appends a length or count (-1 for null). `width` is its size in bytes in non-flexible versions. */
static inline void generate_length(struct generator *generator, int64_t length, unsigned width)
{
    if (generator->flexible) {
        put_uvarint(&generator->bytes, (uint64_t)(length + 1));
    } else {
        put_big_endian(&generator->bytes, (uint64_t)length, width);
    }
}

static inline bool choose_null(struct generator *generator, const struct kafka_field *field)
{
    return !generator->is_full && kafka_versions_has(field->nullable, generator->version) &&
           random_below(generator, 3) == 0;
}

static inline void generate_integer(struct generator *generator, unsigned size)
{
    static const int64_t values[] = {0, 1, -1, INT8_MAX, INT16_MIN, INT32_MAX, INT64_MIN, 0x0102030405060708};

    put_big_endian(&generator->bytes, (uint64_t)values[random_below(generator, sizeof values / sizeof *values)], size);
}

static inline void generate_sized(struct generator *generator, const struct kafka_field *field, bool may_be_null)
{
    unsigned width = field->type == KAFKA_TYPE_STRING ? 2 : 4;

    if (may_be_null && choose_null(generator, field)) {
        generate_length(generator, -1, width);
        return;
    }
    /* Occasionally pick a size whose compact length needs two bytes. */
    uint32_t size = generator->is_full ? 3 : random_below(generator, 20) == 0 ? 130 : random_below(generator, 4);
    generate_length(generator, size, width);
    for (uint32_t i = 0; i < size; i++) {
        put8(&generator->bytes, 'a' + (int)random_below(generator, 26));
    }
}

/* Appends one value. `index` is its array index, or -1 if it is not an array element. */
static inline void generate_value(struct generator *generator, const struct kafka_field *field, int32_t index)
{
    size_t start = generator->bytes.size;

    switch (field->type) {
    case KAFKA_TYPE_STRUCT:
        generate_struct(generator, field->members);
        return;
    case KAFKA_TYPE_BOOL:
        put8(&generator->bytes, (int)random_below(generator, 2));
        break;
    case KAFKA_TYPE_INT8:
        generate_integer(generator, 1);
        break;
    case KAFKA_TYPE_INT16:
    case KAFKA_TYPE_UINT16:
        generate_integer(generator, 2);
        break;
    case KAFKA_TYPE_INT32:
    case KAFKA_TYPE_UINT32:
        generate_integer(generator, 4);
        break;
    case KAFKA_TYPE_INT64:
    case KAFKA_TYPE_FLOAT64:
        generate_integer(generator, 8);
        break;
    case KAFKA_TYPE_UUID:
        generate_integer(generator, 8);
        generate_integer(generator, 8);
        break;
    case KAFKA_TYPE_STRING:
    case KAFKA_TYPE_BYTES:
    case KAFKA_TYPE_RECORDS:
        generate_sized(generator, field, index < 0);
        break;
    }
    expect_leaf(generator, field, index, start);
}

static inline void generate_field(struct generator *generator, const struct kafka_field *field)
{
    generator->depth++;
    if (field->is_array) {
        if (choose_null(generator, field)) {
            generate_length(generator, -1, 4);
        } else {
            uint32_t max_count = generator->depth < 3 ? 2 : 1;
            int32_t count = (int32_t)(generator->is_full ? max_count : random_below(generator, max_count + 1));
            generate_length(generator, count, 4);
            for (int32_t i = 0; i < count; i++) {
                generate_value(generator, field, i);
            }
        }
    } else if (field->type == KAFKA_TYPE_STRUCT && kafka_versions_has(field->nullable, generator->version)) {
        bool is_null = choose_null(generator, field);
        put8(&generator->bytes, is_null ? -1 : 1);
        if (!is_null) {
            generate_struct(generator, field->members);
        }
    } else {
        generate_value(generator, field, -1);
    }
    generator->depth--;
}

/* Appends a tagged field. Its size precedes it, so it is generated twice: the first run only measures it. */
static inline void generate_tagged(struct generator *generator, const struct kafka_field *field)
{
    size_t start = generator->bytes.size;
    size_t leaf_count = generator->leaf_count;
    uint32_t random_state = generator->random_state;

    generate_field(generator, field);
    size_t size = generator->bytes.size - start;
    generator->bytes.size = start;
    generator->leaf_count = leaf_count;
    generator->random_state = random_state;
    put_uvarint(&generator->bytes, (uint64_t)field->tag);
    put_uvarint(&generator->bytes, size);
    generate_field(generator, field);
}

static inline bool is_tagged_field(const struct generator *generator, const struct kafka_field *field)
{
    return kafka_versions_has(field->versions, generator->version) &&
           kafka_versions_has(field->tagged, generator->version);
}

/* Appends a tag section: known tags in ascending order, occasionally followed by an unknown tag. */
static inline void generate_tags(struct generator *generator, const struct kafka_struct *layout)
{
    const struct kafka_field *chosen[32];
    size_t count = 0;

    for (int32_t tag = 0; tag < 32; tag++) {
        for (size_t i = 0; i < layout->count; i++) {
            const struct kafka_field *field = &layout->fields[i];
            if (field->tag == tag && is_tagged_field(generator, field) &&
                (generator->is_full || random_below(generator, 2) == 0)) {
                chosen[count++] = field;
            }
        }
    }
    bool with_unknown = random_below(generator, 4) == 0;
    put_uvarint(&generator->bytes, count + (with_unknown ? 1 : 0));
    for (size_t i = 0; i < count; i++) {
        generate_tagged(generator, chosen[i]);
    }
    if (with_unknown) {
        put_uvarint(&generator->bytes, 1000 + random_below(generator, 1000000));
        put_uvarint(&generator->bytes, 2);
        put16(&generator->bytes, 0x1234);
    }
}

static inline void generate_struct(struct generator *generator, const struct kafka_struct *layout)
{
    for (size_t i = 0; i < layout->count; i++) {
        const struct kafka_field *field = &layout->fields[i];
        if (kafka_versions_has(field->versions, generator->version) && !is_tagged_field(generator, field)) {
            generate_field(generator, field);
        }
    }
    if (generator->flexible) {
        generate_tags(generator, layout);
    }
}

/* Resets the generator and generates a message body. Seed 0 populates every field of the version. */
static inline void generate_message(struct generator *generator, const struct kafka_message *message, int16_t version,
                                    uint32_t seed)
{
    generator->bytes.size = 0;
    generator->version = version;
    generator->flexible = kafka_versions_has(message->flexible, version);
    generator->is_full = seed == 0;
    generator->random_state = seed * 7919U + (uint32_t)version;
    generator->depth = 0;
    generator->leaf_count = 0;
    generate_struct(generator, message->body);
}

/* Calls `visit` for every version and variant of every message. Returns the number of calls. */
static inline size_t for_each_layout(void (*visit)(const struct kafka_message *message, int16_t version))
{
    size_t count = 0;

    for (size_t i = 0; i < 2 * kafka_api_count + kafka_data_message_count; i++) {
        const struct kafka_message *message = i >= 2 * kafka_api_count ? &kafka_data_messages[i - 2 * kafka_api_count]
                                              : i % 2 == 0             ? kafka_apis[i / 2].request
                                                                       : kafka_apis[i / 2].response;
        for (; message != NULL; message = message->variant) {
            for (int version = message->versions.first; version <= message->versions.last; version++, count++) {
                visit(message, (int16_t)version);
            }
        }
    }
    return count;
}

#endif
