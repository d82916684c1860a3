/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/record_set.h"

#include <glib.h>
#include <string.h>

static void fill_from_batch(struct kafka_record_set_entry *entry)
{
    entry->status = entry->batch.status;
    entry->error = entry->batch.error;
    entry->size = entry->batch.size;
    entry->present = entry->batch.present;
    entry->captured = entry->batch.captured;
}

static void fill_from_legacy_record(struct kafka_record_set_entry *entry)
{
    entry->status = entry->legacy_record.status;
    entry->error = entry->legacy_record.error;
    entry->size = entry->legacy_record.total_size;
    entry->present = entry->legacy_record.present;
    entry->captured = entry->legacy_record.captured;
}

/* Handles an unknown or missing magic. All formats have the length at the same offset, so the entry can be skipped. */
static void fill_from_unknown(struct kafka_record_set_entry *entry)
{
    struct kafka_batch *batch = &entry->batch;

    /* The length field ends at KAFKA_BATCH_LEADER_EPOCH, and counts the bytes from there. */
    if (batch->captured >= KAFKA_BATCH_LEADER_EPOCH && batch->length >= KAFKA_LEGACY_MIN_SIZE_V0) {
        /* The length may be too small for magic 2 but valid for another format. */
        size_t size = (size_t)batch->length + KAFKA_BATCH_LEADER_EPOCH;
        batch->size = size;
        batch->present = MIN(batch->present, size);
        batch->captured = MIN(batch->captured, size);
        batch->error = KAFKA_RECORD_ERROR_NONE;
        batch->status = batch->present < size ? KAFKA_ITEM_PARTIAL : KAFKA_ITEM_TRUNCATED;
    }
    fill_from_batch(entry);
    if (batch->captured > KAFKA_BATCH_MAGIC) {
        entry->status = KAFKA_ITEM_MALFORMED;
        entry->error = KAFKA_RECORD_ERROR_UNKNOWN_MAGIC;
    }
}

enum kafka_item_status kafka_record_set_next(struct kafka_cursor *cursor, struct kafka_record_set_entry *entry)
{
    if (kafka_declared_remaining(cursor) == 0 || cursor->offset >= cursor->captured) {
        return KAFKA_ITEM_END;
    }
    entry->offset = cursor->offset;
    bool has_magic = kafka_need(cursor, KAFKA_BATCH_MAGIC + 1) == KAFKA_OK;
    int magic = has_magic ? (int8_t)cursor->data[cursor->offset + KAFKA_BATCH_MAGIC] : -1;
    if (magic == 0 || magic == 1) {
        entry->kind = KAFKA_ENTRY_LEGACY_RECORD;
        (void)kafka_legacy_record_read(cursor, &entry->legacy_record);
        fill_from_legacy_record(entry);
    } else {
        (void)kafka_batch_read(cursor, &entry->batch);
        if (magic == 2) {
            entry->kind = KAFKA_ENTRY_BATCH;
            fill_from_batch(entry);
        } else {
            entry->kind = KAFKA_ENTRY_OTHER;
            fill_from_unknown(entry);
        }
    }
    cursor->offset += entry->present;
    return entry->status;
}

bool kafka_is_create_time(uint16_t attributes, int64_t timestamp)
{
    return (attributes & (KAFKA_ATTRIBUTE_LOG_APPEND_TIME | KAFKA_ATTRIBUTE_CONTROL)) == 0 && timestamp >= 0;
}

/* Widens the range of timestamps to include `first` and `last`. `times->last` is -1 while the range is empty. */
static void extend_range(struct kafka_create_times *times, int64_t first, int64_t last)
{
    bool is_empty = times->last < 0;

    if (is_empty || first < times->first) {
        times->first = first;
    }
    times->last = MAX(times->last, last);
}

void kafka_create_times_add(struct kafka_create_times *times, const struct kafka_record_set_entry *entry)
{
    const struct kafka_batch *batch = &entry->batch;
    const struct kafka_legacy_record *record = &entry->legacy_record;

    if (entry->status == KAFKA_ITEM_PARTIAL || entry->status == KAFKA_ITEM_MALFORMED) {
        return;
    }
    if (entry->kind == KAFKA_ENTRY_BATCH && kafka_batch_has_header(batch) &&
        kafka_is_create_time(batch->attributes, batch->max_timestamp)) {
        /* With this attribute, the base timestamp holds the delete horizon instead of a create time. */
        bool has_first = (batch->attributes & KAFKA_ATTRIBUTE_DELETE_HORIZON) == 0 && batch->base_timestamp >= 0;
        extend_range(times, has_first ? batch->base_timestamp : batch->max_timestamp, batch->max_timestamp);
    } else if (entry->kind == KAFKA_ENTRY_LEGACY_RECORD && record->parts > KAFKA_LEGACY_TIMESTAMP &&
               kafka_is_create_time(record->attributes, record->timestamp)) {
        extend_range(times, record->timestamp, record->timestamp);
    }
}

bool kafka_entry_verify_crc(const struct kafka_record_set_entry *entry, const uint8_t *data, bool *is_valid)
{
    const struct kafka_batch *batch = &entry->batch;
    const struct kafka_legacy_record *record = &entry->legacy_record;

    *is_valid = false;
    if (entry->kind == KAFKA_ENTRY_BATCH && entry->status == KAFKA_ITEM_COMPLETE) {
        *is_valid = kafka_batch_compute_crc(batch, data) == batch->crc;
        return true;
    }
    if (entry->kind == KAFKA_ENTRY_LEGACY_RECORD && kafka_legacy_record_can_verify_crc(record)) {
        *is_valid = kafka_legacy_record_compute_crc(record, data) == record->crc;
        return true;
    }
    return false;
}

bool kafka_record_set_may_have_more(const struct kafka_cursor *cursor)
{
    struct kafka_cursor copy = *cursor;
    struct kafka_record_set_entry entry;
    size_t end = copy.offset;

    if (copy.captured >= copy.limit) {
        return false;
    }
    while (kafka_record_set_next(&copy, &entry) != KAFKA_ITEM_END) {
        end = entry.offset + entry.size;
    }
    return end != copy.limit;
}

/* Deducts `bytes` from the budget. If it is insufficient, zeroes it and returns false. */
static bool charge(size_t *budget, size_t bytes)
{
    if (bytes > *budget) {
        *budget = 0;
        return false;
    }
    *budget -= bytes;
    return true;
}

bool kafka_record_set_find_batch(struct kafka_cursor *cursor, size_t end, size_t *budget)
{
    struct kafka_cursor copy = *cursor;
    size_t captured = MIN(cursor->limit, cursor->captured);
    struct kafka_batch batch;

    while (copy.offset < end && copy.offset < captured && captured - copy.offset >= KAFKA_BATCH_RECORDS) {
        size_t last = captured - KAFKA_BATCH_RECORDS;
        const uint8_t *magic = copy.data + copy.offset + KAFKA_BATCH_MAGIC;
        size_t candidates = MIN(last, end - 1) - copy.offset + 1;
        const uint8_t *found = memchr(magic, 2, candidates);
        size_t skipped = found != NULL ? (size_t)(found - magic) : candidates;
        if (!charge(budget, skipped) || found == NULL) {
            return false;
        }
        copy.offset += skipped;
        if (!charge(budget, KAFKA_BATCH_RECORDS)) {
            return false;
        }
        if (kafka_batch_read(&copy, &batch) == KAFKA_ITEM_COMPLETE) {
            if (!charge(budget, batch.size)) {
                return false;
            }
            if (kafka_batch_compute_crc(&batch, copy.data) == batch.crc) {
                cursor->offset = copy.offset;
                return true;
            }
        }
        copy.offset++;
    }
    return false;
}

int64_t kafka_entry_offset_count(const struct kafka_record_set_entry *entry)
{
    if (entry->status != KAFKA_ITEM_COMPLETE) {
        return -1;
    }
    if (entry->kind == KAFKA_ENTRY_BATCH) {
        return entry->batch.last_offset_delta >= 0 ? (int64_t)entry->batch.last_offset_delta + 1 : -1;
    }
    /* A wrapper's header does not contain the number of inner records. */
    bool is_single = entry->kind == KAFKA_ENTRY_LEGACY_RECORD &&
                     kafka_attributes_codec(entry->legacy_record.attributes) == KAFKA_CODEC_NONE;
    return is_single ? 1 : -1;
}
