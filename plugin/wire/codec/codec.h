/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compression codecs of batches and legacy wrappers, and the types used by decompress.h. */
#ifndef KAFKA_WIRE_CODEC_CODEC_H
#define KAFKA_WIRE_CODEC_CODEC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum kafka_codec {
    KAFKA_CODEC_NONE,
    KAFKA_CODEC_GZIP,
    KAFKA_CODEC_SNAPPY,
    KAFKA_CODEC_LZ4,
    KAFKA_CODEC_ZSTD,
    /* No batch can name these. */
    KAFKA_CODEC_ZLIB = 256, /* for AWS Glue payloads */
    KAFKA_CODEC_DEFLATE,    /* without a header or checksum, for Avro containers */
};

/* The codec field has three bits; values 5 to 7 are unassigned. */
#define KAFKA_CODEC_COUNT 5

/* Returns Kafka's name for the codec, such as "gzip", or "unknown". The string is static. */
const char *kafka_codec_name(enum kafka_codec codec);

/* A growable buffer; empty when zeroed. A caller may take ownership of `data` and release it with free(). */
struct kafka_buffer {
    uint8_t *data;
    size_t size;
    size_t capacity;
};

/* Frees the data, leaving the buffer empty and reusable. */
void kafka_buffer_free(struct kafka_buffer *buffer);

struct kafka_decompress_limits {
    size_t output;            /* maximum output size in bytes, inclusive */
    unsigned zstd_window_log; /* log2 of the maximum zstd window size; 10 to 31 */
};

#define KAFKA_DECOMPRESS_DEFAULT_OUTPUT ((size_t)64 << 20)
/* The window of zstd's highest compression level, and the default limit of its decoder. */
#define KAFKA_DECOMPRESS_DEFAULT_ZSTD_WINDOW_LOG 27

/* X(name, description) */
#define KAFKA_DECOMPRESS_ERRORS(X)                                                                                     \
    X(NONE, "no error")                                                                                                \
    X(UNKNOWN_CODEC, "unknown codec")                                                                                  \
    X(TRUNCATED, "the compressed data is truncated")                                                                   \
    X(CORRUPT, "the compressed data is corrupt")                                                                       \
    X(CHECKSUM, "checksum mismatch")                                                                                   \
    X(LIMIT, "the decompressed size exceeds the limit")                                                                \
    X(WINDOW, "the zstd window size exceeds the limit")                                                                \
    X(SNAPPY_FRAMING, "snappy framing format (not supported by Kafka)")                                                \
    X(MEMORY, "out of memory")

enum kafka_decompress_error {
#define KAFKA_DECOMPRESS_ERROR_ENUM(name, text) KAFKA_DECOMPRESS_##name,
    KAFKA_DECOMPRESS_ERRORS(KAFKA_DECOMPRESS_ERROR_ENUM)
#undef KAFKA_DECOMPRESS_ERROR_ENUM
};

/* Returns a static description of the error, without a trailing period. */
const char *kafka_decompress_error_text(enum kafka_decompress_error error);

/* Non-fatal observations about the input. */
enum kafka_decompress_note {
    KAFKA_DECOMPRESS_NOTE_LZ4_OLD_CHECKSUM = 1 << 0, /* incorrect header checksum of pre-0.10 clients */
    KAFKA_DECOMPRESS_NOTE_XERIAL = 1 << 1,           /* snappy-java (xerial) block format */
    KAFKA_DECOMPRESS_NOTE_XERIAL_SWAPPED = 1 << 2,   /* little-endian version fields in the xerial header */
    KAFKA_DECOMPRESS_NOTE_TRAILING_BYTES = 1 << 3,   /* bytes after the last frame, which decoders ignore */
    KAFKA_DECOMPRESS_NOTE_LZ4_LATER_FRAME = 1 << 4,  /* a frame after the first one has data */
};

struct kafka_decompress_result {
    enum kafka_decompress_error error;
    const char *detail;  /* static string with codec-specific error details, or NULL */
    size_t error_offset; /* input offset of the step or block that failed */
    size_t consumed;     /* input bytes consumed */
    size_t produced;     /* output bytes produced, including discarded ones */
    unsigned parts;      /* completed gzip members, snappy blocks, or lz4 or zstd frames */
    unsigned notes;      /* bitmask of enum kafka_decompress_note */
};

#endif
