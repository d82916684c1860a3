/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/violations/violation.h"

#include "history/authentications.h"
#include "net/close.h"
#include "wire/fit.h"
#include "wire/mistakes/length.h"

/* A request may have trailing bytes, which brokers ignore. A client would have sent them within this time. */
#define MAX_SEND_PAUSE (1000 * KAFKA_MILLISECOND)

/* Ten times the default of socket.request.max.bytes, and about that of message.max.bytes. */
#define MIN_ABSURD_LENGTH (UINT32_C(1) << 30)
#define MAX_USUAL_LENGTH  (UINT32_C(1) << 20)

struct kafka_violations *kafka_violations_of(struct kafka_connection *connection)
{
    if (connection->violations == NULL) {
        connection->violations = wmem_new0(connection->scope, struct kafka_violations);
    }
    return connection->violations;
}

const struct kafka_client *kafka_violation_client(const struct kafka_connection *connection,
                                                  const struct kafka_exchange *exchange)
{
    if (exchange != NULL && exchange->identity != NULL) {
        return exchange->identity->client;
    }
    const struct kafka_identity *latest = connection->identity != NULL ? connection->identity : connection->anonymous;
    return latest != NULL ? latest->client : NULL;
}

const char *kafka_store_clause(const struct kafka_connection *connection, const struct kafka_clause *clause)
{
    return kafka_clause_is_empty(clause) ? NULL : wmem_strdup(connection->scope, clause->text);
}

struct kafka_clause kafka_explain_length(const struct kafka_pdu *pdu, const struct kafka_cursor *bytes)
{
    struct kafka_body body = {.cursor = *bytes};

    if (pdu->to_broker) {
        (void)kafka_find_request_body(bytes, &body);
    } else if (pdu->exchange != NULL) {
        (void)kafka_find_response_body(bytes, kafka_api_find(pdu->exchange->api_key), pdu->exchange->api_version,
                                       &body);
    }
    return kafka_name_length_mistake(bytes, body.cursor.offset - bytes->offset, pdu->to_broker);
}

/* What the bytes at the end of a stream are. */
enum pending_kind {
    IN_PROGRESS, /* more bytes may make them a valid message */
    COMPLETE,    /* a valid message but for its length prefix */
    MALFORMED,
};

/* `bytes` is limited to the declared length. */
static enum pending_kind classify_request(const struct kafka_cursor *bytes)
{
    size_t length = kafka_measure_request(bytes);

    if (length > 0) {
        return bytes->offset + length == bytes->captured ? COMPLETE : IN_PROGRESS;
    }
    bool is_malformed = kafka_request_has_client_id(bytes) && kafka_can_be_request(bytes) &&
                        kafka_fit_known_request(bytes) == KAFKA_FIT_NONE;
    return is_malformed ? MALFORMED : IN_PROGRESS;
}

static enum pending_kind classify_response(const struct kafka_cursor *bytes, const struct kafka_exchange *exchange)
{
    const struct kafka_api *api = exchange != NULL ? kafka_api_find(exchange->api_key) : NULL;

    if (api == NULL) {
        return IN_PROGRESS;
    }
    if (bytes->offset + kafka_measure_response(bytes, api->key, exchange->api_version) == bytes->captured) {
        return COMPLETE;
    }
    return kafka_fit_response(bytes, api, exchange->api_version) == KAFKA_FIT_NONE ? MALFORMED : IN_PROGRESS;
}

/* Returns the exchange of the pending bytes, which must include a correlation ID; or NULL. */
static struct kafka_exchange *find_exchange(const struct kafka_connection *connection,
                                            const struct kafka_reassembled *pending)
{
    struct kafka_exchange *last = connection->last_request;

    if (!pending->to_broker) {
        return kafka_connection_peek(connection, (int32_t)kafka_load32(pending->bytes + KAFKA_LENGTH_SIZE));
    }
    return last != NULL && last->request_sequence == pending->fragments[0].sequence ? last : NULL;
}

static struct kafka_overlong *new_overlong(const struct kafka_connection *connection,
                                           const struct kafka_reassembled *pending, bool is_complete)
{
    const struct kafka_fragment *last = &pending->fragments[pending->fragment_count - 1];
    struct kafka_exchange *exchange = find_exchange(connection, pending);
    bool is_sasl = exchange != NULL && kafka_is_sasl_api(exchange->api_key);
    struct kafka_overlong *overlong = wmem_new(connection->scope, struct kafka_overlong);

    overlong->message = *pending;
    overlong->pdu = (struct kafka_pdu){
        .exchange = exchange,
        .reassembled = pending->fragment_count > 1 ? &overlong->message : NULL,
        .frame = last->at.frame,
        .sequence = pending->fragments[0].sequence,
        .size = pending->length,
        .valid_size = is_complete ? 0 : KAFKA_LENGTH_SIZE,
        .authentication = is_sasl ? kafka_authentications_count(connection->authentications) : 0,
        .kind = pending->to_broker ? KAFKA_PDU_REQUEST : KAFKA_PDU_RESPONSE,
        .to_broker = pending->to_broker,
        .has_wrong_length = is_complete,
    };
    overlong->violation = (struct kafka_violation){
        .kind = is_complete ? KAFKA_VIOLATION_LENGTH : KAFKA_VIOLATION_MALFORMED,
        .by_client = pending->to_broker,
        .at = last->at,
        .client = kafka_violation_client(connection, exchange),
        .exchange = exchange,
    };
    if (is_complete) {
        const struct kafka_cursor bytes = {pending->bytes, KAFKA_LENGTH_SIZE, pending->length, pending->length};
        const struct kafka_clause mistake = kafka_explain_length(&overlong->pdu, &bytes);
        overlong->violation.mistake = kafka_store_clause(connection, &mistake);
    }
    return overlong;
}

/* Returns whether no client or broker would use a length, but many would in the other byte order. */
static bool is_surely_swapped(uint32_t length)
{
    return length >= MIN_ABSURD_LENGTH && GUINT32_SWAP_LE_BE(length) <= MAX_USUAL_LENGTH;
}

static enum pending_kind classify_pending(const struct kafka_connection *connection,
                                          const struct kafka_reassembled *pending)
{
    if (pending->length < KAFKA_LENGTH_SIZE + KAFKA_RESPONSE_FIXED_SIZE) {
        return IN_PROGRESS;
    }
    if (is_surely_swapped(kafka_load32(pending->bytes))) {
        return MALFORMED;
    }
    size_t declared_end = KAFKA_LENGTH_SIZE + (size_t)kafka_load32(pending->bytes);
    const struct kafka_cursor bytes = {pending->bytes, KAFKA_LENGTH_SIZE, declared_end, pending->length};
    if (declared_end <= pending->length) {
        return IN_PROGRESS;
    }
    return pending->to_broker ? classify_request(&bytes)
                              : classify_response(&bytes, find_exchange(connection, pending));
}

static struct kafka_overlong *examine_pending(const struct kafka_connection *connection, bool to_broker)
{
    struct kafka_reassembled pending;

    if (!kafka_stream_copy_pending(connection->streams[to_broker], connection->scope, &pending)) {
        return NULL;
    }
    pending.to_broker = to_broker;
    enum pending_kind kind = classify_pending(connection, &pending);
    if (kind != IN_PROGRESS) {
        return new_overlong(connection, &pending, kind == COMPLETE);
    }
    wmem_free(connection->scope, (void *)pending.bytes);
    wmem_free(connection->scope, (void *)pending.fragments);
    return NULL;
}

static bool has_stopped_sending(const struct kafka_tcp_flow *client)
{
    const nstime_t until = kafka_tcp_observed_until(client);

    return kafka_tcp_find_close(client->tcp).frame != 0 ||
           kafka_time_between(&client->last_payload.time, &until) >= MAX_SEND_PAUSE;
}

const struct kafka_overlong *kafka_find_overlong(const struct kafka_connection *connection, bool to_broker)
{
    const struct kafka_stream *stream = connection->streams[to_broker];
    const struct kafka_direction *direction = stream != NULL ? kafka_stream_last_state(stream) : NULL;

    if (direction == NULL || !direction->awaits_end || !connection->is_intact || connection->tcp == NULL) {
        return NULL;
    }
    const struct kafka_tcp_flow *client = connection->tcp->client;
    const struct kafka_tcp_flow *sender = to_broker ? client : kafka_tcp_peer(client);
    if (client->syn.frame == 0 || !kafka_tcp_is_complete(sender) || (to_broker && !has_stopped_sending(client))) {
        return NULL;
    }
    /* The cache is not part of the connection's value, so it may be filled through a constant pointer. */
    struct kafka_violations *violations = kafka_violations_of((struct kafka_connection *)connection);
    if (violations->checked_frames[to_broker] != sender->last_payload.frame) {
        violations->checked_frames[to_broker] = sender->last_payload.frame;
        violations->overlong[to_broker] = examine_pending(connection, to_broker);
    }
    return violations->overlong[to_broker];
}

const struct kafka_violation *kafka_unresolved_violation(const struct kafka_connection *connection)
{
    const struct kafka_overlong *overlong = kafka_find_overlong(connection, false);

    if (overlong == NULL) {
        overlong = kafka_find_overlong(connection, true);
    }
    if (overlong != NULL) {
        return &overlong->violation;
    }
    return connection->violations != NULL ? connection->violations->unresolved : NULL;
}

bool kafka_is_effect_of_violation(const struct kafka_connection *connection, const struct kafka_exchange *exchange,
                                  int16_t error)
{
    const struct kafka_violation *violation =
        connection->violations != NULL ? connection->violations->unresolved : NULL;

    return violation != NULL && violation->exchange == exchange && violation->error == error;
}

const char *kafka_violation_name(const struct kafka_violation *violation)
{
    switch (violation->kind) {
    case KAFKA_VIOLATION_LENGTH:
        return violation->by_client ? "a request with a wrong length" : "a response with a wrong length";
    case KAFKA_VIOLATION_MALFORMED:
    case KAFKA_VIOLATION_NESTED:
        return violation->by_client ? "a malformed request" : "a malformed response";
    case KAFKA_VIOLATION_UNMATCHED:
        return "a response that matches no pending request";
    case KAFKA_VIOLATION_ACKS_ZERO:
        return "a response to acks=0";
    case KAFKA_VIOLATION_OUT_OF_ORDER:
        return "a response out of order";
    default:
        break;
    }
    return violation->by_client ? "bytes that are no request" : "bytes that are no response";
}
