/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes TCP reassembly. Three bytes select the message size, the framer's step and the memory limit. Every further
 * three describe a segment: its offset, its length, whether it is truncated and whether all before it is acknowledged.
 */
#include <string.h>

#include "stream_model.h"

#define STREAM_SIZE 1024

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 3) {
        return 0;
    }
    size_t limit = data[2] < 64 ? (size_t)data[2] * 64 : SIZE_MAX;
    struct model model = model_new(data[0] + 1U, limit);
    uint8_t is_captured[2 * STREAM_SIZE] = {0};
    bool has_truncated = false;

    model.step = data[1];
    for (size_t i = 3; i + 3 <= size; i += 3) {
        uint32_t offset = kafka_load16(data + i) % STREAM_SIZE;
        uint32_t length = data[i + 2];
        uint32_t captured = data[i] >= 0xf8 ? length / 2 : length;
        model.is_acknowledged = (data[i] & 0x10) != 0;
        model_add(&model, offset, length, captured);
        memset(is_captured + offset, 1, captured);
        has_truncated |= captured < length;
        REQUIRE(kafka_stream_pool_size(model.pool) <= limit);
    }
    for (uint32_t offset = 0; offset < STREAM_SIZE; offset += model.message_size) {
        bool is_complete = memchr(is_captured + offset, 0, model.message_size) == NULL;
        bool is_decoded = g_hash_table_contains(model.decoded, GUINT_TO_POINTER(offset));
        bool is_discarded = model_has_discarded(model.stream, offset, model.message_size);
        REQUIRE(is_decoded ? is_complete : !is_complete || has_truncated || is_discarded);
    }
    model_free(&model);
    return 0;
}
