/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/framing.h"

#include <string.h>

#define GUID_SIZE        16
#define FINGERPRINT_SIZE 8

#define MAGIC_ID   0
#define MAGIC_GUID 1
#define MAGIC_GLUE 3

#define MAGIC_AVRO_SINGLE    "\xc3\1"
#define MAGIC_AVRO_CONTAINER "Obj\1"

#define GLUE_PLAIN 0
#define GLUE_ZLIB  5

/* Protobuf's tag for field 1 with a length. */
#define NAME_TAG 0x0a

const char *kafka_framing_name(enum kafka_framing_kind kind)
{
    static const char *const names[] = {
        [KAFKA_FRAMING_NONE] = "none",
        [KAFKA_FRAMING_CONFLUENT] = "confluent",
        [KAFKA_FRAMING_CONFLUENT_HEADER] = "confluent-header",
        [KAFKA_FRAMING_APICURIO] = "apicurio",
        [KAFKA_FRAMING_APICURIO_HEADER] = "apicurio-header",
        [KAFKA_FRAMING_GLUE] = "glue",
        [KAFKA_FRAMING_AVRO_SINGLE] = "avro-single-object",
        [KAFKA_FRAMING_AVRO_CONTAINER] = "avro-container",
    };
    return names[kind];
}

/* Reads an ID of 4 or 8 bytes, or a GUID, at `offset`. */
static struct kafka_framing read_id(enum kafka_framing_kind kind, const uint8_t *bytes, size_t size, size_t offset,
                                    size_t id_size)
{
    if (size < offset + id_size) {
        return KAFKA_NO_FRAMING;
    }
    const uint8_t *id = bytes + offset;
    struct kafka_framing framing = {.kind = kind,
                                    .id = -1,
                                    .is_global_id = kind == KAFKA_FRAMING_APICURIO,
                                    .id_bytes = id,
                                    .id_size = id_size,
                                    .prefix_size = offset + id_size};
    if (id_size == GUID_SIZE) {
        framing.guid = id;
        return framing;
    }
    framing.id = id_size == sizeof(int32_t) ? (int32_t)kafka_load32(id) : (int64_t)kafka_load64(id);
    return framing.id > 0 ? framing : KAFKA_NO_FRAMING;
}

static struct kafka_framing read_avro(enum kafka_framing_kind kind, const char *magic, size_t id_size,
                                      const uint8_t *bytes, size_t size)
{
    size_t offset = strlen(magic);

    if (size < offset + id_size || memcmp(bytes, magic, offset) != 0) {
        return KAFKA_NO_FRAMING;
    }
    return (struct kafka_framing){
        .kind = kind, .id = -1, .id_bytes = bytes + offset, .id_size = id_size, .prefix_size = offset + id_size};
}

struct kafka_framing kafka_framing_of_prefix(const uint8_t *bytes, size_t size)
{
    if (size > sizeof(int32_t) && bytes[0] == MAGIC_ID) {
        /* Registries count from 1, so four zero bytes can only be the upper half of a longer ID. */
        return kafka_load32(bytes + 1) != 0 ? read_id(KAFKA_FRAMING_CONFLUENT, bytes, size, 1, sizeof(int32_t))
                                            : read_id(KAFKA_FRAMING_APICURIO, bytes, size, 1, sizeof(int64_t));
    }
    if (size >= 2 + GUID_SIZE && bytes[0] == MAGIC_GLUE && (bytes[1] == GLUE_PLAIN || bytes[1] == GLUE_ZLIB)) {
        struct kafka_framing framing = read_id(KAFKA_FRAMING_GLUE, bytes, size, 2, GUID_SIZE);
        framing.is_compressed = bytes[1] == GLUE_ZLIB;
        return framing;
    }
    struct kafka_framing single =
        read_avro(KAFKA_FRAMING_AVRO_SINGLE, MAGIC_AVRO_SINGLE, FINGERPRINT_SIZE, bytes, size);
    return single.kind != KAFKA_FRAMING_NONE
               ? single
               : read_avro(KAFKA_FRAMING_AVRO_CONTAINER, MAGIC_AVRO_CONTAINER, 0, bytes, size);
}

static bool is_named(const struct kafka_record_header *header, const uint8_t *data, const char *name)
{
    return header->key.length == strlen(name) && memcmp(data + header->key.offset, name, header->key.length) == 0;
}

/*
 * Returns the Confluent or Apicurio schema ID that a record header holds for the key (`is_key`) or the value, or
 * KAFKA_NO_FRAMING. `prefix_size` is 0, because the payload itself then has no prefix.
 */
static struct kafka_framing read_header(const struct kafka_record_header *header, const uint8_t *data, bool is_key)
{
    const uint8_t *bytes = data + header->value.offset;
    size_t size = header->value.length;
    const char *confluent_name = is_key ? "__key_schema_id" : "__value_schema_id";
    const char *global_id_name = is_key ? "apicurio.key.globalId" : "apicurio.value.globalId";
    const char *content_id_name = is_key ? "apicurio.key.contentId" : "apicurio.value.contentId";
    bool is_global_id = is_named(header, data, global_id_name);
    struct kafka_framing framing = KAFKA_NO_FRAMING;

    if (size > 0 && bytes[0] <= MAGIC_GUID && is_named(header, data, confluent_name)) {
        size_t id_size = bytes[0] == MAGIC_GUID ? GUID_SIZE : sizeof(int32_t);
        framing = read_id(KAFKA_FRAMING_CONFLUENT_HEADER, bytes, size, 1, id_size);
        framing.indexes = bytes + framing.prefix_size;
        framing.indexes_size = size - framing.prefix_size;
    } else if (size == sizeof(int64_t) && (is_global_id || is_named(header, data, content_id_name))) {
        framing = read_id(KAFKA_FRAMING_APICURIO_HEADER, bytes, size, 0, size);
        framing.is_global_id = is_global_id;
    }
    framing.prefix_size = 0;
    return framing;
}

struct kafka_framing kafka_framing_of_headers(const struct kafka_record *record, const uint8_t *data, bool is_key)
{
    struct kafka_framing last = KAFKA_NO_FRAMING;
    struct kafka_record_headers headers;
    struct kafka_record_header header;

    kafka_record_headers_init(&headers, record, data);
    while (kafka_record_headers_next(&headers, &header)) {
        struct kafka_framing framing = read_header(&header, data, is_key);
        if (framing.kind != KAFKA_FRAMING_NONE) {
            last = framing;
        }
    }
    return last;
}

/* Returns a negative number on failure. */
static int32_t read_number(struct kafka_cursor *cursor, bool is_zigzag)
{
    uint32_t raw;

    if (kafka_read_uvarint(cursor, &raw) != KAFKA_OK || (is_zigzag && raw % 2 != 0)) {
        return -1;
    }
    return (int32_t)(is_zigzag ? raw / 2 : raw);
}

bool kafka_message_indexes_read(const uint8_t *bytes, size_t size, bool is_zigzag,
                                struct kafka_message_indexes *indexes)
{
    struct kafka_cursor cursor = {bytes, 0, size, size};
    int32_t count = read_number(&cursor, is_zigzag);

    if (count < 0 || count > KAFKA_MESSAGE_INDEXES_MAX) {
        return false;
    }
    indexes->path[0] = 0;
    for (int32_t i = 0; i < count; i++) {
        indexes->path[i] = read_number(&cursor, is_zigzag);
        if (indexes->path[i] < 0) {
            return false;
        }
    }
    indexes->count = count > 0 ? (size_t)count : 1;
    indexes->size = cursor.offset;
    return true;
}

bool kafka_message_name_read(const uint8_t *bytes, size_t size, struct kafka_span *name)
{
    struct kafka_cursor cursor = {bytes, 0, size, size};
    int32_t length = read_number(&cursor, false);

    if (length < 0 || (size_t)length > kafka_declared_remaining(&cursor)) {
        return false;
    }
    cursor.limit = cursor.offset + (size_t)length;
    if (read_number(&cursor, false) != NAME_TAG) {
        return false;
    }
    length = read_number(&cursor, false);
    *name = (struct kafka_span){.offset = cursor.offset, .length = kafka_declared_remaining(&cursor)};
    return length > 0 && (size_t)length == name->length;
}
