/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows the transactions that messages and control batches belong to. */
#ifndef KAFKA_VIEW_ANALYSIS_TRANSACTIONS_H
#define KAFKA_VIEW_ANALYSIS_TRANSACTIONS_H

#include "compat.h"

#include "wire/record/batch.h"

struct kafka_show;

/* Shows the transactions of a message. `transactions` is a non-NULL array of struct kafka_transaction pointers. */
void kafka_transactions_show(struct kafka_show *show, wmem_array_t *transactions);

/*
 * Adds the transactional ID that owns producer_id over the producer ID's bytes at `offset`. Does nothing if `tree` is
 * NULL or kafka_transactions_show() already covers the message.
 */
void kafka_transactions_show_id(struct kafka_show *show, proto_tree *tree, int64_t producer_id, size_t offset);

/* Adds the transaction that a control batch ends or, for other batches, the producer's transactional ID to `tree`. */
void kafka_transactions_show_batch(struct kafka_show *show, proto_tree *tree, const struct kafka_batch *batch);

/*
 * Returns a packet-scoped sentence that explains PRODUCER_FENCED, INVALID_PRODUCER_EPOCH or INVALID_TXN_STATE, and sets
 * *frame to the frame it refers to. Returns NULL for other errors or if the cause is unknown.
 */
const char *kafka_transactions_explain(const struct kafka_show *show, int64_t code, uint32_t *frame);

/* Registers the fields. Call once. */
void kafka_transactions_register(void);

#endif
