/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decompresses the payload of a batch or legacy wrapper within caller-defined limits. */
#ifndef KAFKA_WIRE_CODEC_DECOMPRESS_H
#define KAFKA_WIRE_CODEC_DECOMPRESS_H

#include "wire/codec/codec.h"

/*
 * Decompresses `input` into `output`, replacing its contents. The caller frees or reuses `output`. Always fills in
 * `result`, and returns true on success.
 *
 * On KAFKA_DECOMPRESS_LIMIT and KAFKA_DECOMPRESS_MEMORY, `output` is freed. On other errors it holds the data
 * decompressed so far. KAFKA_CODEC_NONE succeeds with empty output.
 */
bool kafka_decompress(enum kafka_codec codec, const uint8_t *input, size_t size,
                      const struct kafka_decompress_limits *limits, struct kafka_buffer *output,
                      struct kafka_decompress_result *result);

#endif
