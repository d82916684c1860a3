/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/segment/chunks.h"

#include <string.h>

#include "wire/record/batch_check.h"
#include "wire/record/control.h"
#include "wire/record/record_set.h"

/* Size of an entry up to and including the magic, which has the same offset in all formats. */
#define PREFIX_SIZE ((size_t)KAFKA_BATCH_MAGIC + 1)

/* An entry with offset 0 and a length below 256 starts with this many zero bytes. */
#define MAX_LEADING_ZEROS 11

/* Bytes scanned per resynchronization step. */
#define SEARCH_SIZE (5 * KAFKA_CORRUPT_CHUNK_MAX_SIZE)

/*
 * The checksum budget for finding boundaries starts at a fixed size and grows with each byte consumed, so the work
 * stays linear on crafted input.
 */
#define INITIAL_BUDGET  KAFKA_CHUNK_MAX_SIZE
#define BUDGET_PER_BYTE 4

/* Parses an entry that may be only partly buffered. Returns its declared size, or 0 if it is invalid. */
static size_t read_entry(const uint8_t *bytes, size_t size, struct kafka_record_set_entry *entry)
{
    struct kafka_cursor cursor = {.data = bytes, .limit = KAFKA_CHUNK_MAX_SIZE + 1, .captured = size};

    if (size < PREFIX_SIZE || (bytes[0] & 0x80) != 0 || kafka_record_set_next(&cursor, entry) == KAFKA_ITEM_END ||
        entry->kind == KAFKA_ENTRY_OTHER || entry->size > KAFKA_CHUNK_MAX_SIZE) {
        return 0;
    }
    return entry->size;
}

bool kafka_is_plausible_entry(const uint8_t *bytes, size_t size)
{
    const unsigned fatal_problems =
        KAFKA_BATCH_NEGATIVE_COUNT | KAFKA_BATCH_NEGATIVE_LAST_DELTA | KAFKA_BATCH_UNKNOWN_CODEC;
    struct kafka_record_set_entry entry;

    if (read_entry(bytes, size, &entry) == 0 || entry.status == KAFKA_ITEM_MALFORMED) {
        return false;
    }
    return entry.kind == KAFKA_ENTRY_LEGACY_RECORD || !kafka_batch_has_header(&entry.batch) ||
           (kafka_batch_check_header(&entry.batch) & fatal_problems) == 0;
}

/* Verifies the checksum of the fully buffered entry `offset` bytes past the read position, if the budget allows. */
static bool has_valid_checksum(struct kafka_chunk_reader *reader, size_t offset, size_t size)
{
    const uint8_t *bytes = kafka_read_ahead_bytes(&reader->input) + offset;
    struct kafka_record_set_entry entry;

    bool is_valid;

    if (size > reader->budget || read_entry(bytes, size, &entry) != size) {
        return false;
    }
    reader->budget -= size;
    return kafka_entry_verify_crc(&entry, bytes, &is_valid) && is_valid;
}

/* Returns the number of leading zero bytes. */
static size_t count_zeros(const uint8_t *bytes, size_t size)
{
    static const uint8_t zeros[4096];
    size_t count = 0;

    while (size - count >= sizeof zeros && memcmp(bytes + count, zeros, sizeof zeros) == 0) {
        count += sizeof zeros;
    }
    while (count < size && bytes[count] == 0) {
        count++;
    }
    return count;
}

/*
 * Returns whether an entry with a valid checksum starts `offset` bytes past the read position. Its first PREFIX_SIZE
 * bytes must be buffered.
 */
static bool is_valid_entry(struct kafka_chunk_reader *reader, size_t offset)
{
    struct kafka_read_ahead *input = &reader->input;
    const uint8_t *bytes = kafka_read_ahead_bytes(input) + offset;
    struct kafka_record_set_entry entry;

    /* Reject most positions cheaply, before reading any more. */
    uint32_t length = kafka_load32(bytes + KAFKA_BATCH_LENGTH);
    if (bytes[KAFKA_BATCH_MAGIC] > 2 || length < KAFKA_LEGACY_MIN_SIZE_V0 || length > KAFKA_CHUNK_MAX_SIZE) {
        return false;
    }
    size_t size = read_entry(bytes, kafka_read_ahead_size(input) - offset, &entry);
    return size > 0 && size <= reader->budget && kafka_read_ahead_fill(input, offset + size) &&
           has_valid_checksum(reader, offset, size);
}

/*
 * Returns the offset of the first valid entry in [offset, end). If there is none, returns `end` or the end of the file,
 * whichever comes first.
 */
static size_t find_valid_entry(struct kafka_chunk_reader *reader, size_t offset, size_t end)
{
    for (; offset < end && kafka_read_ahead_fill(&reader->input, offset + PREFIX_SIZE); offset++) {
        if (is_valid_entry(reader, offset)) {
            return offset;
        }
    }
    return offset < end && kafka_read_ahead_size(&reader->input) < end ? kafka_read_ahead_size(&reader->input) : end;
}

/* Returns whether `size` buffered bytes are followed by an entry header, zeros or the end of the file. */
static bool is_plausible_boundary(const struct kafka_chunk_reader *reader, size_t size)
{
    const uint8_t *next = kafka_read_ahead_bytes(&reader->input) + size;
    size_t remaining = kafka_read_ahead_size(&reader->input) - size;

    return remaining < PREFIX_SIZE || kafka_is_plausible_entry(next, remaining) ||
           count_zeros(next, PREFIX_SIZE) == PREFIX_SIZE;
}

/* Skips a run of zeros, except for those that belong to the next entry. Returns the number skipped. */
static int64_t skip_zeros(struct kafka_chunk_reader *reader)
{
    struct kafka_read_ahead *input = &reader->input;
    int64_t start = input->position;
    size_t zeros;

    do {
        zeros = count_zeros(kafka_read_ahead_bytes(input), kafka_read_ahead_size(input));
        if (zeros > MAX_LEADING_ZEROS) {
            kafka_read_ahead_consume(input, zeros - MAX_LEADING_ZEROS);
            zeros = MAX_LEADING_ZEROS;
        }
    } while (zeros == kafka_read_ahead_size(input) && kafka_read_ahead_fill(input, zeros + 1));
    size_t end = zeros < kafka_read_ahead_size(input) ? find_valid_entry(reader, 0, zeros + 1) : zeros;
    reader->needs_resync = end > zeros;
    kafka_read_ahead_consume(input, end > zeros ? zeros : end);
    return input->position - start;
}

/*
 * Returns the size of the entry at the read position. If there is none, returns 0 and sets reader->corrupt_remaining.
 */
static size_t measure_entry(struct kafka_chunk_reader *reader)
{
    struct kafka_read_ahead *input = &reader->input;

    if (reader->needs_resync) {
        /* Even two consecutive plausible headers can occur by chance, so resynchronization requires a checksum. */
        reader->corrupt_remaining = find_valid_entry(reader, 0, SEARCH_SIZE);
        reader->needs_resync = reader->corrupt_remaining == SEARCH_SIZE;
        if (reader->corrupt_remaining > 0) {
            return 0;
        }
    }
    if (!kafka_read_ahead_fill(input, PREFIX_SIZE)) {
        return kafka_read_ahead_size(input);
    }
    struct kafka_record_set_entry entry;
    size_t size = read_entry(kafka_read_ahead_bytes(input), kafka_read_ahead_size(input), &entry);
    /* Also buffer the next header, for is_plausible_boundary(). */
    bool is_complete =
        size > 0 && (kafka_read_ahead_fill(input, size + KAFKA_BATCH_RECORDS) || kafka_read_ahead_size(input) >= size);
    if (is_complete && (is_plausible_boundary(reader, size) || has_valid_checksum(reader, 0, size))) {
        return size;
    }
    /* The entry is followed by garbage or runs past the end of the file, so its length field may be corrupt. */
    bool is_truncated = size > 0 && !is_complete;
    size_t end = is_truncated ? kafka_read_ahead_size(input) : SEARCH_SIZE;
    size_t next = find_valid_entry(reader, 1, end);
    if (next == size || (is_truncated && next == end)) {
        return next;
    }
    reader->corrupt_remaining = next;
    reader->needs_resync = next == end;
    return 0;
}

void kafka_chunk_reader_init(struct kafka_chunk_reader *reader, kafka_read_cb *read_cb, void *file)
{
    *reader = (struct kafka_chunk_reader){.input = {.read_cb = read_cb, .file = file}, .budget = INITIAL_BUDGET};
}

static void emit_chunk(struct kafka_chunk_reader *reader, struct kafka_chunk *chunk, enum kafka_chunk_kind kind,
                       size_t size)
{
    chunk->kind = kind;
    chunk->size = (int64_t)size;
    chunk->data = kafka_read_ahead_bytes(&reader->input);
    kafka_read_ahead_consume(&reader->input, size);
    reader->budget += BUDGET_PER_BYTE * size;
}

bool kafka_chunk_reader_next(struct kafka_chunk_reader *reader, struct kafka_chunk *chunk)
{
    struct kafka_read_ahead *input = &reader->input;
    size_t entry = 0;

    chunk->position = input->position;
    if (reader->corrupt_remaining == 0) {
        if (!kafka_read_ahead_fill(input, 1)) {
            return false;
        }
        (void)kafka_read_ahead_fill(input, PREFIX_SIZE);
        size_t zeros = count_zeros(kafka_read_ahead_bytes(input), kafka_read_ahead_size(input));
        if (zeros >= PREFIX_SIZE || zeros == kafka_read_ahead_size(input)) {
            chunk->size = skip_zeros(reader);
            chunk->kind = kafka_read_ahead_size(input) > 0 ? KAFKA_CHUNK_HOLE : KAFKA_CHUNK_UNUSED;
            chunk->data = NULL;
            return true;
        }
        entry = measure_entry(reader);
    }
    if (entry > 0) {
        emit_chunk(reader, chunk, KAFKA_CHUNK_ENTRY, entry);
        return true;
    }
    size_t corrupt_size = reader->corrupt_remaining < KAFKA_CORRUPT_CHUNK_MAX_SIZE ? reader->corrupt_remaining
                                                                                   : KAFKA_CORRUPT_CHUNK_MAX_SIZE;
    reader->corrupt_remaining -= corrupt_size;
    emit_chunk(reader, chunk, KAFKA_CHUNK_CORRUPT, corrupt_size);
    return true;
}

void kafka_chunk_reader_free(struct kafka_chunk_reader *reader)
{
    kafka_read_ahead_free(&reader->input);
}

bool kafka_chunk_reader_probe_entry(struct kafka_chunk_reader *reader)
{
    return kafka_read_ahead_fill(&reader->input, PREFIX_SIZE) && is_valid_entry(reader, 0);
}

bool kafka_chunk_reader_probe_snapshot(struct kafka_chunk_reader *reader)
{
    struct kafka_read_ahead *input = &reader->input;
    struct kafka_record_set_entry entry;

    (void)kafka_read_ahead_fill(input, KAFKA_BATCH_RECORDS);
    size_t size = read_entry(kafka_read_ahead_bytes(input), kafka_read_ahead_size(input), &entry);
    if (size == 0 || entry.kind != KAFKA_ENTRY_BATCH || (entry.batch.attributes & KAFKA_ATTRIBUTE_CONTROL) == 0) {
        return false;
    }
    /* Also buffer the records, as far as the file contains them. */
    (void)kafka_read_ahead_fill(input, size);
    (void)read_entry(kafka_read_ahead_bytes(input), kafka_read_ahead_size(input), &entry);
    return kafka_control_batch_type(kafka_read_ahead_bytes(input), &entry.batch) == KAFKA_CONTROL_SNAPSHOT_HEADER;
}
