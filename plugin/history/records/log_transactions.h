/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks the transactions in log files: a producer's transactional batches up to its next marker (KIP-98). */
#ifndef KAFKA_HISTORY_RECORDS_LOG_TRANSACTIONS_H
#define KAFKA_HISTORY_RECORDS_LOG_TRANSACTIONS_H

#include "history/history.h"
#include "model/topics.h"
#include "wire/record/record_set.h"

enum kafka_log_outcome {
    KAFKA_LOG_OPEN, /* no marker so far */
    KAFKA_LOG_COMMITTED,
    KAFKA_LOG_ABORTED,
    KAFKA_LOG_UNKNOWN, /* the marker may be in unreadable bytes */
};

struct kafka_log_transaction {
    struct kafka_producer_partition key; /* the topic is NULL if unknown */
    int16_t epoch;
    enum kafka_log_outcome outcome;
    bool has_unindexed_data; /* the transaction index does not list one of its data batches as aborted */
    uint32_t first_frame;
    uint32_t end_frame;    /* frame of the marker, or 0 */
    int64_t first_offset;  /* first offset in this file; the transaction may have started in an earlier segment */
    int64_t marker_offset; /* -1 without a marker */
};

/* Tracks the entry in a frame of a log file. `bytes` covers it, and is NULL for unreadable bytes. First pass only. */
void kafka_log_transactions_track(struct kafka_history *history, const struct kafka_partition_ref *ref,
                                  const struct kafka_cursor *bytes, uint32_t frame, bool is_indexed_as_aborted);

/* Returns the transaction that the batch in `frame` belongs to, or NULL. */
const struct kafka_log_transaction *kafka_log_transactions_find(const struct kafka_history *history, uint32_t frame);

#endif
