/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/segment/read_ahead.h"

#include <stdlib.h>
#include <string.h>

/* Minimum number of bytes per read. */
#define MIN_READ ((size_t)64 << 10)

/* Ensures space for `size` more bytes after the buffered ones. */
static bool reserve(struct kafka_read_ahead *input, size_t size)
{
    size_t buffered = kafka_read_ahead_size(input);

    if (input->capacity - input->end >= size) {
        return true;
    }
    /* Compact only if at least as many bytes were consumed as must be moved, which amortizes the copying. */
    if (input->start >= buffered && input->capacity - buffered >= size) {
        if (buffered > 0) {
            memcpy(input->data, input->data + input->start, buffered);
        }
        input->start = 0;
        input->end = buffered;
        return true;
    }
    size_t capacity = input->end + size + input->capacity;
    uint8_t *data = realloc(input->data, capacity);
    if (data == NULL) {
        return false;
    }
    input->data = data;
    input->capacity = capacity;
    return true;
}

bool kafka_read_ahead_fill(struct kafka_read_ahead *input, size_t size)
{
    while (kafka_read_ahead_size(input) < size && !input->is_eof) {
        size_t missing = size - kafka_read_ahead_size(input);
        size_t read_size = missing < MIN_READ ? MIN_READ : missing;
        /* Grow gradually, so that a corrupt length cannot allocate much more memory than the file's size. */
        size_t max_read = MIN_READ + kafka_read_ahead_size(input);
        if (read_size > max_read) {
            read_size = max_read;
        }
        if (!reserve(input, read_size)) {
            input->is_eof = true;
            break;
        }
        size_t got = input->read_cb(input->file, input->data + input->end, read_size);
        input->end += got;
        input->is_eof = got == 0;
    }
    return kafka_read_ahead_size(input) >= size;
}

void kafka_read_ahead_consume(struct kafka_read_ahead *input, size_t size)
{
    input->start += size;
    input->position += (int64_t)size;
}

void kafka_read_ahead_free(struct kafka_read_ahead *input)
{
    free(input->data);
    input->data = NULL;
    input->start = input->end = input->capacity = 0;
}
