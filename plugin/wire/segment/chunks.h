/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Splits a log segment or snapshot file into chunks: entries, corrupt ranges and runs of zeros. Every byte belongs to
 * exactly one chunk. After corruption the reader resynchronizes, and it classifies doubtful bytes as corrupt.
 */
#ifndef KAFKA_WIRE_SEGMENT_CHUNKS_H
#define KAFKA_WIRE_SEGMENT_CHUNKS_H

#include "wire/segment/read_ahead.h"

enum kafka_chunk_kind {
    KAFKA_CHUNK_ENTRY,   /* a batch or legacy record; may be incomplete or have a bad checksum */
    KAFKA_CHUNK_CORRUPT, /* bytes in which no entry starts; long ranges span several chunks */
    KAFKA_CHUNK_HOLE,    /* zeros followed by more data */
    KAFKA_CHUNK_UNUSED,  /* zeros up to the end of the file, as preallocated by a broker */
    KAFKA_CHUNK_KINDS
};

/* Returns whether chunks of this kind carry data. Runs of zeros only have a size. */
static inline bool kafka_chunk_has_bytes(enum kafka_chunk_kind kind)
{
    return kind == KAFKA_CHUNK_ENTRY || kind == KAFKA_CHUNK_CORRUPT;
}

/* Maximum size of a corrupt chunk. Wireshark cannot save packets larger than 256 KiB. */
#define KAFKA_CORRUPT_CHUNK_MAX_SIZE ((size_t)200 << 10)

/* Maximum size of an entry. Brokers limit requests to 100 MiB by default (socket.request.max.bytes). */
#define KAFKA_CHUNK_MAX_SIZE ((size_t)256 << 20)

struct kafka_chunk {
    enum kafka_chunk_kind kind;
    int64_t position;    /* byte position in the file */
    int64_t size;        /* bytes occupied in the file */
    const uint8_t *data; /* valid until the next chunk is read; NULL for a run of zeros */
};

struct kafka_chunk_reader {
    struct kafka_read_ahead input;
    bool needs_resync;        /* the next entry boundary is unknown */
    size_t corrupt_remaining; /* corrupt bytes that have not been returned yet */
    size_t budget;            /* bytes that may still be checksummed to find boundaries */
};

/* Initializes a reader. `file` is passed to `read_cb` and remains owned by the caller. */
void kafka_chunk_reader_init(struct kafka_chunk_reader *reader, kafka_read_cb *read_cb, void *file);

/* Reads the next chunk. Returns false at the end of the file or after a read error. */
bool kafka_chunk_reader_next(struct kafka_chunk_reader *reader, struct kafka_chunk *chunk);

/* Returns whether the most recent chunk was the last one in the file. */
static inline bool kafka_chunk_reader_at_eof(const struct kafka_chunk_reader *reader)
{
    return reader->input.is_eof && kafka_read_ahead_size(&reader->input) == 0;
}

/* Frees the reader's buffer. Does not close the file. */
void kafka_chunk_reader_free(struct kafka_chunk_reader *reader);

/* Returns whether the bytes start with a plausible entry header. KAFKA_BATCH_RECORDS bytes are sufficient. */
bool kafka_is_plausible_entry(const uint8_t *bytes, size_t size);

/* Returns whether the file starts with an entry that has a valid checksum. Call before reading any chunk. */
bool kafka_chunk_reader_probe_entry(struct kafka_chunk_reader *reader);

/* Returns whether the file starts like a cluster metadata snapshot. Call before reading any chunk. */
bool kafka_chunk_reader_probe_snapshot(struct kafka_chunk_reader *reader);

#endif
