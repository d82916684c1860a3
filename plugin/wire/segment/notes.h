/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Facts about a log file that a single chunk does not reveal, such as offsets that go backwards. The file reader
 * attaches them to chunks. An encoded note is a marker byte, a byte for each kind, and two big-endian i64.
 */
#ifndef KAFKA_WIRE_SEGMENT_NOTES_H
#define KAFKA_WIRE_SEGMENT_NOTES_H

#include "wire/segment/indexes.h"

/* These numbers are stored in saved captures. */
enum kafka_log_note_kind {
    KAFKA_NOTE_OFFSET_BACKWARDS,  /* value: first offset of the chunk; bound: last offset of the previous one */
    KAFKA_NOTE_OFFSET_BELOW_BASE, /* value: first offset of the chunk; bound: base offset */
    KAFKA_NOTE_OFFSET_OVERFLOW,   /* value: last offset of the chunk; bound: base offset */
    KAFKA_NOTE_INDEX_UNORDERED,   /* value: number of the first entry that is out of order, from 1 */
    KAFKA_NOTE_INDEX_TRUNCATED,   /* value: bytes after the last complete entry */
    KAFKA_NOTE_INDEX_BEYOND_END,  /* value: indexed offset; bound: last offset of the log */
    KAFKA_NOTE_INDEX_UNREADABLE,
    KAFKA_NOTE_TOPIC_INFERRED, /* the topic comes from the content rather than the path */
    KAFKA_NOTE_KINDS
};

struct kafka_log_note {
    enum kafka_log_note_kind kind;
    enum kafka_index_kind index; /* for KAFKA_NOTE_INDEX_* */
    int64_t value;
    int64_t bound;
};

/* State for one file. To initialize, set `is_topic_inferred` and zero the rest. */
struct kafka_log_notes {
    bool is_topic_inferred;
    bool has_offset;
    int64_t last_offset; /* of the latest entry, if has_offset */
};

#define KAFKA_NOTE_SIZE              19
#define KAFKA_NOTES_MAX_ENCODED_SIZE (KAFKA_NOTE_SIZE * KAFKA_NOTE_KINDS * KAFKA_INDEX_KINDS)

/*
 * Encodes the notes of a chunk into `out`, which must hold KAFKA_NOTES_MAX_ENCODED_SIZE bytes. Call for every chunk in
 * file order, after kafka_indexes_encode(). Notes on whole files go to the first chunk. Returns the bytes written.
 */
size_t kafka_log_notes_encode(struct kafka_log_notes *notes, const struct kafka_indexes *indexes,
                              const struct kafka_chunk *chunk, bool is_last, uint8_t *out);

/* Decodes a note and advances `*pos`. Returns false at `end` or on invalid data. */
bool kafka_log_note_next(const uint8_t **pos, const uint8_t *end, struct kafka_log_note *note);

#endif
