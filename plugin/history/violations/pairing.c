/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/violations/pairing.h"

#include <inttypes.h>

#include "wire/fit.h"

/* Only this many of the latest requests are searched, which bounds the time for each response. */
#define MAX_SEARCHED 1024

/* Returns whether the bytes after the length prefix are only the body of the response to a request. */
static bool lacks_header(const struct kafka_exchange *exchange, const struct kafka_cursor *bytes)
{
    const struct kafka_api *api = kafka_api_find(exchange->api_key);

    return kafka_check_fit(bytes, api->response, exchange->api_version) == KAFKA_WALK_COMPLETE;
}

static bool may_answer(const struct kafka_exchange *exchange, const struct kafka_cursor *bytes)
{
    const struct kafka_api *api = kafka_api_find(exchange->api_key);

    return api != NULL && (kafka_fit_response(bytes, api, exchange->api_version) >= KAFKA_FIT_BODY_PREFIX ||
                           lacks_header(exchange, bytes));
}

/* Returns whether a response has the correlation ID and size of the previous one, which was paired correctly. */
static bool is_repeated(const struct kafka_connection *connection, int32_t id, const struct kafka_cursor *bytes)
{
    const struct kafka_pdu *previous = connection->latest_response;

    if (previous == NULL || previous->has_wrong_id) {
        return false;
    }
    return previous->exchange->correlation_id == id &&
           previous->size - KAFKA_LENGTH_SIZE == kafka_declared_remaining(bytes);
}

struct kafka_exchange *kafka_find_assumed_request(const struct kafka_connection *connection,
                                                  const struct kafka_cursor *bytes)
{
    struct kafka_exchange *each = connection->last_request;
    struct kafka_exchange *pending = NULL;
    int32_t id;

    if (!kafka_peek_correlation_id(bytes, &id) || is_repeated(connection, id, bytes)) {
        return NULL;
    }
    for (unsigned i = 0; each != NULL && i < MAX_SEARCHED; i++, each = each->earlier) {
        if (!each->expects_response && each->response_frame == 0 && each->correlation_id == id) {
            return each;
        }
        if (each->expects_response && each->number == connection->request_count) {
            pending = each;
        }
    }
    bool is_only_pending = pending != NULL && connection->last_answered == connection->request_count - 1;
    return is_only_pending && may_answer(pending, bytes) ? pending : NULL;
}

struct kafka_clause kafka_explain_correlation_id(const struct kafka_pdu *pdu, const struct kafka_cursor *bytes)
{
    const struct kafka_exchange *exchange = pdu->exchange;
    struct kafka_clause clause = {""};
    int32_t id;

    if (!kafka_peek_correlation_id(bytes, &id)) {
        return clause;
    }
    if (exchange == NULL) {
        kafka_clause_append(&clause, "no pending request has correlation ID %" PRId32, id);
    } else if (pdu->is_invalid && lacks_header(exchange, bytes)) {
        kafka_clause_append(&clause, "the response has no header: it must start with the correlation ID");
    } else if (GUINT32_SWAP_LE_BE(id) == (uint32_t)exchange->correlation_id) {
        kafka_clause_append(&clause, "the correlation ID would be right in the other byte order");
    } else {
        kafka_clause_append(&clause,
                            "the response has correlation ID %" PRId32 ", but the only pending request has ID %" PRId32,
                            id, exchange->correlation_id);
    }
    return clause;
}
