/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Buffered sequential reader with unlimited lookahead. It never seeks, so it also works on pipes. */
#ifndef KAFKA_WIRE_SEGMENT_READ_AHEAD_H
#define KAFKA_WIRE_SEGMENT_READ_AHEAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Reads up to `size` bytes into `out`. Returns the number read, or 0 at the end of the file or on error. */
typedef size_t kafka_read_cb(void *file, uint8_t *out, size_t size);

/* To initialize, set `read_cb` and `file` and zero the other members. */
struct kafka_read_ahead {
    kafka_read_cb *read_cb;
    void *file;
    int64_t position; /* file position of the first unconsumed byte */
    uint8_t *data;
    size_t start; /* offset in `data` of the first unconsumed byte */
    size_t end;
    size_t capacity;
    bool is_eof; /* no more can be read from the file */
};

/*
 * Reads until at least `size` bytes are buffered. Returns false if the file ends or allocation fails first. Invalidates
 * pointers into the buffer.
 */
bool kafka_read_ahead_fill(struct kafka_read_ahead *input, size_t size);

/* Consumes `size` bytes, which must already be buffered. */
void kafka_read_ahead_consume(struct kafka_read_ahead *input, size_t size);

/* Frees the buffer, but not `input` itself. */
void kafka_read_ahead_free(struct kafka_read_ahead *input);

/* Returns the unconsumed bytes in the buffer; kafka_read_ahead_size() is their length. */
static inline const uint8_t *kafka_read_ahead_bytes(const struct kafka_read_ahead *input)
{
    return input->data + input->start;
}

/* Returns the number of buffered bytes that have not been consumed. */
static inline size_t kafka_read_ahead_size(const struct kafka_read_ahead *input)
{
    return input->end - input->start;
}

#endif
