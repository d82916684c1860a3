/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decompresses lz4 frames. Clients before Kafka 0.10 incorrectly include the magic number in the header checksum.
 * liblz4 cannot skip that check, so it is given a corrected copy of such headers.
 */
#include "wire/codec/decompressor.h"

#include <lz4frame.h>
#include <string.h>

static const uint8_t frame_magic[] = {0x04, 0x22, 0x4d, 0x18};

/* Frame header: magic, flags, block descriptor, optional content size, optional dictionary ID, checksum. */
#define FLAGS_OFFSET        4
#define MIN_HEADER_SIZE     7
#define MAX_HEADER_SIZE     19
#define CONTENT_SIZE_OFFSET 6
#define CONTENT_SIZE_SIZE   8
#define DICTIONARY_ID_SIZE  4
#define BLOCK_HEADER_SIZE   4
#define DESCRIPTOR_OFFSET   5
#define FLAG_CONTENT_SIZE   0x08U
#define FLAG_DICTIONARY_ID  0x01U

static uint32_t load32_le(const uint8_t *p)
{
    return p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

static uint32_t rotate_left(uint32_t value, unsigned bits)
{
    return value << bits | value >> (32 - bits);
}

/* Returns the second byte of the XXH32 hash (seed 0). Only valid below 32 bytes; a header needs at most 18. */
static uint8_t header_checksum(const uint8_t *p, size_t size)
{
    static const uint32_t prime[] = {2654435761U, 2246822519U, 3266489917U, 668265263U, 374761393U};
    const uint8_t *end = p + size;
    uint32_t hash = prime[4];

    if (size >= 16) {
        uint32_t lane[] = {prime[0] + prime[1], prime[1], 0, 0U - prime[0]};
        static const unsigned bits[] = {1, 7, 12, 18};
        hash = 0;
        for (int i = 0; i < 4; i++) {
            lane[i] = rotate_left(lane[i] + load32_le(p) * prime[1], 13) * prime[0];
            hash += rotate_left(lane[i], bits[i]);
            p += 4;
        }
    }
    hash += (uint32_t)size;
    for (; end - p >= 4; p += 4) {
        hash = rotate_left(hash + load32_le(p) * prime[2], 17) * prime[3];
    }
    for (; p < end; p++) {
        hash = rotate_left(hash + *p * prime[4], 11) * prime[0];
    }
    hash = (hash ^ hash >> 15) * prime[1];
    hash = (hash ^ hash >> 13) * prime[2];
    hash ^= hash >> 16;
    return (uint8_t)(hash >> 8);
}

static bool fail_library(struct kafka_decompressor *decompressor, size_t offset, size_t code)
{
    const char *name = LZ4F_getErrorName(code);

    if (strcmp(name, "ERROR_allocation_failed") == 0) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_MEMORY, offset, NULL);
    }
    bool is_checksum = strstr(name, "hecksum") != NULL;
    return kafka_decompressor_fail(decompressor, is_checksum ? KAFKA_DECOMPRESS_CHECKSUM : KAFKA_DECOMPRESS_CORRUPT,
                                   offset, name);
}

/* Returns the maximum block size (64 KiB to 4 MiB) that a block descriptor declares, or 1 if it is invalid. */
static size_t max_block_size(uint8_t descriptor)
{
    unsigned id = descriptor >> 4 & 7U;

    return id < 4 ? 1 : (size_t)1 << (8 + 2 * id);
}

/*
 * Feeds `size` bytes to liblz4 and stores the number it expects next in `*next`. Reserves `block` output bytes, because
 * space for a full block lets the library bypass its internal buffer.
 */
static bool feed(struct kafka_decompressor *decompressor, LZ4F_dctx *context, const uint8_t *input, size_t size,
                 size_t block, size_t *next)
{
    struct kafka_buffer *output = decompressor->output;
    size_t consumed = 0;
    bool is_full;

    do {
        size_t available = kafka_decompressor_reserve(decompressor, block);
        if (available == 0) {
            return false;
        }
        size_t produced = available;
        size_t in = size - consumed;
        *next = LZ4F_decompress(context, output->data + output->size, &produced, input + consumed, &in, NULL);
        if (LZ4F_isError(*next)) {
            return fail_library(decompressor, decompressor->offset, *next);
        }
        output->size += produced;
        consumed += in;
        is_full = produced == available;
        if (in == 0 && produced == 0 && consumed < size) {
            return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_CORRUPT, decompressor->offset, "no progress");
        }
        /* If the buffer filled up, more output may be pending. */
    } while (*next != 0 && (consumed < size || is_full));
    return true;
}

/*
 * Feeds the frame header to liblz4, and sets `*next` to the number of bytes that it expects next. First corrects the
 * checksum (the last byte) of Kafka clients before 0.10, which wrongly covers the magic number too.
 */
static bool decompress_header(struct kafka_decompressor *decompressor, LZ4F_dctx *context, size_t *next)
{
    const uint8_t *frame = decompressor->input + decompressor->offset;
    size_t left = decompressor->size - decompressor->offset;
    uint8_t header[MAX_HEADER_SIZE];

    if (left < MIN_HEADER_SIZE) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_TRUNCATED, decompressor->offset, NULL);
    }
    uint8_t flags = frame[FLAGS_OFFSET];
    size_t size = MIN_HEADER_SIZE;
    if ((flags & FLAG_CONTENT_SIZE) != 0) {
        size += CONTENT_SIZE_SIZE;
    }
    if ((flags & FLAG_DICTIONARY_ID) != 0) {
        size += DICTIONARY_ID_SIZE;
    }
    if (left < size) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_TRUNCATED, decompressor->offset, NULL);
    }
    memcpy(header, frame, size);
    uint8_t correct = header_checksum(header + FLAGS_OFFSET, size - FLAGS_OFFSET - 1);
    if (header[size - 1] != correct && header[size - 1] == header_checksum(header, size - 1)) {
        decompressor->result->notes |= KAFKA_DECOMPRESS_NOTE_LZ4_OLD_CHECKSUM;
        header[size - 1] = correct;
    }
    if ((flags & FLAG_CONTENT_SIZE) != 0 && header[size - 1] == correct) {
        const uint8_t *content_size = header + CONTENT_SIZE_OFFSET;
        uint64_t value = load32_le(content_size) | (uint64_t)load32_le(content_size + 4) << 32;
        if (!kafka_decompressor_fits(decompressor, value)) {
            return false;
        }
    }
    if (!feed(decompressor, context, header, size, 1, next)) {
        return false;
    }
    decompressor->offset += size;
    return true;
}

/* Decompresses one lz4 frame. `next` is the number of bytes that liblz4 expects, and 0 at the end of the frame. */
static bool decompress_frame(struct kafka_decompressor *decompressor, LZ4F_dctx *context)
{
    const uint8_t *frame = decompressor->input + decompressor->offset;
    size_t next = 0;

    if (!decompress_header(decompressor, context, &next)) {
        return false;
    }
    size_t block = max_block_size(frame[DESCRIPTOR_OFFSET]);
    while (next != 0) {
        /*
         * liblz4 requests a block together with the next block header. Feed them separately, so that an error in that
         * header does not discard the block's output.
         */
        size_t left = decompressor->size - decompressor->offset;
        size_t size = next > BLOCK_HEADER_SIZE ? next - BLOCK_HEADER_SIZE : next;
        if (size > left) {
            size = left;
        }
        if (size == 0) {
            return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_TRUNCATED, decompressor->offset, NULL);
        }
        if (!feed(decompressor, context, decompressor->input + decompressor->offset, size,
                  size > BLOCK_HEADER_SIZE ? block : 1, &next)) {
            return false;
        }
        decompressor->offset += size;
    }
    decompressor->result->parts++;
    return true;
}

static bool is_frame(const struct kafka_decompressor *decompressor)
{
    return decompressor->size - decompressor->offset >= sizeof frame_magic &&
           memcmp(decompressor->input + decompressor->offset, frame_magic, sizeof frame_magic) == 0;
}

bool kafka_decompress_lz4(struct kafka_decompressor *decompressor)
{
    LZ4F_dctx *context;

    if (decompressor->size < sizeof frame_magic) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_TRUNCATED, 0, NULL);
    }
    if (!is_frame(decompressor)) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_CORRUPT, 0, "not an lz4 frame");
    }
    if (LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION))) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_MEMORY, 0, NULL);
    }
    bool ok = decompress_frame(decompressor, context);
    size_t first_size = decompressor->output->size;
    while (ok && is_frame(decompressor)) {
        ok = decompress_frame(decompressor, context);
    }
    if (decompressor->output->size > first_size) {
        decompressor->result->notes |= KAFKA_DECOMPRESS_NOTE_LZ4_LATER_FRAME;
    }
    (void)LZ4F_freeDecompressionContext(context);
    if (ok && decompressor->offset < decompressor->size) {
        decompressor->result->notes |= KAFKA_DECOMPRESS_NOTE_TRAILING_BYTES;
    }
    return ok;
}
