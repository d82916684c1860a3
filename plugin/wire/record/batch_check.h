/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks a batch against the rules that Kafka enforces. Each violation is a separate flag, so that the caller can
 * report it on the relevant field.
 */
#ifndef KAFKA_WIRE_RECORD_BATCH_CHECK_H
#define KAFKA_WIRE_RECORD_BATCH_CHECK_H

#include "wire/record/batch.h"
#include "wire/record/record.h"

enum kafka_batch_problem {
    /* Detected from the header alone. */
    KAFKA_BATCH_NEGATIVE_COUNT = 1 << 0,
    KAFKA_BATCH_NEGATIVE_LAST_DELTA = 1 << 1,
    KAFKA_BATCH_COUNT_LAST_DELTA_MISMATCH = 1 << 2, /* invalid in Produce, normal after compaction */
    KAFKA_BATCH_UNUSED_ATTRIBUTES = 1 << 3,
    KAFKA_BATCH_UNKNOWN_CODEC = 1 << 4,
    KAFKA_BATCH_TRANSACTIONAL_WITHOUT_PRODUCER = 1 << 5,
    KAFKA_BATCH_MULTIPLE_MARKERS = 1 << 6,          /* transactional only; KRaft may batch control records */
    KAFKA_BATCH_PRODUCER_WITHOUT_SEQUENCE = 1 << 7, /* invalid in Produce; control batches are exempt */
    KAFKA_BATCH_CONTROL_COMPRESSED = 1 << 8,
    /* Detected from the records. */
    KAFKA_BATCH_COUNT_MISMATCH = 1 << 9,       /* the record count differs from the records found */
    KAFKA_BATCH_LAST_DELTA_TOO_LOW = 1 << 10,  /* below the last record's offset delta */
    KAFKA_BATCH_LAST_DELTA_TOO_HIGH = 1 << 11, /* invalid in Produce, normal after compaction */
    KAFKA_BATCH_OFFSETS_NOT_ASCENDING = 1 << 12,
    KAFKA_BATCH_MAX_TIMESTAMP_TOO_LOW = 1 << 13, /* below a record's timestamp; CreateTime only */
    KAFKA_BATCH_TRAILING_BYTES = 1 << 14,
    KAFKA_BATCH_BAD_RECORD = 1 << 15,
};

/* Checks a complete header. Returns a bitmask of enum kafka_batch_problem. */
unsigned kafka_batch_check_header(const struct kafka_batch *batch);

/*
 * Checks the statistics of a finished record iteration against the header. Returns a bitmask of enum
 * kafka_batch_problem. Checks that need every record are skipped if the iteration ended early.
 */
unsigned kafka_batch_check_records(const struct kafka_batch *batch, const struct kafka_record_stats *stats);

#endif
