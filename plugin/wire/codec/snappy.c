/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decompresses snappy: either a single raw block or the stream format of snappy-java ("xerial"). */
#include "wire/codec/decompressor.h"

#include <snappy-c.h>
#include <string.h>

#include "wire/cursor.h"

/* A xerial stream has a magic, a version and a minimum compatible version, then blocks with int32 length prefixes. */
static const uint8_t xerial_magic[] = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
#define XERIAL_HEADER_SIZE 16
#define XERIAL_LENGTH_SIZE 4

/* The first chunk of snappy's framing format: a stream identifier. */
static const uint8_t framing_magic[] = {0xff, 0x06, 0x00, 0x00, 's', 'N', 'a', 'P', 'p', 'Y'};

/* A snappy element expands 3 bytes to at most 64, so a block that declares a higher ratio is corrupt. */
#define MAX_RATIO 22

static bool starts_with(const struct kafka_decompressor *decompressor, const uint8_t *magic, size_t size)
{
    return decompressor->size - decompressor->offset >= size &&
           memcmp(decompressor->input + decompressor->offset, magic, size) == 0;
}

/* Decompresses a raw block of `size` bytes at the current offset. */
static bool decompress_block(struct kafka_decompressor *decompressor, size_t size)
{
    const char *block = (const char *)decompressor->input + decompressor->offset;
    struct kafka_buffer *output = decompressor->output;
    size_t output_size;

    if (snappy_uncompressed_length(block, size, &output_size) != SNAPPY_OK || output_size / MAX_RATIO > size) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_CORRUPT, decompressor->offset,
                                       "invalid snappy block length");
    }
    if (!kafka_decompressor_fits(decompressor, output_size) ||
        kafka_decompressor_reserve(decompressor, output_size + 1) == 0) {
        return false;
    }
    if (snappy_uncompress(block, size, (char *)output->data + output->size, &output_size) != SNAPPY_OK) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_CORRUPT, decompressor->offset,
                                       "bad snappy block");
    }
    output->size += output_size;
    decompressor->offset += size;
    decompressor->result->parts++;
    return true;
}

static bool skip_xerial_header(struct kafka_decompressor *decompressor)
{
    const uint8_t *header = decompressor->input + decompressor->offset;

    if (decompressor->size - decompressor->offset < XERIAL_HEADER_SIZE) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_TRUNCATED, decompressor->offset, NULL);
    }
    /* Versions are small, so zeros in the low 16 bits indicate swapped byte order. */
    uint32_t version = kafka_load32(header + sizeof xerial_magic);
    if (version != 0 && (version & UINT16_MAX) == 0) {
        decompressor->result->notes |= KAFKA_DECOMPRESS_NOTE_XERIAL_SWAPPED;
    }
    decompressor->offset += XERIAL_HEADER_SIZE;
    return true;
}

static bool decompress_xerial(struct kafka_decompressor *decompressor)
{
    decompressor->result->notes |= KAFKA_DECOMPRESS_NOTE_XERIAL;
    while (decompressor->offset < decompressor->size) {
        /* Streams may be concatenated, so a header can appear instead of any block. */
        if (starts_with(decompressor, xerial_magic, sizeof xerial_magic)) {
            if (!skip_xerial_header(decompressor)) {
                return false;
            }
            continue;
        }
        size_t left = decompressor->size - decompressor->offset;
        if (left < XERIAL_LENGTH_SIZE) {
            return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_TRUNCATED, decompressor->offset, NULL);
        }
        int32_t length = (int32_t)kafka_load32(decompressor->input + decompressor->offset);
        if (length < 0) {
            return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_CORRUPT, decompressor->offset,
                                           "negative block length");
        }
        if ((size_t)length > left - XERIAL_LENGTH_SIZE) {
            return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_TRUNCATED, decompressor->offset, NULL);
        }
        decompressor->offset += XERIAL_LENGTH_SIZE;
        if (!decompress_block(decompressor, (size_t)length)) {
            return false;
        }
    }
    return true;
}

bool kafka_decompress_snappy(struct kafka_decompressor *decompressor)
{
    if (decompressor->size == 0) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_TRUNCATED, 0, NULL);
    }
    if (starts_with(decompressor, xerial_magic, sizeof xerial_magic)) {
        return decompress_xerial(decompressor);
    }
    if (starts_with(decompressor, framing_magic, sizeof framing_magic)) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_SNAPPY_FRAMING, 0, NULL);
    }
    return decompress_block(decompressor, decompressor->size);
}
