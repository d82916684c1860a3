/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/mistakes/batch.h"

#include <inttypes.h>

#include "wire/crc.h"

#define CRC_SIZE 4

/* A legacy record has its checksum directly after its length, and before its magic. */
#define LEGACY_CRC KAFKA_BATCH_LEADER_EPOCH

/*
 * The offsets from which encoders count the length of a batch by mistake. It must count from the leader epoch. No row
 * can fit together with the other byte order, which changes a number by a multiple of 255.
 */
static const struct {
    enum kafka_batch_layout start;
    const char *text;
} length_mistakes[] = {
    {KAFKA_BATCH_BASE_OFFSET, "the batch length counts the base offset and its own 4 bytes"},
    {KAFKA_BATCH_LENGTH, "the batch length counts its own 4 bytes"},
    {KAFKA_BATCH_MAGIC, "the batch length omits the partition leader epoch"},
    {KAFKA_BATCH_CRC, "the batch length omits the partition leader epoch and the magic"},
    {KAFKA_BATCH_ATTRIBUTES, "the batch length omits the partition leader epoch, the magic and the CRC"},
    {KAFKA_BATCH_RECORDS, "the batch length omits the header"},
};

struct header_field {
    size_t offset;
    const char *name;
};

static const struct header_field batch_fields[] = {
    {KAFKA_BATCH_BASE_OFFSET, "base offset"},
    {KAFKA_BATCH_LENGTH, "batch length"},
    {KAFKA_BATCH_LEADER_EPOCH, "partition leader epoch"},
    {KAFKA_BATCH_MAGIC, "magic"},
    {KAFKA_BATCH_CRC, "CRC"},
    {KAFKA_BATCH_LAST_OFFSET_DELTA, "last offset delta"},
    {KAFKA_BATCH_BASE_TIMESTAMP, "base timestamp"},
    {KAFKA_BATCH_MAX_TIMESTAMP, "max timestamp"},
    {KAFKA_BATCH_PRODUCER_ID, "producer ID"},
    {KAFKA_BATCH_PRODUCER_EPOCH, "producer epoch"},
    {KAFKA_BATCH_BASE_SEQUENCE, "base sequence"},
    {KAFKA_BATCH_RECORD_COUNT, "record count"},
    {KAFKA_BATCH_RECORDS, "records"},
};

static const struct header_field legacy_fields[] = {
    {KAFKA_BATCH_BASE_OFFSET, "offset"},
    {KAFKA_BATCH_LENGTH, "message size"},
    {LEGACY_CRC, "CRC"},
    {KAFKA_BATCH_MAGIC + 1, "attributes"},
};

/* The checksum of a record format. It covers everything after itself. */
static const struct checksum_format {
    enum kafka_crc_type type;
    enum kafka_crc_type other_type;
    const char *other_type_text;
    size_t offset;
    const char *first_covered;
    const struct header_field *fields; /* all but the first that is covered */
    size_t field_count;
} batch_format = {KAFKA_CRC32C,
                  KAFKA_CRC32,
                  "the checksum is the CRC-32 of the same bytes, not their CRC-32C",
                  KAFKA_BATCH_CRC,
                  "attributes",
                  batch_fields,
                  G_N_ELEMENTS(batch_fields)},
  legacy_format = {KAFKA_CRC32,
                   KAFKA_CRC32C,
                   "the checksum is the CRC-32C of the same bytes, not their CRC-32",
                   LEGACY_CRC,
                   "magic",
                   legacy_fields,
                   G_N_ELEMENTS(legacy_fields)};

/* Adds `size` to `*searched`. Returns false, without doing so, if that would exceed the limit. */
static bool charge(size_t *searched, size_t size)
{
    if (size > KAFKA_FIND_MAX_BYTES - *searched) {
        return false;
    }
    *searched += size;
    return true;
}

/* Returns whether the end of the set, or the magic of another batch, is `size` bytes after the cursor. */
static bool is_batch_boundary(const struct kafka_cursor *start, size_t size)
{
    size_t magic = size + KAFKA_BATCH_MAGIC;

    return size == kafka_declared_remaining(start) ||
           (kafka_need(start, magic + 1) == KAFKA_OK && start->data[start->offset + magic] == 2);
}

/* If the batch at `start` ends at a boundary after `size` bytes and has a valid checksum there, gives it that size. */
static bool try_size(const struct kafka_cursor *start, int64_t size, size_t *searched, struct kafka_batch *batch)
{
    bool is_in_set = size >= KAFKA_BATCH_RECORDS && size <= (int64_t)kafka_declared_remaining(start);
    struct kafka_batch resized = *batch;

    if (!is_in_set || !is_batch_boundary(start, (size_t)size) || !charge(searched, (size_t)size)) {
        return false;
    }
    resized.size = (size_t)size;
    resized.present = resized.size;
    resized.captured = resized.size;
    resized.status = KAFKA_ITEM_COMPLETE;
    resized.error = KAFKA_RECORD_ERROR_NONE;
    if (kafka_batch_compute_crc(&resized, start->data) != batch->crc) {
        return false;
    }
    *batch = resized;
    return true;
}

static int64_t swapped_size(const struct kafka_batch *batch)
{
    return (int64_t)GUINT32_SWAP_LE_BE((uint32_t)batch->length) + KAFKA_BATCH_LEADER_EPOCH;
}

static bool correct_size(const struct kafka_cursor *start, bool may_be_partial, size_t *searched,
                         struct kafka_batch *batch)
{
    int64_t remaining = (int64_t)kafka_declared_remaining(start);
    int64_t excess = (int64_t)batch->length + KAFKA_BATCH_LEADER_EPOCH - remaining;

    for (size_t i = 0; i < G_N_ELEMENTS(length_mistakes); i++) {
        if (try_size(start, (int64_t)batch->length + length_mistakes[i].start, searched, batch)) {
            return true;
        }
    }
    /* A partial batch is valid, so do not spend a checksum on it unless it lacks only a few bytes. */
    bool is_valid_as_declared = may_be_partial && batch->size > 0 && ABS(excess) > KAFKA_BATCH_RECORDS;
    return try_size(start, swapped_size(batch), searched, batch) ||
           (!is_valid_as_declared && try_size(start, remaining, searched, batch));
}

enum kafka_item_status kafka_record_set_next_corrected(struct kafka_cursor *cursor, bool may_be_partial,
                                                       size_t *searched, struct kafka_record_set_entry *entry)
{
    const struct kafka_cursor start = *cursor;
    enum kafka_item_status status = kafka_record_set_next(cursor, entry);

    if (status == KAFKA_ITEM_END || entry->kind != KAFKA_ENTRY_BATCH || start.captured < start.limit) {
        return status;
    }
    bool ends_at_boundary = status == KAFKA_ITEM_COMPLETE && is_batch_boundary(&start, entry->size);
    if (ends_at_boundary || !correct_size(&start, may_be_partial, searched, &entry->batch)) {
        return status;
    }
    entry->status = KAFKA_ITEM_COMPLETE;
    entry->error = KAFKA_RECORD_ERROR_NONE;
    entry->size = entry->batch.size;
    entry->present = entry->size;
    entry->captured = entry->size;
    cursor->offset = start.offset + entry->size;
    return entry->status;
}

struct kafka_clause kafka_name_batch_length_mistake(const struct kafka_batch *batch)
{
    int64_t size = (int64_t)batch->size;
    struct kafka_clause clause = {""};

    for (size_t i = 0; i < G_N_ELEMENTS(length_mistakes); i++) {
        if (size == (int64_t)batch->length + length_mistakes[i].start) {
            kafka_clause_append(&clause, "%s", length_mistakes[i].text);
            return clause;
        }
    }
    if (size == swapped_size(batch)) {
        kafka_clause_append(&clause, "the batch length would be right in the other byte order");
    } else {
        kafka_clause_append(&clause,
                            "the batch length is %" PRId32 ", but the batch is complete after %" PRId64 " bytes",
                            batch->length, size - KAFKA_BATCH_LEADER_EPOCH);
    }
    return clause;
}

/* Returns whether `stored` is the checksum from `start` to the end. An encoder cannot have known the CRC field yet. */
static bool is_checksum_from(const struct checksum_format *format, const uint8_t *entry, size_t size, size_t start,
                             uint32_t stored)
{
    static const uint8_t zeros[CRC_SIZE];
    size_t after = format->offset + CRC_SIZE;

    if (start >= after) {
        return start < size && kafka_crc(format->type, entry + start, size - start) == stored;
    }
    uint32_t skipped = kafka_crc(format->type, entry + start, format->offset - start);
    uint32_t zeroed = kafka_crc_extend(format->type, skipped, zeros, CRC_SIZE);
    return kafka_crc_extend(format->type, zeroed, entry + after, size - after) == stored ||
           kafka_crc_extend(format->type, skipped, entry + after, size - after) == stored;
}

/* Returns a static clause for a checksum that covers the right bytes, or NULL. */
static const char *name_wrong_value(const struct checksum_format *format, const uint8_t *entry, size_t size,
                                    uint32_t stored)
{
    size_t start = format->offset + CRC_SIZE;
    uint32_t right = kafka_crc(format->type, entry + start, size - start);
    const struct {
        uint32_t stored;
        const char *text;
    } mistakes[] = {
        {kafka_crc(format->other_type, entry + start, size - start), format->other_type_text},
        {GUINT32_SWAP_LE_BE(right), "the checksum would be right in the other byte order"},
        {~right, "the checksum lacks its final inversion"},
        {0, "the checksum is zero"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(mistakes); i++) {
        if (stored == mistakes[i].stored) {
            return mistakes[i].text;
        }
    }
    return NULL;
}

struct kafka_clause kafka_name_checksum_mistake(const uint8_t *entry, size_t size, size_t *searched)
{
    const struct checksum_format *format = entry[KAFKA_BATCH_MAGIC] == 2 ? &batch_format : &legacy_format;
    uint32_t stored = kafka_load32(entry + format->offset);
    struct kafka_clause clause = {""};

    if (!charge(searched, 2 * size)) {
        return clause;
    }
    const char *wrong_value = name_wrong_value(format, entry, size, stored);
    if (wrong_value != NULL) {
        kafka_clause_append(&clause, "%s", wrong_value);
        return clause;
    }
    for (size_t i = 0; i < format->field_count && charge(searched, 2 * size); i++) {
        if (is_checksum_from(format, entry, size, format->fields[i].offset, stored)) {
            kafka_clause_append(&clause, "the checksum covers the bytes from the %s instead of the %s",
                                format->fields[i].name, format->first_covered);
            break;
        }
    }
    return clause;
}

enum record_length { ZIGZAG, ZIGZAG_WITH_ITSELF, UNSIGNED, INT32 };

/* Returns the number of bytes that follow a record's length, or a negative number if it cannot be read. */
static int64_t read_record_length(struct kafka_cursor *cursor, enum record_length encoding)
{
    size_t start = cursor->offset;
    uint32_t unsigned_length;
    int32_t length;

    if (encoding == UNSIGNED) {
        return kafka_read_uvarint(cursor, &unsigned_length) == KAFKA_OK ? (int64_t)unsigned_length : -1;
    }
    enum kafka_status status =
        encoding == INT32 ? kafka_read_int32(cursor, &length) : kafka_read_varint(cursor, &length);
    if (status != KAFKA_OK) {
        return -1;
    }
    return encoding == ZIGZAG_WITH_ITSELF ? length - (int64_t)(cursor->offset - start) : length;
}

/* Returns whether the lengths of `count` records add up to exactly the bytes at the cursor. */
static bool are_records(struct kafka_cursor cursor, int32_t count, enum record_length encoding)
{
    for (int32_t i = 0; i < count; i++) {
        int64_t length = read_record_length(&cursor, encoding);
        if (length <= 0 || kafka_need(&cursor, (size_t)length) != KAFKA_OK) {
            return false;
        }
        /* A record starts with its attributes, of which no bit is defined. */
        if (cursor.data[cursor.offset] != 0) {
            return false;
        }
        cursor.offset += (size_t)length;
    }
    return count > 0 && kafka_declared_remaining(&cursor) == 0;
}

const char *kafka_name_records_mistake(const struct kafka_batch *batch, struct kafka_cursor records, bool is_compressed)
{
    static const struct {
        enum record_length encoding;
        const char *text;
    } mistakes[] = {
        {UNSIGNED, "the record lengths are varints without zigzag encoding"},
        {INT32, "the record lengths are int32 instead of varints"},
        {ZIGZAG_WITH_ITSELF, "the record lengths count their own bytes"},
    };
    int32_t count = batch->record_count;

    /* A codec that this plugin does not know may store anything. */
    if (kafka_attributes_codec(batch->attributes) > KAFKA_CODEC_ZSTD) {
        return NULL;
    }
    if (are_records(records, count, ZIGZAG)) {
        return is_compressed ? "the attributes name a codec, but the records are not compressed" : NULL;
    }
    const char *found = NULL;
    unsigned fitting = 0;
    for (size_t i = 0; i < G_N_ELEMENTS(mistakes) && !is_compressed; i++) {
        if (are_records(records, count, mistakes[i].encoding)) {
            found = mistakes[i].text;
            fitting++;
        }
    }
    return fitting == 1 ? found : NULL;
}
