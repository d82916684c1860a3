/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/avro/container.h"

#include <string.h>

#define SYNC_SIZE 16

static bool read_fixed(struct kafka_cursor *cursor, int64_t size, struct kafka_span *span)
{
    if ((uint64_t)size > kafka_declared_remaining(cursor)) {
        return false;
    }
    *span = (struct kafka_span){.offset = cursor->offset, .length = (size_t)size};
    cursor->offset += span->length;
    return true;
}

static bool read_bytes(struct kafka_cursor *cursor, struct kafka_span *span)
{
    int64_t size;

    return kafka_read_varlong(cursor, &size) == KAFKA_OK && read_fixed(cursor, size, span);
}

static bool equals(const struct kafka_cursor *cursor, const struct kafka_span *span, const char *text)
{
    return span->length == strlen(text) && memcmp(cursor->data + span->offset, text, span->length) == 0;
}

static bool read_metadata(struct kafka_avro_container *container)
{
    static const struct {
        const char *name;
        enum kafka_codec codec;
    } codecs[] = {{"null", KAFKA_CODEC_NONE},
                  {"deflate", KAFKA_CODEC_DEFLATE},
                  {"snappy", KAFKA_CODEC_SNAPPY},
                  {"zstandard", KAFKA_CODEC_ZSTD}};
    struct kafka_cursor *cursor = &container->cursor;
    struct kafka_span key;
    struct kafka_span value;

    if (!read_bytes(cursor, &key) || !read_bytes(cursor, &value)) {
        return false;
    }
    if (equals(cursor, &key, "avro.schema")) {
        container->schema = value;
    } else if (equals(cursor, &key, "avro.codec")) {
        container->is_codec_supported = false;
        for (size_t i = 0; i < sizeof codecs / sizeof codecs[0]; i++) {
            if (equals(cursor, &value, codecs[i].name)) {
                container->codec = codecs[i].codec;
                container->is_codec_supported = true;
            }
        }
    }
    return true;
}

bool kafka_avro_container_open(struct kafka_avro_container *container, const uint8_t *bytes, size_t size)
{
    struct kafka_cursor *cursor = &container->cursor;
    int64_t count;
    int64_t unused_size;

    *container = (struct kafka_avro_container){.cursor = {bytes, 0, size, size}, .is_codec_supported = true};
    /* The metadata is a map: blocks of entries, ending with an empty one. A negative count is followed by a size. */
    do {
        if (kafka_read_varlong(cursor, &count) != KAFKA_OK ||
            (count < 0 && kafka_read_varlong(cursor, &unused_size) != KAFKA_OK)) {
            return false;
        }
        for (int64_t left = count; left != 0; left += count < 0 ? 1 : -1) {
            if (!read_metadata(container)) {
                return false;
            }
        }
    } while (count != 0);
    return container->schema.length > 0 && read_fixed(cursor, SYNC_SIZE, &container->sync);
}

bool kafka_avro_container_next(struct kafka_avro_container *container, struct kafka_avro_block *block)
{
    struct kafka_cursor cursor = container->cursor;
    struct kafka_span sync;

    if (kafka_read_varint(&cursor, &block->count) != KAFKA_OK || block->count < 0 ||
        !read_bytes(&cursor, &block->data) || !read_fixed(&cursor, SYNC_SIZE, &sync) ||
        memcmp(cursor.data + sync.offset, cursor.data + container->sync.offset, SYNC_SIZE) != 0) {
        return false;
    }
    if (container->codec == KAFKA_CODEC_SNAPPY) {
        if (block->data.length < sizeof block->crc) {
            return false;
        }
        block->data.length -= sizeof block->crc;
        block->crc = kafka_load32(cursor.data + block->data.offset + block->data.length);
    }
    container->cursor = cursor;
    return true;
}
