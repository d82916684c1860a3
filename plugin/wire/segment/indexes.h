/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Validates the index files of a log segment against its batches: the offset index (.index), the time index
 * (.timeindex) and the aborted transaction index (.txnindex). As chunks are read in file order, each index entry is
 * attached to the chunk it refers to.
 */
#ifndef KAFKA_WIRE_SEGMENT_INDEXES_H
#define KAFKA_WIRE_SEGMENT_INDEXES_H

#include "wire/segment/chunks.h"

enum kafka_index_kind { KAFKA_INDEX_OFFSETS, KAFKA_INDEX_TIMES, KAFKA_INDEX_TRANSACTIONS, KAFKA_INDEX_KINDS };

/* Returns the file name extension: "index", "timeindex" or "txnindex". */
const char *kafka_index_suffix(enum kafka_index_kind kind);

struct kafka_index_entry {
    enum kafka_index_kind kind;
    bool is_invalid;       /* the entry contradicts the segment */
    bool is_missing;       /* the index should have this entry but does not; implies is_invalid */
    bool is_reference;     /* KAFKA_INDEX_TRANSACTIONS: the chunk is a data batch of this transaction, not its marker */
    int64_t offset;        /* log offset; for a transaction, the offset of its marker */
    int64_t position;      /* KAFKA_INDEX_OFFSETS: byte position in the segment file */
    int64_t timestamp;     /* KAFKA_INDEX_TIMES: maximum timestamp up to `offset` */
    int64_t producer_id;   /* KAFKA_INDEX_TRANSACTIONS */
    int64_t first_offset;  /* KAFKA_INDEX_TRANSACTIONS: first offset of the transaction */
    int64_t stable_offset; /* KAFKA_INDEX_TRANSACTIONS: last stable offset when the marker was written */
};

struct kafka_index {
    uint8_t *data; /* file contents, with the entries sorted in log order */
    size_t count;
    size_t next;            /* first entry not yet attached to a chunk */
    size_t first_unordered; /* number, from 1, of the file's first entry that is out of order; 0 for none */
    size_t excess_size;     /* bytes after the last complete entry */
    bool is_unreadable;     /* set by the caller if the file exists but could not be loaded */
};

/* A transaction with records in the segment whose marker has not been seen yet. */
struct kafka_open_transaction {
    int64_t producer_id;
    int64_t first_offset;
    uint32_t run; /* the gap-free run of offsets in which it started; 0 for an unused slot */
};

/*
 * Size of the open transaction table, which is direct-mapped by producer ID because IDs are sequential. A collision
 * evicts the older transaction.
 */
#define KAFKA_OPEN_TRANSACTIONS 256

struct kafka_indexes {
    struct kafka_index indexes[KAFKA_INDEX_KINDS];
    uint8_t *by_producer;         /* copy of the transaction index, sorted by producer ID and first offset; or NULL */
    int64_t base_offset;          /* the segment's base offset, to which index offsets are relative */
    int64_t last_offset;          /* last offset seen; initially base_offset - 1 */
    int64_t offset_ahead;         /* highest offset that the offset index places after its batch; 0 for none */
    uint32_t run;                 /* number of the current gap-free run of offsets, starting at 1 */
    int64_t aborts_indexed_until; /* abort markers before this file position must be in the index */
    struct kafka_open_transaction open[KAFKA_OPEN_TRANSACTIONS];
};

/* Initializes empty indexes for the segment that starts at `base_offset`. */
void kafka_indexes_init(struct kafka_indexes *indexes, int64_t base_offset);

/*
 * Loads the contents of an index file, at most once per kind. Takes ownership of `data`, which must come from malloc()
 * and is released by kafka_indexes_free().
 */
void kafka_indexes_load(struct kafka_indexes *indexes, enum kafka_index_kind kind, uint8_t *data, size_t size);

/* Frees the loaded index data, but not `indexes` itself. */
void kafka_indexes_free(struct kafka_indexes *indexes);

/* Maximum size in bytes of a chunk's encoded index entries. A healthy index has one or two entries per chunk. */
#define KAFKA_INDEX_MAX_ENCODED_SIZE 512

/*
 * Validates the index entries of a chunk and encodes them into `out`, which must hold KAFKA_INDEX_MAX_ENCODED_SIZE
 * bytes. Entries that do not fit are omitted. Call for every chunk in file order; the last one receives all remaining
 * entries. Returns the number of bytes written.
 */
size_t kafka_indexes_encode(struct kafka_indexes *indexes, const struct kafka_chunk *chunk, bool is_last, uint8_t *out);

/* Decodes an entry written by kafka_indexes_encode() and advances `*pos`. Returns false at `end` or on invalid data. */
bool kafka_index_entry_next(const uint8_t **pos, const uint8_t *end, int64_t base_offset,
                            struct kafka_index_entry *entry);

#endif
