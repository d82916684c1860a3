/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/codec/decompress.h"

#include "wire/codec/decompressor.h"

static bool dispatch(enum kafka_codec codec, struct kafka_decompressor *decompressor)
{
    switch (codec) {
    case KAFKA_CODEC_NONE:
        return true;
    case KAFKA_CODEC_GZIP:
        return kafka_decompress_gzip(decompressor);
    case KAFKA_CODEC_SNAPPY:
        return kafka_decompress_snappy(decompressor);
    case KAFKA_CODEC_LZ4:
        return kafka_decompress_lz4(decompressor);
    case KAFKA_CODEC_ZSTD:
        return kafka_decompress_zstd(decompressor);
    case KAFKA_CODEC_ZLIB:
        return kafka_decompress_zlib(decompressor);
    case KAFKA_CODEC_DEFLATE:
        return kafka_decompress_deflate(decompressor);
    default:
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_UNKNOWN_CODEC, 0, NULL);
    }
}

bool kafka_decompress(enum kafka_codec codec, const uint8_t *input, size_t size,
                      const struct kafka_decompress_limits *limits, struct kafka_buffer *output,
                      struct kafka_decompress_result *result)
{
    /* Clamp the limit so that limit + 1 cannot overflow. */
    struct kafka_decompress_limits clamped = *limits;
    if (clamped.output > SIZE_MAX / 2) {
        clamped.output = SIZE_MAX / 2;
    }
    struct kafka_decompressor decompressor = {
        .input = input, .size = size, .limits = &clamped, .output = output, .result = result};

    *result = (struct kafka_decompress_result){0};
    output->size = 0;
    bool ok = dispatch(codec, &decompressor);
    if (output->size > clamped.output) {
        ok = kafka_decompressor_fail(&decompressor, KAFKA_DECOMPRESS_LIMIT, decompressor.offset, NULL);
    }
    result->consumed = decompressor.offset;
    result->produced = output->size;
    if (result->error == KAFKA_DECOMPRESS_LIMIT || result->error == KAFKA_DECOMPRESS_MEMORY) {
        kafka_buffer_free(output);
    }
    return ok;
}
