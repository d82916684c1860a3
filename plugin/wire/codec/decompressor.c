/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/codec/decompressor.h"

#include <stdlib.h>

/* Initial buffer size. Records rarely compress better than 4:1. */
#define INITIAL_CAPACITY ((size_t)16 << 10)
#define INITIAL_RATIO    4

bool kafka_decompressor_fail(struct kafka_decompressor *decompressor, enum kafka_decompress_error error, size_t offset,
                             const char *detail)
{
    decompressor->result->error = error;
    decompressor->result->error_offset = offset;
    decompressor->result->detail = detail;
    return false;
}

bool kafka_decompressor_fits(struct kafka_decompressor *decompressor, uint64_t more)
{
    size_t limit = decompressor->limits->output;
    size_t size = decompressor->output->size;

    if (size > limit || more > limit - size) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_LIMIT, decompressor->offset, NULL);
    }
    return true;
}

/* Returns the output buffer's next capacity, before limits: an estimate from the input size, and then twice as much. */
static size_t next_capacity(const struct kafka_decompressor *decompressor)
{
    size_t current = decompressor->output->capacity;
    size_t initial = INITIAL_CAPACITY;

    if (decompressor->size >= INITIAL_CAPACITY / INITIAL_RATIO) {
        initial = INITIAL_RATIO * decompressor->size;
    }
    return current < initial / 2 ? initial : 2 * current;
}

size_t kafka_decompressor_reserve(struct kafka_decompressor *decompressor, size_t needed)
{
    struct kafka_buffer *output = decompressor->output;

    if (!kafka_decompressor_fits(decompressor, 0)) {
        return 0;
    }
    size_t max_available = decompressor->limits->output - output->size + 1;
    if (needed > max_available) {
        needed = max_available;
    }
    if (output->capacity - output->size < needed) {
        size_t max_capacity = output->size + max_available;
        size_t capacity = next_capacity(decompressor);
        if (capacity > max_capacity) {
            capacity = max_capacity;
        }
        if (capacity < output->size + needed) {
            capacity = output->size + needed;
        }
        uint8_t *data = realloc(output->data, capacity);
        if (data == NULL) {
            (void)kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_MEMORY, decompressor->offset, NULL);
            return 0;
        }
        output->data = data;
        output->capacity = capacity;
    }
    size_t available = output->capacity - output->size;
    return available < max_available ? available : max_available;
}
