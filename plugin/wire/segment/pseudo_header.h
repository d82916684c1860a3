/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The pseudo-header that precedes a chunk in a packet and carries context from the file and its path. It is included in
 * saved captures, so the format must remain backward compatible. Integers are big-endian.
 *
 *   u8   version (1)
 *   u8   chunk kind
 *   u16  total size of the pseudo-header
 *   i32  partition (-1: unknown)
 *   i64  position of the chunk in the file
 *   i64  size of the chunk in the file
 *   i64  base offset of the segment (-1: unknown, -2: snapshot)
 *   u8   topic name length, followed by the name
 *   ...  encoded index entries (indexes.h) and then notes (notes.h), up to the total size
 */
#ifndef KAFKA_WIRE_SEGMENT_PSEUDO_HEADER_H
#define KAFKA_WIRE_SEGMENT_PSEUDO_HEADER_H

#include "wire/segment/indexes.h"
#include "wire/segment/chunks.h"
#include "wire/segment/notes.h"
#include "wire/segment/path.h"
#include "wire/schema/limits.h"

/* Name of the dissector for packets with this pseudo-header. */
#define KAFKA_PSEUDO_HEADER_DISSECTOR "kafka.segment"

enum kafka_pseudo_header_layout {
    KAFKA_PSEUDO_HEADER_VERSION = 0,
    KAFKA_PSEUDO_HEADER_KIND = 1,
    KAFKA_PSEUDO_HEADER_LENGTH = 2,
    KAFKA_PSEUDO_HEADER_PARTITION = 4,
    KAFKA_PSEUDO_HEADER_POSITION = 8,
    KAFKA_PSEUDO_HEADER_CHUNK_SIZE = 16,
    KAFKA_PSEUDO_HEADER_BASE_OFFSET = 24,
    KAFKA_PSEUDO_HEADER_TOPIC = 32,
};

#define KAFKA_PSEUDO_HEADER_MAX_SIZE                                                                                   \
    (KAFKA_PSEUDO_HEADER_TOPIC + 1 + KAFKA_TOPIC_NAME_MAX + KAFKA_INDEX_MAX_ENCODED_SIZE + KAFKA_NOTES_MAX_ENCODED_SIZE)

struct kafka_pseudo_header {
    enum kafka_chunk_kind kind;
    int32_t partition;
    int64_t position;
    int64_t size;
    int64_t base_offset;
    size_t topic_length;
    const char *topic; /* not NUL-terminated */
    size_t index_size;
    const uint8_t *index; /* output of kafka_indexes_encode() and kafka_log_notes_encode() */
};

/* Serializes the header into `out`, which must hold KAFKA_PSEUDO_HEADER_MAX_SIZE bytes. Returns the size written. */
size_t kafka_pseudo_header_write(const struct kafka_pseudo_header *header, uint8_t *out);

/*
 * Parses the pseudo-header of a packet. Returns its size, or 0 if it is invalid or truncated. `topic` and `index` point
 * into `bytes`.
 */
size_t kafka_pseudo_header_read(const uint8_t *bytes, size_t size, struct kafka_pseudo_header *header);

/* Problems of a chunk that no checksum reveals. */
struct kafka_chunk_problems {
    bool has_bad_offset;    /* out of order or outside the segment's range */
    bool has_bad_index;     /* an index file is corrupt, unreadable or contradicts the chunk */
    bool has_corrupt_index; /* the same, except for a file that could not be read */
};

/* Summarizes the index entries and notes of a parsed pseudo-header. */
struct kafka_chunk_problems kafka_pseudo_header_problems(const struct kafka_pseudo_header *header);

#endif
