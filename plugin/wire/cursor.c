/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/cursor.h"

/* Reads a base-128 integer of up to `max_bytes` bytes that must fit in `bits` bits. Advances only on KAFKA_OK. */
static enum kafka_status read_base128(struct kafka_cursor *cursor, size_t max_bytes, unsigned bits, uint64_t *value)
{
    uint64_t result = 0;

    for (size_t i = 0; i < max_bytes; i++) {
        enum kafka_status status = kafka_need(cursor, i + 1);
        if (status != KAFKA_OK) {
            return status;
        }
        uint8_t byte = cursor->data[cursor->offset + i];
        unsigned shift = (unsigned)(7 * i);
        uint64_t group = byte & 0x7fU;
        if (shift + 7 > bits && group >> (bits - shift) != 0) {
            return KAFKA_BAD_VARINT;
        }
        result |= group << shift;
        if ((byte & 0x80U) == 0) {
            *value = result;
            cursor->offset += i + 1;
            return KAFKA_OK;
        }
    }
    return KAFKA_BAD_VARINT;
}

enum kafka_status kafka_read_uvarint(struct kafka_cursor *cursor, uint32_t *value)
{
    uint64_t raw;
    enum kafka_status status = read_base128(cursor, KAFKA_VARINT_MAX_BYTES, 32, &raw);

    if (status == KAFKA_OK) {
        *value = (uint32_t)raw;
    }
    return status;
}

enum kafka_status kafka_read_varint(struct kafka_cursor *cursor, int32_t *value)
{
    uint64_t raw;

    enum kafka_status status = read_base128(cursor, KAFKA_VARINT_MAX_BYTES, 32, &raw);

    if (status == KAFKA_OK) {
        *value = (int32_t)((uint32_t)(raw >> 1) ^ (0U - (uint32_t)(raw & 1)));
    }
    return status;
}

enum kafka_status kafka_read_varlong(struct kafka_cursor *cursor, int64_t *value)
{
    uint64_t raw;

    enum kafka_status status = read_base128(cursor, KAFKA_VARLONG_MAX_BYTES, 64, &raw);

    if (status == KAFKA_OK) {
        *value = (int64_t)((raw >> 1) ^ (0U - (raw & 1)));
    }
    return status;
}

enum kafka_status kafka_read_length_compact(struct kafka_cursor *cursor, bool nullable, int32_t *length)
{
    struct kafka_cursor after = *cursor;
    uint32_t raw;
    enum kafka_status status = kafka_read_uvarint(&after, &raw);
    if (status != KAFKA_OK) {
        return status;
    }
    if (!kafka_is_valid_length((int64_t)raw - 1, nullable)) {
        return KAFKA_BAD_LENGTH;
    }
    cursor->offset = after.offset;
    *length = (int32_t)((int64_t)raw - 1);
    return KAFKA_OK;
}
