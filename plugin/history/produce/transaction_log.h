/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Matches fetched transaction markers to transactions, using the start offsets from Produce responses. */
#ifndef KAFKA_HISTORY_PRODUCE_TRANSACTION_LOG_H
#define KAFKA_HISTORY_PRODUCE_TRANSACTION_LOG_H

#include <wsutil/wmem/wmem.h>

#include "history/message_info.h"
#include "history/topics.h"
#include "history/produce/transactions.h"
#include "wire/partitions.h"

struct kafka_transaction_log;

/* Allocates empty state that lives as long as `scope`. Borrows `topics` and `transactions`. */
struct kafka_transaction_log *kafka_transaction_log_new(wmem_allocator_t *scope, struct kafka_topics *topics,
                                                        const struct kafka_transactions *transactions);

/* Tracks the response to a Produce request of `transaction`. First pass only. */
void kafka_transaction_log_track_produce(struct kafka_transaction_log *log, const struct kafka_body *body,
                                         struct kafka_transaction *transaction);

typedef void kafka_transaction_start_cb(void *context, const struct kafka_topic_partition *partition, int64_t offset,
                                        const struct kafka_transaction *transaction);

/* Reports the first acknowledged offset of each transaction in each of its partitions, in no particular order. */
void kafka_transaction_log_for_each(const struct kafka_transaction_log *log, kafka_transaction_start_cb *callback,
                                    void *context);

/* A control batch that ends a known transaction. */
struct kafka_transaction_marker {
    size_t offset; /* byte offset of the batch in the PDU */
    const struct kafka_transaction *transaction;
};

/*
 * Tracks the record set `leaf`, fetched from the partition `ref`. Appends a struct kafka_transaction_marker to *markers
 * (see list.h) for each matched marker, in wire order. First pass only.
 */
void kafka_transaction_log_track_fetch(struct kafka_transaction_log *log, const struct kafka_message_info *info,
                                       const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf,
                                       wmem_array_t **markers);

#endif
