/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes first-pass state tracking in plugin/history, the queries on that state, the detectors and the redaction. The
 * input is a sequence of messages, each a struct spec followed by the bytes from which the body is generated.
 */
#include "message_generator.h"
#include "status_invariants.h"

#include "history/inference.h"
#include "history/authentications.h"
#include "history/cluster/auto_create.h"
#include "history/fetch/response.h"
#include "history/fetch/internal_topics.h"
#include "analyzer/findings/findings.h"
#include "payload/store/store.h"
#include "history/forwarded.h"
#include "history/group/groups.h"
#include "history/pairing/pending.h"
#include "history/track.h"
#include "containers/list.h"
#include "history/group/members.h"
#include "history/produce/acks.h"
#include "history/produce/request.h"
#include "history/produce/producers.h"
#include "history/produce/transaction_log.h"
#include "history/produce/transactions.h"
#include "history/slow_reason.h"
#include "history/secrets.h"
#include "history/exchange_state.h"
#include "model/topic_ids.h"
#include "model/topics.h"
#include "wire/record/record_set.h"
#include "wire/record/topic_records.h"
#include "history/group/offsets.h"
#include "model/partitions.h"
#include "model/progress.h"
#include "payload/store/registry.h"
#include "analyzer/redact/message.h"

#define CONNECTIONS  4
#define MAX_MESSAGES 64

/* Small enough that IDs repeat on a connection, but larger than the usual number of requests in flight. */
#define CORRELATION_IDS 16

enum flag {
    FLAG_CONNECTION = 0x03,
    FLAG_RESPONSE = 0x04,
    FLAG_RAW = 0x08,       /* copy the body from the input instead of generating it from the schema */
    FLAG_TRUNCATED = 0x10, /* the capture truncates the message */
    FLAG_SPLIT = 0x20,     /* the message starts in an earlier packet */
    FLAG_TOKEN = 0x40,     /* a raw SASL token instead of a Kafka message */
};

struct spec {
    uint8_t flags;
    uint8_t api;      /* selects the API; ignored if a response matches a request */
    uint8_t version;  /* selects the version; ignored if a response matches a request */
    uint8_t distance; /* selects the request of a response, counting back from the latest */
    uint8_t elapsed;  /* time since the previous message, as an exponent for advance_clock() */
    uint8_t missing;  /* bytes missing from the capture with FLAG_TRUNCATED */
    uint8_t size[2];  /* number of input bytes for the body, big-endian */
};

struct capture {
    wmem_allocator_t *scope;
    struct kafka_history *history;
    struct kafka_findings *findings;
    struct kafka_connection *connections[CONNECTIONS];
    int32_t request_count[CONNECTIONS];
    nstime_t now;
    uint32_t count;
    struct kafka_received_pdu messages[MAX_MESSAGES]; /* each message owns its bytes.data */
};

/* Context for querying the tracked state of one message. */
struct query {
    const struct kafka_history *history;
    const struct kafka_received_pdu *message;
    const struct kafka_exchange *exchange;
    int64_t high_watermark;
    const struct kafka_record_topic *topic; /* internal topic of the current record set, or NULL */
    int32_t partition;
};

static void touch_text(const char *text)
{
    fuzz_sink = text != NULL ? (unsigned)strlen(text) : 0;
}

static void touch_bytes(const uint8_t *bytes, size_t length)
{
    touch_span(bytes, &(struct kafka_span){.length = length}, length);
}

static void on_record(void *context, const struct kafka_data_record *record)
{
    const uint8_t *data = record->data;
    const struct query *query = context;
    const struct kafka_logged_record logged = {query->topic, query->partition, record->offset,
                                               data,         &record->key,     &record->value};
    int32_t before;

    if (kafka_internal_find_previous(query->history->internal, &logged, &before) != NULL) {
        fuzz_sink = (unsigned)before;
    }
}

/* Queries the internal topic state and the fetch lag of a record set. */
static void query_records(struct query *query, const struct kafka_partition_ref *partition_ref,
                          const struct kafka_leaf *leaf)
{
    const struct kafka_cursor records = kafka_enter_span(&query->message->bytes, &leaf->value);
    size_t budget = KAFKA_FIND_MAX_BYTES;

    query->topic = kafka_internal_topic_find(query->history->model->topic_ids, &partition_ref->topic);
    query->partition = partition_ref->partition;
    if (query->topic != NULL) {
        kafka_find_records(&records, &budget, on_record, query);
    }
    if (query->exchange != NULL) {
        fuzz_sink =
            (unsigned)kafka_fetch_lag_find(query->exchange->state, records, leaf->offset, query->high_watermark).lag;
    }
}

/* Queries the state of a partition that the message refers to. */
static void query_partition(const struct query *query, const struct kafka_partition_ref *partition_ref)
{
    const struct kafka_history *history = query->history;
    const struct kafka_exchange *exchange = query->exchange;

    touch_text(kafka_topic_ids_text(history->model->topic_ids, history->scope, &partition_ref->topic));
    if (partition_ref->topic.is_id) {
        const struct kafka_topic_name *other = kafka_topic_ids_find_conflict(
            history->model->topic_ids, partition_ref->topic.bytes, "orders", strlen("orders"));
        REQUIRE(other == NULL || strcmp(other->name, "orders") != 0);
    }
    if (exchange == NULL) {
        return;
    }
    const struct kafka_partition *partition = kafka_partition_intern(history->model->topics, partition_ref);
    const struct kafka_ack *ack = kafka_acks_find(exchange->acks, partition);
    REQUIRE(ack == NULL || ((ack->error == 0 || ack->base_offset == -1) && ack->partition == partition));
    REQUIRE(kafka_sent_offsets(exchange->sent, partition) >= 0);
    if (exchange->state != NULL && exchange->state->fetch.session != NULL) {
        uint32_t since = kafka_session_find_added_frame(history->sessions, exchange->state->fetch.session, partition);
        REQUIRE(since <= exchange->request_frame);
    }
}

static void on_leaf(void *context, const struct kafka_partition_ref *partition_ref, const struct kafka_leaf *leaf)
{
    struct query *query = context;
    const struct kafka_history *history = query->history;

    if (leaf->field->path == KAFKA_PATH_FetchResponse_Responses_Partitions_HighWatermark) {
        query->high_watermark = leaf->integer;
    } else if (leaf->field->meaning == KAFKA_MEANING_PRODUCER_ID) {
        const struct kafka_transaction_history *known =
            kafka_transactions_find(history->transactions, leaf->integer, NULL);
        touch_text(known != NULL ? known->id : NULL);
        fuzz_sink = (unsigned)kafka_producers_find_broker(history->producers, leaf->integer);
    } else if (leaf->field->meaning == KAFKA_MEANING_PARTITION && partition_ref->topic.bytes != NULL) {
        query_partition(query, partition_ref);
    } else if (leaf->field->type == KAFKA_TYPE_RECORDS) {
        query_records(query, partition_ref, leaf);
    }
}

static void query_session(const struct kafka_history *history, const struct kafka_session_snapshot *use)
{
    static const uint32_t limits[] = {UINT32_MAX, 1};

    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        const struct kafka_session_partitions *list = kafka_session_list(history->sessions, use, limits[i]);
        uint32_t at = 0;
        REQUIRE(list->count == (use->partition_count < limits[i] ? use->partition_count : limits[i]));
        for (uint32_t topic = 0; topic < list->topic_count; topic++) {
            REQUIRE(list->topics[topic].end > at && list->topics[topic].end <= list->count);
            for (; at < list->topics[topic].end; at++) {
                REQUIRE(kafka_session_find_added_frame(history->sessions, use,
                                                       kafka_partition_get(history->model->topics,
                                                                           list->topics[topic].topic,
                                                                           list->partitions[at])) != 0);
            }
        }
        REQUIRE(at == list->count);
    }
}

static void query_transaction(const struct kafka_transaction *transaction)
{
    touch_text(transaction->history->id);
    REQUIRE(transaction->end_frame == 0 || transaction->end_frame >= transaction->first_frame);
    REQUIRE(transaction->complete_frame == 0 || transaction->complete_frame >= transaction->end_frame);
    REQUIRE(kafka_transaction_has_ended(transaction) == (transaction->end_frame != 0));
    REQUIRE(kafka_transaction_is_complete(transaction) == (transaction->complete_frame != 0));
}

/* Checks that every list item can be looked up by its first member, a size_t offset. */
static void query_list(wmem_array_t *list, size_t item_size)
{
    for (uint32_t i = 0; i < kafka_list_count(list); i++) {
        const size_t *item = wmem_array_index(list, i);
        REQUIRE(kafka_list_find(list, *item, item_size) == item);
    }
}

static void query_identity(const struct kafka_identity *identity)
{
    for (unsigned kind = 0; identity != NULL && kind < KAFKA_IDENTITY_KINDS; kind++) {
        touch_bytes(identity->names[kind].bytes, identity->names[kind].length);
    }
}

static void query_state(const struct query *query, const struct kafka_exchange_state *state)
{
    if (state->fetch.session != NULL) {
        query_session(query->history, state->fetch.session);
    }
    query_list(state->positions, sizeof(struct kafka_fetch_position));
    query_list(state->anomalies, sizeof(struct kafka_batch_anomaly));
    query_list(state->markers, sizeof(struct kafka_transaction_marker));
    for (uint32_t i = 0; i < kafka_list_count(state->markers); i++) {
        query_transaction(((struct kafka_transaction_marker *)wmem_array_index(state->markers, i))->transaction);
    }
    for (uint32_t i = 0; i < kafka_list_count(state->transactions.all); i++) {
        query_transaction(*(struct kafka_transaction **)wmem_array_index(state->transactions.all, i));
    }
    REQUIRE(state->transactions.fenced_frame <= query->exchange->request_frame);
    if (state->session_timeout != NULL) {
        REQUIRE(state->session_timeout->last_frame <= query->exchange->request_frame &&
                state->session_timeout->idle_ms > state->session_timeout->timeout_ms);
    }
    for (uint32_t i = 0; i < kafka_list_count(state->created); i++) {
        const struct kafka_created_topic *created = wmem_array_index(state->created, i);
        touch_bytes(created->topic->ref.bytes, created->topic->ref.length);
    }
    for (uint32_t i = 0; i < kafka_list_count(state->commits); i++) {
        const struct kafka_group_offset *commit = wmem_array_index(state->commits, i);
        const struct kafka_log_offset lag =
            kafka_partition_lag(commit->partition, commit->offset, query->exchange->request_frame);
        REQUIRE(lag.offset >= 0 && lag.frame <= query->exchange->request_frame);
        if (commit->group != NULL) {
            const struct kafka_member *owner =
                kafka_group_progress(query->history->model, commit->group, commit->partition).owner;
            REQUIRE(owner == NULL || owner->group == commit->group);
        }
    }
    for (size_t i = 0; state->secrets != NULL && i < state->secrets->count; i++) {
        touch_bytes(state->secrets->all[i].bytes, state->secrets->all[i].length);
    }
    if (state->group != NULL) {
        touch_text(state->group->group_id);
        touch_text(state->group->group->type);
        touch_text(state->group->group->name);
    }
    if (state->forwarded != NULL) {
        query_identity(state->forwarded->identity);
    }
}

/* Queries the membership changes that could explain an error returned to the requesting member. */
static void query_members(const struct query *query, const struct kafka_identity *identity)
{
    if (identity->group == NULL) {
        return;
    }

    const struct kafka_member_ref ref = {
        .group = identity->group,
        .member = &identity->names[KAFKA_IDENTITY_MEMBER_ID],
        .connection = query->message->connection,
        .frame = query->message->arrival.last.frame,
    };
    const struct kafka_member_event *explanations[] = {
        kafka_members_find_leave(&ref),
        kafka_members_find_fencing_join(&ref),
        kafka_members_find_rebalance_cause(&ref),
        kafka_members_find_other_join(&ref),
    };

    for (size_t i = 0; i < sizeof explanations / sizeof *explanations; i++) {
        if (explanations[i] != NULL) {
            REQUIRE(explanations[i]->at.frame < ref.frame);
            touch_text(explanations[i]->member);
            touch_text(explanations[i]->instance);
            touch_text(explanations[i]->reason);
            touch_text(explanations[i]->protocols);
        }
    }
}

/* The components of a response time must not exceed the total. */
static void query_times(const struct query *query)
{
    const struct kafka_times times = kafka_times_get(query->exchange);
    const struct kafka_frame_time *now = &query->message->arrival.last;
    nstime_t elapsed;

    nstime_delta(&elapsed, &now->time, &query->exchange->request_time);
    REQUIRE(times.queued >= 0 && times.throttled >= 0 && times.waiting >= 0 && times.unknown >= 0 &&
            times.network >= 0 && times.transfer >= 0 && times.zero_window >= 0 && times.zero_window <= times.transfer);
    REQUIRE(kafka_times_processing(&times, &elapsed) >= 0);
    REQUIRE(kafka_times_busy(&times, &elapsed) >= 0);
    touch_text(kafka_times_reason(query->history->scope, &times, &elapsed, now->frame));
}

static void query_exchange(const struct query *query)
{
    const struct kafka_exchange *exchange = query->exchange;
    const struct kafka_identity *identity = exchange->identity;

    REQUIRE(exchange->response_frame == 0 || exchange->response_frame >= exchange->request_frame);
    query_identity(identity);
    if (exchange->state != NULL) {
        query_state(query, exchange->state);
    }
    if (!query->message->to_broker) {
        query_times(query);
        if (identity != NULL && identity->names[KAFKA_IDENTITY_GROUP_ID].length > 0) {
            query_members(query, identity);
        }
    }
}

/* Queries the authentication that the message belongs to. */
static void query_authentication(const struct kafka_received_pdu *message)
{
    const struct kafka_authentication *found =
        kafka_authentications_find(message->connection->authentications, message->pdu->authentication);

    REQUIRE((found != NULL) == (message->pdu->authentication != 0));
    if (found != NULL) {
        touch_text(found->mechanism);
        touch_bytes(found->user.bytes, found->user.length);
        touch_bytes(found->nonce.bytes, found->nonce.length);
        touch_bytes(found->secret, found->secret_length);
    }
}

/* Runs every query that the dissector uses to show a message. */
static void query_message(struct kafka_history *history, const struct kafka_received_pdu *message, bool is_later_pass)
{
    struct kafka_exchange *exchange = message->pdu->exchange;
    struct query query = {.history = history, .message = message, .exchange = exchange, .high_watermark = -1};
    const struct kafka_api *api = exchange != NULL ? kafka_api_find(exchange->api_key) : NULL;
    struct kafka_body body;

    query_authentication(message);
    fuzz_sink = (unsigned)kafka_broker_of(history->model, &message->connection->broker).node.id;
    if (exchange != NULL) {
        query_exchange(&query);
    } else if (message->pdu->kind == KAFKA_PDU_RESPONSE) {
        const struct kafka_assumption *assumption =
            kafka_infer_response(history, message->connection, message->pdu, &message->bytes);
        REQUIRE(assumption == NULL || assumption->count > 0);
    }
    if (api != NULL &&
        (message->to_broker ? kafka_find_request_body(&message->bytes, &body)
                            : kafka_find_response_body(&message->bytes, api, exchange->api_version, &body))) {
        (void)kafka_walk_partitions(&body, on_leaf, &query);
        struct kafka_decoded *decoded = kafka_decoded_new(history->scope, history, &message->arrival.last);
        decoded->has_outcome = is_later_pass;
        kafka_decoded_set_pdu(decoded, message->connection, message->pdu, &message->bytes, NULL);
        check_sets(kafka_record_sets(decoded), query.topic);
    }
}

/* Matches requests and responses the way stream/framing.c does. */
static struct kafka_exchange *pair(const struct kafka_received_pdu *message, bool is_split)
{
    struct kafka_connection *connection = message->connection;
    const struct kafka_frame_time *now = &message->arrival.last;
    struct kafka_cursor at = message->bytes;

    if (message->to_broker) {
        struct kafka_cursor prefix = at;
        prefix.captured = is_split ? at.offset + (at.captured - at.offset) / 2 : at.captured;
        const struct kafka_frame_time start = {now->frame - 1, message->arrival.first};
        struct kafka_exchange *exchange = kafka_connection_add_request(connection, is_split ? &start : now, &prefix);
        if (is_split && exchange != NULL) {
            kafka_connection_complete_request(connection, exchange, now, &at);
        }
        return exchange;
    }
    if (is_split) {
        const struct kafka_frame_time start = {now->frame - 1, message->arrival.first};
        kafka_pending_begin_response(connection, &start, 0, &at);
    }
    return kafka_pending_match_response(connection, now->frame, 0, &at);
}

/* Appends a length placeholder and the request or response header for the given API version. */
static void put_header(struct generator *generator, const struct kafka_api *api, int16_t version, bool to_broker,
                       int32_t correlation_id)
{
    static const char client[] = {0, 6, 'c', 'l', 'i', 'e', 'n', 't'};
    uint8_t header =
        to_broker ? kafka_request_header_version(api, version) : kafka_response_header_version(api, version);

    put_number(generator, 0, KAFKA_LENGTH_SIZE);
    if (to_broker) {
        put_number(generator, api->key, 2);
        put_number(generator, version, 2);
    }
    put_number(generator, correlation_id, 4);
    if (to_broker && header > 0) {
        put_bytes(generator, client, sizeof client);
    }
    if (header == (to_broker ? 2 : 1)) {
        put_number(generator, 0, 1);
    }
}

/* Generates the PDU that `spec` describes. */
static void generate_pdu(struct generator *generator, struct capture *capture, const struct spec *spec)
{
    bool to_broker = (spec->flags & FLAG_RESPONSE) == 0;
    unsigned connection_index = spec->flags & FLAG_CONNECTION;
    int32_t number = to_broker ? ++capture->request_count[connection_index]
                               : capture->request_count[connection_index] - spec->distance;
    int32_t correlation_id = number & (CORRELATION_IDS - 1);
    const struct kafka_api *api = &kafka_apis[spec->api % kafka_api_count];
    struct kafka_versions versions = api->request->versions;
    int16_t version = (int16_t)(versions.first + spec->version % (versions.last - versions.first + 1));
    const struct kafka_exchange *request =
        to_broker ? NULL : kafka_connection_peek(capture->connections[connection_index], correlation_id);

    if (request != NULL) {
        api = &kafka_apis[request->api_key];
        version = request->api_version;
    }
    if ((spec->flags & FLAG_TOKEN) != 0) {
        put_number(generator, 0, KAFKA_LENGTH_SIZE);
    } else {
        put_header(generator, api, version, to_broker, correlation_id);
    }
    if ((spec->flags & (FLAG_RAW | FLAG_TOKEN)) != 0) {
        put_bytes(generator, generator->choices, generator->remaining);
    } else {
        generate_message(generator, to_broker ? api->request : api->response, version);
    }
}

/* Returns a cursor over an exactly sized copy of the captured bytes. The caller frees its data. */
static struct kafka_cursor copy_captured(const struct kafka_cursor *bytes)
{
    uint8_t *copy = malloc(bytes->captured);
    struct kafka_cursor copied = *bytes;

    REQUIRE(copy != NULL);
    memcpy(copy, bytes->data, bytes->captured);
    copied.data = copy;
    return copied;
}

static void advance_clock(nstime_t *now, uint8_t exponent)
{
    if (exponent < 30) {
        nstime_t delta = {.nsecs = 1 << exponent};
        nstime_add(now, &delta);
    } else if (now->secs < INT64_MAX / 2) {
        now->secs += INT64_C(1) << (exponent - 30) % 62;
    }
}

static void track_and_detect(const struct capture *capture, const struct kafka_received_pdu *message)
{
    const struct kafka_findings_packet packet = {
        .pool = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE),
        .at = message->arrival.last,
        .options = {.max_decompressed_batch = 1 << 16, .max_decompressed_packet = 1 << 18},
        .max_items = 1000,
    };

    const struct kafka_decoded *decoded = kafka_track(capture->history, packet.pool, message);
    kafka_registry_track(decoded);
    kafka_findings_track(capture->findings, &packet, decoded);
    wmem_destroy_allocator(packet.pool);
}

/* Checks the findings so far and returns their number. */
static unsigned check_findings(const struct capture *capture)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    (void)kafka_findings_timeline(capture->findings, scope, (struct kafka_findings_request){0});
    wmem_array_t *findings =
        kafka_findings_report(capture->findings, scope, (struct kafka_findings_request){0}).findings;
    unsigned count = wmem_array_get_count(findings);

    for (unsigned i = 0; i < count; i++) {
        const struct kafka_finding *finding = kafka_finding_at(findings, i);
        touch_text(finding->title);
        touch_text(finding->observed);
        touch_text(finding->cause);
        touch_text(finding->topic);
        touch_text(finding->group);
        touch_text(finding->client_id);
        REQUIRE(finding->evidence.count > 0 && finding->evidence.count <= KAFKA_EVIDENCE_FRAMES);
    }
    wmem_destroy_allocator(scope);
    return count;
}

static void redact(const struct capture *capture, const struct kafka_received_pdu *received)
{
    const struct kafka_unredacted message = {
        .history = capture->history,
        .connection = received->connection,
        .pdu = received->pdu,
        .assumption = kafka_infer_response(capture->history, received->connection, received->pdu, &received->bytes),
        .bytes = received->bytes,
        .to_broker = received->to_broker,
    };
    uint8_t *out = g_malloc(message.bytes.captured);
    struct kafka_redactor redactor;

    g_random_set_seed(1); /* The redactor has a random key, but an input must always take the same path. */
    kafka_redactor_init(&redactor,
                        &(struct kafka_options){.max_decompressed_batch = 1 << 16, .max_decompressed_packet = 1 << 18});
    fuzz_sink = (unsigned)kafka_redact_message(&redactor, &message, out, NULL);
    kafka_redactor_clear(&redactor);
    g_free(out);
}

/* Runs the first pass over a message, then frees its bytes to catch tracked state that still points into them. */
static void track(struct capture *capture, const struct spec *spec, const struct generator *generator)
{
    struct kafka_received_pdu *message = &capture->messages[capture->count++];
    size_t missing = (spec->flags & FLAG_TRUNCATED) != 0 ? spec->missing : 0;
    size_t captured = generator->size - KAFKA_LENGTH_SIZE > missing ? generator->size - missing : KAFKA_LENGTH_SIZE;
    const struct kafka_cursor bytes = {generator->bytes, KAFKA_LENGTH_SIZE, generator->size, captured};
    bool is_split = (spec->flags & FLAG_SPLIT) != 0;
    nstime_t before = capture->now;

    advance_clock(&capture->now, spec->elapsed);
    message->connection = capture->connections[spec->flags & FLAG_CONNECTION];
    message->to_broker = (spec->flags & FLAG_RESPONSE) == 0;
    message->arrival = (struct kafka_arrival){.first = is_split ? before : capture->now,
                                              .last = {.frame = 2 * capture->count, .time = capture->now}};
    message->bytes = copy_captured(&bytes);
    enum kafka_pdu_kind kind = message->to_broker ? KAFKA_PDU_REQUEST : KAFKA_PDU_RESPONSE;
    struct kafka_exchange *exchange = NULL;
    if ((spec->flags & FLAG_TOKEN) != 0) {
        kind = KAFKA_PDU_SASL_TOKEN;
    } else {
        exchange = pair(message, is_split);
    }
    message->pdu = kafka_pdu_store(message->connection, message->arrival.last.frame, kind, 0);
    message->pdu->exchange = exchange;
    track_and_detect(capture, message);
    query_message(capture->history, message, false);
    redact(capture, message);
    free((void *)message->bytes.data);
    message->bytes = copy_captured(&bytes);
}

/* A connection awaits a response if and only if some correlation ID is in flight. */
static void check_in_flight(const struct kafka_connection *connection)
{
    bool any_in_flight = false;

    for (int32_t id = 0; id < CORRELATION_IDS; id++) {
        any_in_flight = any_in_flight || kafka_connection_peek(connection, id) != NULL;
    }
    REQUIRE(kafka_connection_awaits_response(connection) == any_in_flight);
}

/* Checks that a later pass finds every PDU, and repeats the queries. */
static void run_second_pass(const struct capture *capture)
{
    for (uint32_t i = 0; i < capture->count; i++) {
        const struct kafka_received_pdu *message = &capture->messages[i];
        uint32_t found = kafka_connection_find_pdu(message->connection, message->arrival.last.frame, 0, NULL);
        REQUIRE(found != KAFKA_NO_PDU && kafka_connection_pdu(message->connection, found) == message->pdu);
        query_message(capture->history, message, true);
    }
}

static void open_capture(struct capture *capture)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);

    *capture = (struct capture){.scope = scope, .history = kafka_history_new(scope)};
    capture->history->schemas = kafka_store_new("", &(struct kafka_options){.max_payload_work = 16});
    capture->history->budget = &capture->history->schemas->budget;
    capture->findings = kafka_findings_new(capture->history);
    for (unsigned i = 0; i < CONNECTIONS; i++) {
        capture->connections[i] = kafka_connection_new(scope);
        capture->connections[i]->broker.endpoint =
            (struct kafka_endpoint){.address = {10, 0, 0, (uint8_t)(i + 1)}, .length = 4, .port = 1};
    }
}

static void close_capture(struct capture *capture)
{
    for (uint32_t i = 0; i < capture->count; i++) {
        free((void *)capture->messages[i].bytes.data);
    }
    kafka_store_free(capture->history->schemas);
    wmem_destroy_allocator(capture->scope);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct capture capture;
    static struct generator generator;
    struct spec spec;

    open_capture(&capture);
    while (size >= sizeof spec && capture.count < MAX_MESSAGES) {
        memcpy(&spec, data, sizeof spec);
        data += sizeof spec;
        size -= sizeof spec;
        generator.choices = data;
        generator.remaining = kafka_load16(spec.size) < size ? kafka_load16(spec.size) : size;
        data += generator.remaining;
        size -= generator.remaining;
        generator.size = 0;
        generate_pdu(&generator, &capture, &spec);
        track(&capture, &spec, &generator);
    }
    for (unsigned i = 0; i < CONNECTIONS; i++) {
        check_in_flight(capture.connections[i]);
    }
    unsigned finding_count = check_findings(&capture);
    run_second_pass(&capture);
    REQUIRE(check_findings(&capture) == finding_count);
    /* Carry the topic IDs over, as when another capture of the same cluster is opened. */
    kafka_topic_ids_save(capture.history->model->topic_ids, capture.history->model->topic_ids);
    kafka_topic_ids_restore(capture.history->model->topic_ids, capture.history->model->topic_ids);
    close_capture(&capture);
    return 0;
}
