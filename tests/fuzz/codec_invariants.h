/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariants of kafka_decompress() that hold for every codec. */
#ifndef KAFKA_TESTS_FUZZ_CODEC_INVARIANTS_H
#define KAFKA_TESTS_FUZZ_CODEC_INVARIANTS_H

#include <string.h>

#include "fuzz.h"
#include "wire/codec/decompress.h"

static inline void decompress_input(enum kafka_codec codec, const uint8_t *data, size_t size)
{
    struct kafka_decompress_limits limits = {(size_t)1 << 20, 20};
    struct kafka_buffer full = {0};
    struct kafka_buffer part = {0};
    struct kafka_decompress_result result;

    bool ok = kafka_decompress(codec, data, size, &limits, &full, &result);
    REQUIRE(ok == (result.error == KAFKA_DECOMPRESS_NONE));
    REQUIRE(result.consumed <= size && result.error_offset <= size);
    REQUIRE(full.size <= limits.output && full.capacity <= limits.output + 1);
    REQUIRE(result.error != KAFKA_DECOMPRESS_LIMIT || full.data == NULL);
    if (result.error == KAFKA_DECOMPRESS_LIMIT || size == 0) {
        kafka_buffer_free(&full);
        return;
    }
    /* The output limit is exact to the byte. */
    if (ok) {
        limits.output = full.size;
        REQUIRE(kafka_decompress(codec, data, size, &limits, &part, &result));
        REQUIRE(part.size == full.size && (full.size == 0 || memcmp(part.data, full.data, full.size) == 0));
        if (full.size > 0) {
            limits.output = full.size - 1;
            REQUIRE(!kafka_decompress(codec, data, size, &limits, &part, &result));
            REQUIRE(result.error == KAFKA_DECOMPRESS_LIMIT && part.data == NULL);
        }
        limits.output = (size_t)1 << 20;
    }
    /*
     * Truncated input must produce the same bytes up to the shorter of the two outputs. Its output can even be the
     * longer one: zstd emits the start of a raw block that later turns out to be too large.
     */
    (void)kafka_decompress(codec, data, size - size / 3 - 1, &limits, &part, &result);
    size_t common = part.size < full.size ? part.size : full.size;
    REQUIRE(common == 0 || memcmp(part.data, full.data, common) == 0);
    kafka_buffer_free(&part);
    kafka_buffer_free(&full);
}

#endif
