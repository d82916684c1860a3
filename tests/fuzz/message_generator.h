/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Generates messages from the schema, using one byte of fuzzer input to choose each value. The value sets are small so
 * that different messages refer to the same topics, groups and producers.
 */
#ifndef KAFKA_TESTS_FUZZ_MESSAGE_GENERATOR_H
#define KAFKA_TESTS_FUZZ_MESSAGE_GENERATOR_H

#include <string.h>

#include "fuzz.h"
#include "wire/crc.h"
#include "wire/header.h"
#include "wire/record/batch.h"

struct generator {
    const uint8_t *choices;
    size_t remaining; /* bytes left in `choices`; once exhausted, every choice is 0 */
    int16_t version;
    bool is_flexible;
    size_t size;
    uint8_t bytes[1 << 16]; /* output buffer; writes that do not fit are dropped */
};

static inline void generate_struct(struct generator *generator, const struct kafka_struct *layout);

static inline uint8_t choose(struct generator *generator)
{
    if (generator->remaining == 0) {
        return 0;
    }
    generator->remaining--;
    return *generator->choices++;
}

static inline void put_bytes(struct generator *generator, const void *bytes, size_t size)
{
    if (size > 0 && size <= sizeof generator->bytes - generator->size) {
        memcpy(generator->bytes + generator->size, bytes, size);
        generator->size += size;
    }
}

static inline void put_number(struct generator *generator, int64_t value, size_t size)
{
    uint8_t bytes[8];

    kafka_store(bytes, (uint64_t)value, size);
    put_bytes(generator, bytes, size);
}

static inline void put_uvarint(struct generator *generator, uint64_t value)
{
    for (; value > 0x7f; value >>= 7) {
        put_number(generator, (int64_t)(value | 0x80), 1);
    }
    put_number(generator, (int64_t)value, 1);
}

/* Appends a length or count (-1 for null). `width` is its size in bytes in non-flexible versions. */
static inline void put_length(struct generator *generator, int64_t length, size_t width)
{
    if (generator->is_flexible) {
        put_uvarint(generator, (uint64_t)(length + 1));
    } else {
        put_number(generator, length, width);
    }
}

/* Inserts a varint at offset `begin`, for a length or count that is known only after the content is written. */
static inline void insert_uvarint(struct generator *generator, size_t begin, uint64_t value)
{
    size_t end = generator->size;

    put_uvarint(generator, value);
    uint8_t varint[10];
    size_t size = generator->size - end;
    memcpy(varint, generator->bytes + end, size);
    memmove(generator->bytes + begin + size, generator->bytes + begin, end - begin);
    memcpy(generator->bytes + begin, varint, size);
}

/* Copies bytes from the input. The next input byte is their count. */
static inline void put_raw_bytes(struct generator *generator)
{
    size_t size = choose(generator);

    size = size < generator->remaining ? size : generator->remaining;
    put_bytes(generator, generator->choices, size);
    generator->choices += size;
    generator->remaining -= size;
}

/* Returns a small number, an extreme or, for 64 bits, a multiple of 1000 like the first producer ID of a broker. */
static inline int64_t choose_integer(struct generator *generator, size_t size)
{
    int8_t choice = (int8_t)choose(generator);
    int64_t max = (int64_t)(UINT64_MAX >> (65 - 8 * size));

    if (choice == INT8_MAX || choice == INT8_MIN) {
        return choice > 0 ? max : -max - 1;
    }
    return size == 8 && choice >= 100 ? (choice - 100) * INT64_C(1000) : choice;
}

static inline void put_integer(struct generator *generator, size_t size)
{
    put_number(generator, choose_integer(generator, size), size);
}

static inline void put_text(struct generator *generator)
{
    static const char *const texts[] = {
        "",         "a",         "b",     "orders",        "__transaction_state", "__cluster_metadata",
        "10.0.0.1", "localhost", "PLAIN", "SCRAM-SHA-256", "sasl.jaas.config",
    };
    const char *text = texts[choose(generator) % (sizeof texts / sizeof *texts)];

    put_length(generator, (int64_t)strlen(text), 2);
    put_bytes(generator, text, strlen(text));
}

static inline void generate_message(struct generator *generator, const struct kafka_message *message, int16_t version)
{
    const struct generator saved = {.version = generator->version, .is_flexible = generator->is_flexible};

    generator->version = version;
    generator->is_flexible = kafka_versions_has(message->flexible, version);
    generate_struct(generator, message->body);
    generator->version = saved.version;
    generator->is_flexible = saved.is_flexible;
}

/* Appends the key and value of a record of an internal topic. */
static inline void put_internal_record(struct generator *generator)
{
    const struct kafka_record_topic *topic = &kafka_record_topics[choose(generator) % kafka_record_topic_count];
    const struct kafka_record_type *type = &topic->types[choose(generator) % topic->count];
    struct kafka_versions versions = type->value->versions;
    int16_t version = (int16_t)(versions.first + choose(generator) % (versions.last - versions.first + 1));
    size_t begin = generator->size;

    if (type->key != NULL) {
        put_number(generator, type->type, 2);
        generate_message(generator, type->key, type->key->versions.first);
    }
    insert_uvarint(generator, begin, 2 * (generator->size - begin));
    begin = generator->size;
    if (type->key != NULL) {
        put_number(generator, version, 2);
    } else {
        put_uvarint(generator, 1);
        put_uvarint(generator, (uint64_t)type->type);
        put_uvarint(generator, (uint64_t)version);
    }
    generate_message(generator, type->value, version);
    insert_uvarint(generator, begin, 2 * (generator->size - begin));
}

/* Appends the key and value of a transaction marker. */
static inline void put_marker(struct generator *generator)
{
    const uint8_t key_and_value[] = {8, 0, 0, 0, choose(generator) & 1, 12, 0, 0, 0, 0, 0, 0};

    put_bytes(generator, key_and_value, sizeof key_and_value);
}

/* Appends a single-record batch with a valid length and CRC. */
static inline void put_batch(struct generator *generator)
{
    size_t batch = generator->size;
    uint8_t attributes = choose(generator) & (KAFKA_ATTRIBUTE_CONTROL | KAFKA_ATTRIBUTE_TRANSACTIONAL);

    put_integer(generator, 8);
    put_number(generator, 0, 4);
    put_number(generator, 0, 4);
    put_number(generator, 2, 1);
    put_number(generator, 0, 4);
    put_number(generator, attributes, 2);
    put_integer(generator, 4);
    put_number(generator, 0, 8);
    put_number(generator, 0, 8);
    put_integer(generator, 8);
    put_integer(generator, 2);
    put_integer(generator, 4);
    put_number(generator, 1, 4);
    size_t record = generator->size;
    put_number(generator, 0, 3);
    if ((attributes & KAFKA_ATTRIBUTE_CONTROL) != 0) {
        put_marker(generator);
    } else {
        put_internal_record(generator);
    }
    put_number(generator, 0, 1);
    insert_uvarint(generator, record, 2 * (generator->size - record));
    size_t size = generator->size - batch;
    if (size > KAFKA_BATCH_RECORDS) {
        uint8_t *bytes = generator->bytes + batch;
        kafka_store(bytes + KAFKA_BATCH_LENGTH, size - KAFKA_BATCH_LEADER_EPOCH, 4);
        kafka_store(bytes + KAFKA_BATCH_CRC,
                    kafka_crc(KAFKA_CRC32C, bytes + KAFKA_BATCH_ATTRIBUTES, size - KAFKA_BATCH_ATTRIBUTES), 4);
    }
}

/* Appends a length-prefixed bytes or records field. */
static inline void generate_bytes(struct generator *generator, bool is_records)
{
    size_t begin = generator->size;

    if (!generator->is_flexible) {
        put_number(generator, 0, 4);
    }
    size_t content = generator->size;
    if (is_records) {
        for (unsigned count = choose(generator) & 3; count > 0; count--) {
            put_batch(generator);
        }
    } else {
        put_raw_bytes(generator);
    }
    size_t size = generator->size - content;
    if (generator->is_flexible) {
        insert_uvarint(generator, begin, size + 1);
    } else if (content > begin) {
        kafka_store(generator->bytes + begin, size, 4);
    }
}

static inline void generate_value(struct generator *generator, const struct kafka_field *field)
{
    switch (field->type) {
    case KAFKA_TYPE_STRUCT:
        generate_struct(generator, field->members);
        break;
    case KAFKA_TYPE_BOOL:
        put_number(generator, choose(generator) & 1, 1);
        break;
    case KAFKA_TYPE_INT8:
        put_integer(generator, 1);
        break;
    case KAFKA_TYPE_INT16:
    case KAFKA_TYPE_UINT16:
        put_integer(generator, 2);
        break;
    case KAFKA_TYPE_INT32:
    case KAFKA_TYPE_UINT32:
        put_integer(generator, 4);
        break;
    case KAFKA_TYPE_INT64:
    case KAFKA_TYPE_FLOAT64:
        put_integer(generator, 8);
        break;
    case KAFKA_TYPE_UUID:
        put_number(generator, 0, 8);
        put_number(generator, choose(generator) & 7, 8);
        break;
    case KAFKA_TYPE_STRING:
        put_text(generator);
        break;
    case KAFKA_TYPE_BYTES:
    case KAFKA_TYPE_RECORDS:
        generate_bytes(generator, field->type == KAFKA_TYPE_RECORDS);
        break;
    }
}

#define NULL_CHOICE 0xff

/* Decides whether the field is null. Consumes an input byte only if it is. */
static inline bool choose_null(struct generator *generator, const struct kafka_field *field)
{
    bool is_null = kafka_versions_has(field->nullable, generator->version) && generator->remaining > 0 &&
                   *generator->choices == NULL_CHOICE;

    if (is_null) {
        (void)choose(generator);
    }
    return is_null;
}

static inline void generate_field(struct generator *generator, const struct kafka_field *field)
{
    bool is_null = choose_null(generator, field);

    if (field->is_array) {
        int count = is_null ? -1 : choose(generator) & 3;
        put_length(generator, count, 4);
        for (; count > 0; count--) {
            generate_value(generator, field);
        }
    } else if (field->type == KAFKA_TYPE_STRUCT) {
        if (kafka_versions_has(field->nullable, generator->version)) {
            put_number(generator, is_null ? -1 : 1, 1);
        }
        if (!is_null) {
            generate_value(generator, field);
        }
    } else if (is_null) {
        put_length(generator, -1, field->type == KAFKA_TYPE_STRING ? 2 : 4);
    } else {
        generate_value(generator, field);
    }
}

static inline bool is_tagged(const struct generator *generator, const struct kafka_field *field)
{
    return kafka_versions_has(field->versions, generator->version) &&
           kafka_versions_has(field->tagged, generator->version);
}

/* Appends a tag section. One input byte is a bit mask that selects the known tags to include. */
static inline void generate_tags(struct generator *generator, const struct kafka_struct *layout)
{
    size_t begin = generator->size;
    uint8_t mask = choose(generator);
    uint64_t count = 0;

    for (int32_t tag = 0; tag < 8 && mask >> tag != 0; tag++) {
        for (size_t i = 0; i < layout->count; i++) {
            const struct kafka_field *field = &layout->fields[i];
            if (field->tag != tag || !is_tagged(generator, field) || (mask >> tag & 1) == 0) {
                continue;
            }
            count++;
            put_uvarint(generator, (uint64_t)tag);
            size_t value = generator->size;
            generate_field(generator, field);
            insert_uvarint(generator, value, generator->size - value);
        }
    }
    insert_uvarint(generator, begin, count);
}

static inline void generate_struct(struct generator *generator, const struct kafka_struct *layout)
{
    for (size_t i = 0; i < layout->count; i++) {
        const struct kafka_field *field = &layout->fields[i];
        if (kafka_versions_has(field->versions, generator->version) && !is_tagged(generator, field)) {
            generate_field(generator, field);
        }
    }
    if (generator->is_flexible) {
        generate_tags(generator, layout);
    }
}

#endif
