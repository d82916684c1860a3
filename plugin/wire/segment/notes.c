/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/segment/notes.h"

#include "wire/record/record_set.h"

/* No encoded index entry starts with this byte. */
#define MARKER 0x1f

static void put(uint8_t **out, struct kafka_log_note note)
{
    uint8_t *bytes = *out;

    bytes[0] = MARKER;
    bytes[1] = (uint8_t)note.kind;
    bytes[2] = (uint8_t)note.index;
    kafka_store(bytes + 3, (uint64_t)note.value, 8);
    kafka_store(bytes + 11, (uint64_t)note.bound, 8);
    *out += KAFKA_NOTE_SIZE;
}

static void check_index_files(const struct kafka_indexes *indexes, uint8_t **out)
{
    for (unsigned i = 0; i < KAFKA_INDEX_KINDS; i++) {
        const struct kafka_index *index = &indexes->indexes[i];
        enum kafka_index_kind kind = (enum kafka_index_kind)i;
        if (index->first_unordered > 0) {
            put(out, (struct kafka_log_note){KAFKA_NOTE_INDEX_UNORDERED, kind, (int64_t)index->first_unordered, 0});
        }
        if (index->excess_size > 0) {
            put(out, (struct kafka_log_note){KAFKA_NOTE_INDEX_TRUNCATED, kind, (int64_t)index->excess_size, 0});
        }
        if (index->is_unreadable) {
            put(out, (struct kafka_log_note){KAFKA_NOTE_INDEX_UNREADABLE, kind, 0, 0});
        }
    }
}

/* No checksum covers an entry's offset. Forward gaps are normal after compaction. */
static void check_offsets(struct kafka_log_notes *notes, int64_t base, const struct kafka_chunk *chunk, uint8_t **out)
{
    struct kafka_cursor cursor = {.data = chunk->data, .limit = (size_t)chunk->size, .captured = (size_t)chunk->size};
    struct kafka_record_set_entry entry;

    if (kafka_record_set_next(&cursor, &entry) == KAFKA_ITEM_END || !kafka_entry_has_header(&entry)) {
        return;
    }
    int64_t first = entry.kind == KAFKA_ENTRY_BATCH ? entry.batch.base_offset : entry.legacy_record.offset;
    int64_t last = entry.kind == KAFKA_ENTRY_BATCH ? kafka_batch_last_offset(&entry.batch) : first;
    if (notes->has_offset && first <= notes->last_offset) {
        put(out, (struct kafka_log_note){KAFKA_NOTE_OFFSET_BACKWARDS, .value = first, .bound = notes->last_offset});
    }
    if (base >= 0 && first < base) {
        put(out, (struct kafka_log_note){KAFKA_NOTE_OFFSET_BELOW_BASE, .value = first, .bound = base});
    }
    /* Indexes store offsets as i32 relative to the base offset, so brokers roll a segment before that overflows. */
    if (base >= 0 && last > base && last - base > INT32_MAX) {
        put(out, (struct kafka_log_note){KAFKA_NOTE_OFFSET_OVERFLOW, .value = last, .bound = base});
    }
    notes->has_offset = true;
    notes->last_offset = last;
}

size_t kafka_log_notes_encode(struct kafka_log_notes *notes, const struct kafka_indexes *indexes,
                              const struct kafka_chunk *chunk, bool is_last, uint8_t *out)
{
    uint8_t *next = out;

    if (chunk->position == 0) {
        check_index_files(indexes, &next);
        if (notes->is_topic_inferred) {
            put(&next, (struct kafka_log_note){.kind = KAFKA_NOTE_TOPIC_INFERRED});
        }
    }
    if (chunk->kind == KAFKA_CHUNK_ENTRY) {
        check_offsets(notes, indexes->base_offset, chunk, &next);
    }
    if (is_last && indexes->offset_ahead > 0 && indexes->offset_ahead > notes->last_offset) {
        put(&next, (struct kafka_log_note){KAFKA_NOTE_INDEX_BEYOND_END, KAFKA_INDEX_OFFSETS, indexes->offset_ahead,
                                           notes->last_offset});
    }
    return (size_t)(next - out);
}

bool kafka_log_note_next(const uint8_t **pos, const uint8_t *end, struct kafka_log_note *note)
{
    const uint8_t *bytes = *pos;

    if (end - bytes < KAFKA_NOTE_SIZE || bytes[0] != MARKER || bytes[1] >= KAFKA_NOTE_KINDS ||
        bytes[2] >= KAFKA_INDEX_KINDS) {
        return false;
    }
    *note = (struct kafka_log_note){(enum kafka_log_note_kind)bytes[1], (enum kafka_index_kind)bytes[2],
                                    (int64_t)kafka_load64(bytes + 3), (int64_t)kafka_load64(bytes + 11)};
    *pos += KAFKA_NOTE_SIZE;
    return true;
}
