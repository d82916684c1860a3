/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks transactions (KIP-98, KIP-890). Requests are grouped by transactional ID: a transaction runs from
 * InitProducerId, or from the first request after the previous transaction, to EndTxn. Markers are matched by producer
 * ID.
 */
#ifndef KAFKA_HISTORY_PRODUCE_TRANSACTIONS_H
#define KAFKA_HISTORY_PRODUCE_TRANSACTIONS_H

#include <wsutil/wmem/wmem.h>

#include "history/message_info.h"
#include "history/produce/transaction.h"

struct kafka_strings;
struct kafka_transactions;

/* Allocates empty state that lives as long as `scope`. Borrows `strings`. */
struct kafka_transactions *kafka_transactions_new(wmem_allocator_t *scope, struct kafka_strings *strings);

/* Returns the state of the transactional ID that last used a producer ID; NULL if its cluster differs from the label.
 */
struct kafka_transaction_history *kafka_transactions_find(const struct kafka_transactions *transactions,
                                                          int64_t producer_id, const char *cluster);

/* Returns whether any producer ID has been mapped to a transactional ID. */
bool kafka_transactions_has_producers(const struct kafka_transactions *transactions);

/* Maps a producer ID to a transactional ID found outside a request. `id` need not be NUL-terminated. */
void kafka_transactions_add_producer(struct kafka_transactions *transactions, const char *id, size_t length,
                                     int64_t producer_id);

/* The transactions that a request refers to. */
struct kafka_transaction_refs {
    wmem_array_t *all;     /* struct kafka_transaction *, in wire order; NULL if none */
    uint32_t fenced_frame; /* frame of the InitProducerId request that fenced this producer, or 0 */
};

/* Returns the first element of kafka_transaction_refs.all, which must not be NULL. */
struct kafka_transaction *kafka_transactions_first(wmem_array_t *all);

/* Tracks a transactional request other than Produce, which must not be malformed, and fills the zero-initialized *refs.
 * First pass only. */
void kafka_transactions_track_request(struct kafka_transactions *transactions, const struct kafka_message_info *info,
                                      struct kafka_transaction_refs *refs);

/*
 * Tracks a Produce request and fills the zero-initialized *refs. `id` is the transactional ID and need not be
 * NUL-terminated. `producer_id` is -1 if no batch has one. First pass only.
 */
void kafka_transactions_track_produce(struct kafka_transactions *transactions, const struct kafka_message_info *info,
                                      const char *id, size_t length, int64_t producer_id, int16_t epoch,
                                      struct kafka_transaction_refs *refs);

/* Tracks the InitProducerId response for `transaction`. First pass only. */
void kafka_transactions_track_init(struct kafka_transactions *transactions, const struct kafka_message_info *info,
                                   struct kafka_transaction *transaction);

/* Tracks the EndTxn response for `transaction`. First pass only. */
void kafka_transactions_track_end(struct kafka_transactions *transactions, const struct kafka_message_info *info,
                                  struct kafka_transaction *transaction);

#endif
