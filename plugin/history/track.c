/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/track.h"

#include "history/authentications.h"
#include "history/cluster/auto_create.h"
#include "history/cluster/evidence.h"
#include "history/coverage.h"
#include "history/exchange_state.h"
#include "history/fetch/followers.h"
#include "history/fetch/internal_topics.h"
#include "history/fetch/response.h"
#include "history/fetch/skips.h"
#include "history/fetch/share.h"
#include "history/fetch/topic_inference.h"
#include "history/forwarded.h"
#include "history/group/assignments.h"
#include "history/group/groups.h"
#include "history/group/members.h"
#include "history/group/offsets.h"
#include "model/partitions.h"
#include "history/group/rebalances.h"
#include "history/cluster/metadata.h"
#include "history/inference.h"
#include "history/pairing/order.h"
#include "history/produce/acks.h"
#include "history/produce/outcome.h"
#include "history/produce/producers.h"
#include "history/produce/request.h"
#include "history/produce/transaction_log.h"
#include "history/relays.h"
#include "history/secrets.h"
#include "history/violations/detect.h"
#include "containers/hash.h"
#include "containers/list.h"
#include "history/segments.h"
#include "model/clusters.h"
#include "model/dns.h"
#include "model/usage.h"
#include "net/copies.h"
#include "net/deferred/deferred.h"
#include "wire/key_fields.h"
#include "wire/mistakes/body.h"
#include "wire/schema/errors.h"
#include "wire/secret.h"

struct kafka_history *kafka_history_new(wmem_allocator_t *scope)
{
    struct kafka_history *history = wmem_new0(scope, struct kafka_history);

    history->scope = scope;
    history->tcp = kafka_tcp_connections_new(scope);
    history->deferred = kafka_deferred_new(history->tcp, kafka_segments_replay, history);
    history->model = kafka_model_new(scope);
    history->model->brokers = kafka_brokers_new(scope, history->deferred);
    history->model->dns = kafka_dns_new(scope, &history->findings_dropped);
    struct kafka_identity *unknown = wmem_new0(scope, struct kafka_identity);
    kafka_model_identify(history->model, unknown, &(struct kafka_endpoint){0});
    history->unknown_sender = unknown;
    history->coverage = wmem_new0(scope, struct kafka_coverage);
    history->sessions = kafka_sessions_new(scope);
    history->producers = kafka_producers_new(scope);
    history->transactions = kafka_transactions_new(scope, history->model->strings);
    history->transaction_log = kafka_transaction_log_new(scope, history->transactions);
    history->internal = kafka_internal_log_new(
        scope, &(struct kafka_trackers){history->model, history->producers, history->transactions});
    return history;
}

static struct kafka_exchange_state *ensure_state(const struct kafka_decoded *message)
{
    return kafka_exchange_state_ensure(message->history, message->exchange);
}

static void track_snapshot(const struct kafka_decoded *response)
{
    size_t budget = KAFKA_FIND_MAX_BYTES;

    KAFKA_FOR_EACH_ITEM (item, response) {
        const struct kafka_partition_ref ref = kafka_partition_to_ref(item->partition);
        const struct kafka_cursor records = kafka_item_records(response, item);
        if (item->records.length > 0) {
            kafka_internal_track(response->history->internal, &ref, &records, &budget, &response->info.at, true);
        }
    }
}

static void track_fetch_request(const struct kafka_decoded *request)
{
    const struct kafka_fetch_request found = kafka_sessions_track_request(request);

    ensure_state(request)->fetch = found;
    request->sender->client->last_fetch = request->info.at;
    request->connection->fetch_time = request->info.at.time;
    if (kafka_contents(request)->fetch.epoch <= 0) {
        request->connection->full_fetch_frame = request->info.at.frame;
    }
    if (found.replica >= 0) {
        request->connection->is_replication = true;
        kafka_followers_track(request, kafka_fetcher_track(request->connection, found.replica, &request->info.at));
    }
}

static void track_share_response(const struct kafka_decoded *response, struct kafka_wait *wait)
{
    const struct kafka_contents *contents = kafka_contents(response);

    if (contents->has_error) {
        kafka_exchange_state_track_session_response(response, contents->error, 0);
    }
    wait->max_ms = kafka_exchange_state(response)->fetch.max_wait;
    kafka_share_track_response(response);
}

/* Returns the transaction of a request that has at most one, or NULL. */
static struct kafka_transaction *get_transaction(const struct kafka_decoded *message)
{
    wmem_array_t *all = kafka_exchange_state(message)->transactions.all;

    return all != NULL ? kafka_transactions_first(all) : NULL;
}

static void track_transactions(const struct kafka_decoded *request)
{
    struct kafka_transaction_refs uses = {0};

    if (kafka_contents(request)->result != KAFKA_WALK_MALFORMED) {
        kafka_transactions_track_request(request->history->transactions, &request->info, &uses);
    }
    if (uses.all != NULL && request->info.api_key == KAFKA_API_INIT_PRODUCER_ID) {
        kafka_transactions_first(uses.all)->history->timeout_ms = kafka_contents(request)->transaction_timeout;
    }
    if (uses.all != NULL || uses.fenced_frame != 0) {
        ensure_state(request)->transactions = uses;
    }
}

static void track_transaction_response(const struct kafka_decoded *response, struct kafka_transaction *transaction)
{
    struct kafka_transactions *transactions = response->history->transactions;
    bool was_complete = kafka_transaction_is_complete(transaction);

    switch (response->info.api_key) {
    case KAFKA_API_PRODUCE:
        kafka_transaction_log_track_produce(response, transaction);
        break;
    case KAFKA_API_INIT_PRODUCER_ID:
        kafka_transactions_track_init(transactions, &response->info, transaction);
        break;
    case KAFKA_API_TXN_OFFSET_COMMIT:
        kafka_offsets_track_commit(response, transaction);
        break;
    case KAFKA_API_END_TXN:
        kafka_transactions_track_end(transactions, &response->info, transaction);
        if (!was_complete && transaction->state == KAFKA_TRANSACTION_COMPLETE_COMMIT &&
            !transaction->is_outcome_unknown) {
            kafka_offsets_apply(response, transaction->offsets);
        }
        break;
    default:
        break;
    }
}

static void track_produce_response(const struct kafka_decoded *response, struct kafka_wait *wait)
{
    kafka_outcome_track_response(response->exchange);
    kafka_publish_writes(response);
    if (response->exchange->awaits_followers && response->history->has_followers) {
        wait->follower = kafka_followers_track_produce(response);
    }
}

static void track_protocol(const struct kafka_decoded *message)
{
    kafka_groups_track(&message->connection->groups, message->history->scope, &message->info.body,
                       message->info.is_request, &ensure_state(message)->group);
}

static void track_join_or_leave(const struct kafka_decoded *request)
{
    struct kafka_member_event *last = kafka_members_track(request);
    const struct kafka_client *client = kafka_client_if_distinct(request->sender->client);

    if (last != NULL) {
        if (last->is_leave && client != NULL) {
            last->last_delivery = client->last_delivery;
        }
        ensure_state(request)->member_event = last;
    }
}

static void track_activity(const struct kafka_decoded *request)
{
    const struct kafka_session_timeout *timeout = kafka_members_track_activity(request);

    if (timeout != NULL) {
        ensure_state(request)->session_timeout = timeout;
    }
}

static void track_membership_response(const struct kafka_decoded *response, struct kafka_wait *wait)
{
    const struct kafka_exchange_state *state = kafka_exchange_state(response);

    if (state->group != NULL && state->group->waits) {
        wait->max_ms = KAFKA_WAIT_UNBOUNDED;
    }
    if (state->member_event != NULL) {
        kafka_members_track_response(response, state->member_event);
    }
    kafka_rebalances_track(response);
    kafka_rebalances_track_answer(response);
}

/* The first call counts: check_body() makes it before it truncates a malformed body. */
static void track_secrets(const struct kafka_decoded *request)
{
    if (kafka_exchange_state(request)->secrets != NULL) {
        return;
    }
    struct kafka_secrets *secrets = kafka_secrets_track(request->history->scope, &request->info.body);

    if (secrets != NULL) {
        ensure_state(request)->secrets = secrets;
    }
}

static void track_coordinator_type(const struct kafka_decoded *request)
{
    struct kafka_key_fields key_fields;

    kafka_key_fields_read(&request->info.body, &key_fields);
    ensure_state(request)->coordinator_type = key_fields.coordinator_type;
}

static void track_envelope(const struct kafka_decoded *request)
{
    struct kafka_forwarded *forwarded = kafka_forwarded_track(request->history->scope, &request->info.body);

    if (forwarded != NULL) {
        ensure_state(request)->forwarded = forwarded;
        track_secrets(request);
    }
}

static void track_envelope_response(const struct kafka_decoded *response)
{
    struct kafka_body inner;

    if (kafka_forwarded_find_response(kafka_exchange_state(response)->forwarded, &response->info.body, &inner)) {
        kafka_metadata_track_names(response, &inner);
    }
}

static void track_created_topics(const struct kafka_decoded *response)
{
    wmem_array_t *created = kafka_auto_create_track_response(response);

    if (created != NULL) {
        ensure_state(response)->created = created;
    }
}

/* ApiVersions version of Kafka 2.0, the first release that throttles by muting the connection (KIP-219). */
#define KAFKA_MUTING_VERSION 2

/* Derives the broker's throttling behavior from the versions it supports. */
static void track_versions(const struct kafka_decoded *message)
{
    const struct kafka_body *body = &message->info.body;
    int16_t max_version = body->version;

    if (max_version < KAFKA_MUTING_VERSION) {
        max_version = kafka_advertised_max_version(body, KAFKA_API_API_VERSIONS);
    }
    if (max_version >= 0) {
        message->connection->throttling =
            max_version >= KAFKA_MUTING_VERSION ? KAFKA_THROTTLING_MUTES : KAFKA_THROTTLING_DELAYS;
    }
}

/* Tracks what is needed to decode and mask an exchange. This is all that a copy (net/copies.h) gets. */
static void track_context(const struct kafka_decoded *message)
{
    bool is_request = message->info.is_request;

    switch (message->info.api_key) {
    case KAFKA_API_PRODUCE:
        message->exchange->acks = is_request ? NULL : kafka_acks_store(message);
        break;
    case KAFKA_API_JOIN_GROUP:
    case KAFKA_API_SYNC_GROUP:
        track_protocol(message);
        break;
    case KAFKA_API_FIND_COORDINATOR:
        if (is_request) {
            track_coordinator_type(message);
        }
        break;
    case KAFKA_API_CREATE_TOPICS:
    case KAFKA_API_ALTER_CONFIGS:
    case KAFKA_API_INCREMENTAL_ALTER_CONFIGS:
    case KAFKA_API_ALTER_USER_SCRAM_CREDENTIALS:
        if (is_request) {
            track_secrets(message);
        }
        break;
    case KAFKA_API_ENVELOPE:
        if (is_request) {
            track_envelope(message);
        }
        break;
    default:
        break;
    }
}

/* Returns the first topic that a request names, or NULL. The topics of a Metadata request do not count. */
static const struct kafka_topic *first_topic(const struct kafka_decoded *request, const struct kafka_contents *contents)
{
    if (contents->item_count > 0) {
        return contents->items[0].partition->topic;
    }
    if (request->info.api_key == KAFKA_API_METADATA) {
        return NULL;
    }
    return kafka_topic_intern(request->history->model->topics, &contents->first_topic);
}

/* Stores a request's timeout (-1 if not captured), first topic and client details, and calls its API's trackers. */
static void track_request(const struct kafka_decoded *request)
{
    const struct kafka_contents *contents = kafka_contents(request);
    bool is_timeout_known = contents->timeout > 0 || contents->result == KAFKA_WALK_COMPLETE;

    request->exchange->timeout_ms = is_timeout_known ? contents->timeout : -1;
    request->exchange->topic = first_topic(request, contents);
    if (contents->rack.length > 0 && request->exchange->is_first_of_version) {
        request->sender->client->rack = kafka_model_intern(request->history->model, contents->rack);
    }
    if (contents->software.length > 0 && request->exchange->is_first_of_version) {
        request->sender->client->software = kafka_model_intern(request->history->model, contents->software);
        request->sender->client->version = kafka_model_intern(request->history->model, contents->software_version);
    }
    switch (request->info.api_key) {
    case KAFKA_API_PRODUCE:
        kafka_relays_track(request);
        kafka_track_produce_request(request);
        break;
    case KAFKA_API_FETCH:
        track_fetch_request(request);
        break;
    case KAFKA_API_SHARE_FETCH:
    case KAFKA_API_SHARE_ACKNOWLEDGE:
        track_fetch_request(request);
        kafka_share_track_request(request);
        break;
    case KAFKA_API_METADATA:
        /* Versions without the field always allow creation (KIP-4). */
        request->exchange->allows_auto_create =
            !contents->forbids_auto_create &&
            (contents->result == KAFKA_WALK_COMPLETE || request->info.body.version < 4);
        break;
    case KAFKA_API_OFFSET_COMMIT:
        kafka_topic_inference_track_commit(request);
        kafka_offsets_track_request(request);
        track_activity(request);
        break;
    case KAFKA_API_TXN_OFFSET_COMMIT:
        kafka_offsets_track_request(request);
        track_activity(request);
        track_transactions(request);
        break;
    case KAFKA_API_JOIN_GROUP:
        track_join_or_leave(request);
        kafka_rebalances_track(request);
        track_activity(request);
        break;
    case KAFKA_API_SYNC_GROUP:
    case KAFKA_API_HEARTBEAT:
        kafka_rebalances_track(request);
        track_activity(request);
        break;
    case KAFKA_API_STREAMS_GROUP_HEARTBEAT:
        kafka_assignments_track_topology(request);
        track_join_or_leave(request);
        kafka_rebalances_track(request);
        break;
    case KAFKA_API_LEAVE_GROUP:
    case KAFKA_API_CONSUMER_GROUP_HEARTBEAT:
    case KAFKA_API_SHARE_GROUP_HEARTBEAT:
        track_join_or_leave(request);
        kafka_rebalances_track(request);
        break;
    case KAFKA_API_INIT_PRODUCER_ID:
    case KAFKA_API_ADD_PARTITIONS_TO_TXN:
    case KAFKA_API_ADD_OFFSETS_TO_TXN:
    case KAFKA_API_END_TXN:
    case KAFKA_API_WRITE_TXN_MARKERS:
        track_transactions(request);
        break;
    case KAFKA_API_CREATE_TOPICS:
    case KAFKA_API_DELETE_TOPICS:
        kafka_auto_create_track_request(request);
        break;
    case KAFKA_API_LIST_OFFSETS:
        kafka_skips_track_lookup(request);
        break;
    default:
        break;
    }
}

/* Commits may go to a broker outside the capture before this one answers for the group, and after it has refused. */
static void track_coordinator(const struct kafka_decoded *response)
{
    const struct kafka_contents *contents = kafka_contents(response);
    struct kafka_group *group = response->sender->group;

    if (group == NULL || response->info.api_key == KAFKA_API_FIND_COORDINATOR ||
        response->info.api_key == KAFKA_API_ADD_OFFSETS_TO_TXN) {
        return;
    }
    if ((contents->item_count > 0 ? contents->items[0].error : contents->error) == KAFKA_ERROR_NOT_COORDINATOR) {
        group->coordinated.frame = 0;
    } else if (group->coordinated.frame == 0 && !contents->has_errors) {
        group->coordinated = response->info.at;
    }
}

/* Sets *wait if the broker may have waited for something before it responded. */
static void track_response(const struct kafka_decoded *response, struct kafka_wait *wait)
{
    struct kafka_transaction *transaction = get_transaction(response);

    KAFKA_FOR_EACH_ITEM (item, response) {
        if (item->log_start_offset > 0) {
            kafka_partition_set_log_start(response->history->model, item->partition, item->log_start_offset);
        }
    }
    switch (response->info.api_key) {
    case KAFKA_API_PRODUCE:
        kafka_relays_track_offsets(response);
        track_produce_response(response, wait);
        break;
    case KAFKA_API_FETCH:
        kafka_relays_track(response);
        kafka_track_fetch_response(response, wait);
        break;
    case KAFKA_API_SHARE_FETCH:
    case KAFKA_API_SHARE_ACKNOWLEDGE:
        track_share_response(response, wait);
        break;
    case KAFKA_API_FETCH_SNAPSHOT:
        track_snapshot(response);
        break;
    case KAFKA_API_METADATA:
        track_created_topics(response);
        break;
    case KAFKA_API_OFFSET_FETCH:
        kafka_offsets_track_fetch(response);
        kafka_skips_track_lookup(response);
        break;
    case KAFKA_API_OFFSET_COMMIT:
        kafka_offsets_track_commit(response, NULL);
        kafka_rebalances_track_answer(response);
        (void)kafka_members_track_activity(response);
        break;
    case KAFKA_API_HEARTBEAT:
        kafka_rebalances_track_answer(response);
        (void)kafka_members_track_activity(response);
        break;
    case KAFKA_API_JOIN_GROUP:
    case KAFKA_API_SYNC_GROUP:
        track_membership_response(response, wait);
        (void)kafka_members_track_activity(response);
        break;
    case KAFKA_API_LEAVE_GROUP:
    case KAFKA_API_CONSUMER_GROUP_HEARTBEAT:
    case KAFKA_API_SHARE_GROUP_HEARTBEAT:
    case KAFKA_API_STREAMS_GROUP_HEARTBEAT:
        track_membership_response(response, wait);
        break;
    case KAFKA_API_API_VERSIONS:
        track_versions(response);
        break;
    case KAFKA_API_ENVELOPE:
        track_envelope_response(response);
        break;
    default:
        break;
    }
    if (transaction != NULL) {
        track_transaction_response(response, transaction);
    }
    track_coordinator(response);
    kafka_metadata_track(response);
}

/* A throttled response is small: that to a Fetch has no records. */
#define MAX_DEFERRED_SIZE 16384

struct kafka_deferred_response {
    struct kafka_received_pdu received; /* its cursor points to `bytes` */
    uint8_t bytes[];
};

/* Keeps a copy of the latest response before a connection's first request, because inferring its API is expensive. */
static void defer_response(const struct kafka_received_pdu *received)
{
    struct kafka_connection *connection = received->connection;
    size_t size = MIN(received->bytes.captured, received->bytes.limit);

    wmem_free(connection->scope, g_steal_pointer(&connection->deferred));
    if (size <= MAX_DEFERRED_SIZE) {
        struct kafka_deferred_response *deferred = wmem_alloc(connection->scope, sizeof *deferred + size);
        memcpy(deferred->bytes, received->bytes.data, size);
        deferred->received = *received;
        deferred->received.bytes.data = deferred->bytes;
        deferred->received.bytes.captured = size;
        connection->deferred = deferred;
    }
}

/*
 * Reads the throttle time of a response whose request was not captured, trying each guessed API. It is uncertain if the
 * guesses disagree. A flexible version implies a broker that responds at once and then stops reading (KIP-219).
 */
static void assume_throttling(struct kafka_response_timing *response, const struct kafka_assumption *assumption,
                              const struct kafka_cursor *bytes)
{
    bool is_flexible = true;
    bool is_certain = true;

    for (size_t i = 0; assumption != NULL && i < MIN(assumption->count, KAFKA_MAX_GUESSES); i++) {
        const struct kafka_api *api = assumption->guesses[i].api;
        int16_t version = kafka_guess_min_version(&assumption->guesses[i]);
        int64_t time = kafka_throttle_time(api, version, bytes);
        is_certain &= i == 0 || time == response->throttle_time;
        is_flexible &= kafka_versions_has(api->response->flexible, version);
        response->throttle_time = MAX(response->throttle_time, time);
    }
    if (!is_certain) {
        response->throttling = KAFKA_THROTTLING_UNKNOWN;
    } else if (is_flexible) {
        response->throttling = KAFKA_THROTTLING_MUTES;
    }
}

/* Computes the response time breakdown. `api` is NULL for an unmatched response. */
static void track_times(struct kafka_history *history, const struct kafka_received_pdu *received,
                        const struct kafka_api *api, const struct kafka_wait *wait)
{
    struct kafka_connection *connection = received->connection;
    struct kafka_exchange *exchange = received->pdu->exchange;
    const struct kafka_cursor bytes = kafka_pdu_valid_bytes(received->pdu, &received->bytes);
    struct kafka_response_timing response = {
        .arrival = received->arrival,
        .throttle_time = api != NULL && exchange != NULL ? kafka_throttle_time(api, exchange->api_version, &bytes) : 0,
        .wait = *wait,
        .tcp = connection->tcp,
    };

    if (response.throttle_time > 0 && kafka_versions_has(api->response->flexible, exchange->api_version)) {
        /* Flexible versions (KIP-482) imply a broker newer than Kafka 2.0. */
        connection->throttling = KAFKA_THROTTLING_MUTES;
    }
    response.throttling = connection->throttling;
    if (exchange == NULL && connection->last_request == NULL) {
        defer_response(received);
    } else if (exchange == NULL && !kafka_tcp_is_copy(connection->tcp)) {
        assume_throttling(&response, kafka_infer_response(history, connection, received->pdu, &bytes), &bytes);
    }
    kafka_times_track_response(history->scope, exchange, &connection->last_response, &response);
}

/* Makes a body appear truncated if it is malformed or oversized, or if any of its values may be a misread secret. */
static void check_body(struct kafka_decoded *message, struct kafka_pdu *pdu)
{
    struct kafka_body *body = &message->info.body;
    const struct kafka_contents *contents = kafka_contents(message);

    if (contents->result == KAFKA_WALK_MALFORMED || contents->has_misplaced_tag) {
        pdu->is_invalid = true;
    }
    bool may_be_misread =
        message->info.is_request && contents->result == KAFKA_WALK_MALFORMED && message->exchange->has_unknown_secrets;
    bool is_unreadable = contents->has_failed || may_be_misread;
    if (!is_unreadable && contents->overflow == 0) {
        return;
    }
    /* A broker may echo the secrets anyway. */
    if (message->info.is_request && message->info.api_key != KAFKA_API_SASL_AUTHENTICATE) {
        track_secrets(message);
    }
    size_t end = is_unreadable ? kafka_failed_body_end(body) : contents->overflow;
    pdu->valid_size = (uint32_t)(end - message->info.start);
    message->is_malformed = contents->has_failed;
    body->cursor.captured = MIN(body->cursor.captured, end);
    message->cache->has_contents = false;
}

/* Records that the connection's cluster serves the topics and the group of a response. */
static void track_usage(const struct kafka_decoded *response)
{
    struct kafka_usage usage = {KAFKA_USE_READ, response->history->model, &response->connection->broker,
                                response->sender->client, NULL};
    int16_t api_key = response->info.api_key;
    bool is_commit = api_key == KAFKA_API_OFFSET_COMMIT || api_key == KAFKA_API_TXN_OFFSET_COMMIT;
    const struct kafka_topic *previous = NULL;

    if (response->sender->group != NULL) {
        bool is_served = response->sender->member != NULL || is_commit || api_key == KAFKA_API_JOIN_GROUP;
        usage.use = is_served ? KAFKA_USE_READ : KAFKA_USE_LEADERS;
        kafka_usage_add(&response->sender->group->usages, &usage);
    }
    if (api_key == KAFKA_API_METADATA) {
        usage.use = KAFKA_USE_LEADERS;
    } else if (api_key == KAFKA_API_PRODUCE) {
        usage.use = KAFKA_USE_WRITE;
    } else {
        usage.use = KAFKA_USE_READ;
    }
    KAFKA_FOR_EACH_ITEM (item, response) {
        bool has_state = is_commit || api_key == KAFKA_API_METADATA || item->has_records || item->offset >= 0;
        if (has_state && item->error == 0 && item->partition->topic != NULL && item->partition->topic != previous) {
            previous = item->partition->topic;
            kafka_usage_add(previous->usages, &usage);
        }
    }
}

/* Returns whether kafka_has_unknown_secrets() holds for a request, or for the one that it forwards. */
static bool has_unknown_secrets(const struct kafka_decoded *request, const struct kafka_cursor *bytes)
{
    const struct kafka_body *body = &request->info.body;

    if (body->message == NULL || kafka_contents(request)->result == KAFKA_WALK_MALFORMED) {
        return kafka_has_unknown_secrets(bytes);
    }
    if (request->info.api_key != KAFKA_API_ENVELOPE) {
        return false;
    }
    const struct kafka_cursor forwarded = kafka_forwarded_bytes(body);
    return kafka_has_unknown_secrets(&forwarded);
}

/* Keeps the bytes of a request whose secrets cannot be located, so that their echo can still be masked. */
static void track_unknown_secrets(const struct kafka_decoded *request, const struct kafka_cursor *bytes)
{
    size_t size = kafka_captured_remaining(bytes);
    bool is_complete = bytes->captured >= bytes->limit;

    request->exchange->has_unknown_secrets = has_unknown_secrets(request, bytes);
    if (request->exchange->has_unknown_secrets && is_complete && size <= KAFKA_MAX_INVALID_REQUEST) {
        const uint8_t *copy = wmem_memdup(request->history->scope, bytes->data + bytes->offset, size);
        ensure_state(request)->invalid_request = (struct kafka_name){copy, size};
    }
}

/* Returns whether the client ID of an invalid request is new on the connection, and a reading says that it is none. */
static bool has_disputed_client_id(const struct kafka_connection *connection, const struct kafka_cursor *bytes)
{
    struct kafka_cursor cursor = *bytes;
    struct kafka_request_header header;

    if (kafka_read_request_header(&cursor, &header) != KAFKA_OK || header.client_id_status != KAFKA_OK) {
        return false;
    }
    const struct kafka_name id = {cursor.data + header.client_id.offset, header.client_id.length};
    const struct kafka_identity *earlier = connection->identity;
    bool is_known = earlier != NULL && kafka_names_equal(&id, &earlier->names[KAFKA_IDENTITY_CLIENT_ID]);
    return id.length > 0 && !is_known && kafka_may_have_other_client_id(bytes);
}

static void track_sender(struct kafka_decoded *request, const struct kafka_cursor *bytes)
{
    struct kafka_connection *connection = request->connection;
    struct kafka_model *model = request->history->model;

    if (kafka_pdu_has_misread_client_id(request->pdu, bytes)) {
        request->exchange->identity = connection->identity != NULL ? connection->identity : request->sender;
    } else {
        kafka_connection_track_identity(connection, model, request->exchange, bytes);
    }
    request->sender = kafka_connection_sender(connection, model, request->exchange);
}

/* Tracks a request or a matched response of a known API. `bytes` are all of its captured bytes. */
static void track_message(struct kafka_decoded *message, struct kafka_pdu *pdu, const struct kafka_cursor *bytes,
                          struct kafka_wait *wait)
{
    struct kafka_history *history = message->history;
    struct kafka_connection *connection = message->connection;
    const struct kafka_message_info *info = &message->info;
    const struct kafka_message_info unchecked = *info;

    if (info->is_request) {
        track_unknown_secrets(message, bytes);
    }
    check_body(message, pdu);
    const struct kafka_cursor valid = kafka_pdu_valid_bytes(pdu, bytes);
    if (kafka_is_sasl_api(info->api_key)) {
        /* Track unknown versions too, because the following tokens belong to this attempt. */
        bool has_token = info->is_request && info->api_key == KAFKA_API_SASL_AUTHENTICATE;
        pdu->authentication =
            kafka_authentications_track(&connection->authentications, history->scope, has_token ? &unchecked : info);
    }
    if (info->is_request) {
        pdu->has_doubtful_client_id = kafka_connection_doubts_client_id(connection, bytes) ||
                                      (pdu->is_invalid && has_disputed_client_id(connection, bytes));
        track_sender(message, &valid);
    }
    kafka_connection_track_unreadable(connection);
    kafka_track_broker(message);
    message->info.cluster =
        kafka_cluster_id(kafka_usage_cluster(history->model, &connection->broker, message->sender->client));
    if (info->body.message != NULL) {
        track_context(message);
    }
    if (info->body.message != NULL && !kafka_tcp_is_copy(connection->tcp)) {
        if (kafka_topic_ids_api_has_names(history->model->topic_ids, info->api_key, info->is_request,
                                          message->exchange->api_version)) {
            kafka_metadata_track_names(message, &info->body);
        }
        if (info->is_request) {
            track_request(message);
        } else {
            track_response(message, wait);
            track_usage(message);
        }
    }
}

const struct kafka_decoded *kafka_track(struct kafka_history *history, wmem_allocator_t *pool,
                                        const struct kafka_received_pdu *received)
{
    struct kafka_connection *connection = received->connection;
    const struct kafka_arrival *arrival = &received->arrival;
    struct kafka_pdu *pdu = received->pdu;
    struct kafka_exchange *exchange = pdu->exchange; /* NULL for a request without a readable header */
    struct kafka_decoded *message = kafka_decoded_new(pool, history, &arrival->last);
    struct kafka_wait wait = {0};

    kafka_decoded_set_pdu(message, connection, pdu, &received->bytes, NULL);
    kafka_peer_update(history->model, &connection->broker, arrival->last.frame);
    pdu->is_invalid = kafka_has_invalid_header(message, &received->bytes);
    const struct kafka_api *api = kafka_api_find(message->info.api_key);
    if (api != NULL) {
        track_message(message, pdu, &received->bytes, &wait);
    } else if (pdu->kind == KAFKA_PDU_REQUEST && exchange != NULL) {
        track_sender(message, &received->bytes);
    } else if (pdu->kind == KAFKA_PDU_SASL_TOKEN) {
        const struct kafka_message_info token = {
            .at = arrival->last, .api_key = -1, .is_request = received->to_broker, .body.cursor = received->bytes};
        pdu->authentication = kafka_authentications_track(&connection->authentications, history->scope, &token);
    }
    if (pdu->kind == KAFKA_PDU_RESPONSE && exchange == NULL) {
        kafka_order_track_unmatched(connection, pdu, received->bytes);
    }
    kafka_violations_track(message, pdu, &received->bytes);
    if (!received->to_broker) {
        track_times(history, received, api, &wait);
    } else if (exchange != NULL) {
        if (connection->deferred != NULL &&
            connection->deferred->received.arrival.last.frame == connection->last_response.frame) {
            track_times(history, &connection->deferred->received, NULL, &wait);
        }
        wmem_free(connection->scope, g_steal_pointer(&connection->deferred));
        kafka_times_track_request(history->scope, exchange, &arrival->first);
        if (pdu->has_wrong_length) {
            kafka_times_forget_request_transfer(exchange);
        }
        kafka_order_find_response(history, connection, exchange);
    }
    return message;
}

void kafka_track_request_start(struct kafka_history *history, const struct kafka_request_start *start)
{
    if (history->request_starts == NULL) {
        history->request_starts = wmem_map_new(history->scope, kafka_direct_hash, g_direct_equal);
    }
    wmem_map_insert(history->request_starts, GUINT_TO_POINTER(start->at.frame), (void *)start);
}

const struct kafka_request_start *kafka_find_request_start(const struct kafka_history *history,
                                                           const struct kafka_frame_time *packet)
{
    const struct kafka_request_start *start =
        history->request_starts != NULL ? wmem_map_lookup(history->request_starts, GUINT_TO_POINTER(packet->frame))
                                        : NULL;

    /* The frame number of a packet that a read filter dropped is reused. */
    return start != NULL && !start->is_whole && nstime_cmp(&start->at.time, &packet->time) == 0 ? start : NULL;
}
