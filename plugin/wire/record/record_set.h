/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Iterates over a record set: a sequence of entries (batches and legacy records, possibly mixed) in a records field, a
 * log segment or a decompressed wrapper.
 */
#ifndef KAFKA_WIRE_RECORD_RECORD_SET_H
#define KAFKA_WIRE_RECORD_RECORD_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/record/batch.h"
#include "wire/cursor.h"
#include "wire/record/error.h"
#include "wire/record/legacy.h"

enum kafka_entry_kind {
    KAFKA_ENTRY_BATCH,         /* magic 2 */
    KAFKA_ENTRY_LEGACY_RECORD, /* magic 0 or 1 */
    KAFKA_ENTRY_OTHER,         /* unknown or missing magic */
};

struct kafka_record_set_entry {
    enum kafka_entry_kind kind;
    enum kafka_item_status status;
    enum kafka_record_error error;
    size_t offset;   /* start of the entry in the cursor's data */
    size_t size;     /* declared total size in bytes; 0 if the length is missing or invalid */
    size_t present;  /* bytes within the record set */
    size_t captured; /* readable bytes */
    union {
        struct kafka_batch batch; /* also for KAFKA_ENTRY_OTHER: all formats share offset, length and magic */
        struct kafka_legacy_record legacy_record; /* for KAFKA_ENTRY_LEGACY_RECORD */
    };
};

/*
 * Reads the next entry and advances past it. The cursor's limit must be the end of the record set. After a partial
 * entry or an invalid length, the cursor is at the limit. Returns KAFKA_ITEM_END at the end of the set or of the
 * captured bytes; in the latter case cursor->offset is below the limit.
 */
enum kafka_item_status kafka_record_set_next(struct kafka_cursor *cursor, struct kafka_record_set_entry *entry);

/* Returns whether the entry has a known format and was captured at least through its attributes. */
static inline bool kafka_entry_has_header(const struct kafka_record_set_entry *entry)
{
    if (entry->kind == KAFKA_ENTRY_BATCH) {
        return kafka_batch_has_header(&entry->batch);
    }
    return entry->kind == KAFKA_ENTRY_LEGACY_RECORD && entry->legacy_record.parts > KAFKA_LEGACY_ATTRIBUTES;
}

/* Returns the attributes (enum kafka_attributes) of an entry with a header. */
static inline uint16_t kafka_entry_attributes(const struct kafka_record_set_entry *entry)
{
    return entry->kind == KAFKA_ENTRY_BATCH ? entry->batch.attributes : entry->legacy_record.attributes;
}

static inline bool kafka_entry_is_control(const struct kafka_record_set_entry *entry)
{
    return entry->kind == KAFKA_ENTRY_BATCH && (entry->batch.attributes & KAFKA_ATTRIBUTE_CONTROL) != 0;
}

/* Returns the number of log offsets that a complete entry spans, or -1 if its header does not determine that. */
int64_t kafka_entry_offset_count(const struct kafka_record_set_entry *entry);

/*
 * Verifies an entry's checksum and stores the outcome in `*is_valid`. Returns false if it cannot be verified because
 * bytes are missing or the magic is unknown. `data` is the buffer the entry was read from.
 */
bool kafka_entry_verify_crc(const struct kafka_record_set_entry *entry, const uint8_t *data, bool *is_valid);

/* Returns whether the record set is truncated and the missing part may contain further entries. */
bool kafka_record_set_may_have_more(const struct kafka_cursor *cursor);

/* Range of CreateTime timestamps, in milliseconds since the Unix epoch. `last` is -1 while the range is empty. */
struct kafka_create_times {
    int64_t first;
    int64_t last;
};

/* Returns whether a timestamp with these attributes is valid and was set by the producer rather than the broker. */
bool kafka_is_create_time(uint16_t attributes, int64_t timestamp);

/* Extends the range with the timestamps in an entry's header. Ignores partial and malformed entries. */
void kafka_create_times_add(struct kafka_create_times *times, const struct kafka_record_set_entry *entry);

/*
 * Resynchronizes in a record set that is unaligned (part of a snapshot) or has a corrupt length. Moves the cursor to
 * the next complete magic 2 batch that starts before offset `end` and has a valid checksum. Returns false, without
 * moving the cursor, if there is none.
 *
 * Scanned and checksummed bytes are deducted from `*budget`. The search fails when the budget runs out, which bounds
 * the work on crafted input.
 */
bool kafka_record_set_find_batch(struct kafka_cursor *cursor, size_t end, size_t *budget);

/* Search budget per packet, in bytes. */
#define KAFKA_FIND_MAX_BYTES ((size_t)64 << 20)

#endif
