/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The record sets of a message or log file, with everything that determines the status of their records. The tree, the
 * Info column and the tables all read statuses from here.  Sets are derived on demand, in any pass.
 */
#ifndef KAFKA_HISTORY_RECORDS_SETS_H
#define KAFKA_HISTORY_RECORDS_SETS_H

#include "history/produce/outcome.h"
#include "wire/body.h"
#include "wire/record/rejection.h"
#include "history/decoded.h"

enum kafka_set_origin { KAFKA_SET_PRODUCE, KAFKA_SET_FETCH, KAFKA_SET_SHARE_FETCH, KAFKA_SET_SNAPSHOT, KAFKA_SET_LOG };

/* The records of one partition; there may be none. Offsets that are unknown or do not apply are -1. */
struct kafka_record_set {
    size_t position; /* byte offset of the records in records.data; the key for kafka_list_find() */
    enum kafka_set_origin origin;
    const struct kafka_decoded *message;     /* NULL in a log file */
    const struct kafka_partition *partition; /* never NULL, but its topic may be */
    struct kafka_partition_ref ref;          /* the same */
    struct kafka_cursor records;
    enum kafka_record_status status; /* of records that are not in `ranges` or before `fetch_offset` */
    wmem_array_t *ranges;            /* struct kafka_status_range in offset order, or NULL */
    wmem_array_t *unlisted_aborts;   /* struct kafka_aborted_transaction delivered despite read_committed, or NULL */
    bool is_inferred;                /* "delivered" is assumed, because the fetch offset was not captured */
    bool is_replication;             /* fetched by a follower */
    int16_t error;                   /* the partition's error in the response, or 0 */
    int64_t fetch_offset;
    const struct kafka_jump *jump; /* by which the consumer came to it (history/fetch/skips.h), or NULL */
    int64_t high_watermark;
    int64_t last_stable_offset;
    int64_t log_start_offset;
    int64_t fetch_lag;                    /* offsets between the end of the set and the high watermark */
    int64_t assigned_offset;              /* Produce: offset that the broker gave the first record */
    int64_t append_time;                  /* Produce: LogAppendTime in milliseconds since the Unix epoch, or -1 */
    struct kafka_produce_request request; /* zeroed unless the set is produced */
    bool has_bad_offset;                  /* log file: see struct kafka_chunk_problems */
    bool has_corrupt_index;
};

/* Consecutive offsets with one status. Both ends are inclusive. */
struct kafka_status_range {
    int64_t first;
    int64_t last;
    enum kafka_record_status status;
    int16_t delivery_count; /* of acquired records (KIP-932); otherwise 0 */
};

/* Returns the message's struct kafka_record_set in wire order, or NULL if it has none. Valid for the current packet. */
wmem_array_t *kafka_record_sets(const struct kafka_decoded *message);

/*
 * Like kafka_record_sets(), for the entry in a frame of a log file. `is_indexed_as_aborted` comes from the transaction
 * index; in a later pass, the transaction's marker takes precedence.
 */
wmem_array_t *kafka_record_sets_of_log(wmem_allocator_t *scope, const struct kafka_history *history,
                                       const struct kafka_partition_ref *ref, const struct kafka_cursor *records,
                                       uint32_t frame, bool is_indexed_as_aborted);

/* Returns the status of the data record at `offset`, in a range that starts there and is never empty. */
struct kafka_status_range kafka_record_status(const struct kafka_record_set *set, int64_t offset);

#endif
