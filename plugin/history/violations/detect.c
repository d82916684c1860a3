/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/violations/detect.h"

#include "containers/hash.h"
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
    const struct kafka_exchange *exchange;      /* that it concerns, or NULL */
    const struct kafka_exchange *other_request; /* from find_other_request() */
    uint32_t overtaken_frame;                   /* from kafka_connection_check_order() */
    struct kafka_clause defect;
    struct kafka_clause mistake;
    struct kafka_readings readings; /* of an invalid message */
};

static void store_violation(struct kafka_connection *connection, struct kafka_pdu *pdu,
                            struct kafka_violation *violation)
{
    struct kafka_violations *violations = kafka_violations_of(connection);

    if (violations->by_pdu == NULL) {
        violations->by_pdu = wmem_map_new(connection->scope, kafka_direct_hash, g_direct_equal);
        violations->first = violation;
    }
    wmem_map_insert(violations->by_pdu, pdu, violation);
    pdu->has_violation = true;
    /* The broker does not read a nested message, so that explains nothing on this connection. */
    if (violation->kind != KAFKA_VIOLATION_NESTED) {
        violations->unresolved = violation;
    }
}

/* Stores and publishes a violation. Returns NULL instead if the bytes do not prove it. */
static struct kafka_violation *add_violation(const struct kafka_history *history, struct kafka_connection *connection,
                                             struct kafka_pdu *pdu, const struct kafka_frame_time *now,
                                             const struct diagnosis *diagnosis)
{
    if (!kafka_can_blame(connection, diagnosis->kind, pdu, diagnosis->exchange)) {
        return NULL;
    }
    struct kafka_violation *violation = wmem_new(connection->scope, struct kafka_violation);
    const struct kafka_identity *sender = kafka_connection_sender(connection, history->model, pdu->exchange);

    *violation = (struct kafka_violation){
        .kind = diagnosis->kind,
        .by_client = pdu->to_broker,
        .at = *now,
        .client = kafka_violation_client(connection, pdu->exchange),
        .pdu = pdu,
        .exchange = diagnosis->exchange,
        .defect = kafka_store_clause(connection, &diagnosis->defect),
        .mistake = kafka_store_clause(connection, &diagnosis->mistake),
    };
    store_violation(connection, pdu, violation);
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

/*
 * Returns the request whose response must directly precede that of `exchange`, or NULL. A request with acks=0 has none,
 * which also keeps the time for a long series of them linear.
 */
static const struct kafka_exchange *find_previous(const struct kafka_exchange *exchange)
{
    const struct kafka_exchange *previous = exchange->expects_response ? exchange->earlier : NULL;

    while (previous != NULL && !previous->expects_response) {
        previous = previous->earlier;
    }
    return previous;
}

/*
 * Returns another pending request for which an invalid response is valid, or NULL. The broker may then have used a
 * wrong correlation ID or skipped a response, and no reading of the body applies.
 */
static const struct kafka_exchange *find_other_request(const struct kafka_decoded *response,
                                                       const struct kafka_cursor *bytes)
{
    const struct kafka_exchange *exchange = response->exchange;
    const struct kafka_exchange *others[] = {find_previous(exchange),
                                             kafka_connection_peek(response->connection, exchange->correlation_id)};

    for (size_t i = 0; i < G_N_ELEMENTS(others); i++) {
        const struct kafka_exchange *other = others[i];
        if (other == NULL || !kafka_has_known_version(other) || other->api_key == exchange->api_key) {
            continue;
        }
        /* After an earlier violation, the response that it has may be its predecessor's. */
        bool may_be_pending = other->response_frame == 0 || kafka_has_violations(response->connection);
        const struct kafka_api *api = kafka_api_find(other->api_key);
        if (may_be_pending && kafka_fit_response_strict(bytes, api, other->api_version) == KAFKA_FIT_COMPLETE) {
            return other;
        }
    }
    return NULL;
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

    if (!is_wrong) {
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

    if (!connection->has_valid_request) {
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
    bool wraps_tokens = kafka_connection_versions(connection, KAFKA_API_SASL_AUTHENTICATE, UINT32_MAX) != 0;
    bool may_be_token = kafka_declared_remaining(bytes) == 0 && connection->authentications != NULL && !wraps_tokens;
    diagnosis->kind = KAFKA_VIOLATION_NO_MESSAGE;
    kafka_clause_append(&diagnosis->defect, "The length is %u, which is too short for a header",
                        (unsigned)kafka_declared_remaining(bytes));
    return !may_be_token;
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
    if (kafka_has_known_version(message->exchange)) {
        return true;
    }
    /* The fields up to the client ID are the same for APIs and versions that this plugin does not know. */
    if (!message->info.is_request || kafka_read_request_header(&cursor, &header) != KAFKA_OK) {
        return false;
    }
    /* A client may send any version of ApiVersions to learn which ones the broker supports (KIP-511). */
    bool has_bad_version = header.api_version < 0 && header.api_key != KAFKA_API_API_VERSIONS;
    return has_bad_version || header.client_id_status != KAFKA_OK;
}

static bool check_other_request(struct diagnosis *diagnosis)
{
    if (diagnosis->other_request == NULL) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_MALFORMED;
    kafka_clause_append(&diagnosis->defect, "The bytes would be a valid %s response",
                        kafka_api_find(diagnosis->other_request->api_key)->name);
    return true;
}

static bool check_header(const struct kafka_decoded *message, const struct kafka_cursor *bytes,
                         struct diagnosis *diagnosis)
{
    bool is_header_invalid = message->pdu->is_invalid && message->info.body.message == NULL;

    if (!is_header_invalid) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_MALFORMED;
    kafka_clause_append(&diagnosis->defect, "The header is malformed");
    diagnosis->mistake = diagnosis->readings.mistake;
    /* Any small int32 after a length reads as Produce, so that key does not show that the client speaks Kafka. */
    bool has_distinct_type = kafka_has_known_version(message->exchange) && message->info.api_key != KAFKA_API_PRODUCE;
    return message->connection->has_valid_request || kafka_request_has_client_id(bytes) || has_distinct_type ||
           !kafka_clause_is_empty(&diagnosis->mistake);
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

    if (!has_other_version) {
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

static bool check_order(struct diagnosis *diagnosis)
{
    if (diagnosis->overtaken_frame == 0) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_OUT_OF_ORDER;
    kafka_clause_append(&diagnosis->mistake, "the broker answered a later request first");
    return true;
}

static bool check_skipped(const struct kafka_decoded *message, struct diagnosis *diagnosis)
{
    const struct kafka_exchange *exchange = message->exchange;

    if (message->info.is_request || !exchange->follows_gap || exchange->is_late) {
        return false;
    }
    const struct kafka_exchange *skipped = find_previous(exchange);
    if (skipped == NULL || skipped->is_invalid || kafka_api_find(skipped->api_key) == NULL) {
        return false;
    }
    /* A response without a request may be the missing one. Over TLS, it may be decrypted before its request. */
    if (message->connection->unmatched != NULL) {
        return false;
    }
    /* An invalid response since then may have been meant for that request. */
    const struct kafka_violations *violations = message->connection->violations;
    const struct kafka_violation *latest = violations != NULL ? violations->unresolved : NULL;
    bool may_be_answer = latest != NULL && !latest->by_client && latest->exchange == NULL;
    if (may_be_answer && latest->at.frame > skipped->request_frame) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_SKIPPED;
    diagnosis->exchange = skipped;
    kafka_clause_append(&diagnosis->mistake, "the broker did not answer an earlier %s request",
                        kafka_api_find(skipped->api_key)->name);
    return true;
}

/* Checks only requests, because the coordinator returns the same bytes to the other members. */
static bool check_nested(const struct kafka_decoded *message, struct diagnosis *diagnosis)
{
    int16_t api_key = message->info.api_key;
    bool may_have_nested =
        message->info.is_request && (api_key == KAFKA_API_JOIN_GROUP || api_key == KAFKA_API_SYNC_GROUP);

    if (!may_have_nested || message->info.body.message == NULL) {
        return false;
    }
    const struct kafka_group_exchange *use = kafka_exchange_state(message)->group;
    diagnosis->kind = KAFKA_VIOLATION_NESTED;
    diagnosis->mistake = kafka_name_nested_mistake(&message->info.body, use != NULL ? use->group->type : NULL);
    return !kafka_clause_is_empty(&diagnosis->mistake);
}

static bool is_handshake(const struct kafka_exchange *exchange, int16_t version)
{
    return exchange != NULL && exchange->api_key == KAFKA_API_SASL_HANDSHAKE && exchange->api_version == version;
}

/*
 * A raw token follows SaslHandshake v0, but not v1 (KIP-152). Only as the first bytes of a connection may it replace
 * the handshake (KIP-43).
 */
static bool check_raw_token(const struct kafka_decoded *message, struct diagnosis *diagnosis)
{
    const struct kafka_connection *connection = message->connection;
    bool has_handshake = kafka_connection_versions(connection, KAFKA_API_SASL_HANDSHAKE, UINT32_MAX) != 0;

    if (!message->pdu->to_broker || !connection->has_valid_request) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_TOKEN;
    if (!has_handshake) {
        kafka_clause_append(&diagnosis->mistake, "a SaslHandshake request must precede the SASL token");
    } else if (is_handshake(connection->last_request, 1)) {
        kafka_clause_append(&diagnosis->mistake,
                            "after SaslHandshake v1, the token must be in a SaslAuthenticate request");
    }
    return !kafka_clause_is_empty(&diagnosis->mistake);
}

static bool check_wrapped_token(const struct kafka_decoded *message, struct diagnosis *diagnosis)
{
    bool is_wrapped = message->info.is_request && message->info.api_key == KAFKA_API_SASL_AUTHENTICATE;

    if (!is_wrapped || !is_handshake(message->exchange->earlier, 0)) {
        return false;
    }
    diagnosis->kind = KAFKA_VIOLATION_TOKEN;
    kafka_clause_append(&diagnosis->mistake, "after SaslHandshake v0, the token must be sent without SaslAuthenticate");
    return true;
}

/* A message gets one violation, from the first check that finds any. */
static bool find_violation(const struct kafka_decoded *message, const struct kafka_cursor *bytes,
                           struct diagnosis *diagnosis)
{
    if (message->pdu->kind == KAFKA_PDU_SASL_TOKEN) {
        return check_raw_token(message, diagnosis);
    }
    if (message->exchange == NULL) {
        return check_unpaired(message, bytes, diagnosis);
    }
    return check_pairing(message, bytes, diagnosis) || check_other_request(diagnosis) ||
           check_header(message, bytes, diagnosis) || check_body(message, bytes, diagnosis) ||
           check_length(message, bytes, diagnosis) || check_response_version(message, diagnosis) ||
           check_order(diagnosis) || check_nested(message, diagnosis) || check_wrapped_token(message, diagnosis) ||
           check_skipped(message, diagnosis);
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
    } else if (message->info.body.message != NULL) {
        connection->has_valid_request |= !message->is_malformed;
    } else {
        connection->has_valid_request |= message->info.api_key == KAFKA_API_API_VERSIONS;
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

/*
 * Returns whether a message was surely framed and paired correctly, although the capture may have started late or has
 * been out of order.
 */
static bool is_certain(const struct kafka_decoded *message)
{
    const struct kafka_connection *connection = message->connection;
    const struct kafka_exchange *exchange = message->exchange;

    if (exchange == NULL || exchange->may_be_misframed) {
        return false;
    }
    /* Exported PDUs have no TCP header, but each is a whole message. */
    bool may_lack_responses = !message->info.is_request && kafka_may_lack_messages(connection, false);
    if (connection->tcp != NULL && (may_lack_responses || kafka_may_lack_messages(connection, true))) {
        return false;
    }
    return message->info.is_request || (exchange->is_consecutive && !connection->repeats_ids);
}

/* Sets the flags by which the tree shows a violation. */
static void mark_violation(struct kafka_pdu *pdu, const struct diagnosis *diagnosis)
{
    if (diagnosis->kind == KAFKA_VIOLATION_UNMATCHED) {
        pdu->has_wrong_id = true;
    }
    if (diagnosis->overtaken_frame != 0 && pdu->is_intact) {
        pdu->exchange->overtaken_frame = diagnosis->overtaken_frame;
    }
}

void kafka_violations_track(const struct kafka_decoded *message, struct kafka_pdu *pdu,
                            const struct kafka_cursor *bytes)
{
    struct kafka_connection *connection = message->connection;
    struct diagnosis diagnosis = {.exchange = message->exchange};

    if (pdu->kind == KAFKA_PDU_RESPONSE && message->exchange != NULL && message->exchange->expects_response) {
        diagnosis.overtaken_frame = kafka_connection_check_order(connection, pdu);
    }
    if (pdu->is_invalid && pdu->to_broker && message->exchange != NULL) {
        message->exchange->is_invalid = true;
    }
    pdu->is_certain = pdu->is_invalid && is_certain(message);
    bool is_reliable = kafka_is_reliable(connection, pdu);
    kafka_trials_begin(&connection->trials);
    if (is_reliable && pdu->is_invalid && kafka_has_known_version(message->exchange)) {
        diagnosis.other_request = pdu->to_broker ? NULL : find_other_request(message, bytes);
        diagnosis.readings =
            diagnosis.other_request == NULL ? find_readings(message, bytes) : (struct kafka_readings){0};
        pdu->has_readings = diagnosis.readings.count > 0;
    }
    bool is_suspect = is_reliable && find_violation(message, bytes, &diagnosis);
    (void)kafka_connection_end_trials(connection, pdu->frame);
    if (is_suspect && add_violation(message->history, connection, pdu, &message->info.at, &diagnosis) != NULL) {
        mark_violation(pdu, &diagnosis);
    } else if (message->exchange != NULL) {
        track_valid_message(message);
    }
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
    if (kafka_read_request_header(&cursor, &header) != KAFKA_OK) {
        return true;
    }
    bool fits_length = header.client_id.length <= (size_t)length;
    return header.client_id_status == KAFKA_OK || (header.client_id_status == KAFKA_TRUNCATED && fits_length);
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

    if (kafka_is_reliable(connection, pdu) && !may_be_token && check_non_message(connection, pdu, bytes, &diagnosis)) {
        kafka_violations_of(connection)->non_message = add_violation(history, connection, pdu, now, &diagnosis);
    }
}
