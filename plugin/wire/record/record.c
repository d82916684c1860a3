/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/record.h"

#include <glib.h>
#include <string.h>

/* Larger than any real buffer, but small enough that adding a length cannot overflow. */
#define NO_LIMIT (SIZE_MAX / 2)

static void init(struct kafka_record_iterator *iterator, const struct kafka_batch *batch, struct kafka_cursor cursor)
{
    *iterator = (struct kafka_record_iterator){.cursor = cursor, .batch = batch};
    iterator->stats.last_offset_delta = -1;
    iterator->stats.is_ascending = true;
    iterator->stats.max_create_timestamp = INT64_MIN;
    iterator->stats.status = KAFKA_ITEM_END;
}

void kafka_records_init(struct kafka_record_iterator *iterator, const struct kafka_batch *batch,
                        const struct kafka_cursor *cursor)
{
    init(iterator, batch, kafka_batch_data(batch, cursor->data));
}

void kafka_records_init_decompressed(struct kafka_record_iterator *iterator, const struct kafka_batch *batch,
                                     const uint8_t *data, size_t size, bool is_complete)
{
    struct kafka_cursor records = {.data = data, .offset = 0, .limit = is_complete ? size : NO_LIMIT, .captured = size};

    init(iterator, batch, records);
}

static enum kafka_item_status fail(struct kafka_record *record, enum kafka_record_error error, size_t offset)
{
    record->error = error;
    record->error_offset = offset;
    record->status = KAFKA_ITEM_MALFORMED;
    return record->status;
}

/* Sets the record's status from a failed read at the cursor. */
static enum kafka_item_status fail_read(struct kafka_record *record, const struct kafka_cursor *cursor,
                                        enum kafka_status status)
{
    if (status == KAFKA_TRUNCATED) {
        record->error_offset = cursor->offset;
        record->status = KAFKA_ITEM_TRUNCATED;
        return record->status;
    }
    return fail(record, status == KAFKA_BAD_VARINT ? KAFKA_RECORD_ERROR_VARINT : KAFKA_RECORD_ERROR_RECORD_TOO_SHORT,
                cursor->offset);
}

static void end_part(struct kafka_record *record, const struct kafka_cursor *cursor)
{
    record->parts++;
    record->bounds[record->parts] = cursor->offset;
}

/* Returns whether a key or value fits before the limit. `min_length` is -1 if null is allowed, otherwise 0. */
static bool length_fits(const struct kafka_cursor *cursor, int32_t length, int32_t min_length)
{
    return length >= min_length && (length < 0 || (size_t)length <= kafka_declared_remaining(cursor));
}

/* Reads a length-prefixed key or value. On failure, stores the details in `record`. */
static enum kafka_item_status read_bytes(struct kafka_record *record, struct kafka_cursor *cursor,
                                         enum kafka_record_error error, struct kafka_span *span)
{
    size_t start = cursor->offset;
    int32_t length;
    enum kafka_status status = kafka_read_varint(cursor, &length);

    if (status != KAFKA_OK) {
        return fail_read(record, cursor, status);
    }
    if (!length_fits(cursor, length, -1)) {
        return fail(record, error, start);
    }
    end_part(record, cursor);
    span->is_null = length < 0;
    span->offset = cursor->offset;
    span->length = length < 0 ? 0 : (size_t)length;
    if (kafka_need(cursor, span->length) != KAFKA_OK) {
        span->length = cursor->captured - cursor->offset;
        return fail_read(record, cursor, KAFKA_TRUNCATED);
    }
    cursor->offset += span->length;
    end_part(record, cursor);
    return KAFKA_ITEM_COMPLETE;
}

/* Reads one header. Sets `*error_offset` on any failure, and `*error` on KAFKA_ITEM_MALFORMED. */
static enum kafka_item_status read_header(struct kafka_cursor *cursor, struct kafka_record_header *header,
                                          enum kafka_record_error *error, size_t *error_offset)
{
    struct kafka_span *spans[] = {&header->key, &header->value};
    static const enum kafka_record_error errors[] = {KAFKA_RECORD_ERROR_HEADER_KEY_LENGTH,
                                                     KAFKA_RECORD_ERROR_HEADER_VALUE_LENGTH};
    static const int32_t min_length[] = {0, -1};

    header->offset = cursor->offset;
    for (int i = 0; i < 2; i++) {
        int32_t length;
        *error_offset = cursor->offset;
        if (i == 1) {
            header->value_offset = cursor->offset;
        }
        enum kafka_status status = kafka_read_varint(cursor, &length);
        if (status == KAFKA_OK && !length_fits(cursor, length, min_length[i])) {
            *error = errors[i];
            return KAFKA_ITEM_MALFORMED;
        }
        if (status == KAFKA_OK) {
            *spans[i] = (struct kafka_span){cursor->offset, length < 0 ? 0 : (size_t)length, length < 0};
            status = kafka_need(cursor, spans[i]->length);
        }
        if (status == KAFKA_TRUNCATED) {
            return KAFKA_ITEM_TRUNCATED;
        }
        if (status != KAFKA_OK) {
            *error = status == KAFKA_BAD_VARINT ? KAFKA_RECORD_ERROR_VARINT : KAFKA_RECORD_ERROR_RECORD_TOO_SHORT;
            return KAFKA_ITEM_MALFORMED;
        }
        cursor->offset += spans[i]->length;
    }
    header->end = cursor->offset;
    return KAFKA_ITEM_COMPLETE;
}

static enum kafka_item_status read_headers(struct kafka_record *record, struct kafka_cursor *cursor)
{
    struct kafka_record_header header;

    for (int32_t i = 0; i < record->header_count; i++) {
        record->status = read_header(cursor, &header, &record->error, &record->error_offset);
        if (record->status != KAFKA_ITEM_COMPLETE) {
            return record->status;
        }
    }
    end_part(record, cursor);
    return KAFKA_ITEM_COMPLETE;
}

/* Reads the fields after the record length. The cursor's limit is the end of the record. */
static enum kafka_item_status read_body(struct kafka_record *record, struct kafka_cursor *cursor)
{
    enum kafka_status status = kafka_read_int8(cursor, &record->attributes);
    if (status != KAFKA_OK) {
        return fail_read(record, cursor, status);
    }
    end_part(record, cursor);
    status = kafka_read_varlong(cursor, &record->timestamp_delta);
    if (status != KAFKA_OK) {
        return fail_read(record, cursor, status);
    }
    end_part(record, cursor);
    status = kafka_read_varint(cursor, &record->offset_delta);
    if (status != KAFKA_OK) {
        return fail_read(record, cursor, status);
    }
    end_part(record, cursor);
    if (read_bytes(record, cursor, KAFKA_RECORD_ERROR_KEY_LENGTH, &record->key) != KAFKA_ITEM_COMPLETE ||
        read_bytes(record, cursor, KAFKA_RECORD_ERROR_VALUE_LENGTH, &record->value) != KAFKA_ITEM_COMPLETE) {
        return record->status;
    }
    size_t start = cursor->offset;
    status = kafka_read_varint(cursor, &record->header_count);
    if (status != KAFKA_OK) {
        return fail_read(record, cursor, status);
    }
    end_part(record, cursor);
    /* A header occupies at least two bytes, so this bounds the loop by the input size. */
    if (record->header_count < 0 || (size_t)record->header_count > kafka_declared_remaining(cursor) / 2) {
        return fail(record, KAFKA_RECORD_ERROR_HEADER_COUNT, start);
    }
    if (read_headers(record, cursor) != KAFKA_ITEM_COMPLETE) {
        return record->status;
    }
    if (kafka_declared_remaining(cursor) > 0) {
        return fail(record, KAFKA_RECORD_ERROR_TRAILING_BYTES, cursor->offset);
    }
    return KAFKA_ITEM_COMPLETE;
}

/* Does not clear bounds[], which is filled in as the parts are read. */
static void reset_record(struct kafka_record *record, size_t offset)
{
    memset(record, 0, offsetof(struct kafka_record, bounds));
    record->status = KAFKA_ITEM_COMPLETE;
    record->bounds[0] = offset;
}

/* Reads a record. Sets `*has_end` if its length is valid and it is fully captured, so that the next one can be read. */
static enum kafka_item_status read_record(struct kafka_cursor *cursor, struct kafka_record *record, bool *has_end)
{
    reset_record(record, cursor->offset);
    record->end = MIN(cursor->limit, cursor->captured);
    *has_end = false;

    size_t start = cursor->offset;
    enum kafka_status status = kafka_read_varint(cursor, &record->length);
    if (status != KAFKA_OK) {
        return fail_read(record, cursor, status);
    }
    end_part(record, cursor);
    if (record->length < 0) {
        return fail(record, KAFKA_RECORD_ERROR_RECORD_LENGTH, start);
    }
    bool is_too_long = (size_t)record->length > kafka_declared_remaining(cursor);
    struct kafka_cursor body = *cursor;
    if (!is_too_long) {
        body.limit = cursor->offset + (size_t)record->length;
        record->end = body.limit;
        *has_end = body.limit <= cursor->captured;
    }
    enum kafka_item_status result = read_body(record, &body);
    if (is_too_long) {
        result = fail(record, KAFKA_RECORD_ERROR_RECORD_TOO_LONG, start);
    }
    cursor->offset = *has_end ? record->end : body.offset;
    return result;
}

/*
 * Adds a record to the batch's statistics, which are later checked against its header. The deltas count only if the
 * record could be read that far (`parts`).
 */
static void update_stats(struct kafka_record_iterator *iterator, const struct kafka_record *record)
{
    struct kafka_record_stats *stats = &iterator->stats;

    if (record->parts > KAFKA_RECORD_OFFSET_DELTA) {
        if (stats->count > 0 && record->offset_delta <= stats->last_offset_delta) {
            stats->is_ascending = false;
        }
        stats->is_misnumbered |= record->offset_delta != stats->count;
        stats->last_offset_delta = record->offset_delta;
        int64_t timestamp = kafka_add64(iterator->batch->base_timestamp, record->timestamp_delta);
        if (timestamp > stats->max_create_timestamp) {
            stats->max_create_timestamp = timestamp;
        }
    }
    stats->count++;
    if (record->status == KAFKA_ITEM_MALFORMED) {
        stats->malformed++;
    }
}

static void resolve_deltas(struct kafka_record *record, const struct kafka_batch *batch)
{
    record->timestamp = (batch->attributes & KAFKA_ATTRIBUTE_LOG_APPEND_TIME) != 0
                            ? batch->max_timestamp
                            : kafka_add64(batch->base_timestamp, record->timestamp_delta);
    record->offset = kafka_add64(batch->base_offset, record->offset_delta);
    record->sequence = kafka_sequence_add(batch->base_sequence, record->offset_delta);
}

enum kafka_item_status kafka_records_next(struct kafka_record_iterator *iterator, struct kafka_record *record)
{
    struct kafka_cursor *cursor = &iterator->cursor;
    struct kafka_record_stats *stats = &iterator->stats;
    struct kafka_cursor start = *cursor;
    bool has_end;

    if (iterator->is_done || kafka_declared_remaining(cursor) == 0) {
        iterator->is_done = true;
        return KAFKA_ITEM_END;
    }
    if (cursor->offset >= cursor->captured) {
        stats->status = KAFKA_ITEM_TRUNCATED;
        iterator->is_done = true;
        return KAFKA_ITEM_END;
    }
    enum kafka_item_status status = read_record(cursor, record, &has_end);
    if (status != KAFKA_ITEM_COMPLETE && stats->count >= iterator->batch->record_count) {
        stats->trailing_offset = start.offset;
        stats->trailing_bytes = MIN(start.limit, start.captured) - start.offset;
        iterator->is_done = true;
        return KAFKA_ITEM_END;
    }
    if (!has_end) {
        stats->status = status;
        iterator->is_done = true;
    }
    resolve_deltas(record, iterator->batch);
    update_stats(iterator, record);
    return status;
}

void kafka_record_headers_init(struct kafka_record_headers *headers, const struct kafka_record *record,
                               const uint8_t *data)
{
    bool has_headers = record->parts >= KAFKA_RECORD_HEADERS;
    size_t end = record->end;

    /* Stop at the error; everything before it has already been validated. */
    if (record->status != KAFKA_ITEM_COMPLETE) {
        end = record->error_offset;
    }
    *headers = (struct kafka_record_headers){.remaining = has_headers ? record->header_count : 0};
    headers->cursor.data = data;
    headers->cursor.offset = has_headers ? record->bounds[KAFKA_RECORD_HEADERS] : end;
    headers->cursor.limit = MAX(end, headers->cursor.offset);
    headers->cursor.captured = headers->cursor.limit;
}

bool kafka_record_headers_next(struct kafka_record_headers *headers, struct kafka_record_header *header)
{
    enum kafka_record_error error;
    size_t error_offset;

    if (headers->remaining <= 0) {
        return false;
    }
    headers->remaining--;
    if (read_header(&headers->cursor, header, &error, &error_offset) != KAFKA_ITEM_COMPLETE) {
        headers->remaining = 0;
        return false;
    }
    return true;
}
