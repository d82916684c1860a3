/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/segment/indexes.h"

#include <stdlib.h>
#include <string.h>

#include "wire/record/control.h"
#include "wire/record/record_set.h"

/* An encoded entry is one byte with the index kind and these flags, followed by the raw index entry. */
#define FLAG_INVALID   0x80
#define FLAG_MISSING   0x40
#define FLAG_REFERENCE 0x20
#define FLAGS          (FLAG_INVALID | FLAG_MISSING | FLAG_REFERENCE)

static int compare_positions(const void *a, const void *b)
{
    return memcmp((const uint8_t *)a + 4, (const uint8_t *)b + 4, 4);
}

static int compare_times(const void *a, const void *b)
{
    return memcmp((const uint8_t *)a + 8, (const uint8_t *)b + 8, 4);
}

static int compare_markers(const void *a, const void *b)
{
    return memcmp((const uint8_t *)a + 18, (const uint8_t *)b + 18, 8);
}

static int compare_producers(const void *a, const void *b)
{
    return memcmp((const uint8_t *)a + 2, (const uint8_t *)b + 2, 16);
}

/* Compares a batch with a transaction index entry, in the order of compare_producers(). */
static int compare_batch(const void *key, const void *entry)
{
    const struct kafka_batch *batch = key;
    const uint8_t *bytes = entry;
    uint64_t producer_id = kafka_load64(bytes + 2);
    uint64_t offset = (uint64_t)batch->base_offset;

    if ((uint64_t)batch->producer_id != producer_id) {
        return (uint64_t)batch->producer_id < producer_id ? -1 : 1;
    }
    return offset < kafka_load64(bytes + 10) ? -1 : offset > kafka_load64(bytes + 18);
}

/* File format and sort order of each kind of index. */
static const struct {
    const char *suffix;
    size_t size;
    int (*compare)(const void *a, const void *b);
} layouts[KAFKA_INDEX_KINDS] = {
    {"index", 8, compare_positions},   /* i32 relative offset, i32 position */
    {"timeindex", 12, compare_times},  /* i64 timestamp, i32 relative offset */
    {"txnindex", 34, compare_markers}, /* i16 version, i64 producer ID, first, last and last stable offset */
};

const char *kafka_index_suffix(enum kafka_index_kind kind)
{
    return layouts[kind].suffix;
}

void kafka_indexes_init(struct kafka_indexes *indexes, int64_t base_offset)
{
    *indexes = (struct kafka_indexes){.base_offset = base_offset, .last_offset = base_offset - 1, .run = 1};
}

static bool is_zero(const uint8_t *bytes, size_t size)
{
    return bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0;
}

/* Entries must be in log order. Brokers also search the offset and time indexes by the first field, which must rise. */
static bool is_ordered(enum kafka_index_kind kind, const uint8_t *previous, const uint8_t *next)
{
    return layouts[kind].compare(previous, next) <= 0 &&
           (kind == KAFKA_INDEX_TRANSACTIONS || memcmp(previous, next, kind == KAFKA_INDEX_OFFSETS ? 4 : 8) < 0);
}

void kafka_indexes_load(struct kafka_indexes *indexes, enum kafka_index_kind kind, uint8_t *data, size_t size)
{
    struct kafka_index *index = &indexes->indexes[kind];
    size_t entry = layouts[kind].size;

    index->data = data;
    index->count = size / entry;
    index->excess_size = size % entry;
    /* Drop the zeroed entries that a broker preallocates for the active segment. */
    while (index->count > 0 && is_zero(data + (index->count - 1) * entry, entry)) {
        index->count--;
    }
    for (size_t i = 1; i < index->count && index->first_unordered == 0; i++) {
        index->first_unordered = is_ordered(kind, data + (i - 1) * entry, data + i * entry) ? 0 : i + 1;
    }
    if (index->first_unordered > 0) {
        qsort(data, index->count, entry, layouts[kind].compare);
    }
    if (kind == KAFKA_INDEX_TRANSACTIONS && index->count > 0) {
        indexes->by_producer = malloc(size);
        if (indexes->by_producer != NULL) {
            qsort(memcpy(indexes->by_producer, data, size), index->count, entry, compare_producers);
        }
    }
}

void kafka_indexes_free(struct kafka_indexes *indexes)
{
    for (size_t i = 0; i < KAFKA_INDEX_KINDS; i++) {
        free(indexes->indexes[i].data);
        indexes->indexes[i] = (struct kafka_index){0};
    }
    free(indexes->by_producer);
    indexes->by_producer = NULL;
}

static void read_entry(const uint8_t *bytes, enum kafka_index_kind kind, int64_t base_offset,
                       struct kafka_index_entry *entry)
{
    *entry = (struct kafka_index_entry){.kind = kind};
    switch (kind) {
    case KAFKA_INDEX_OFFSETS:
        entry->offset = kafka_add64(base_offset, (int32_t)kafka_load32(bytes));
        entry->position = kafka_load32(bytes + 4);
        break;
    case KAFKA_INDEX_TIMES:
        entry->timestamp = (int64_t)kafka_load64(bytes);
        entry->offset = kafka_add64(base_offset, (int32_t)kafka_load32(bytes + 8));
        break;
    default:
        entry->producer_id = (int64_t)kafka_load64(bytes + 2);
        entry->first_offset = (int64_t)kafka_load64(bytes + 10);
        entry->offset = (int64_t)kafka_load64(bytes + 18);
        entry->stable_offset = (int64_t)kafka_load64(bytes + 26);
        break;
    }
}

/* The properties of a chunk that index entries are checked against. */
struct content {
    const struct kafka_chunk *chunk;
    struct kafka_record_set_entry entry;
    bool has_header; /* the chunk is an entry with a complete header */
    int64_t first;   /* first offset; only a lower bound for a wrapper */
    int64_t last;
    int64_t timestamp; /* -1 for none */
};

static struct content inspect_chunk(const struct kafka_indexes *indexes, const struct kafka_chunk *chunk)
{
    struct content content = {.chunk = chunk, .timestamp = -1};
    struct kafka_cursor cursor = {.data = chunk->data, .limit = (size_t)chunk->size, .captured = (size_t)chunk->size};
    struct kafka_record_set_entry *entry = &content.entry;

    if (chunk->kind != KAFKA_CHUNK_ENTRY || kafka_record_set_next(&cursor, entry) == KAFKA_ITEM_END) {
        return content;
    }
    if (entry->kind == KAFKA_ENTRY_BATCH && kafka_batch_has_header(&entry->batch)) {
        content.has_header = true;
        content.first = entry->batch.base_offset;
        content.last = kafka_batch_last_offset(&entry->batch);
        content.timestamp = entry->batch.max_timestamp;
    } else if (entry->kind == KAFKA_ENTRY_LEGACY_RECORD && entry->legacy_record.parts > KAFKA_LEGACY_TIMESTAMP) {
        bool is_compressed = kafka_attributes_codec(entry->legacy_record.attributes) != KAFKA_CODEC_NONE;
        content.has_header = true;
        content.last = entry->legacy_record.offset;
        content.first = is_compressed && indexes->last_offset < content.last ? indexes->last_offset + 1 : content.last;
        content.timestamp = entry->legacy_record.timestamp;
    }
    return content;
}

/*
 * A lookup starts reading at the last index entry at or below the target offset, so the indexed offset must not lie in
 * an earlier batch. It may lie in a later batch if several were appended together, but must then be below the next
 * index entry.
 */
static bool is_valid_offset(const struct content *content, const struct kafka_index_entry *entry, int64_t next_offset)
{
    return entry->position == content->chunk->position && entry->offset >= content->first &&
           (entry->offset <= content->last || entry->offset < next_offset);
}

static bool is_valid_marker(const struct content *content, const struct kafka_index_entry *entry)
{
    const struct kafka_batch *batch = &content->entry.batch;

    return content->entry.kind == KAFKA_ENTRY_BATCH && (batch->attributes & KAFKA_ATTRIBUTE_CONTROL) != 0 &&
           kafka_control_batch_type(content->chunk->data, batch) == KAFKA_CONTROL_ABORT &&
           batch->producer_id == entry->producer_id && entry->first_offset >= 0 && entry->first_offset <= entry->offset;
}

/* Checks an index entry against the chunk it is attached to. */
static bool contradicts_chunk(const struct kafka_indexes *indexes, const struct content *content,
                              const struct kafka_index_entry *entry)
{
    const struct kafka_index *index = &indexes->indexes[entry->kind];
    struct kafka_index_entry next = {.offset = INT64_MAX};

    if (!content->has_header) {
        return false;
    }
    if (entry->kind == KAFKA_INDEX_OFFSETS) {
        if (index->next + 1 < index->count) {
            read_entry(index->data + (index->next + 1) * layouts[entry->kind].size, entry->kind, indexes->base_offset,
                       &next);
        }
        return !is_valid_offset(content, entry, next.offset);
    }
    /* The time and transaction indexes may refer to offsets that compaction has removed. */
    if (entry->offset < content->first) {
        return entry->offset <= indexes->last_offset;
    }
    return entry->kind == KAFKA_INDEX_TIMES ? entry->timestamp != content->timestamp : !is_valid_marker(content, entry);
}

/* Returns false if the index entry refers to a later chunk. */
static bool belongs_to_chunk(const struct content *content, const struct kafka_index_entry *entry)
{
    if (entry->kind == KAFKA_INDEX_OFFSETS) {
        return entry->position < content->chunk->position + content->chunk->size;
    }
    return content->has_header && entry->offset <= content->last;
}

/* Returns whether any of the segment's index files has entries that have not been consumed yet. */
static bool has_more(const struct kafka_indexes *indexes)
{
    for (size_t i = 0; i < KAFKA_INDEX_KINDS; i++) {
        if (indexes->indexes[i].next < indexes->indexes[i].count) {
            return true;
        }
    }
    return false;
}

/*
 * Updates the open transactions. If the chunk aborts one, returns its first offset; otherwise returns -1. Transactions
 * are not tracked across offset gaps, because compaction removes markers and their records.
 */
static int64_t track_transaction(struct kafka_indexes *indexes, const struct content *content)
{
    const struct kafka_batch *batch = &content->entry.batch;
    bool is_batch = content->has_header && content->entry.kind == KAFKA_ENTRY_BATCH;
    bool is_valid;

    if (!is_batch || content->first != kafka_add64(indexes->last_offset, 1) ||
        batch->last_offset_delta != (int64_t)batch->record_count - 1) {
        indexes->run++;
    }
    if (!is_batch || (batch->attributes & KAFKA_ATTRIBUTE_TRANSACTIONAL) == 0 || batch->producer_id < 0 ||
        batch->record_count <= 0) {
        return -1;
    }
    struct kafka_open_transaction *open = &indexes->open[batch->producer_id % KAFKA_OPEN_TRANSACTIONS];
    bool is_open = open->producer_id == batch->producer_id && open->run == indexes->run;
    if ((batch->attributes & KAFKA_ATTRIBUTE_CONTROL) == 0) {
        if (!is_open) {
            *open = (struct kafka_open_transaction){batch->producer_id, batch->base_offset, indexes->run};
        }
        return -1;
    }
    if (!is_open) {
        return -1;
    }
    open->run = 0;
    if (kafka_control_batch_type(content->chunk->data, batch) != KAFKA_CONTROL_ABORT) {
        return -1;
    }
    if (!kafka_entry_verify_crc(&content->entry, content->chunk->data, &is_valid) || !is_valid) {
        return -1;
    }
    return open->first_offset;
}

/* Synthesizes an entry that is missing from the transaction index. */
static void write_missing_entry(uint8_t *out, const struct content *content, int64_t first_offset)
{
    kafka_store(out, 0, 2);
    kafka_store(out + 2, (uint64_t)content->entry.batch.producer_id, 8);
    kafka_store(out + 10, (uint64_t)first_offset, 8);
    kafka_store(out + 18, (uint64_t)content->last, 8);
    kafka_store(out + 26, UINT64_MAX, 8); /* last stable offset: unknown */
}

/* If the chunk is a data batch of an aborted transaction, encodes its index entry. Returns the bytes written. */
static size_t write_reference(const struct kafka_indexes *indexes, const struct content *content, uint8_t *out)
{
    const struct kafka_record_set_entry *entry = &content->entry;
    size_t size = layouts[KAFKA_INDEX_TRANSACTIONS].size;

    if (indexes->by_producer == NULL || !content->has_header || entry->kind != KAFKA_ENTRY_BATCH ||
        kafka_entry_is_control(entry)) {
        return 0;
    }
    const uint8_t *found = bsearch(&entry->batch, indexes->by_producer,
                                   indexes->indexes[KAFKA_INDEX_TRANSACTIONS].count, size, compare_batch);
    if (found == NULL) {
        return 0;
    }
    out[0] = KAFKA_INDEX_TRANSACTIONS | FLAG_REFERENCE;
    memcpy(out + 1, found, size);
    return 1 + size;
}

size_t kafka_indexes_encode(struct kafka_indexes *indexes, const struct kafka_chunk *chunk, bool is_last, uint8_t *out)
{
    bool checks_aborts = chunk->position < indexes->aborts_indexed_until;

    if (!has_more(indexes) && !checks_aborts) {
        return 0;
    }
    const struct content content = inspect_chunk(indexes, chunk);
    size_t written = write_reference(indexes, &content, out);
    int64_t aborted_since = checks_aborts ? track_transaction(indexes, &content) : -1;

    for (unsigned kind = 0; kind < KAFKA_INDEX_KINDS; kind++) {
        struct kafka_index *index = &indexes->indexes[kind];
        size_t size = layouts[kind].size;
        for (; index->next < index->count; index->next++) {
            const uint8_t *bytes = index->data + index->next * size;
            struct kafka_index_entry entry;
            read_entry(bytes, (enum kafka_index_kind)kind, indexes->base_offset, &entry);
            bool is_in_chunk = belongs_to_chunk(&content, &entry);
            if (!is_in_chunk && !is_last) {
                break;
            }
            if (kind == KAFKA_INDEX_TRANSACTIONS && entry.offset == content.last) {
                aborted_since = -1;
            }
            if (written + 1 + size <= KAFKA_INDEX_MAX_ENCODED_SIZE) {
                bool has_error = !is_in_chunk || contradicts_chunk(indexes, &content, &entry);
                if (!has_error && content.has_header && entry.offset > content.last &&
                    entry.offset > indexes->offset_ahead) {
                    indexes->offset_ahead = entry.offset;
                }
                out[written] = (uint8_t)(kind | (has_error ? FLAG_INVALID : 0));
                memcpy(out + written + 1, bytes, size);
                written += 1 + size;
            }
        }
    }
    if (aborted_since >= 0 && written + 1 + layouts[KAFKA_INDEX_TRANSACTIONS].size <= KAFKA_INDEX_MAX_ENCODED_SIZE) {
        out[written] = KAFKA_INDEX_TRANSACTIONS | FLAG_INVALID | FLAG_MISSING;
        write_missing_entry(out + written + 1, &content, aborted_since);
        written += 1 + layouts[KAFKA_INDEX_TRANSACTIONS].size;
    }
    if (content.has_header) {
        indexes->last_offset = content.last;
    }
    return written;
}

bool kafka_index_entry_next(const uint8_t **pos, const uint8_t *end, int64_t base_offset,
                            struct kafka_index_entry *entry)
{
    const uint8_t *bytes = *pos;

    if (bytes >= end || (bytes[0] & ~FLAGS) >= KAFKA_INDEX_KINDS) {
        return false;
    }
    enum kafka_index_kind kind = (enum kafka_index_kind)(bytes[0] & ~FLAGS);
    if ((size_t)(end - bytes) < 1 + layouts[kind].size) {
        return false;
    }
    read_entry(bytes + 1, kind, base_offset, entry);
    entry->is_invalid = (bytes[0] & FLAG_INVALID) != 0;
    entry->is_missing = (bytes[0] & FLAG_MISSING) != 0;
    entry->is_reference = (bytes[0] & FLAG_REFERENCE) != 0;
    *pos = bytes + 1 + layouts[kind].size;
    return true;
}
