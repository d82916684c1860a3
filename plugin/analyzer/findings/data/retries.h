/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recognizes records that a producer without idempotence sends again. Clients may form new batches and timestamps for
 * a retry, so records are compared by content, and only if the earlier attempt may have looked like a failure.
 */
#ifndef KAFKA_ANALYZER_FINDINGS_DATA_RETRIES_H
#define KAFKA_ANALYZER_FINDINGS_DATA_RETRIES_H

#include "analyzer/findings/detector.h"

#define KAFKA_MAX_ATTEMPTS 16

/* One transmission of a record. */
struct kafka_attempt {
    const struct kafka_connection *connection;
    const struct kafka_exchange *exchange;
    const struct kafka_partition *partition; /* as in the request */
    int64_t index;                           /* in its batch */
};

/* A record that was sent more than once. */
struct kafka_retry {
    const struct kafka_client *client;
    bool has_new_timestamp;
    bool is_incomplete; /* there were more than KAFKA_MAX_ATTEMPTS */
    unsigned attempt_count;
    unsigned fetched_count;
    uint32_t fetched_frame; /* the latest one that added to `fetched`, or 0 */
    struct kafka_attempt attempts[KAFKA_MAX_ATTEMPTS];
    int64_t fetched[KAFKA_MAX_ATTEMPTS]; /* distinct offsets at which Fetch responses had it */
};

struct kafka_retries {
    struct kafka_lru *recent;  /* private */
    struct kafka_lru *retried; /* struct kafka_retry */
    int64_t count;             /* of records produced */
};

void kafka_retries_init(struct kafka_retries *retries, struct kafka_history *history);

/* Tracks a produced or fetched record of a batch (magic 2) without a producer ID. */
void kafka_retries_track(struct kafka_retries *retries, const struct kafka_decoded *message,
                         const struct kafka_record_set *set, const struct kafka_data_record *record);

#endif
