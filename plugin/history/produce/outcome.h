/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The outcome of producing to one partition. A broker answers the retry of an idempotent batch that it already has with
 * success (KIP-98) or DUPLICATE_SEQUENCE_NUMBER, so only the first such answer among the attempts counts as
 * acknowledged.
 */
#ifndef KAFKA_HISTORY_PRODUCE_OUTCOME_H
#define KAFKA_HISTORY_PRODUCE_OUTCOME_H

#include "history/produce/acks.h"
#include "history/exchange_state.h"
#include "wire/record/status.h"

struct kafka_produce_outcome {
    enum kafka_record_status status;
    int16_t error;       /* from the response, or 0 */
    bool is_retry;       /* the capture has an earlier attempt; known only for an idempotent producer */
    int64_t base_offset; /* offset assigned to the first record, or -1 */
    int64_t append_time; /* LogAppendTime in milliseconds since the Unix epoch, or -1 */
};

/* Records that `retry` repeats the batch that `original` first sent to a partition. First pass only. */
void kafka_outcome_track_retry(struct kafka_history *history, struct kafka_exchange *original,
                               struct kafka_exchange *retry, const struct kafka_partition *partition);

/* Tracks a Produce response that has been stored in exchange->acks. First pass only. */
void kafka_outcome_track_response(const struct kafka_exchange *exchange);

/* Returns the outcome as far as the capture has been read. It is final once exchange->acks is set. Any pass. */
struct kafka_produce_outcome kafka_outcome_find(const struct kafka_history *history,
                                                const struct kafka_exchange *exchange,
                                                const struct kafka_partition *partition);

#endif
