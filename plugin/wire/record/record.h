/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Iterators over the records of a batch (magic 2) and their headers. Byte offsets are relative to the iterated buffer,
 * which holds either the batch itself or its decompressed payload.
 */
#ifndef KAFKA_WIRE_RECORD_RECORD_H
#define KAFKA_WIRE_RECORD_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/record/batch.h"
#include "wire/cursor.h"
#include "wire/record/error.h"

/* The parts of a record in wire order. */
enum kafka_record_part {
    KAFKA_RECORD_LENGTH,
    KAFKA_RECORD_ATTRIBUTES,
    KAFKA_RECORD_TIMESTAMP_DELTA,
    KAFKA_RECORD_OFFSET_DELTA,
    KAFKA_RECORD_KEY_LENGTH,
    KAFKA_RECORD_KEY,
    KAFKA_RECORD_VALUE_LENGTH,
    KAFKA_RECORD_VALUE,
    KAFKA_RECORD_HEADER_COUNT,
    KAFKA_RECORD_HEADERS,
    KAFKA_RECORD_PARTS
};

struct kafka_record {
    enum kafka_item_status status; /* complete, truncated or malformed */
    enum kafka_record_error error;
    size_t error_offset; /* start of the offending part or header */
    unsigned parts;      /* number of parts read */
    size_t end;          /* declared end, or the end of the readable bytes if the length is invalid */

    int32_t length;
    int8_t attributes; /* no bits are defined */
    int64_t timestamp_delta;
    int32_t offset_delta;
    struct kafka_span key; /* only the captured part, if truncated */
    struct kafka_span value;
    int32_t header_count;

    /* Absolute values, derived from the deltas and the batch header. */
    int64_t timestamp;
    int64_t offset;
    int32_t sequence;

    size_t bounds[KAFKA_RECORD_PARTS + 1]; /* part p spans bounds[p] to bounds[p + 1]; valid through bounds[parts] */
};

/* Statistics collected during iteration, for kafka_batch_check_records(). */
struct kafka_record_stats {
    int32_t count;                 /* number of records, including malformed ones */
    int32_t malformed;             /* number of malformed records */
    int32_t last_offset_delta;     /* most recent offset delta; initially -1 */
    bool is_ascending;             /* the offset deltas are strictly increasing */
    bool is_misnumbered;           /* an offset delta differs from the record's position */
    int64_t max_create_timestamp;  /* base timestamp plus the largest delta; initially INT64_MIN */
    size_t trailing_offset;        /* start of the trailing bytes after the last record */
    size_t trailing_bytes;         /* number of trailing bytes */
    enum kafka_item_status status; /* TRUNCATED or MALFORMED if iteration ended early, otherwise END */
};

struct kafka_record_iterator {
    struct kafka_cursor cursor;
    const struct kafka_batch *batch; /* must outlive the iterator */
    struct kafka_record_stats stats;
    bool is_done;
};

/* Starts iterating over an uncompressed batch with a complete header. `cursor` is the one the batch was read from. */
void kafka_records_init(struct kafka_record_iterator *iterator, const struct kafka_batch *batch,
                        const struct kafka_cursor *cursor);

/*
 * Starts iterating over a batch's decompressed payload, which must outlive the iterator. Pass false for `is_complete`
 * if decompression stopped at an error.
 */
void kafka_records_init_decompressed(struct kafka_record_iterator *iterator, const struct kafka_batch *batch,
                                     const uint8_t *data, size_t size, bool is_complete);

/*
 * Reads the next record. Iteration continues after a malformed record if its length is valid. Once the declared record
 * count is reached, anything that does not parse as a record counts as trailing bytes. Returns KAFKA_ITEM_END when no
 * records remain; iterator->stats is then final.
 */
enum kafka_item_status kafka_records_next(struct kafka_record_iterator *iterator, struct kafka_record *record);

struct kafka_record_header {
    size_t offset;       /* offset of the key length */
    size_t value_offset; /* offset of the value length */
    size_t end;
    struct kafka_span key; /* never null */
    struct kafka_span value;
};

struct kafka_record_headers {
    struct kafka_cursor cursor;
    int32_t remaining;
};

/*
 * Starts iterating over a record's headers. A malformed or truncated record yields only the headers before the error.
 * `data` is the buffer the record was read from.
 */
void kafka_record_headers_init(struct kafka_record_headers *headers, const struct kafka_record *record,
                               const uint8_t *data);

/* Reads the next header. Returns false when none remain. */
bool kafka_record_headers_next(struct kafka_record_headers *headers, struct kafka_record_header *header);

#endif
