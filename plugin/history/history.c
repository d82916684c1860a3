/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/history.h"

#include "history/coverage.h"
#include "history/fetch/internal_topics.h"
#include "history/fetch/sessions.h"
#include "history/produce/producers.h"
#include "history/produce/transaction_log.h"
#include "history/produce/transactions.h"
#include "model/clients.h"

struct kafka_history *kafka_history_new(wmem_allocator_t *scope)
{
    struct kafka_history *history = wmem_new0(scope, struct kafka_history);

    history->scope = scope;
    history->model = kafka_model_new(scope);
    struct kafka_identity *unknown = wmem_new0(scope, struct kafka_identity);
    kafka_model_identify(history->model, unknown, &(struct kafka_endpoint){0});
    history->unknown_sender = unknown;
    history->tcp = kafka_tcp_connections_new(scope);
    history->coverage = wmem_new0(scope, struct kafka_coverage);
    history->sessions = kafka_sessions_new(scope);
    history->producers = kafka_producers_new(scope);
    history->transactions = kafka_transactions_new(scope);
    history->transaction_log = kafka_transaction_log_new(scope, history->transactions);
    history->internal = kafka_internal_log_new(
        scope, &(struct kafka_trackers){history->model, history->producers, history->transactions});
    return history;
}
