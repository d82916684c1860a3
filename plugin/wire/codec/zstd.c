/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decompresses one or more zstd frames. Kafka's clients omit the content size. */
#include "wire/codec/decompressor.h"

#include <zstd.h>
#include <zstd_errors.h>

/* Bytes needed to determine the size of a frame header. */
#define HEADER_PREFIX_SIZE 5
#define MAGIC_SIZE         4
#define BLOCK_HEADER_SIZE  3

static bool fail_library(struct kafka_decompressor *decompressor, size_t code)
{
    enum kafka_decompress_error error = KAFKA_DECOMPRESS_CORRUPT;

    switch (ZSTD_getErrorCode(code)) {
    case ZSTD_error_checksum_wrong:
        error = KAFKA_DECOMPRESS_CHECKSUM;
        break;
    case ZSTD_error_frameParameter_windowTooLarge:
        error = KAFKA_DECOMPRESS_WINDOW;
        break;
    case ZSTD_error_memory_allocation:
        error = KAFKA_DECOMPRESS_MEMORY;
        break;
    default:
        break;
    }
    return kafka_decompressor_fail(decompressor, error, decompressor->offset, ZSTD_getErrorName(code));
}

/* Reads the declared content size of the current frame. Returns false if it has none, which is the usual case. */
static bool read_content_size(const struct kafka_decompressor *decompressor, unsigned long long *size)
{
    *size =
        ZSTD_getFrameContentSize(decompressor->input + decompressor->offset, decompressor->size - decompressor->offset);
    return *size != ZSTD_CONTENTSIZE_UNKNOWN && *size != ZSTD_CONTENTSIZE_ERROR;
}

/* Feeds `size` bytes to libzstd and stores the number it expects next in `*next`. */
static bool feed(struct kafka_decompressor *decompressor, ZSTD_DStream *stream, size_t size, size_t *next)
{
    struct kafka_buffer *output = decompressor->output;
    ZSTD_inBuffer in = {decompressor->input + decompressor->offset, size, 0};
    bool is_full;

    do {
        size_t available = kafka_decompressor_reserve(decompressor, 1);
        if (available == 0) {
            return false;
        }
        ZSTD_outBuffer out = {output->data + output->size, available, 0};
        *next = ZSTD_decompressStream(stream, &out, &in);
        if (ZSTD_isError(*next)) {
            return fail_library(decompressor, *next);
        }
        output->size += out.pos;
        is_full = out.pos == available;
        /* If the buffer filled up, more output may be pending. */
    } while (*next != 0 && (in.pos < in.size || is_full));
    decompressor->offset += in.pos;
    return true;
}

/* Returns whether a standard or skippable frame starts here. No client writes the formats that predate zstd 0.8. */
static bool is_frame(const struct kafka_decompressor *decompressor)
{
    const uint8_t *p = decompressor->input + decompressor->offset;

    if (decompressor->size - decompressor->offset < MAGIC_SIZE) {
        return true; /* too short to decide; reported as truncated later */
    }
    uint32_t magic = p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
    return magic == ZSTD_MAGICNUMBER || (magic & ZSTD_MAGIC_SKIPPABLE_MASK) == ZSTD_MAGIC_SKIPPABLE_START;
}

/* Decompresses one zstd frame. `next` is the number of bytes that libzstd expects, and 0 at the end of the frame. */
static bool decompress_frame(struct kafka_decompressor *decompressor, ZSTD_DStream *stream)
{
    size_t next = HEADER_PREFIX_SIZE;

    if (!is_frame(decompressor)) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_CORRUPT, decompressor->offset,
                                       "not a zstd frame");
    }
    unsigned long long content_size;
    size_t start = decompressor->output->size;
    bool is_sized = read_content_size(decompressor, &content_size);
    if (is_sized && !kafka_decompressor_fits(decompressor, content_size)) {
        return false;
    }
    while (next != 0) {
        /*
         * libzstd requests a block together with the next block header. Feed them separately, so that an error in that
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
        if (!feed(decompressor, stream, size, &next)) {
            return false;
        }
    }
    /* libzstd omits this check if the last block is empty. */
    if (is_sized && decompressor->output->size - start != content_size) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_CORRUPT, decompressor->offset,
                                       "content size mismatch");
    }
    decompressor->result->parts++;
    return true;
}

bool kafka_decompress_zstd(struct kafka_decompressor *decompressor)
{
    if (decompressor->size == 0) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_TRUNCATED, 0, NULL);
    }
    ZSTD_DStream *stream = ZSTD_createDStream();
    if (stream == NULL) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_MEMORY, 0, NULL);
    }
    (void)ZSTD_DCtx_setParameter(stream, ZSTD_d_windowLogMax, (int)decompressor->limits->zstd_window_log);
    bool ok = true;
    while (ok && decompressor->offset < decompressor->size) {
        ok = decompress_frame(decompressor, stream);
    }
    (void)ZSTD_freeDStream(stream);
    return ok;
}
