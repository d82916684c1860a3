/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/history.h"

#include "history/brokers.h"
#include "history/auto_create.h"
#include "containers/hash.h"
#include "history/fetch/followers.h"
#include "history/fetch/lag.h"
#include "history/fetch/internal_topics.h"
#include "history/group/members.h"
#include "history/produce/producers.h"
#include "history/fetch/sessions.h"
#include "history/group/session_timeouts.h"
#include "history/coverage.h"
#include "history/topic_ids.h"
#include "history/topics.h"
#include "history/produce/transaction_log.h"
#include "history/produce/transactions.h"

struct kafka_history *kafka_history_new(wmem_allocator_t *scope)
{
    struct kafka_history *history = wmem_new0(scope, struct kafka_history);

    history->scope = scope;
    history->tcp = kafka_tcp_connections_new(scope);
    history->coverage = wmem_new0(scope, struct kafka_coverage);
    history->topic_ids = kafka_topic_ids_new(scope);
    history->topics = kafka_topics_new(scope, history->topic_ids);
    history->sessions = kafka_sessions_new(scope, history->topics);
    history->members = kafka_members_new(scope);
    history->session_timeouts = kafka_session_timeouts_new(scope, history->members);
    history->producers = kafka_producers_new(scope, history->topics);
    history->transactions = kafka_transactions_new(scope);
    history->transaction_log = kafka_transaction_log_new(scope, history->topics, history->transactions);
    history->followers = kafka_followers_new(scope, history->topics);
    history->watermarks = kafka_watermarks_new(scope, history->topics);
    history->brokers = kafka_brokers_new(scope, history->topics);
    history->auto_create = kafka_auto_create_new(scope, history->topics);
    history->clients = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    const struct kafka_trackers trackers = {history->topic_ids, history->brokers, history->producers,
                                            history->transactions, history->followers};
    history->internal = kafka_internal_log_new(scope, &trackers);
    history->fetch_fields.error = kafka_field_at(kafka_apis[KAFKA_API_FETCH].response, "ErrorCode");
    history->fetch_fields.session_id = kafka_field_at(kafka_apis[KAFKA_API_FETCH].response, "SessionId");
    history->fetch_fields.high_watermark =
        kafka_field_at(kafka_apis[KAFKA_API_FETCH].response, "Responses.Partitions.HighWatermark");
    history->fetch_fields.last_stable_offset =
        kafka_field_at(kafka_apis[KAFKA_API_FETCH].response, "Responses.Partitions.LastStableOffset");
    const struct kafka_message *produce_response = kafka_apis[KAFKA_API_PRODUCE].response;
    history->produce_fields.error = kafka_field_at(produce_response, "Responses.PartitionResponses.ErrorCode");
    history->produce_fields.base_offset = kafka_field_at(produce_response, "Responses.PartitionResponses.BaseOffset");
    history->produce_fields.append_time =
        kafka_field_at(produce_response, "Responses.PartitionResponses.LogAppendTimeMs");
    return history;
}
