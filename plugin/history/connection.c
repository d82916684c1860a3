/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/connection.h"

#include "net/close.h"
#include "wire/header.h"
#include "wire/secret.h"
#include "history/authentications.h"
#include "net/copies.h"
#include "containers/list.h"
#include "model/clients.h"
#include "model/groups.h"
#include "net/track/drops.h"

/* Fewer missing bytes than these may be just a FIN or a TLS alert. */
#define MIN_LOST_RESPONSE     8
#define MIN_LOST_TLS_RESPONSE 45

/* In PDUs of one connection, between a message and its copy. */
#define MAX_COPY_DISTANCE 256U

struct kafka_connection *kafka_connection_new(wmem_allocator_t *scope)
{
    struct kafka_connection *connection = wmem_new0(scope, struct kafka_connection);

    connection->scope = scope;
    connection->is_intact = true;
    return connection;
}

void kafka_connection_mark_untried(struct kafka_connection *connection, uint32_t frame)
{
    if (connection->untried_total != NULL && !kafka_connection_is_untried(connection, frame)) {
        (*connection->untried_total)++;
    }
    kafka_ranges_add(&connection->untried_frames, connection->scope,
                     (struct kafka_tcp_span){frame, (int64_t)frame + 1});
}

bool kafka_connection_end_trials(struct kafka_connection *connection, uint32_t frame)
{
    kafka_trials_settle(&connection->trials);
    if (connection->trials.has_refused) {
        kafka_connection_mark_untried(connection, frame);
    }
    return !connection->trials.has_refused;
}

void kafka_connection_update_endpoints(struct kafka_connection *connection)
{
    const struct kafka_tcp *tcp = connection->tcp;
    const struct kafka_tcp_flow *client = kafka_tcp_original(tcp->client);
    const struct kafka_tcp_flow *server = kafka_tcp_peer(client);

    /* Wireshark 4.6 supplies no addresses inside an HTTP tunnel. */
    if (tcp->is_redirected || tcp->has_copy || kafka_tcp_is_copy(tcp) || connection->client_endpoint.length == 0) {
        connection->client_endpoint = client->sender;
        connection->broker.endpoint = server->sender;
    }
    /* The server's first segments show a translation or a restart. */
    if (server != connection->broker.flow || server->segments <= 2) {
        connection->broker.flow = server;
        connection->broker.generation = 0;
    }
}

struct kafka_broker_peer kafka_peer_of(const struct kafka_tcp_flow *server)
{
    const struct kafka_connection *connection = server->tcp->connection;

    return connection != NULL ? connection->broker
                              : (struct kafka_broker_peer){.endpoint = server->sender, .flow = server};
}

struct kafka_connection *kafka_connection_original(struct kafka_connection *connection)
{
    struct kafka_connection *original =
        connection->tcp != NULL ? kafka_tcp_original(connection->tcp->client)->tcp->connection : NULL;

    return original != NULL && kafka_tcp_is_copy(connection->tcp) ? original : connection;
}

/* Returns the acks of a request, or 1 if it has none or they were not captured. `cursor` follows the header. */
static int16_t read_acks(const struct kafka_cursor *cursor, const struct kafka_request_header *header)
{
    struct kafka_cursor body = *cursor;
    bool is_produce = header->api_key == KAFKA_API_PRODUCE && kafka_skip_request_tags(&body, header);

    return (int16_t)(is_produce ? kafka_produce_acks(&body, header->known_version) : 1);
}

/* Sets whether and when the broker responds to a request. */
static void set_acks(struct kafka_exchange *exchange, int16_t acks)
{
    exchange->expects_response = acks != 0;
    exchange->awaits_followers = acks < 0;
}

/* No released API has a version that exceeds the mask. */
#define VERSION_MASK_BITS 32

/* Returns true for the connection's first request with this API and version. */
static bool track_version(struct kafka_connection *connection, const struct kafka_request_header *header,
                          uint32_t frame)
{
    if (header->api == NULL || header->api_version < 0 || header->api_version >= VERSION_MASK_BITS) {
        return false;
    }
    if (connection->versions == NULL) {
        connection->versions = wmem_alloc0_array(connection->scope, struct kafka_seen_versions *, kafka_api_count);
    }
    struct kafka_seen_versions **last = &connection->versions[header->api_key];
    uint32_t versions = (*last != NULL ? (*last)->versions : 0) | 1U << header->api_version;
    if (*last != NULL && versions == (*last)->versions) {
        return false;
    }
    struct kafka_seen_versions *seen = wmem_new(connection->scope, struct kafka_seen_versions);
    *seen = (struct kafka_seen_versions){.previous = *last, .frame = frame, .versions = versions};
    *last = seen;
    return true;
}

uint32_t kafka_connection_versions(const struct kafka_connection *connection, int16_t api_key, uint32_t frame)
{
    const struct kafka_seen_versions *seen =
        connection->versions != NULL && kafka_api_find(api_key) != NULL ? connection->versions[api_key] : NULL;

    while (seen != NULL && seen->frame >= frame) {
        seen = seen->previous;
    }
    return seen != NULL ? seen->versions : 0;
}

static bool is_unexpected_client_id(const struct kafka_connection *connection, int16_t api_key,
                                    const struct kafka_name *id)
{
    /* There is nothing to compare with. Only in SaslAuthenticate does a secret that is text follow the header. */
    if (connection->identity == NULL) {
        return api_key == KAFKA_API_SASL_AUTHENTICATE;
    }
    return !kafka_names_equal(id, &connection->identity->names[KAFKA_IDENTITY_CLIENT_ID]);
}

bool kafka_connection_doubts_client_id(const struct kafka_connection *connection, const struct kafka_cursor *request)
{
    struct kafka_cursor rest = *request;
    struct kafka_request_header header;

    if (kafka_read_request_header(&rest, &header) != KAFKA_OK || !kafka_api_has_secrets(header.api_key)) {
        return false;
    }
    if (header.client_id_status != KAFKA_OK || header.client_id.length == 0) {
        return false;
    }
    const struct kafka_name id = {request->data + header.client_id.offset, header.client_id.length};
    if (!is_unexpected_client_id(connection, header.api_key, &id)) {
        return false;
    }
    return request->captured < request->limit || kafka_has_unknown_secrets(request);
}

void kafka_connection_track_identity(struct kafka_connection *connection, struct kafka_model *model,
                                     struct kafka_exchange *exchange, const struct kafka_cursor *cursor)
{
    struct kafka_cursor rest = *cursor;
    struct kafka_request_header header;

    if (kafka_read_request_header(&rest, &header) != KAFKA_OK) {
        return;
    }
    struct kafka_identity *identity = kafka_identity_track(&connection->identity, connection->scope, &header, &rest,
                                                           kafka_authentications_user(connection->authentications));
    if (identity->client == NULL) {
        kafka_model_identify(model, identity, &connection->client_endpoint);
    }
    exchange->identity = identity;
}

const struct kafka_identity *kafka_connection_sender(struct kafka_connection *connection, struct kafka_model *model,
                                                     const struct kafka_exchange *exchange)
{
    if (exchange != NULL && exchange->identity != NULL) {
        return exchange->identity;
    }
    if (connection->anonymous == NULL) {
        connection->anonymous = wmem_new0(connection->scope, struct kafka_identity);
        kafka_model_identify(model, connection->anonymous, &connection->client_endpoint);
    }
    return connection->anonymous;
}

uint32_t kafka_connection_last_responded(const struct kafka_connection *connection)
{
    uint32_t last = MAX(connection->last_answered, connection->last_responded);

    if (connection->tcp == NULL || last >= connection->request_count) {
        return last;
    }
    const struct kafka_tcp_flow *broker = kafka_tcp_peer(connection->tcp->client);
    bool is_tls = connection->tcp->is_decrypted;
    int64_t start = MAX(connection->response_floor, is_tls ? 0 : broker->decoding.awaited.end);
    int64_t since_gap = broker->sent.end - kafka_ranges_next_gap(&broker->captured, start);
    return last + (since_gap >= (is_tls ? MIN_LOST_TLS_RESPONSE : MIN_LOST_RESPONSE));
}

bool kafka_may_lack_messages(const struct kafka_connection *connection, bool to_broker)
{
    if (connection->tcp == NULL) {
        return true;
    }
    const struct kafka_tcp_flow *client = connection->tcp->client;
    const struct kafka_tcp_flow *sender = to_broker ? client : kafka_tcp_peer(client);
    return sender->last.frame == 0 || !kafka_tcp_is_complete(sender);
}

bool kafka_may_lack_request(const struct kafka_connection *connection, const struct kafka_pdu *response)
{
    bool may_predate_capture = connection->paired_frame == 0 || response->frame < connection->paired_frame;

    return may_predate_capture || kafka_may_lack_messages(connection, true);
}

bool kafka_has_known_version(const struct kafka_exchange *exchange)
{
    const struct kafka_api *api = exchange != NULL ? kafka_api_find(exchange->api_key) : NULL;

    return api != NULL && kafka_versions_has(api->request->versions, exchange->api_version);
}

/* Puts a request in flight, and removes those with the same ID whose responses are missing (pairing/pending.h). */
static void add_in_flight(struct kafka_connection *connection, struct kafka_exchange *request)
{
    struct kafka_exchange *head = kafka_connection_peek(connection, request->correlation_id);
    const struct kafka_exchange *previous = request->earlier;
    /* In a capture that starts late, an ID may also repeat that of a request before the start. */
    bool has_restarted =
        connection->lacks_handshake && previous != NULL && previous->correlation_id > request->correlation_id;
    bool repeats_previous = previous != NULL && previous->correlation_id == request->correlation_id;

    connection->repeats_ids |= head != NULL || repeats_previous || has_restarted;
    while (head != NULL && head->number <= connection->last_lost) {
        kafka_in_flight_remove(&connection->in_flight, head);
        head = kafka_connection_peek(connection, request->correlation_id);
    }
    kafka_in_flight_add(&connection->in_flight, connection->scope, request);
}

struct kafka_exchange *kafka_connection_add_request(struct kafka_connection *connection,
                                                    const struct kafka_frame_time *now,
                                                    const struct kafka_cursor *cursor)
{
    struct kafka_cursor rest = *cursor;
    struct kafka_request_header header;

    if (kafka_read_request_header(&rest, &header) != KAFKA_OK) {
        return NULL;
    }
    struct kafka_exchange *exchange = wmem_new0(connection->scope, struct kafka_exchange);
    exchange->api_key = header.api_key;
    exchange->api_version = header.api_version;
    exchange->timeout_ms = -1;
    exchange->correlation_id = header.correlation_id;
    exchange->request_frame = now->frame;
    exchange->request_time = now->time;
    set_acks(exchange, read_acks(&rest, &header));
    exchange->is_first_of_version = track_version(connection, &header, now->frame);
    exchange->earlier = connection->last_request;
    connection->last_request = exchange;
    if (!exchange->expects_response) {
        /* A later request may cross the broker's close. */
        if (connection->tcp == NULL || kafka_tcp_find_close(connection->tcp).frame == 0 ||
            connection->tcp->client->overtaken_frame == now->frame) {
            connection->last_acks_zero = exchange;
        }
        exchange->in_flight_after_request = connection->request_count - connection->last_answered;
        connection->last_was_acks_zero = true;
        return exchange;
    }
    exchange->is_consecutive = !connection->last_was_acks_zero;
    connection->last_was_acks_zero = false;
    if (connection->tcp != NULL) {
        const struct kafka_tcp_flow *broker = kafka_tcp_peer(connection->tcp->client);
        connection->last_responded = kafka_connection_last_responded(connection);
        connection->response_floor = broker->sent.end;
        exchange->acknowledged = broker->origin + (uint32_t)broker->acknowledged;
    }
    exchange->number = ++connection->request_count;
    exchange->in_flight_after_request = connection->request_count - connection->last_answered;
    add_in_flight(connection, exchange);
    return exchange;
}

bool kafka_is_same_request(const struct kafka_exchange *exchange, const struct kafka_cursor *cursor)
{
    struct kafka_cursor rest = *cursor;
    struct kafka_request_header header;

    if (kafka_read_request_header(&rest, &header) != KAFKA_OK) {
        return false;
    }
    bool has_same_header = header.api_key == exchange->api_key && header.api_version == exchange->api_version &&
                           header.correlation_id == exchange->correlation_id;
    /* A response is expected until acks is captured, so only that may change. */
    return has_same_header && (exchange->expects_response || read_acks(&rest, &header) == 0);
}

void kafka_connection_complete_request(struct kafka_connection *connection, struct kafka_exchange *exchange,
                                       const struct kafka_frame_time *now, const struct kafka_cursor *cursor)
{
    struct kafka_cursor rest = *cursor;
    struct kafka_request_header header;

    exchange->request_frame = now->frame;
    if (exchange->response_frame == 0) {
        exchange->request_time = now->time;
    }
    if (connection->sending != NULL && connection->sending->exchange == exchange) {
        connection->sending->is_whole = connection->sending->at.frame == now->frame;
        connection->sending = NULL;
    }
    if (kafka_read_request_header(&rest, &header) != KAFKA_OK) {
        return;
    }
    set_acks(exchange, read_acks(&rest, &header));
    if (!exchange->expects_response) {
        kafka_in_flight_remove(&connection->in_flight, exchange);
        connection->last_was_acks_zero = true;
        connection->request_count -=
            exchange->number == connection->request_count && connection->request_count > connection->last_answered;
        exchange->in_flight_after_request = connection->request_count - connection->last_answered;
    }
}

void kafka_connection_begin_sending(struct kafka_connection *connection, struct kafka_exchange *exchange,
                                    int64_t missing)
{
    const struct kafka_request_start start = {connection,
                                              exchange,
                                              {exchange->request_frame, exchange->request_time},
                                              connection->tcp->client->segment_end + missing,
                                              false};

    connection->sending = wmem_memdup(connection->scope, &start, sizeof start);
}

void kafka_connection_track_sending(const struct kafka_connection *connection, const struct kafka_tcp_segment *segment)
{
    const struct kafka_request_start *start = connection->sending;
    const struct kafka_tcp_flow *client = connection->tcp->client;

    if (start != NULL && start->exchange->response_frame == 0 && client->last_payload.frame == segment->at.frame &&
        client->segment_end - segment->length < start->end) {
        start->exchange->request_time = segment->at.time;
        kafka_times_track_request(connection->scope, start->exchange, &start->at.time);
    }
}

const struct kafka_exchange *kafka_unfinished_request(const struct kafka_connection *connection)
{
    const struct kafka_request_start *start = connection->sending;

    if (start == NULL || start->exchange != connection->last_request || start->exchange->response_frame != 0) {
        return NULL;
    }
    bool is_fully_sent = connection->tcp->client->sent.end >= start->end;
    return is_fully_sent ? NULL : start->exchange;
}

struct kafka_exchange *kafka_connection_peek(const struct kafka_connection *connection, int32_t correlation_id)
{
    return kafka_in_flight_peek(&connection->in_flight, correlation_id);
}

struct kafka_exchange *kafka_connection_find_request(const struct kafka_connection *connection,
                                                     const struct kafka_cursor *response)
{
    int32_t id;

    return kafka_peek_correlation_id(response, &id) ? kafka_connection_peek(connection, id) : NULL;
}

bool kafka_connection_awaits_response(const struct kafka_connection *connection)
{
    return !kafka_in_flight_is_empty(&connection->in_flight);
}

/* Returns whether uncaptured requests may be queued ahead of this one: no response has been seen since the loss. */
static bool may_follow_lost_requests(const struct kafka_connection *connection, const struct kafka_exchange *exchange)
{
    return exchange->request_frame >= connection->lost_frame && connection->response_frame < connection->lost_frame;
}

static int64_t broker_segment_end(const struct kafka_connection *connection)
{
    return connection->tcp != NULL ? kafka_tcp_peer(connection->tcp->client)->segment_end : 0;
}

void kafka_connection_add_response(struct kafka_connection *connection, uint32_t frame, struct kafka_exchange *exchange)
{
    exchange->response_frame = frame;
    exchange->partial_response = NULL;
    if (!exchange->expects_response) {
        return;
    }
    kafka_in_flight_remove(&connection->in_flight, exchange);
    exchange->follows_gap =
        exchange->number != connection->last_answered + 1 || may_follow_lost_requests(connection, exchange);
    exchange->is_late = exchange->number < connection->last_answered;
    if (exchange->follows_gap) {
        exchange->is_consecutive = false;
    }
    /* Brokers respond in order, so the responses to earlier unanswered requests were lost. */
    if (exchange->number > connection->last_answered) {
        connection->last_answered = exchange->number;
        /* The bytes that seemed to be lost responses may have been this one, so count again from here. */
        connection->last_responded = 0;
        connection->response_floor = broker_segment_end(connection);
    }
    exchange->in_flight_after_response = connection->request_count - connection->last_answered;
}

/* Compares positions in the byte streams, since packets may be captured in any order. */
uint32_t kafka_connection_check_order(struct kafka_connection *connection, const struct kafka_pdu *response)
{
    const struct kafka_pdu *latest = connection->latest_response;
    const struct kafka_exchange *exchange = response->exchange;

    /* Skip an uncertain match: the request may be misframed, or a pending or missing one may have the same ID. */
    if (exchange->may_be_misframed || kafka_connection_peek(connection, exchange->correlation_id) != NULL ||
        connection->lost_frame > exchange->request_frame) {
        return 0;
    }
    if (latest == NULL || kafka_is_sent_before(latest->exchange, exchange)) {
        connection->latest_response = response;
        return 0;
    }
    bool is_sent_later = (int32_t)(response->sequence - latest->sequence) > 0;
    return is_sent_later && exchange->number < latest->exchange->number ? latest->frame : 0;
}

/* Returns the block that contains a PDU. Assumes index < 2^32 - KAFKA_FIRST_PDU_BLOCK (frame numbers are 32 bits). */
static unsigned find_block(uint32_t index)
{
    return 31U - (unsigned)__builtin_clz(index / KAFKA_FIRST_PDU_BLOCK + 1);
}

struct kafka_pdu *kafka_connection_pdu(const struct kafka_connection *connection, uint32_t index)
{
    unsigned block = find_block(index);

    return &connection->pdus[block][index - KAFKA_FIRST_PDU_BLOCK * ((UINT32_C(1) << block) - 1)];
}

struct kafka_pdu *kafka_pdu_store(struct kafka_connection *connection, uint32_t frame, enum kafka_pdu_kind kind,
                                  uint32_t key)
{
    uint32_t index = connection->pdu_count++;
    unsigned block = find_block(index);

    if (connection->pdus[block] == NULL) {
        connection->pdus[block] =
            wmem_alloc(connection->scope, ((size_t)KAFKA_FIRST_PDU_BLOCK << block) * sizeof *connection->pdus[block]);
    }
    struct kafka_pdu *pdu = kafka_connection_pdu(connection, index);
    *pdu = (struct kafka_pdu){.frame = frame, .key = key, .kind = kind};
    return pdu;
}

uint32_t kafka_connection_frame_end(const struct kafka_connection *connection, uint32_t frame)
{
    uint32_t index;

    KAFKA_LOWER_BOUND(index, connection->pdu_count, kafka_connection_pdu(connection, index)->frame <= frame);
    return index;
}

const struct kafka_pdu *kafka_connection_find_original(struct kafka_connection *copy, const struct kafka_pdu *pdu)
{
    const struct kafka_connection *original = kafka_connection_original(copy);
    uint32_t middle = kafka_connection_frame_end(original, pdu->frame);
    uint32_t end = original != copy ? MIN(original->pdu_count, middle + MAX_COPY_DISTANCE) : 0;

    for (uint32_t i = middle - MIN(middle, MAX_COPY_DISTANCE); i < end; i++) {
        const struct kafka_pdu *candidate = kafka_connection_pdu(original, i);
        if (candidate->sequence == pdu->sequence && candidate->kind == pdu->kind) {
            return candidate;
        }
    }
    return NULL;
}

uint32_t kafka_connection_find_pdu(const struct kafka_connection *connection, uint32_t frame, uint32_t key,
                                   const uint32_t *previous)
{
    if (previous == NULL) {
        /* Search backward: the frame number of a packet dropped by a read filter is reused, which leaves stale PDUs. */
        for (uint32_t i = kafka_connection_frame_end(connection, frame); i > 0; i--) {
            const struct kafka_pdu *pdu = kafka_connection_pdu(connection, i - 1);
            if (pdu->frame != frame || pdu->key == key) {
                return pdu->frame == frame ? i - 1 : KAFKA_NO_PDU;
            }
        }
        return KAFKA_NO_PDU;
    }
    /* Later passes visit PDUs in the same order, so this nearly always finds the next one. */
    for (uint32_t i = *previous; i < connection->pdu_count && kafka_connection_pdu(connection, i)->frame == frame;
         i++) {
        if (kafka_connection_pdu(connection, i)->key == key) {
            return i;
        }
    }
    return KAFKA_NO_PDU;
}

void kafka_connection_track_unreadable(const struct kafka_connection *connection)
{
    const struct kafka_identity *identity = connection != NULL ? connection->identity : NULL;
    struct kafka_client *client = identity != NULL ? identity->client : NULL;

    if (client == NULL || connection->tcp == NULL ||
        !kafka_drops_merge(&client->unreadable, &connection->tcp->unreadable)) {
        return;
    }
    KAFKA_FOR_EACH (struct kafka_group, group, client->groups) {
        (void)kafka_drops_merge(&group->unreadable, &client->unreadable);
    }
}
