/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Internal interface shared by the codecs: bounded output allocation and error reporting. */
#ifndef KAFKA_WIRE_CODEC_DECOMPRESSOR_H
#define KAFKA_WIRE_CODEC_DECOMPRESSOR_H

#include "wire/codec/codec.h"

struct kafka_decompressor {
    const uint8_t *input;
    size_t size;
    size_t offset; /* input bytes consumed so far */
    const struct kafka_decompress_limits *limits;
    struct kafka_buffer *output;
    struct kafka_decompress_result *result;
};

/*
 * Reserves space for `needed` (at least 1) more output bytes, capped at one byte past the limit. That extra byte is how
 * oversized output is detected. Returns the available space, or records an error and returns 0 if the limit is already
 * exceeded or allocation fails.
 */
size_t kafka_decompressor_reserve(struct kafka_decompressor *decompressor, size_t needed);

/* Records an error at an input offset. `detail` is a static string or NULL. Always returns false. */
bool kafka_decompressor_fail(struct kafka_decompressor *decompressor, enum kafka_decompress_error error, size_t offset,
                             const char *detail);

/* Returns whether `more` additional output bytes fit within the limit. Records KAFKA_DECOMPRESS_LIMIT if not. */
bool kafka_decompressor_fits(struct kafka_decompressor *decompressor, uint64_t more);

/* Codec implementations. Each decompresses the entire input, or records an error and returns false. */
bool kafka_decompress_gzip(struct kafka_decompressor *decompressor);
bool kafka_decompress_zlib(struct kafka_decompressor *decompressor);
bool kafka_decompress_deflate(struct kafka_decompressor *decompressor);
bool kafka_decompress_snappy(struct kafka_decompressor *decompressor);
bool kafka_decompress_lz4(struct kafka_decompressor *decompressor);
bool kafka_decompress_zstd(struct kafka_decompressor *decompressor);

#endif
