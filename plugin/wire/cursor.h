/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Bounds-checked functions that read Kafka's primitive types in untrusted input.
 *
 * A cursor has two bounds: `limit` is the end of the message, and `captured` is the end of the bytes in memory. Reading
 * past the limit means that the message is malformed. Reading within the limit but past the captured bytes means that
 * the capture truncated it. A failed read never moves the cursor. Offsets are in bytes from `data`, which the cursor
 * does not own.
 */
#ifndef KAFKA_WIRE_CURSOR_H
#define KAFKA_WIRE_CURSOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum kafka_status {
    KAFKA_OK,
    KAFKA_TRUNCATED,  /* the value extends past the captured bytes */
    KAFKA_SHORT,      /* the value extends past the end of the message */
    KAFKA_BAD_VARINT, /* a varint is too long for its type or overflows it */
    KAFKA_BAD_LENGTH, /* a length or count is negative, an illegal null, or exceeds the remaining bytes */
};

struct kafka_cursor {
    const uint8_t *data;
    size_t offset;   /* position of the next read; offset <= limit */
    size_t limit;    /* end of the message, or of the part being read */
    size_t captured; /* readable bytes at `data`; may be greater or less than `limit` */
};

/* A byte range within a message, such as a string or bytes value without its length prefix. */
struct kafka_span {
    size_t offset;
    size_t length;
    bool is_null; /* implies length == 0 */
};

/* Maximum encoded sizes of a varint (signed or unsigned) and a varlong (KIP-482, KIP-98). */
#define KAFKA_VARINT_MAX_BYTES  5
#define KAFKA_VARLONG_MAX_BYTES 10

/* Returns a cursor over a span of `data`. The span must be fully captured. */
static inline struct kafka_cursor kafka_open_span(const uint8_t *data, const struct kafka_span *span)
{
    size_t end = span->offset + span->length;

    return (struct kafka_cursor){data, span->offset, end, end};
}

/* Returns a cursor over a span that may be truncated. It inherits `data` and `captured` from `parent`. */
static inline struct kafka_cursor kafka_enter_span(const struct kafka_cursor *parent, const struct kafka_span *span)
{
    return (struct kafka_cursor){parent->data, span->offset, span->offset + span->length, parent->captured};
}

/*
 * Returns the number of bytes from the cursor to its limit. They may not be in memory, so this never justifies a read:
 * use kafka_need() or kafka_captured_remaining() for that.
 */
static inline size_t kafka_declared_remaining(const struct kafka_cursor *cursor)
{
    return cursor->limit - cursor->offset;
}

/* Returns how many of those bytes were captured. */
static inline size_t kafka_captured_remaining(const struct kafka_cursor *cursor)
{
    size_t end = cursor->limit < cursor->captured ? cursor->limit : cursor->captured;

    return end > cursor->offset ? end - cursor->offset : 0;
}

/* Returns KAFKA_OK if `size` more bytes can be read, otherwise KAFKA_SHORT or KAFKA_TRUNCATED. */
static inline enum kafka_status kafka_need(const struct kafka_cursor *cursor, size_t size)
{
    if (size > cursor->limit - cursor->offset) {
        return KAFKA_SHORT;
    }
    if (cursor->offset + size > cursor->captured) {
        return KAFKA_TRUNCATED;
    }
    return KAFKA_OK;
}

/* Big-endian loads without bounds checks. For the bytes of a cursor, use kafka_read_*() or kafka_peek_*(). */
static inline uint16_t kafka_load16(const uint8_t *p)
{
    return (uint16_t)((unsigned)p[0] << 8 | p[1]);
}

static inline uint32_t kafka_load32(const uint8_t *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

static inline uint64_t kafka_load64(const uint8_t *p)
{
    return (uint64_t)kafka_load32(p) << 32 | kafka_load32(p + 4);
}

/* Writes the low `size` bytes (at most 8) of `value` in big-endian order. */
static inline void kafka_store(uint8_t *out, uint64_t value, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        out[i] = (uint8_t)(value >> (8 * (size - 1 - i)));
    }
}

/* These read fixed-size big-endian integers. They store the value and advance the cursor only on KAFKA_OK. */
static inline enum kafka_status kafka_read_int8(struct kafka_cursor *cursor, int8_t *value)
{
    enum kafka_status status = kafka_need(cursor, 1);

    if (status == KAFKA_OK) {
        *value = (int8_t)cursor->data[cursor->offset];
        cursor->offset += 1;
    }
    return status;
}

static inline enum kafka_status kafka_read_int16(struct kafka_cursor *cursor, int16_t *value)
{
    enum kafka_status status = kafka_need(cursor, 2);

    if (status == KAFKA_OK) {
        *value = (int16_t)kafka_load16(cursor->data + cursor->offset);
        cursor->offset += 2;
    }
    return status;
}

static inline enum kafka_status kafka_read_int32(struct kafka_cursor *cursor, int32_t *value)
{
    enum kafka_status status = kafka_need(cursor, 4);

    if (status == KAFKA_OK) {
        *value = (int32_t)kafka_load32(cursor->data + cursor->offset);
        cursor->offset += 4;
    }
    return status;
}

static inline enum kafka_status kafka_read_int64(struct kafka_cursor *cursor, int64_t *value)
{
    enum kafka_status status = kafka_need(cursor, 8);

    if (status == KAFKA_OK) {
        *value = (int64_t)kafka_load64(cursor->data + cursor->offset);
        cursor->offset += 8;
    }
    return status;
}

/* These read an integer at any `offset` without moving the cursor. They return false unless it was captured. */
static inline bool kafka_peek_int16(const struct kafka_cursor *cursor, size_t offset, int16_t *value)
{
    struct kafka_cursor at = {cursor->data, offset, cursor->limit, cursor->captured};

    return offset <= at.limit && kafka_read_int16(&at, value) == KAFKA_OK;
}

static inline bool kafka_peek_int32(const struct kafka_cursor *cursor, size_t offset, int32_t *value)
{
    struct kafka_cursor at = {cursor->data, offset, cursor->limit, cursor->captured};

    return offset <= at.limit && kafka_read_int32(&at, value) == KAFKA_OK;
}

/* Reads an unsigned varint (KIP-482). Returns KAFKA_BAD_VARINT if it exceeds 5 bytes or UINT32_MAX. */
enum kafka_status kafka_read_uvarint(struct kafka_cursor *cursor, uint32_t *value);

/* These read the zigzag-encoded fields of a record (KIP-98). They return KAFKA_BAD_VARINT on overflow. */
enum kafka_status kafka_read_varint(struct kafka_cursor *cursor, int32_t *value);
enum kafka_status kafka_read_varlong(struct kafka_cursor *cursor, int64_t *value);

/* Returns whether a length or count is in range: 0 to INT32_MAX, or -1 (null) if `nullable`. */
static inline bool kafka_is_valid_length(int64_t length, bool nullable)
{
    return length <= INT32_MAX && length >= (nullable ? -1 : 0);
}

/*
 * These read the length prefix of a string, bytes, records or array field: an int16, an int32 or, in compact form, a
 * uvarint holding the length plus one. Null is stored as -1. They return KAFKA_BAD_LENGTH if kafka_is_valid_length()
 * fails, but do not compare the length with the remaining bytes.
 */
static inline enum kafka_status kafka_read_length16(struct kafka_cursor *cursor, bool nullable, int32_t *length)
{
    enum kafka_status status = kafka_need(cursor, 2);
    if (status != KAFKA_OK) {
        return status;
    }
    int16_t raw = (int16_t)kafka_load16(cursor->data + cursor->offset);
    if (!kafka_is_valid_length(raw, nullable)) {
        return KAFKA_BAD_LENGTH;
    }
    cursor->offset += 2;
    *length = raw;
    return KAFKA_OK;
}

static inline enum kafka_status kafka_read_length32(struct kafka_cursor *cursor, bool nullable, int32_t *length)
{
    enum kafka_status status = kafka_need(cursor, 4);
    if (status != KAFKA_OK) {
        return status;
    }
    int32_t raw = (int32_t)kafka_load32(cursor->data + cursor->offset);
    if (!kafka_is_valid_length(raw, nullable)) {
        return KAFKA_BAD_LENGTH;
    }
    cursor->offset += 4;
    *length = raw;
    return KAFKA_OK;
}

enum kafka_status kafka_read_length_compact(struct kafka_cursor *cursor, bool nullable, int32_t *length);

#endif
