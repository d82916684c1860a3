/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "stream/claim.h"

#include <string.h>

#include "wire/fit.h"
#include "wire/header.h"
#include "wire/mistakes/body.h"
#include "wire/mistakes/length.h"
#include "wire/sasl.h"
#include "net/connections.h"
#include "stream/foreign.h"
#include "stream/search.h"
#include "host/tcp.h"

bool kafka_is_stream_start(const struct kafka_call *call, size_t offset)
{
    uint32_t sequence = call->sequence + (uint32_t)offset - (call->to_broker ? call->connection->proxy_size : 0);

    return kafka_tcp_is_first_byte(call->connection, call->pinfo, sequence);
}

/* Returns whether the call starts with a request that is valid as far as it was captured, whatever its client ID. */
static bool starts_with_valid_request(const struct kafka_call *call)
{
    int32_t length;

    if (!call->to_broker || kafka_probe_length(call, 0, &length) != KAFKA_MATCH_YES) {
        return false;
    }
    struct kafka_cursor bytes = kafka_pdu_at(call, 0, length);
    return kafka_fit_known_request(&bytes) != KAFKA_FIT_NONE;
}

/* Returns whether another protocol may have the API key and version of a request by chance. */
static bool may_be_other_protocol(const struct kafka_cursor *request)
{
    const uint8_t *header = request->data + request->offset;

    if (kafka_need(request, KAFKA_REQUEST_FIXED_SIZE) != KAFKA_OK) {
        return true;
    }
    /* Any small int32 reads as Produce. The startup message of PostgreSQL reads as Metadata v0, followed by text. */
    bool is_small_number = header[0] == 0 && header[1] == 0;
    bool is_postgresql = memcmp(header, "\0\3\0\0", 4) == 0 && g_ascii_isalpha((char)header[4]);
    return is_small_number || is_postgresql;
}

/*
 * Returns whether the call starts with a request that would be valid but for one mistake (wire/mistakes/), or is
 * exactly one invalid request of a known API and version.
 */
static bool starts_with_faulty_request(const struct kafka_call *call)
{
    /* The length prefix may be wrong or missing. */
    for (size_t start = 0; start <= MIN(call->captured, KAFKA_LENGTH_SIZE); start += KAFKA_LENGTH_SIZE) {
        const struct kafka_cursor request = {call->data, start, call->length, call->captured};
        if (kafka_request_has_client_id(&request) && kafka_measure_request(&request) > 0) {
            return true;
        }
    }
    if (call->captured < KAFKA_LENGTH_SIZE || !kafka_is_possible_length(call, kafka_length_at(call, 0))) {
        return false;
    }
    const struct kafka_cursor bytes = kafka_pdu_at(call, 0, kafka_length_at(call, 0));
    if (bytes.limit == call->length && kafka_has_known_type(&bytes) && !may_be_other_protocol(&bytes)) {
        return true;
    }
    return (kafka_find_request_readings(&bytes, &call->connection->trials).kinds & 1U << KAFKA_READING_HEADER) != 0;
}

/*
 * Returns whether to claim the first bytes that a client sends to a Kafka port. This is lenient with binary data: an
 * invalid length deserves an expert info, and a header with an unknown API key or body is still Kafka. Text is left to
 * other dissectors.
 */
static bool should_claim_stream_start(const struct kafka_call *call)
{
    if (kafka_foreign_protocol(call->data, call->captured) != NULL) {
        return false;
    }
    if (call->captured < KAFKA_LENGTH_SIZE) {
        return call->data[0] == 0;
    }
    int32_t length = kafka_length_at(call, 0);
    if (length < 0 || (uint32_t)length > kafka_size_limit(true)) {
        struct kafka_cursor bytes = kafka_pdu_at(call, 0, INT32_MAX);
        return !g_ascii_isprint((char)call->data[0]) || kafka_fit_request(&bytes) > KAFKA_FIT_HEADER_PREFIX;
    }
    struct kafka_cursor bytes = kafka_pdu_at(call, 0, length);
    /* Kafka 0.9 clients start with a raw GSSAPI token. */
    return kafka_may_begin_request(&bytes) || kafka_has_request_shape(&bytes) || kafka_sasl_is_gssapi(&bytes) ||
           starts_with_valid_request(call);
}

/* Returns whether the server's first bytes may answer a request that was dropped, or will be captured later. */
static bool may_be_early_response(const struct kafka_call *call)
{
    int32_t length;
    enum kafka_match match = kafka_probe_length(call, 0, &length);

    /* A first byte of zero means a length below 16 MiB. */
    if (!kafka_lacks_requests(call) || call->data[0] != 0) {
        return false;
    }
    if (match != KAFKA_MATCH_YES) {
        return match == KAFKA_MATCH_UNSURE;
    }
    return !kafka_violates_schema(call, 0, length);
}

bool kafka_is_first_message(const struct kafka_call *call)
{
    if (!kafka_is_stream_start(call, 0)) {
        return false;
    }
    if (call->connection->first_frame != 0) {
        return true;
    }
    if (call->to_broker) {
        return should_claim_stream_start(call) || starts_with_faulty_request(call);
    }
    return may_be_early_response(call);
}

bool kafka_should_claim(struct kafka_call *call)
{
    const struct kafka_tcp_flow *flow = call->flow;
    size_t unsure;

    if (!call->has_sequence) {
        bool is_kafka = kafka_probe(call, 0, KAFKA_HINT_SEGMENT) != KAFKA_MATCH_NO || starts_with_valid_request(call);
        call->direction->sync = is_kafka ? KAFKA_SYNC_CONFIRMED : KAFKA_SYNC_LOST;
        return is_kafka;
    }
    if (call->direction->sync != KAFKA_SYNC_LOST) {
        return true;
    }
    if (kafka_search(call, 0, kafka_hint_at(call, 0), &unsure) < call->length) {
        return true;
    }
    /* Zeros that overtake the client's first bytes may be the padding of a TLS hello. */
    if (flow != NULL && flow->syn.frame != 0 && flow->tcp->turns == 1 && kafka_tcp_lacks(flow, flow->sent)) {
        return false;
    }
    bool may_begin_message = unsure < call->length;
    return may_begin_message && call->length <= KAFKA_TINY_SEGMENT && kafka_can_wait(call);
}
