/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/violations/violation.h"

#include "history/authentications.h"
#include "net/close.h"
#include "net/track/conflicts.h"
#include "wire/fit.h"
#include "wire/mistakes/length.h"

/* A request may have trailing bytes, which brokers ignore. A client would have sent them within this time. */
#define MAX_SEND_PAUSE (1000 * KAFKA_MILLISECOND)

/* Ten times the default of socket.request.max.bytes, and about that of message.max.bytes. */
#define MIN_ABSURD_LENGTH (UINT32_C(1) << 30)
#define MAX_USUAL_LENGTH  (UINT32_C(1) << 20)

/* While a longer message arrives, it is examined only when its size has doubled. */
#define MAX_ALWAYS_EXAMINED 16384

bool kafka_is_reliable(const struct kafka_connection *connection, const struct kafka_pdu *pdu)
{
    return (pdu->is_intact || pdu->is_certain) && !kafka_has_conflict(connection->tcp, pdu->frame);
}

/* Returns whether a violation rests on more than the header fields that all APIs and versions share. */
static bool needs_schema(enum kafka_violation_kind kind, const struct kafka_pdu *pdu)
{
    switch (kind) {
    case KAFKA_VIOLATION_UNMATCHED:
    case KAFKA_VIOLATION_OUT_OF_ORDER:
    case KAFKA_VIOLATION_NO_MESSAGE:
        return false;
    case KAFKA_VIOLATION_MALFORMED:
        return !pdu->is_invalid;
    default:
        return true;
    }
}

bool kafka_can_blame(const struct kafka_connection *connection, enum kafka_violation_kind kind,
                     const struct kafka_pdu *pdu, const struct kafka_exchange *exchange)
{
    if (kafka_has_conflict(connection->tcp, pdu->frame)) {
        return false;
    }
    if (exchange != NULL && !kafka_has_known_version(exchange) && needs_schema(kind, pdu)) {
        return false;
    }
    switch (kind) {
    case KAFKA_VIOLATION_BATCH:
        /* A batch has its own length and checksum, so bytes that are missing elsewhere do not matter. */
        return true;
    case KAFKA_VIOLATION_MALFORMED:
        /* A body whose parse fails does not depend on what preceded the capture. */
        return pdu->is_intact || (pdu->is_certain && pdu->valid_size != 0);
    case KAFKA_VIOLATION_SKIPPED:
        /* If the response has followed after all, it is a violation of the order instead. */
        return pdu->is_intact && exchange != NULL && exchange->response_frame == 0;
    default:
        return pdu->is_intact;
    }
}

/* Returns a violation, which may be NULL, unless later packets have retracted it. */
static const struct kafka_violation *if_proven(const struct kafka_connection *connection,
                                               const struct kafka_violation *violation)
{
    bool is_proven =
        violation != NULL && kafka_can_blame(connection, violation->kind, violation->pdu, violation->exchange);

    return is_proven ? violation : NULL;
}

const struct kafka_violation *kafka_find_violation(const struct kafka_connection *connection,
                                                   const struct kafka_pdu *pdu)
{
    return pdu->has_violation ? if_proven(connection, wmem_map_lookup(connection->violations->by_pdu, pdu)) : NULL;
}

bool kafka_has_violations(const struct kafka_connection *connection)
{
    return connection->violations != NULL && if_proven(connection, connection->violations->first) != NULL;
}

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

/* The latest examination of the bytes at the end of a stream. */
struct kafka_pending_check {
    uint32_t sequence;
    uint32_t length;
    enum pending_kind kind;
    struct kafka_overlong overlong; /* valid unless they were IN_PROGRESS */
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

/* Returns the exchange of the pending message that starts at `sequence`, or NULL. */
static struct kafka_exchange *find_exchange(const struct kafka_connection *connection, bool to_broker,
                                            uint32_t sequence, const struct kafka_cursor *bytes)
{
    struct kafka_exchange *last = connection->last_request;

    if (!to_broker) {
        return kafka_connection_find_request(connection, bytes);
    }
    return last != NULL && last->request_sequence == sequence && kafka_is_same_request(last, bytes) ? last : NULL;
}

/* Describes the message, except for where it ends. `bytes` is limited to the pending bytes. */
static struct kafka_overlong describe_overlong(const struct kafka_connection *connection, bool to_broker,
                                               const struct kafka_pending_check *check,
                                               const struct kafka_cursor *bytes)
{
    struct kafka_exchange *exchange = find_exchange(connection, to_broker, check->sequence, bytes);
    bool is_sasl = exchange != NULL && kafka_is_sasl_api(exchange->api_key);
    bool is_complete = check->kind == COMPLETE;
    struct kafka_overlong overlong;

    overlong.pdu = (struct kafka_pdu){
        .exchange = exchange,
        .sequence = check->sequence,
        .valid_size = is_complete ? 0 : KAFKA_LENGTH_SIZE,
        .authentication = is_sasl ? kafka_authentications_count(connection->authentications) : 0,
        .kind = to_broker ? KAFKA_PDU_REQUEST : KAFKA_PDU_RESPONSE,
        .to_broker = to_broker,
        .is_intact = true,
        .has_wrong_length = is_complete,
        .may_echo_secrets = !to_broker && exchange != NULL && exchange->has_unknown_secrets,
        .has_doubtful_client_id = to_broker && kafka_connection_doubts_client_id(connection, bytes),
    };
    overlong.violation = (struct kafka_violation){
        .kind = is_complete ? KAFKA_VIOLATION_LENGTH : KAFKA_VIOLATION_MALFORMED,
        .by_client = to_broker,
        .client = kafka_violation_client(connection, exchange),
        .exchange = exchange,
    };
    if (is_complete) {
        const struct kafka_clause mistake = kafka_explain_length(&overlong.pdu, bytes);
        overlong.violation.mistake = kafka_store_clause(connection, &mistake);
    }
    return overlong;
}

/* Returns whether no client or broker would use a length, but many would in the other byte order. */
static bool is_surely_swapped(uint32_t length)
{
    return length >= MIN_ABSURD_LENGTH && GUINT32_SWAP_LE_BE(length) <= MAX_USUAL_LENGTH;
}

/* `pending` is positioned after the length prefix, and limited to the pending bytes. */
static enum pending_kind classify_pending(const struct kafka_connection *connection, bool to_broker,
                                          const struct kafka_cursor *pending)
{
    struct kafka_cursor bytes = *pending;
    int32_t length;

    if (kafka_need(pending, KAFKA_RESPONSE_FIXED_SIZE) != KAFKA_OK || !kafka_peek_length(pending, &length)) {
        return IN_PROGRESS;
    }
    if (is_surely_swapped((uint32_t)length)) {
        return MALFORMED;
    }
    bytes.limit = KAFKA_LENGTH_SIZE + (size_t)(uint32_t)length;
    if (bytes.limit <= pending->limit) {
        return IN_PROGRESS;
    }
    return to_broker ? classify_request(&bytes)
                     : classify_response(&bytes, kafka_connection_find_request(connection, &bytes));
}

/* Examines the pending bytes and updates `check`, if the connection's budget allows that. */
static void examine_pending(struct kafka_connection *connection, bool to_broker, const struct kafka_fragment *pending,
                            struct kafka_pending_check *check)
{
    kafka_trials_begin(&connection->trials);
    if (kafka_trials_allow(&connection->trials)) {
        const struct kafka_reassembled copy = kafka_stream_copy_pending(connection->streams[to_broker], NULL);
        const struct kafka_cursor bytes = {copy.bytes, KAFKA_LENGTH_SIZE, copy.length, copy.length};
        kafka_bytes_examined += copy.length;
        check->sequence = pending->sequence;
        check->length = pending->length;
        check->kind = classify_pending(connection, to_broker, &bytes);
        if (check->kind != IN_PROGRESS) {
            check->overlong = describe_overlong(connection, to_broker, check, &bytes);
        }
        wmem_free(NULL, (void *)copy.bytes);
        wmem_free(NULL, (void *)copy.fragments);
    }
    (void)kafka_connection_end_trials(connection, pending->at.frame);
}

static bool has_stopped_sending(const struct kafka_tcp_flow *sender)
{
    const nstime_t until = kafka_tcp_observed_until(sender->tcp->client);

    return kafka_tcp_find_close(sender->tcp).frame != 0 ||
           kafka_time_between(&sender->last_payload.time, &until) >= MAX_SEND_PAUSE;
}

/* Returns whether the result of `check` holds for the pending bytes. No further bytes repair a malformed message. */
static bool is_current(const struct kafka_pending_check *check, const struct kafka_fragment *pending)
{
    return check->sequence == pending->sequence && (check->length == pending->length || check->kind == MALFORMED);
}

/* Returns whether to examine the pending bytes again. Doing that for each segment would take quadratic time. */
static bool is_due(const struct kafka_pending_check *check, const struct kafka_fragment *pending,
                   const struct kafka_tcp_flow *sender)
{
    bool is_other_message = check->sequence != pending->sequence;
    bool has_doubled = pending->length / 2 >= check->length;

    return is_other_message || has_doubled || pending->length <= MAX_ALWAYS_EXAMINED || has_stopped_sending(sender);
}

static struct kafka_pending_check *ensure_check(struct kafka_connection *connection, bool to_broker)
{
    struct kafka_pending_check **check = &kafka_violations_of(connection)->checks[to_broker];

    if (*check == NULL) {
        *check = wmem_new0(connection->scope, struct kafka_pending_check);
    }
    return *check;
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
    struct kafka_fragment pending;
    if (!kafka_stream_find_pending(stream, &pending) || pending.length < KAFKA_LENGTH_SIZE) {
        return NULL;
    }
    /* The check is a cache and not part of the connection's value, so it may be updated through a constant pointer. */
    struct kafka_connection *owner = (struct kafka_connection *)connection;
    struct kafka_pending_check *check = ensure_check(owner, to_broker);
    if (!is_current(check, &pending) && is_due(check, &pending, sender)) {
        examine_pending(owner, to_broker, &pending, check);
    }
    if (!is_current(check, &pending) || check->kind == IN_PROGRESS) {
        return NULL;
    }
    check->overlong.pdu.size = pending.length;
    check->overlong.pdu.frame = pending.at.frame;
    check->overlong.violation.at = pending.at;
    check->overlong.violation.pdu = &check->overlong.pdu;
    return if_proven(connection, &check->overlong.violation) != NULL ? &check->overlong : NULL;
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
    return connection->violations != NULL ? if_proven(connection, connection->violations->unresolved) : NULL;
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
    case KAFKA_VIOLATION_SKIPPED:
        return "a skipped response";
    case KAFKA_VIOLATION_TOKEN:
        return "a misplaced SASL token";
    default:
        break;
    }
    return violation->by_client ? "bytes that are no request" : "bytes that are no response";
}
