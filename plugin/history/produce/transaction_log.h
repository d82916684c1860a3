/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Matches fetched transaction markers to transactions, using the start offsets from Produce responses. */
#ifndef KAFKA_HISTORY_PRODUCE_TRANSACTION_LOG_H
#define KAFKA_HISTORY_PRODUCE_TRANSACTION_LOG_H

#include <wsutil/wmem/wmem.h>

#include "history/message_info.h"
#include "model/topics.h"
#include "history/produce/transactions.h"
#include "wire/partitions.h"
#include "history/decoded.h"

struct kafka_transaction_log;

/* Allocates empty state that lives as long as `scope`. Borrows `transactions`. */
struct kafka_transaction_log *kafka_transaction_log_new(wmem_allocator_t *scope,
                                                        const struct kafka_transactions *transactions);

/* Tracks the response to a Produce request of `transaction`. First pass only. */
void kafka_transaction_log_track_produce(const struct kafka_decoded *response, struct kafka_transaction *transaction);

typedef void kafka_transaction_start_cb(void *context, const struct kafka_partition *partition, int64_t offset,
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
 * Tracks the records of one partition of a Fetch response. Appends a struct kafka_transaction_marker to *markers
 * (see list.h) for each matched marker, in wire order. First pass only.
 */
void kafka_transaction_log_track_fetch(const struct kafka_decoded *response, const struct kafka_item *item,
                                       wmem_array_t **markers);

#endif
