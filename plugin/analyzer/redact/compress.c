/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/redact/compress.h"

#include <glib.h>
#include <lz4.h>
#include <lz4hc.h>
#include <snappy-c.h>
#include <string.h>
#include <zstd.h>

#define ZLIB_CONST
#include <zlib.h>

#include "wire/crc.h"
#include "wire/cursor.h"

/* Each codec tries its levels in this order. The highest takes too long for a large input. */
enum effort { FAST, NORMAL, HIGHEST, EFFORTS };
#define MAX_INPUT_FOR_HIGHEST ((size_t)4 << 20)

/* How many lengths of an uncompressed prefix are tried. */
#define MAX_PREFIXES 24

struct kafka_compressor {
    z_stream deflaters[EFFORTS]; /* each is initialized on first use */
    ZSTD_CCtx *zstd;
    GByteArray *scratch;
};

struct kafka_compressor *kafka_compressor_new(void)
{
    struct kafka_compressor *compressor = g_new0(struct kafka_compressor, 1);

    compressor->zstd = ZSTD_createCCtx();
    compressor->scratch = g_byte_array_new();
    return compressor;
}

void kafka_compressor_free(struct kafka_compressor *compressor)
{
    for (enum effort effort = FAST; effort < EFFORTS; effort++) {
        (void)deflateEnd(&compressor->deflaters[effort]);
    }
    (void)ZSTD_freeCCtx(compressor->zstd);
    g_byte_array_unref(compressor->scratch);
    g_free(compressor);
}

static uint8_t *reserve(struct kafka_compressor *compressor, size_t size)
{
    return g_byte_array_set_size(compressor->scratch, (unsigned)size + 1)->data;
}

/* These write at `out` and return the end. */
static uint8_t *put(uint8_t *out, const void *bytes, size_t size)
{
    if (size > 0) {
        memcpy(out, bytes, size);
    }
    return out + size;
}

static uint8_t *put_little_endian(uint8_t *out, size_t value, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        *out++ = (uint8_t)(value >> (8 * i));
    }
    return out;
}

/* Pads with empty stored blocks (RFC 1951, section 3.2.4), and with a file name for the remainder (RFC 1952). */
static bool compress_gzip(struct kafka_compressor *compressor, const struct kafka_compression *job, enum effort effort)
{
    enum { HEADER_SIZE = 10, TRAILER_SIZE = 8, HAS_NAME = 8, UNKNOWN_SYSTEM = 255, MEMORY_LEVEL = 8 };
    static const int levels[EFFORTS] = {1, 6, 9};
    static const uint8_t empty_block[] = {0, 0, 0, 0xff, 0xff};
    z_stream *stream = &compressor->deflaters[effort];
    int status = stream->state != NULL
                     ? deflateReset(stream)
                     : deflateInit2(stream, levels[effort], Z_DEFLATED, -MAX_WBITS, MEMORY_LEVEL, Z_DEFAULT_STRATEGY);

    if (status != Z_OK || job->size < HEADER_SIZE + TRAILER_SIZE) {
        return false;
    }
    uint8_t *body = reserve(compressor, job->size);
    stream->next_in = job->input;
    stream->avail_in = (unsigned)job->input_size;
    stream->next_out = body;
    stream->avail_out = (unsigned)job->size;
    if (deflate(stream, Z_FINISH) != Z_STREAM_END || stream->avail_out < HEADER_SIZE + TRAILER_SIZE) {
        return false;
    }
    size_t spare = stream->avail_out - HEADER_SIZE - TRAILER_SIZE;
    size_t name_size = spare % sizeof empty_block;
    const uint8_t header[HEADER_SIZE] = {0x1f, 0x8b, Z_DEFLATED, name_size > 0 ? HAS_NAME : 0, [9] = UNKNOWN_SYSTEM};
    uint8_t *out = put(job->output, header, sizeof header);
    for (size_t i = 1; i <= name_size; i++) {
        *out++ = i < name_size ? 'x' : '\0';
    }
    for (size_t i = 0; i < spare / sizeof empty_block; i++) {
        out = put(out, empty_block, sizeof empty_block);
    }
    out = put(out, body, stream->total_out);
    out = put_little_endian(out, kafka_crc(KAFKA_CRC32, job->input, job->input_size), 4);
    (void)put_little_endian(out, job->input_size, 4);
    return true;
}

/* Pads with empty raw blocks, and with a dictionary ID of 0 for the remainder. All are zeros (RFC 8878, 3.1.1). */
static bool compress_zstd(struct kafka_compressor *compressor, const struct kafka_compression *job, enum effort effort)
{
    enum { DESCRIPTOR_OFFSET = 4, HEADER_SIZE = 6, EMPTY_BLOCK_SIZE = 3 };
    static const int levels[EFFORTS] = {1, 3, 19};
    size_t capacity = ZSTD_compressBound(job->input_size);
    uint8_t *frame = reserve(compressor, capacity);

    if (compressor->zstd == NULL) {
        return false;
    }
    (void)ZSTD_CCtx_setParameter(compressor->zstd, ZSTD_c_compressionLevel, levels[effort]);
    (void)ZSTD_CCtx_setParameter(compressor->zstd, ZSTD_c_contentSizeFlag, 0);
    size_t size = ZSTD_compress2(compressor->zstd, frame, capacity, job->input, job->input_size);
    if (ZSTD_isError(size) || size > job->size) {
        return false;
    }
    size_t spare = job->size - size;
    frame[DESCRIPTOR_OFFSET] |= (uint8_t)(spare % EMPTY_BLOCK_SIZE); /* the size of the dictionary ID */
    uint8_t *out = put(job->output, frame, HEADER_SIZE);
    memset(out, 0, spare);
    (void)put(out + spare, frame + HEADER_SIZE, size - HEADER_SIZE);
    return true;
}

/*
 * LZ4 and snappy have no empty elements. Instead, a prefix of the input is left uncompressed and divided into pieces,
 * whose headers take up the spare bytes. Returns a longer prefix that leaves fewer of them.
 */
static size_t extend_prefix(size_t prefix, int64_t spare, size_t input_size)
{
    const int64_t margin = 64; /* the rest compresses less well without the prefix */
    int64_t step = MAX(spare - spare / 16 - margin, (spare - 4 * (int64_t)prefix) / 5);

    return MIN(prefix + (size_t)MAX(step, 1), input_size);
}

/* The LZ4 frame format. A block of one literal has one byte more overhead than an uncompressed block. */
enum { LZ4_HEADER_SIZE = 7, LZ4_BLOCK_HEADER_SIZE = 4, LZ4_PLAIN_FLAGS = 0x60, LZ4_ONE_LITERAL = 0x10 };

static uint8_t *put_lz4_uncompressed(uint8_t *out, const uint8_t *bytes, size_t size)
{
    return put(put_little_endian(out, size | (size_t)1 << 31, LZ4_BLOCK_HEADER_SIZE), bytes, size);
}

static uint8_t *put_lz4_blocks(uint8_t *out, const uint8_t *bytes, size_t size, size_t max_block, enum effort effort)
{
    for (size_t offset = 0; offset < size; offset += max_block) {
        const char *block = (const char *)bytes + offset;
        char *body = (char *)out + LZ4_BLOCK_HEADER_SIZE;
        int length = (int)MIN(size - offset, max_block);
        int level = effort == HIGHEST ? LZ4HC_CLEVEL_MAX : LZ4HC_CLEVEL_MIN;
        int written = effort == FAST ? LZ4_compress_default(block, body, length, length - 1)
                                     : LZ4_compress_HC(block, body, length, length - 1, level);
        out = written > 0 ? put_little_endian(out, (size_t)written, LZ4_BLOCK_HEADER_SIZE) + written
                          : put_lz4_uncompressed(out, bytes + offset, (size_t)length);
    }
    return out;
}

/* Writes `prefix` bytes with `spare` bytes of overhead. Returns false if that is impossible. */
static bool put_lz4_prefix(uint8_t *out, const uint8_t *bytes, size_t prefix, size_t spare, size_t max_block)
{
    size_t count = spare / LZ4_BLOCK_HEADER_SIZE;
    size_t literals = spare % LZ4_BLOCK_HEADER_SIZE;

    if (count < literals || count > prefix || (count - literals) * max_block + literals < prefix) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        size_t size = i < literals ? 1 : MIN(prefix - (count - i - 1), max_block);
        if (i < literals) {
            out = put_little_endian(out, 2, LZ4_BLOCK_HEADER_SIZE);
            out = put(out, (const uint8_t[]){LZ4_ONE_LITERAL, *bytes}, 2);
        } else {
            out = put_lz4_uncompressed(out, bytes, size);
        }
        bytes += size;
        prefix -= size;
    }
    return true;
}

static bool compress_lz4(struct kafka_compressor *compressor, const struct kafka_compression *job, enum effort effort)
{
    static const uint8_t largest_blocks[LZ4_HEADER_SIZE] = {0x04, 0x22, 0x4d, 0x18, LZ4_PLAIN_FLAGS, 0x70, 0x73};
    const size_t overhead = LZ4_HEADER_SIZE + LZ4_BLOCK_HEADER_SIZE; /* with the end mark */

    if (job->size < overhead) {
        return false;
    }
    /* The original header is preferred, because clients before Kafka 0.10 need its wrong checksum. */
    bool is_plain = memcmp(job->original, largest_blocks, 5) == 0 && (job->original[5] & 0xcf) == 0x40;
    const uint8_t *header = is_plain ? job->original : largest_blocks;
    size_t max_block = (size_t)1 << (8 + 2 * (header[5] >> 4));
    uint8_t *rest = reserve(compressor, job->input_size + (job->input_size / max_block + 1) * LZ4_BLOCK_HEADER_SIZE);
    size_t prefix = 0;
    for (int attempt = 0; attempt < MAX_PREFIXES; attempt++) {
        size_t size =
            (size_t)(put_lz4_blocks(rest, job->input + prefix, job->input_size - prefix, max_block, effort) - rest);
        int64_t spare = (int64_t)job->size - (int64_t)(overhead + prefix + size);
        if (spare < 0 && prefix == 0) {
            break;
        }
        uint8_t *out = put(job->output, header, LZ4_HEADER_SIZE);
        if (spare >= 0 && put_lz4_prefix(out, job->input, prefix, (size_t)spare, max_block)) {
            (void)put_little_endian(put(out + prefix + spare, rest, size), 0, LZ4_BLOCK_HEADER_SIZE);
            return true;
        }
        prefix = extend_prefix(prefix, spare, job->input_size);
    }
    return false;
}

/* Writes `prefix` bytes as literals with `spare` bytes of overhead. A literal's length may take 0 to 4 extra bytes. */
static bool put_snappy_prefix(uint8_t *out, const uint8_t *bytes, size_t prefix, size_t spare)
{
    enum { MAX_HEADER = 5, MAX_SHORT_LITERAL = 60 };
    size_t count = (spare + MAX_HEADER - 1) / MAX_HEADER;

    if (count > prefix || (spare < MAX_HEADER && prefix > count * MAX_SHORT_LITERAL)) {
        return false;
    }
    for (size_t size = prefix - count + 1; spare > 0; size = 1) {
        size_t extra = MIN(spare, MAX_HEADER) - 1;
        *out++ = (uint8_t)((extra > 0 ? MAX_SHORT_LITERAL - 1 + extra : size - 1) << 2);
        out = put(put_little_endian(out, size - 1, extra), bytes, size);
        bytes += size;
        spare -= extra + 1;
    }
    return true;
}

/* A raw snappy block starts with its uncompressed length as a varint. */
static uint8_t *put_snappy_length(uint8_t *out, size_t length)
{
    for (; length > 0x7f; length >>= 7) {
        *out++ = (uint8_t)(length | 0x80);
    }
    *out = (uint8_t)length;
    return out + 1;
}

static bool compress_snappy(struct kafka_compressor *compressor, const struct kafka_compression *job)
{
    enum { XERIAL_HEADER_SIZE = 16, XERIAL_LENGTH_SIZE = 4 };
    static const uint8_t xerial[XERIAL_HEADER_SIZE] = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1};
    uint8_t header[XERIAL_HEADER_SIZE + XERIAL_LENGTH_SIZE + KAFKA_VARINT_MAX_BYTES];
    uint8_t *end = header;

    if (job->size > XERIAL_HEADER_SIZE + XERIAL_LENGTH_SIZE && memcmp(job->original, xerial, 8) == 0) {
        end = put(header, xerial, sizeof xerial);
        kafka_store(end, job->size - XERIAL_HEADER_SIZE - XERIAL_LENGTH_SIZE, XERIAL_LENGTH_SIZE);
        end += XERIAL_LENGTH_SIZE;
    }
    size_t header_size = (size_t)(put_snappy_length(end, job->input_size) - header);
    size_t capacity = snappy_max_compressed_length(job->input_size);
    uint8_t *block = reserve(compressor, capacity);
    size_t prefix = 0;
    for (int attempt = 0; attempt < MAX_PREFIXES; attempt++) {
        size_t size = capacity;
        size_t length = job->input_size - prefix;
        if (snappy_compress((const char *)job->input + prefix, length, (char *)block, &size) != SNAPPY_OK) {
            break;
        }
        const uint8_t *rest = put_snappy_length(block, length);
        size -= (size_t)(rest - block);
        int64_t spare = (int64_t)job->size - (int64_t)(header_size + prefix + size);
        if (spare < 0 && prefix == 0) {
            break;
        }
        if (spare >= 0 && put_snappy_prefix(job->output + header_size, job->input, prefix, (size_t)spare)) {
            (void)put(put(job->output, header, header_size) + prefix + spare, rest, size);
            return true;
        }
        prefix = extend_prefix(prefix, spare, job->input_size);
    }
    return false;
}

/* Makes one attempt with a codec that has several levels of effort. Returns whether the output has the exact size. */
static bool compress_with_effort(struct kafka_compressor *compressor, const struct kafka_compression *job,
                                 enum effort effort)
{
    switch (job->codec) {
    case KAFKA_CODEC_GZIP:
        return compress_gzip(compressor, job, effort);
    case KAFKA_CODEC_LZ4:
        return compress_lz4(compressor, job, effort);
    case KAFKA_CODEC_ZSTD:
        return compress_zstd(compressor, job, effort);
    default:
        return false;
    }
}

bool kafka_compress_exactly(struct kafka_compressor *compressor, const struct kafka_compression *job)
{
    enum effort last = job->input_size <= MAX_INPUT_FOR_HIGHEST ? HIGHEST : NORMAL;

    if (job->codec == KAFKA_CODEC_SNAPPY) {
        return compress_snappy(compressor, job);
    }
    for (enum effort effort = FAST; effort <= last; effort++) {
        if (compress_with_effort(compressor, job, effort)) {
            return true;
        }
    }
    return false;
}
