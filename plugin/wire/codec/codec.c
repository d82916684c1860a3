/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/codec/codec.h"

#include <stdlib.h>

const char *kafka_codec_name(enum kafka_codec codec)
{
    static const char *const names[KAFKA_CODEC_COUNT] = {"none", "gzip", "snappy", "lz4", "zstd"};

    return (size_t)codec < KAFKA_CODEC_COUNT ? names[codec] : "unknown";
}

const char *kafka_decompress_error_text(enum kafka_decompress_error error)
{
    static const char *const texts[] = {
#define KAFKA_DECOMPRESS_ERROR_TEXT(name, text) text,
        KAFKA_DECOMPRESS_ERRORS(KAFKA_DECOMPRESS_ERROR_TEXT)
#undef KAFKA_DECOMPRESS_ERROR_TEXT
    };

    return (size_t)error < sizeof texts / sizeof texts[0] ? texts[error] : "unknown error";
}

void kafka_buffer_free(struct kafka_buffer *buffer)
{
    free(buffer->data);
    *buffer = (struct kafka_buffer){0};
}
