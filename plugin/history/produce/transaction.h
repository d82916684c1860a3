/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a transaction and of its transactional ID. */
#ifndef KAFKA_HISTORY_PRODUCE_TRANSACTION_H
#define KAFKA_HISTORY_PRODUCE_TRANSACTION_H

#include <stdbool.h>
#include <stdint.h>

#include <wsutil/nstime.h>
#include <wsutil/wmem/wmem.h>

#include "net/time.h"

/* The coordinator's transaction state, with Kafka's names, as inferred from messages. */
enum kafka_transaction_state {
    KAFKA_TRANSACTION_EMPTY, /* only InitProducerId has been seen */
    KAFKA_TRANSACTION_ONGOING,
    KAFKA_TRANSACTION_PREPARE_COMMIT, /* EndTxn requested a commit */
    KAFKA_TRANSACTION_PREPARE_ABORT,
    KAFKA_TRANSACTION_COMPLETE_COMMIT, /* confirmed by a response or a marker */
    KAFKA_TRANSACTION_COMPLETE_ABORT,
};

struct kafka_transaction {
    struct kafka_transaction_history *history;
    int64_t producer_id;   /* -1 if unknown */
    int16_t epoch;         /* producer epoch */
    int16_t marker_epoch;  /* epoch of the markers; set when the transaction ends */
    bool has_unique_epoch; /* no other transaction of the producer has the same marker_epoch */
    enum kafka_transaction_state state;
    bool is_outcome_unknown; /* EndTxn was truncated, so commit versus abort is a guess */
    bool is_rejected;        /* the last InitProducerId or EndTxn failed and may be retried */
    bool is_partial;         /* nothing earlier was seen of its transactional ID, so it may predate first_frame */
    /* Frames of the state transitions; 0 if not seen. */
    uint32_t init_frame; /* InitProducerId request that initialized the producer */
    uint32_t first_frame;
    uint32_t end_frame;
    uint32_t complete_frame; /* equals end_frame if the transaction ended without EndTxn */
    wmem_array_t *offsets;   /* struct kafka_group_offset, to be committed with the transaction; NULL if none */
    nstime_t first_time;
    nstime_t end_time; /* of end_frame */
    nstime_t duration; /* from first_time to completion; unset if unknown */
};

/* Returns whether the transaction is being, or has been, committed or aborted. */
static inline bool kafka_transaction_has_ended(const struct kafka_transaction *transaction)
{
    return transaction->state >= KAFKA_TRANSACTION_PREPARE_COMMIT;
}

/* Returns whether the commit or abort has completed. */
static inline bool kafka_transaction_is_complete(const struct kafka_transaction *transaction)
{
    return transaction->state >= KAFKA_TRANSACTION_COMPLETE_COMMIT;
}

/* Returns whether the transaction is committing or committed. */
static inline bool kafka_transaction_commits(const struct kafka_transaction *transaction)
{
    return transaction->state == KAFKA_TRANSACTION_PREPARE_COMMIT ||
           transaction->state == KAFKA_TRANSACTION_COMPLETE_COMMIT;
}

/* The state of a transactional ID. */
struct kafka_transaction_history {
    const char *id;                     /* display form */
    const char *cluster;                /* ID, or NULL if unknown */
    int32_t timeout_ms;                 /* from the latest InitProducerId request, or 0 */
    struct kafka_transaction *last;     /* most recently started transaction */
    struct kafka_transaction *ended;    /* most recently ended transaction */
    struct kafka_transaction *aborted;  /* last transaction that the coordinator aborted on its own */
    struct kafka_transaction *to_abort; /* transaction to abort if the pending InitProducerId succeeds */
};

/* Records that a message ends the transaction. `state` must be a PREPARE or COMPLETE state. */
void kafka_transaction_end(struct kafka_transaction *transaction, enum kafka_transaction_state state,
                           const struct kafka_frame_time *at);

/*
 * Returns whether a marker can belong to the transaction. If the epoch matches and the outcome was unknown, also sets
 * the outcome from the marker.
 */
bool kafka_transaction_match_marker(struct kafka_transaction *transaction, int16_t epoch, bool is_committed);

#endif
