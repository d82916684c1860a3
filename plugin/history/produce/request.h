/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks Produce requests: batch sequence numbers, transactions, and the number of offsets per partition. */
#ifndef KAFKA_HISTORY_PRODUCE_REQUEST_H
#define KAFKA_HISTORY_PRODUCE_REQUEST_H

#include "history/exchange_state.h"
#include "model/topics.h"

/* Record sets stored per request; the summary line cannot show more. */
#define KAFKA_MAX_SENT_SETS 4

/* A produced record set that spans more than one offset. */
struct kafka_sent_set {
    const struct kafka_partition *partition;
    int64_t offset_count;
};

/* The record sets of a request, terminated by an element with a NULL partition. */
struct kafka_sent_sets {
    struct kafka_sent_set sets[KAFKA_MAX_SENT_SETS + 1];
};

/*
 * Returns the number of offsets that a request produced to a partition, or 0 if no count was stored, as for a single
 * record. `sent` may be NULL.
 */
int64_t kafka_sent_offsets(const struct kafka_sent_sets *sent, const struct kafka_partition *partition);

/* Tracks a Produce request and stores the results in its exchange. First pass only. */
void kafka_track_produce_request(const struct kafka_decoded *message);

/* Publishes the writes that a Produce response acknowledges, after kafka_outcome_track_response(). */
void kafka_publish_writes(const struct kafka_decoded *response);

#endif
