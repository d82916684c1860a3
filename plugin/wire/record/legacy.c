/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/legacy.h"

#include "wire/record/batch.h"
#include "wire/crc.h"

/* Size of the offset and size fields, which the size field excludes. */
#define LOG_OVERHEAD 12

static size_t min_size(size_t a, size_t b)
{
    return a < b ? a : b;
}

static void end_part(struct kafka_legacy_record *record, const struct kafka_cursor *cursor)
{
    record->parts++;
    record->bounds[record->parts] = cursor->offset;
}

static bool read_int8(struct kafka_legacy_record *record, struct kafka_cursor *cursor, int8_t *value)
{
    if (kafka_read_int8(cursor, value) != KAFKA_OK) {
        return false;
    }
    end_part(record, cursor);
    return true;
}

static bool read_int32(struct kafka_legacy_record *record, struct kafka_cursor *cursor, int32_t *value)
{
    if (kafka_read_int32(cursor, value) != KAFKA_OK) {
        return false;
    }
    end_part(record, cursor);
    return true;
}

static bool read_int64(struct kafka_legacy_record *record, struct kafka_cursor *cursor, int64_t *value)
{
    if (kafka_read_int64(cursor, value) != KAFKA_OK) {
        return false;
    }
    end_part(record, cursor);
    return true;
}

static bool fail(struct kafka_legacy_record *record, enum kafka_record_error error, size_t offset)
{
    record->error = error;
    record->error_offset = offset;
    record->status = KAFKA_ITEM_MALFORMED;
    return false;
}

/* Reads a length-prefixed key or value. Returns false if it is truncated or malformed; only the latter sets `error`. */
static bool read_bytes(struct kafka_legacy_record *record, struct kafka_cursor *cursor, enum kafka_record_error error,
                       struct kafka_span *span)
{
    size_t start = cursor->offset;
    int32_t length;
    enum kafka_status status = kafka_read_int32(cursor, &length);

    if (status == KAFKA_SHORT) {
        return fail(record, error, start);
    }
    if (status != KAFKA_OK) {
        return false;
    }
    bool exceeds_record = length > 0 && (size_t)length > kafka_declared_remaining(cursor);
    if (length < -1 || exceeds_record) {
        return fail(record, error, start);
    }
    end_part(record, cursor);
    *span = (struct kafka_span){cursor->offset, length < 0 ? 0 : (size_t)length, length < 0};
    if (kafka_need(cursor, span->length) != KAFKA_OK) {
        span->length = cursor->captured - cursor->offset;
        return false;
    }
    cursor->offset += span->length;
    end_part(record, cursor);
    return true;
}

/* Reads the fields from the checksum onward. The cursor's limit is the declared end of the record. */
static void read_body(struct kafka_legacy_record *record, struct kafka_cursor *cursor)
{
    int32_t crc;
    int8_t attributes;

    if (!read_int32(record, cursor, &crc)) {
        return;
    }
    record->crc = (uint32_t)crc;
    if (!read_int8(record, cursor, &record->magic)) {
        return;
    }
    if (record->magic > 0 && record->size < KAFKA_LEGACY_MIN_SIZE_V1) {
        (void)fail(record, KAFKA_RECORD_ERROR_LENGTH_TOO_SMALL, record->bounds[KAFKA_LEGACY_SIZE]);
        return;
    }
    if (!read_int8(record, cursor, &attributes)) {
        return;
    }
    record->attributes = (uint8_t)attributes;
    if (record->magic == 0) {
        end_part(record, cursor);
    } else if (!read_int64(record, cursor, &record->timestamp)) {
        return;
    }
    if (read_bytes(record, cursor, KAFKA_RECORD_ERROR_KEY_LENGTH, &record->key) &&
        read_bytes(record, cursor, KAFKA_RECORD_ERROR_VALUE_LENGTH, &record->value) &&
        kafka_declared_remaining(cursor) > 0) {
        (void)fail(record, KAFKA_RECORD_ERROR_TRAILING_BYTES, cursor->offset);
    }
}

enum kafka_item_status kafka_legacy_record_read(const struct kafka_cursor *cursor, struct kafka_legacy_record *record)
{
    struct kafka_cursor body = *cursor;
    size_t present = kafka_declared_remaining(cursor);
    size_t captured = cursor->captured > cursor->offset ? cursor->captured - cursor->offset : 0;

    captured = min_size(captured, present);
    *record = (struct kafka_legacy_record){.present = present, .captured = captured, .timestamp = -1};
    record->bounds[0] = cursor->offset;
    record->status = captured < present ? KAFKA_ITEM_TRUNCATED : KAFKA_ITEM_PARTIAL;
    if (!read_int64(record, &body, &record->offset) || !read_int32(record, &body, &record->size)) {
        return record->status;
    }
    if (record->size < KAFKA_LEGACY_MIN_SIZE_V0) {
        (void)fail(record, KAFKA_RECORD_ERROR_LENGTH_TOO_SMALL, record->bounds[KAFKA_LEGACY_SIZE]);
        return record->status;
    }
    record->total_size = (size_t)record->size + LOG_OVERHEAD;
    record->present = min_size(present, record->total_size);
    record->captured = min_size(captured, record->total_size);
    if (record->present < record->total_size) {
        record->status = KAFKA_ITEM_PARTIAL;
    } else {
        record->status = record->captured < record->total_size ? KAFKA_ITEM_TRUNCATED : KAFKA_ITEM_COMPLETE;
    }
    /* The declared end may lie past the record set, in which case reads treat the missing bytes as truncated. */
    body.limit = cursor->offset + record->total_size;
    body.captured = cursor->offset + record->captured;
    read_body(record, &body);
    if (record->present < record->total_size) {
        /*
         * A down-converting broker pads the record set with an empty record whose size exceeds the remaining bytes.
         * Consumers ignore a partial record, so errors in its content do not count.
         */
        record->status = KAFKA_ITEM_PARTIAL;
        record->error = KAFKA_RECORD_ERROR_NONE;
    }
    return record->status;
}

bool kafka_legacy_record_can_verify_crc(const struct kafka_legacy_record *record)
{
    return record->total_size > 0 && record->captured == record->total_size;
}

uint32_t kafka_legacy_record_compute_crc(const struct kafka_legacy_record *record, const uint8_t *data)
{
    return kafka_crc(KAFKA_CRC32, data + record->bounds[0] + KAFKA_BATCH_MAGIC, record->total_size - KAFKA_BATCH_MAGIC);
}

void kafka_wrapper_read(struct kafka_wrapper *wrapper, const struct kafka_legacy_record *outer, const uint8_t *inner,
                        size_t inner_size, bool is_complete)
{
    struct kafka_cursor cursor = {.data = inner, .offset = 0, .limit = inner_size, .captured = inner_size};
    struct kafka_legacy_record record;
    int64_t last_offset = 0;
    uint8_t codec = outer->attributes & KAFKA_ATTRIBUTE_CODEC;

    *wrapper = (struct kafka_wrapper){.append_time = outer->timestamp};
    wrapper->has_append_time = outer->magic > 0 && (outer->attributes & KAFKA_ATTRIBUTE_LOG_APPEND_TIME) != 0;
    if (outer->value.is_null) {
        wrapper->problems |= KAFKA_WRAPPER_NULL_VALUE;
    }
    if (codec >= KAFKA_CODEC_ZSTD) {
        wrapper->problems |= KAFKA_WRAPPER_BAD_CODEC;
    }
    while (kafka_declared_remaining(&cursor) > 0 && kafka_legacy_record_read(&cursor, &record) == KAFKA_ITEM_COMPLETE) {
        last_offset = record.offset;
        wrapper->count++;
        if (record.magic != outer->magic) {
            wrapper->problems |= KAFKA_WRAPPER_MAGIC_MISMATCH;
        }
        if ((record.attributes & KAFKA_ATTRIBUTE_CODEC) != 0) {
            wrapper->problems |= KAFKA_WRAPPER_NESTED;
        }
        cursor.offset += record.total_size;
    }
    if (wrapper->count == 0) {
        if (is_complete && !outer->value.is_null) {
            wrapper->problems |= KAFKA_WRAPPER_EMPTY;
        }
        return;
    }
    /* Some producers, such as librdkafka, leave the wrapper's offset at 0. The inner offsets then apply unchanged. */
    if (outer->magic > 0 && outer->offset != 0 && is_complete) {
        wrapper->base_offset = kafka_subtract64(outer->offset, last_offset);
        if (outer->offset < last_offset) {
            wrapper->problems |= KAFKA_WRAPPER_OFFSET_TOO_LOW;
        }
    }
}

int64_t kafka_wrapper_offset(const struct kafka_wrapper *wrapper, const struct kafka_legacy_record *inner)
{
    return kafka_add64(wrapper->base_offset, inner->offset);
}

int64_t kafka_wrapper_timestamp(const struct kafka_wrapper *wrapper, const struct kafka_legacy_record *inner)
{
    return wrapper->has_append_time ? wrapper->append_time : inner->timestamp;
}
