/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/track.h"

#include "wire/key_fields.h"
#include "wire/header.h"
#include "history/authentications.h"
#include "history/auto_create.h"
#include "history/fetch/response.h"
#include "history/fetch/followers.h"
#include "history/forwarded.h"
#include "history/group/groups.h"
#include "history/fetch/lag.h"
#include "history/fetch/internal_topics.h"
#include "history/group/members.h"
#include "history/group/rebalances.h"
#include "history/group/session_timeouts.h"
#include "history/clients.h"
#include "payload/store/registry.h"
#include "history/produce/acks.h"
#include "history/produce/request.h"
#include "history/secrets.h"
#include "history/fetch/sessions.h"
#include "history/exchange_state.h"
#include "history/times.h"
#include "history/topic_ids.h"
#include "history/produce/transaction_log.h"
#include "history/produce/transactions.h"
#include "history/produce/outcome.h"
#include "history/group/offsets.h"
#include "history/fetch/topic_inference.h"

static void track_topic_names(const struct kafka_tracking *tracking)
{
    kafka_topic_ids_track(tracking->history->topic_ids, &tracking->info.body, tracking->info.at.frame);
}

/* For APIs with their own tracker, which bypass the default in find_tracker(). */
static void maybe_track_topic_names(const struct kafka_tracking *tracking)
{
    if (kafka_topic_ids_api_has_names(tracking->history->topic_ids, tracking->info.api_key, tracking->info.is_request,
                                      tracking->exchange->api_version)) {
        track_topic_names(tracking);
    }
}

static void track_snapshot(const struct kafka_tracking *tracking)
{
    kafka_internal_track_snapshot(tracking->history->internal, &tracking->info.body, tracking->info.at.frame);
}

static void track_session_request(const struct kafka_tracking *tracking)
{
    struct kafka_fetch_request found =
        kafka_sessions_track_request(tracking->history->sessions, &tracking->connection->sessions, &tracking->info);

    kafka_exchange_state_ensure(tracking->history, tracking->exchange)->fetch = found;
    if (found.replica >= 0) {
        tracking->connection->is_replication = true;
        kafka_followers_track(tracking->history->followers, &tracking->info,
                              kafka_fetcher_track(tracking->connection, found.replica, &tracking->info.at));
    }
}

static void track_share_response(const struct kafka_tracking *tracking)
{
    int16_t error;

    if (kafka_sessions_share_error(tracking->history->sessions, &tracking->info.body, &error)) {
        kafka_exchange_state_track_session_response(tracking, error, 0);
    }
    if (tracking->exchange->state != NULL) {
        tracking->wait->max_ms = tracking->exchange->state->fetch.max_wait;
    }
}

/* Returns the transaction of a request that has at most one, or NULL. */
static struct kafka_transaction *get_transaction(const struct kafka_exchange *exchange)
{
    const struct kafka_exchange_state *state = exchange->state;

    return state != NULL && state->transactions.all != NULL ? kafka_transactions_first(state->transactions.all) : NULL;
}

static void track_transactions(const struct kafka_tracking *tracking)
{
    struct kafka_transaction_refs uses = {0};

    kafka_transactions_track_request(tracking->history->transactions, &tracking->info, &uses);
    if (uses.all != NULL || uses.fenced_frame != 0) {
        kafka_exchange_state_ensure(tracking->history, tracking->exchange)->transactions = uses;
    }
}

static void track_init_producer_response(const struct kafka_tracking *tracking)
{
    struct kafka_transaction *transaction = get_transaction(tracking->exchange);

    if (transaction != NULL) {
        kafka_transactions_track_init(tracking->history->transactions, &tracking->info, transaction);
    }
}

static void track_transaction_end(const struct kafka_tracking *tracking)
{
    struct kafka_transaction *transaction = get_transaction(tracking->exchange);

    if (transaction != NULL) {
        bool was_complete = kafka_transaction_is_complete(transaction);
        kafka_transactions_track_end(tracking->history->transactions, &tracking->info, transaction);
        if (!was_complete && transaction->state == KAFKA_TRANSACTION_COMPLETE_COMMIT &&
            !transaction->is_outcome_unknown) {
            kafka_offsets_apply(tracking, transaction->offsets);
        }
    }
}

static void track_produce_response(const struct kafka_tracking *tracking)
{
    struct kafka_transaction *transaction = get_transaction(tracking->exchange);

    tracking->exchange->acks = kafka_acks_store(tracking->history->scope, &tracking->info.body);
    kafka_outcome_track_response(tracking->history, tracking->exchange);
    kafka_registry_track_outcome(tracking->history, tracking->exchange);
    if (transaction != NULL) {
        kafka_transaction_log_track_produce(tracking->history->transaction_log, &tracking->info.body, transaction);
    }
    if (tracking->exchange->awaits_followers && kafka_followers_any_seen(tracking->history->followers)) {
        tracking->wait->follower = kafka_followers_track_produce(tracking->history->followers, tracking->connection,
                                                                 tracking->exchange, &tracking->info);
    }
}

static void track_group(const struct kafka_tracking *tracking)
{
    struct kafka_exchange_state *state = kafka_exchange_state_ensure(tracking->history, tracking->exchange);

    kafka_groups_track(&tracking->connection->groups, tracking->history->scope, &tracking->info.body,
                       tracking->info.is_request, &state->group);
    if (state->group != NULL && state->group->waits) {
        tracking->wait->max_ms = KAFKA_WAIT_UNBOUNDED;
    }
}

static void track_member_events(const struct kafka_tracking *tracking)
{
    struct kafka_members *members = tracking->history->members;
    const struct kafka_exchange_state *state = tracking->exchange->state;

    if (!tracking->info.is_request) {
        if (state != NULL && state->member_event != NULL) {
            kafka_members_track_response(members, &tracking->info, state->member_event);
        }
        return;
    }
    struct kafka_member_event *last =
        kafka_members_track(members, &tracking->info, tracking->exchange->identity, tracking->connection);
    if (last != NULL) {
        const struct kafka_client_state *client = last->is_leave ? kafka_client_state_get(tracking) : NULL;
        if (client != NULL) {
            last->last_delivery = client->last_delivery;
        }
        kafka_exchange_state_ensure(tracking->history, tracking->exchange)->member_event = last;
    }
}

static void track_membership(const struct kafka_tracking *tracking)
{
    track_member_events(tracking);
    kafka_rebalances_track(tracking);
}

/* Tracks a message that keeps a group member's session alive. */
static void track_liveness(const struct kafka_tracking *tracking)
{
    struct kafka_session_timeouts *session_timeouts = tracking->history->session_timeouts;
    const struct kafka_identity *identity = tracking->exchange->identity;

    if (!tracking->info.is_request) {
        kafka_session_timeouts_track_response(session_timeouts, identity, &tracking->info);
        return;
    }
    const struct kafka_session_timeout *session_timeout =
        kafka_session_timeouts_track_request(session_timeouts, identity, &tracking->info.at);
    if (session_timeout != NULL) {
        kafka_exchange_state_ensure(tracking->history, tracking->exchange)->session_timeout = session_timeout;
    }
}

static void track_commit(const struct kafka_tracking *tracking)
{
    kafka_topic_inference_track_commit(tracking);
    wmem_array_t *lags = kafka_watermarks_track_commit(tracking->history->watermarks, &tracking->info.body);

    if (lags != NULL) {
        kafka_exchange_state_ensure(tracking->history, tracking->exchange)->commits = lags;
    }
    track_liveness(tracking);
}

static void track_commit_response(const struct kafka_tracking *tracking)
{
    kafka_offsets_track_commit(tracking, NULL);
    track_liveness(tracking);
}

static void track_transactional_commit_response(const struct kafka_tracking *tracking)
{
    struct kafka_transaction *transaction = get_transaction(tracking->exchange);

    if (transaction != NULL) {
        kafka_offsets_track_commit(tracking, transaction);
    }
}

static void track_commit_in_transaction(const struct kafka_tracking *tracking)
{
    track_commit(tracking);
    track_transactions(tracking);
}

static void track_join(const struct kafka_tracking *tracking)
{
    track_group(tracking);
    track_membership(tracking);
    track_liveness(tracking);
}

static void track_heartbeat(const struct kafka_tracking *tracking)
{
    kafka_rebalances_track(tracking);
    track_liveness(tracking);
}

static void track_sync(const struct kafka_tracking *tracking)
{
    track_group(tracking);
    track_heartbeat(tracking);
}

static void track_coordinator_type(const struct kafka_tracking *tracking)
{
    struct kafka_key_fields key_fields;

    kafka_key_fields_read(&tracking->info.body, &key_fields);
    kafka_exchange_state_ensure(tracking->history, tracking->exchange)->coordinator_type = key_fields.coordinator_type;
}

static void track_secrets(const struct kafka_tracking *tracking)
{
    struct kafka_secrets *secrets = kafka_secrets_track(tracking->history->scope, &tracking->info.body);

    if (secrets != NULL) {
        kafka_exchange_state_ensure(tracking->history, tracking->exchange)->secrets = secrets;
    }
}

static void track_new_topics(const struct kafka_tracking *tracking)
{
    track_secrets(tracking);
    kafka_auto_create_track_request(tracking->history->auto_create, &tracking->info);
}

static void track_deleted_topics(const struct kafka_tracking *tracking)
{
    maybe_track_topic_names(tracking);
    kafka_auto_create_track_request(tracking->history->auto_create, &tracking->info);
}

static void track_metadata_request(const struct kafka_tracking *tracking)
{
    maybe_track_topic_names(tracking);
    tracking->exchange->allows_auto_create =
        kafka_auto_create_is_allowed(tracking->history->auto_create, &tracking->info.body);
}

static void track_metadata_response(const struct kafka_tracking *tracking)
{
    maybe_track_topic_names(tracking);
    (void)kafka_client_state_get(tracking); /* the client may retry on another connection */
    wmem_array_t *created = kafka_auto_create_track_response(tracking->history->auto_create, &tracking->info,
                                                             tracking->connection, tracking->exchange);
    if (created != NULL) {
        kafka_exchange_state_ensure(tracking->history, tracking->exchange)->created = created;
    }
}

static void track_envelope(const struct kafka_tracking *tracking)
{
    struct kafka_forwarded *forwarded = kafka_forwarded_track(tracking->history->scope, &tracking->info.body);

    if (forwarded != NULL) {
        kafka_exchange_state_ensure(tracking->history, tracking->exchange)->forwarded = forwarded;
        track_secrets(tracking);
    }
}

static void track_envelope_response(const struct kafka_tracking *tracking)
{
    const struct kafka_exchange_state *state = tracking->exchange->state;
    struct kafka_body inner;

    if (state != NULL && kafka_forwarded_find_response(state->forwarded, &tracking->info.body, &inner)) {
        kafka_topic_ids_track(tracking->history->topic_ids, &inner, tracking->info.at.frame);
    }
}

/* ApiVersions version of Kafka 2.0, the first release that throttles by muting the connection (KIP-219). */
#define KAFKA_MUTING_VERSION 2

/* Derives the broker's throttling behavior from the versions it supports. */
static void track_versions(const struct kafka_tracking *tracking)
{
    const struct kafka_body *body = &tracking->info.body;
    int16_t max_version = body->version;

    if (max_version < KAFKA_MUTING_VERSION) {
        max_version = kafka_advertised_max_version(body, KAFKA_API_API_VERSIONS);
    }
    if (max_version >= 0) {
        tracking->connection->throttling =
            max_version >= KAFKA_MUTING_VERSION ? KAFKA_THROTTLING_MUTES : KAFKA_THROTTLING_DELAYS;
    }
}

typedef void track_cb(const struct kafka_tracking *tracking);

/* Trackers by API key. Messages without one are only searched for topic names. */
static const struct api_trackers {
    track_cb *request;
    track_cb *response;
} trackers[] = {
    [KAFKA_API_PRODUCE] = {kafka_track_produce_request, track_produce_response},
    [KAFKA_API_FETCH] = {track_session_request, kafka_track_fetch_response},
    [KAFKA_API_METADATA] = {track_metadata_request, track_metadata_response},
    [KAFKA_API_OFFSET_COMMIT] = {track_commit, track_commit_response},
    [KAFKA_API_OFFSET_FETCH] = {NULL, kafka_offsets_track_fetch},
    [KAFKA_API_FIND_COORDINATOR] = {track_coordinator_type, NULL},
    [KAFKA_API_JOIN_GROUP] = {track_join, track_join},
    [KAFKA_API_HEARTBEAT] = {track_heartbeat, track_liveness},
    [KAFKA_API_LEAVE_GROUP] = {track_membership, track_membership},
    [KAFKA_API_SYNC_GROUP] = {track_sync, track_sync},
    [KAFKA_API_CONSUMER_GROUP_HEARTBEAT] = {track_membership, track_membership},
    [KAFKA_API_SHARE_GROUP_HEARTBEAT] = {track_membership, track_membership},
    [KAFKA_API_STREAMS_GROUP_HEARTBEAT] = {track_membership, track_membership},
    [KAFKA_API_API_VERSIONS] = {NULL, track_versions},
    [KAFKA_API_CREATE_TOPICS] = {track_new_topics, NULL},
    [KAFKA_API_DELETE_TOPICS] = {track_deleted_topics, NULL},
    [KAFKA_API_INIT_PRODUCER_ID] = {track_transactions, track_init_producer_response},
    [KAFKA_API_ADD_PARTITIONS_TO_TXN] = {track_transactions, NULL},
    [KAFKA_API_ADD_OFFSETS_TO_TXN] = {track_transactions, NULL},
    [KAFKA_API_END_TXN] = {track_transactions, track_transaction_end},
    [KAFKA_API_WRITE_TXN_MARKERS] = {track_transactions, NULL},
    [KAFKA_API_TXN_OFFSET_COMMIT] = {track_commit_in_transaction, track_transactional_commit_response},
    [KAFKA_API_ALTER_CONFIGS] = {track_secrets, NULL},
    [KAFKA_API_INCREMENTAL_ALTER_CONFIGS] = {track_secrets, NULL},
    [KAFKA_API_ENVELOPE] = {track_envelope, track_envelope_response},
    [KAFKA_API_FETCH_SNAPSHOT] = {NULL, track_snapshot},
    [KAFKA_API_SHARE_FETCH] = {track_session_request, track_share_response},
    [KAFKA_API_SHARE_ACKNOWLEDGE] = {track_session_request, track_share_response},
};

/* Returns the tracker for a message, or NULL. */
static track_cb *find_tracker(const struct kafka_history *history, const struct kafka_exchange *exchange,
                              bool is_request)
{
    const struct api_trackers *row =
        (size_t)exchange->api_key < sizeof trackers / sizeof *trackers ? &trackers[exchange->api_key] : NULL;
    track_cb *tracker = row == NULL ? NULL : is_request ? row->request : row->response;

    if (tracker == NULL &&
        kafka_topic_ids_api_has_names(history->topic_ids, exchange->api_key, is_request, exchange->api_version)) {
        return track_topic_names;
    }
    return tracker;
}

/* Tracks a request or a matched response. */
static void track_message(struct kafka_history *history, struct kafka_connection *connection, struct kafka_pdu *pdu,
                          const struct kafka_api *api, const struct kafka_frame_time *now,
                          const struct kafka_cursor *bytes, struct kafka_wait *wait)
{
    struct kafka_exchange *exchange = pdu->exchange;
    bool is_request = pdu->kind == KAFKA_PDU_REQUEST;
    bool is_sasl = kafka_is_sasl_api(api->key);
    track_cb *tracker = find_tracker(history, exchange, is_request);

    if (tracker == NULL && !is_sasl && is_request) {
        return;
    }
    struct kafka_tracking tracking = {
        .history = history,
        .connection = connection,
        .exchange = exchange,
        .info = {.at = *now, .api_key = api->key, .is_request = is_request, .start = bytes->offset - KAFKA_LENGTH_SIZE},
        .wait = wait,
    };
    struct kafka_body *body = &tracking.info.body;
    bool is_found = is_request ? kafka_find_request_body(bytes, body)
                               : kafka_find_response_body(bytes, api, exchange->api_version, body);
    if (is_sasl) {
        /* Track unknown versions too, because the following tokens belong to this attempt. */
        body->message = is_found ? body->message : NULL;
        pdu->authentication = kafka_authentications_track(&connection->authentications, history->scope, &tracking.info);
        if (is_request) {
            kafka_connection_track_identity(connection, exchange, bytes);
        }
    } else if (is_found && tracker != NULL) {
        tracker(&tracking);
    }
    if (is_found && !is_request) {
        kafka_brokers_track(history->brokers, &connection->broker, &tracking.info, exchange->identity);
        if (api->key == KAFKA_API_METADATA) {
            kafka_followers_track_isr(history->followers, body);
        }
    }
}

/* Computes the response time breakdown. `exchange` and `api` are NULL for an unmatched response. */
static void track_times(const struct kafka_history *history, struct kafka_connection *connection,
                        struct kafka_exchange *exchange, const struct kafka_api *api,
                        const struct kafka_arrival *arrival, const struct kafka_cursor *bytes,
                        const struct kafka_wait *wait)
{
    struct kafka_response_timing response = {
        .arrival = *arrival,
        .throttle_time = api != NULL ? kafka_throttle_time(api, exchange->api_version, bytes) : 0,
        .wait = *wait,
        .tcp = connection->tcp,
    };

    if (response.throttle_time > 0 && kafka_versions_has(api->response->flexible, exchange->api_version)) {
        /* Flexible versions (KIP-482) imply a broker newer than Kafka 2.0. */
        connection->throttling = KAFKA_THROTTLING_MUTES;
    }
    response.throttling = connection->throttling;
    kafka_times_track_response(history->scope, exchange, &connection->last_response, &response);
}

/* Sets pdu->valid_size. Secrets are the exception to it: a broker may echo those of a malformed request too. */
static void check_body(struct kafka_history *history, struct kafka_pdu *pdu, const struct kafka_api *api,
                       const struct kafka_cursor *bytes)
{
    struct kafka_tracking tracking = {.history = history, .exchange = pdu->exchange};
    struct kafka_body *body = &tracking.info.body;
    bool is_request = pdu->kind == KAFKA_PDU_REQUEST;
    bool is_found = is_request ? kafka_find_request_body(bytes, body)
                               : kafka_find_response_body(bytes, api, pdu->exchange->api_version, body);
    size_t end = is_found ? kafka_body_valid_end(body, is_request) : SIZE_MAX;

    if (end != SIZE_MAX) {
        pdu->valid_size = (uint32_t)(end - bytes->offset + KAFKA_LENGTH_SIZE);
        if (is_request && api->key != KAFKA_API_SASL_AUTHENTICATE) {
            track_secrets(&tracking);
        }
    }
}

void kafka_track(struct kafka_history *history, const struct kafka_received_pdu *message)
{
    struct kafka_connection *connection = message->connection;
    const struct kafka_arrival *arrival = &message->arrival;
    struct kafka_pdu *pdu = message->pdu;
    struct kafka_exchange *exchange = pdu->exchange;
    struct kafka_wait wait = {0};
    /* A request without a readable header has no exchange. */
    const struct kafka_api *api = exchange != NULL ? kafka_api_find(exchange->api_key) : NULL;
    bool is_message = api != NULL && (pdu->kind == KAFKA_PDU_REQUEST || pdu->kind == KAFKA_PDU_RESPONSE);

    if (is_message) {
        check_body(history, pdu, api, &message->bytes);
    }
    const struct kafka_cursor valid = kafka_pdu_valid_bytes(pdu, &message->bytes);
    const struct kafka_cursor *bytes = &valid;
    if (pdu->kind == KAFKA_PDU_SASL_TOKEN) {
        const struct kafka_message_info token = {
            .at = arrival->last, .api_key = -1, .is_request = message->to_broker, .body.cursor = *bytes};
        pdu->authentication = kafka_authentications_track(&connection->authentications, history->scope, &token);
    }
    if (pdu->kind == KAFKA_PDU_REQUEST && exchange != NULL) {
        kafka_connection_track_identity(connection, exchange, bytes);
    }
    if (is_message) {
        bool has_token = pdu->kind == KAFKA_PDU_REQUEST && api->key == KAFKA_API_SASL_AUTHENTICATE;
        track_message(history, connection, pdu, api, &arrival->last, has_token ? &message->bytes : bytes, &wait);
        kafka_brokers_resolve(history->brokers, &connection->broker, api->key, arrival->last.frame);
    }
    if (pdu->kind == KAFKA_PDU_RESPONSE && exchange != NULL) {
        kafka_connection_check_order(connection, pdu);
    }
    if (!message->to_broker) {
        track_times(history, connection, exchange, api, arrival, bytes, &wait);
    } else if (exchange != NULL) {
        kafka_times_track_request(history->scope, exchange, &arrival->first);
    }
}
