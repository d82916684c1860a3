/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/violations/detect.h"

#include "containers/list.h"
#include "history/close.h"
#include "history/errors.h"
#include "history/exchange_state.h"
#include "history/group/groups.h"
#include "history/violations/pairing.h"
#include "history/violations/violation.h"
#include "net/copies.h"
#include "wire/fit.h"
#include "wire/mistakes/body.h"
#include "wire/mistakes/length.h"
#include "wire/mistakes/nested.h"
#include "wire/mistakes/problem.h"

/* A client that cannot read a response closes the connection within this time. */
#define MAX_REACTION (1000 * KAFKA_MILLISECOND)

/* What the checks have found in one message. */
struct diagnosis {
    enum kafka_violation_kind kind;
    struct kafka_clause defect;
    struct kafka_clause mistake;
    struct kafka_readings readings; /* of an invalid message */
};

static struct kafka_violation *add_violation(const struct kafka_history *history, struct kafka_connection *connection,
                                             const struct kafka_pdu *pdu, const struct kafka_frame_time *now,
                                             const struct diagnosis *diagnosis)
{
    struct kafka_violation *violation = wmem_new(connection->scope, struct kafka_violation);
    const struct kafka_identity *sender = kafka_connection_sender(connection, history->model, pdu->exchange);

    *violation = (struct kafka_violation){
        .kind = diagnosis->kind,
        .by_client = pdu->to_broker,
        .at = *now,
        .client = kafka_violation_client(connection, pdu->exchange),
        .exchange = pdu->exchange,
        .defect = kafka_store_clause(connection, &diagnosis->defect),
        .mistake = kafka_store_clause(connection, &diagnosis->mistake),
    };
    /* The broker does not read a nested message, so that explains nothing on this connection. */
    if (diagnosis->kind != KAFKA_VIOLATION_NESTED) {
        kafka_violations_of(connection)->unresolved = violation;
    }
    if (!kafka_tcp_is_copy(connection->tcp)) {
        const struct kafka_event event = {KAFKA_EVENT_PROTOCOL_VIOLATED, *now, .connection = connection,
                                          .sender = sender, .violation = violation};
        kafka_events_publish(history->model, &event);
    }
    return violation;
}

/* Returns whether the sender has shown that it speaks Kafka, rather than another protocol with length prefixes. */
static bool speaks_kafka(const struct kafka_connection *connection, bool to_broker)
{
    return connection->has_valid_request && (to_broker || connection->has_valid_response);
}

static bool has_known_version(const struct kafka_exchange *exchange)
{
    const struct kafka_api *api = exchange != NULL ? kafka_api_find(exchange->api_key) : NULL;

    return api != NULL && kafka_versions_has(api->request->versions, exchange->api_version);
}

static struct kafka_readings find_readings(const struct kafka_decoded *message, const struct kafka_cursor *bytes)
{
    const struct kafka_exchange *exchange = message->exchange;
    const struct kafka_message_type type = {kafka_api_find(exchange->api_key), exchange->api_version,
                                            message->info.is_request, message->pdu->has_wrong_id};

    return kafka_find_readings(bytes, type, &message->connection->trials);
}

static bool check_length(const struct kafka_decoded *message, const struct kafka_cursor *bytes,
                         struct diagnosis *diagnosis)
{
    const struct kafka_pdu *pdu = message->pdu;
    int32_t declared;
    bool is_wrong = kafka_peek_length(bytes, &declared) && (uint32_t)declared != pdu->size - KAFKA_LENGTH_SIZE;

    if (!is_wrong || !pdu->is_intact || !has_known_version(message->exchange)) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_LENGTH;
    if (pdu->has_wrong_length) {
        diagnosis->mistake = kafka_explain_length(pdu, bytes);
    }
    return true;
}

/* Checks a message that has no exchange. */
static bool check_unpaired(const struct kafka_decoded *message, const struct kafka_cursor *bytes,
                           struct diagnosis *diagnosis)
{
    struct kafka_connection *connection = message->connection;
    const struct kafka_pdu *pdu = message->pdu;

    if (!pdu->is_intact || !connection->has_valid_request) {
        return false;
    }
    if (!pdu->to_broker && kafka_need(bytes, KAFKA_RESPONSE_FIXED_SIZE) == KAFKA_OK) {
        diagnosis->kind = KAFKA_VIOLATION_UNMATCHED;
        diagnosis->mistake = kafka_explain_correlation_id(pdu, bytes);
        return connection->has_valid_response ||
               kafka_fit_any_response(bytes, &(struct kafka_layout){0}) == KAFKA_FIT_COMPLETE;
    }
    /* The next message starts inside the header, so the length is wrong. */
    if (bytes->captured < bytes->limit) {
        diagnosis->kind = KAFKA_VIOLATION_LENGTH;
        return speaks_kafka(connection, pdu->to_broker);
    }
    /* Raw SASL authentication may end with an empty token, which can cross the client's next request. */
    bool may_be_token = kafka_declared_remaining(bytes) == 0 && connection->authentications != NULL;
    diagnosis->kind = KAFKA_VIOLATION_NO_MESSAGE;
    kafka_clause_append(&diagnosis->defect, "The length is %u, which is too short for a header",
                        (unsigned)kafka_declared_remaining(bytes));
    return !may_be_token && speaks_kafka(connection, pdu->to_broker);
}

static bool check_pairing(const struct kafka_decoded *message, const struct kafka_cursor *bytes,
                          struct diagnosis *diagnosis)
{
    if (message->pdu->has_wrong_id) {
        diagnosis->kind = KAFKA_VIOLATION_UNMATCHED;
        diagnosis->mistake = kafka_explain_correlation_id(message->pdu, bytes);
        return true;
    }
    if (!message->info.is_request && !message->exchange->expects_response) {
        diagnosis->kind = KAFKA_VIOLATION_ACKS_ZERO;
        kafka_clause_append(&diagnosis->mistake, "%s", KAFKA_ACKS_ZERO_RULE);
        return true;
    }
    return false;
}

bool kafka_has_invalid_header(const struct kafka_decoded *message, const struct kafka_cursor *bytes)
{
    struct kafka_cursor cursor = *bytes;
    struct kafka_request_header header;

    if (message->info.body.message != NULL || message->exchange == NULL || bytes->captured < bytes->limit) {
        return false;
    }
    if (has_known_version(message->exchange)) {
        return true;
    }
    /* The fields up to the client ID are the same for APIs and versions that this plugin does not know. */
    if (!message->info.is_request || kafka_read_request_header(&cursor, &header) != KAFKA_OK) {
        return false;
    }
    return header.api_version < 0 || header.client_id_status != KAFKA_OK;
}

static bool check_header(const struct kafka_decoded *message, const struct kafka_cursor *bytes,
                         struct diagnosis *diagnosis)
{
    bool is_header_invalid = message->pdu->is_invalid && message->info.body.message == NULL;

    if (!is_header_invalid || !message->pdu->is_intact) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_MALFORMED;
    kafka_clause_append(&diagnosis->defect, "The header is malformed");
    diagnosis->mistake = diagnosis->readings.mistake;
    return message->connection->has_valid_request || kafka_request_has_client_id(bytes) ||
           !kafka_clause_is_empty(&diagnosis->mistake);
}

/* Returns whether the parse of a body fails, and no gap can have misframed it or paired it with the wrong request. */
static bool fails_for_certain(const struct kafka_decoded *message)
{
    const struct kafka_exchange *exchange = message->exchange;

    if (!message->is_malformed || exchange->may_be_misframed) {
        return false;
    }
    return message->info.is_request ||
           (exchange->is_consecutive && !kafka_has_drops_since(exchange, message->connection));
}

static bool is_all_zeros(const uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (bytes[i] != 0) {
            return false;
        }
    }
    return true;
}

/*
 * Brokers ignore the trailing bytes of a request, and widely used clients send some. Returns whether they show that the
 * broker reads other values than the client meant.
 */
static bool is_misread(const struct kafka_decoded *request, const struct kafka_body *body,
                       const struct kafka_defect *defect, const struct kafka_readings *readings)
{
    const uint8_t *data = body->cursor.data;
    bool is_shifted = (readings->kinds & (1U << KAFKA_READING_HEADER | 1U << KAFKA_READING_ENCODING)) != 0;

    if (!is_shifted) {
        return false;
    }
    /* librdkafka encodes an empty topic array as an int32 in flexible versions too (its issue 5049). */
    bool is_flexible_metadata =
        request->info.api_key == KAFKA_API_METADATA && kafka_versions_has(body->message->flexible, body->version);
    if (is_flexible_metadata && kafka_need(&body->cursor, sizeof(int32_t)) == KAFKA_OK &&
        is_all_zeros(data + body->cursor.offset, sizeof(int32_t))) {
        return false;
    }
    const struct kafka_span trailing = {.offset = defect->problem.offset, .length = defect->problem.length};
    const struct kafka_cursor rest = kafka_enter_span(&body->cursor, &trailing);
    bool is_padding = is_all_zeros(data + rest.offset, kafka_captured_remaining(&rest));
    return !is_padding || defect->problem_count > 1;
}

static bool check_body(const struct kafka_decoded *message, const struct kafka_cursor *bytes,
                       struct diagnosis *diagnosis)
{
    struct kafka_body body = message->info.body;

    if (!message->pdu->is_invalid || body.message == NULL) {
        return false;
    }
    if (!message->pdu->is_intact && !fails_for_certain(message)) {
        return false;
    }
    /* kafka_track() has hidden the values of a malformed body from the trackers, by truncating it. */
    body.cursor.captured = bytes->captured;
    const struct kafka_defect defect = kafka_find_defect(&body);
    if (defect.kind == KAFKA_DEFECT_NONE) {
        return false;
    }
    const struct kafka_readings *readings = &diagnosis->readings;
    bool may_be_harmless = message->info.is_request && defect.kind == KAFKA_DEFECT_TRAILING_BYTES;
    if (may_be_harmless && !is_misread(message, &body, &defect, readings)) {
        return false;
    }
    bool is_own_explanation = defect.kind == KAFKA_DEFECT_VALUE && readings->count == 0;
    diagnosis->kind = KAFKA_VIOLATION_MALFORMED;
    diagnosis->defect = defect.description;
    diagnosis->mistake = is_own_explanation ? defect.description : readings->mistake;
    return true;
}

/* Only a rejection of ApiVersions may have another version than its request (KIP-511). */
static bool check_response_version(const struct kafka_decoded *message, struct diagnosis *diagnosis)
{
    const struct kafka_body *body = &message->info.body;
    bool has_other_version = body->message != NULL && body->version != message->exchange->api_version;

    if (!has_other_version || !message->pdu->is_intact || !has_known_version(message->exchange)) {
        return false;
    }
    if (kafka_contents(message)->error == KAFKA_ERROR_UNSUPPORTED_VERSION) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_MALFORMED;
    kafka_clause_append(&diagnosis->mistake, "the response has version %d, but the request has version %d",
                        body->version, message->exchange->api_version);
    return true;
}

static bool check_order(const struct kafka_decoded *message, struct diagnosis *diagnosis)
{
    if (message->info.is_request || message->exchange->overtaken_frame == 0) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_OUT_OF_ORDER;
    kafka_clause_append(&diagnosis->mistake, "the broker answered a later request first");
    return true;
}

/* Checks only requests, because the coordinator returns the same bytes to the other members. */
static bool check_nested(const struct kafka_decoded *message, struct diagnosis *diagnosis)
{
    int16_t api_key = message->info.api_key;
    bool may_have_nested =
        message->info.is_request && (api_key == KAFKA_API_JOIN_GROUP || api_key == KAFKA_API_SYNC_GROUP);

    if (!may_have_nested || !message->pdu->is_intact || message->info.body.message == NULL) {
        return false;
    }
    const struct kafka_group_exchange *use = kafka_exchange_state(message)->group;
    diagnosis->kind = KAFKA_VIOLATION_NESTED;
    diagnosis->mistake = kafka_name_nested_mistake(&message->info.body, use != NULL ? use->group->type : NULL);
    return !kafka_clause_is_empty(&diagnosis->mistake);
}

/* Only as the first bytes of a connection may a raw token replace SaslHandshake (KIP-43). */
static bool check_token(const struct kafka_decoded *message, struct diagnosis *diagnosis)
{
    const struct kafka_connection *connection = message->connection;
    const struct kafka_pdu *pdu = message->pdu;
    bool follows_request = pdu->to_broker && connection->has_valid_request;
    bool has_handshake = kafka_connection_versions(connection, KAFKA_API_SASL_HANDSHAKE, UINT32_MAX) != 0;

    if (!pdu->is_intact || !follows_request || has_handshake) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_NO_MESSAGE;
    kafka_clause_append(&diagnosis->mistake, "%s", KAFKA_SASL_HANDSHAKE_RULE);
    return true;
}

/* A message gets one violation, from the first check that finds any. */
static bool find_violation(const struct kafka_decoded *message, const struct kafka_cursor *bytes,
                           struct diagnosis *diagnosis)
{
    if (message->pdu->kind == KAFKA_PDU_SASL_TOKEN) {
        return check_token(message, diagnosis);
    }
    if (message->exchange == NULL) {
        return check_unpaired(message, bytes, diagnosis);
    }
    return check_pairing(message, bytes, diagnosis) || check_header(message, bytes, diagnosis) ||
           check_body(message, bytes, diagnosis) || check_length(message, bytes, diagnosis) ||
           check_response_version(message, diagnosis) || check_order(message, diagnosis) ||
           check_nested(message, diagnosis);
}

/* Returns the first error of a response that an invalid request may cause by itself, or 0. */
static int16_t find_rejection(const struct kafka_decoded *response)
{
    wmem_array_t *errors = kafka_response_errors(response)->list;

    for (uint32_t i = 0; i < kafka_list_count(errors); i++) {
        const struct kafka_response_error *error = wmem_array_index(errors, i);
        switch (error->code) {
        case KAFKA_ERROR_UNKNOWN_SERVER_ERROR:
        case KAFKA_ERROR_CORRUPT_MESSAGE:
        case KAFKA_ERROR_INVALID_REQUEST:
        case KAFKA_ERROR_INVALID_RECORD:
        case KAFKA_ERROR_INVALID_TOPIC_EXCEPTION:
        case KAFKA_ERROR_ILLEGAL_SASL_STATE:
            return error->code;
        default:
            break;
        }
    }
    return 0;
}

/* A valid response resolves the violation of its request, unless it rejects that, and any earlier violation. */
static bool is_resolved_by_response(struct kafka_violation *violation, const struct kafka_decoded *response)
{
    if (violation->by_client && violation->exchange == response->exchange) {
        violation->error = find_rejection(response);
        return violation->error == 0;
    }
    return response->exchange->request_frame >= violation->at.frame;
}

/* A client that still sends requests some time after a malformed response has accepted it. */
static bool is_resolved_by_request(const struct kafka_violation *violation, const struct kafka_decoded *request)
{
    bool is_malformed_response = !violation->by_client && violation->kind == KAFKA_VIOLATION_MALFORMED;

    return is_malformed_response && kafka_time_between(&violation->at.time, &request->info.at.time) >= MAX_REACTION;
}

static void track_valid_message(const struct kafka_decoded *message)
{
    struct kafka_connection *connection = message->connection;
    struct kafka_violation *unresolved = connection->violations != NULL ? connection->violations->unresolved : NULL;

    if (!message->info.is_request) {
        connection->has_valid_response = true;
    } else if (message->info.body.message != NULL && !message->is_malformed) {
        connection->has_valid_request = true;
    }
    if (unresolved == NULL) {
        return;
    }
    bool is_resolved = message->info.is_request ? is_resolved_by_request(unresolved, message)
                                                : is_resolved_by_response(unresolved, message);
    if (is_resolved) {
        connection->violations->unresolved = NULL;
    }
}

void kafka_violations_track(const struct kafka_decoded *message, struct kafka_pdu *pdu,
                            const struct kafka_cursor *bytes)
{
    struct diagnosis diagnosis = {0};

    kafka_trials_begin(&message->connection->trials);
    if (pdu->is_invalid && has_known_version(message->exchange)) {
        diagnosis.readings = find_readings(message, bytes);
        pdu->has_readings = diagnosis.readings.count > 0;
    }
    bool is_violation = find_violation(message, bytes, &diagnosis);
    (void)kafka_connection_end_trials(message->connection, pdu->frame);
    if (!is_violation) {
        if (message->exchange != NULL) {
            track_valid_message(message);
        }
        return;
    }
    if (pdu->kind == KAFKA_PDU_SASL_TOKEN) {
        pdu->is_invalid = true;
    }
    if (diagnosis.kind == KAFKA_VIOLATION_UNMATCHED) {
        pdu->has_wrong_id = true;
    }
    (void)add_violation(message->history, message->connection, pdu, &message->info.at, &diagnosis);
}

bool kafka_lacks_length(const struct kafka_connection *connection, bool to_broker, const struct kafka_cursor *bytes)
{
    if (to_broker) {
        return kafka_request_has_client_id(bytes) && kafka_measure_request(bytes) > 0;
    }
    const struct kafka_exchange *exchange = kafka_connection_find_request(connection, bytes);
    return exchange != NULL && kafka_measure_response(bytes, exchange->api_key, exchange->api_version) > 0;
}

/* Returns whether the bytes may be a valid message that is above the size limit, or of an unknown API. */
static bool may_be_valid(const struct kafka_connection *connection, const struct kafka_pdu *pdu,
                         const struct kafka_cursor *bytes)
{
    struct kafka_cursor cursor = {bytes->data, bytes->offset, SIZE_MAX, bytes->captured};
    struct kafka_request_header header;
    int32_t length;
    int32_t id;

    if (kafka_read_int32(&cursor, &length) != KAFKA_OK) {
        return true;
    }
    if (length < KAFKA_REQUEST_FIXED_SIZE || pdu->size < KAFKA_LENGTH_SIZE) {
        return false;
    }
    if (!pdu->to_broker) {
        return kafka_read_int32(&cursor, &id) != KAFKA_OK || kafka_connection_peek(connection, id) != NULL;
    }
    if (pdu->kind == KAFKA_PDU_BAD_LENGTH) {
        return kafka_can_be_request(&cursor);
    }
    return kafka_read_request_header(&cursor, &header) != KAFKA_OK || header.client_id_status == KAFKA_OK;
}

static bool check_non_message(const struct kafka_connection *connection, const struct kafka_pdu *pdu,
                              const struct kafka_cursor *bytes, struct diagnosis *diagnosis)
{
    if (kafka_lacks_length(connection, pdu->to_broker, bytes)) {
        diagnosis->kind = KAFKA_VIOLATION_LENGTH;
        kafka_clause_append(&diagnosis->mistake, "the length prefix is missing");
        return true;
    }
    diagnosis->kind = KAFKA_VIOLATION_NO_MESSAGE;
    return speaks_kafka(connection, pdu->to_broker) && !may_be_valid(connection, pdu, bytes);
}

void kafka_violations_track_non_message(const struct kafka_history *history, struct kafka_connection *connection,
                                        struct kafka_pdu *pdu, const struct kafka_frame_time *now,
                                        const struct kafka_cursor *bytes)
{
    bool may_be_token = connection->sasl_tokens || connection->sasl_handshake_pending;
    struct diagnosis diagnosis = {0};

    if (!may_be_token && check_non_message(connection, pdu, bytes, &diagnosis)) {
        pdu->is_invalid = true;
        kafka_violations_of(connection)->non_message = add_violation(history, connection, pdu, now, &diagnosis);
    }
}
