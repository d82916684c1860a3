/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * If a client uses one ID for successive requests, positions in the broker's stream decide. Bytes between the previous
 * response and this one belong to at least one other response. There are more if the client acknowledged some of those
 * bytes with a request, if they are a multiple of this response's size, or if the response only fits a later request.
 */
#include "history/pending.h"

#include "net/connections.h"

/* Only this many requests are examined for a response, which bounds its time. */
#define MAX_SEARCHED 1024
#define MAX_TRIED    8

/* A length prefix and a correlation ID. */
#define MIN_RESPONSE_SIZE (KAFKA_LENGTH_SIZE + KAFKA_RESPONSE_FIXED_SIZE)

static int32_t distance(uint32_t from, uint32_t to)
{
    return (int32_t)(to - from);
}

void kafka_pending_track_end(struct kafka_connection *connection, uint32_t sequence)
{
    if (!connection->has_response_end || distance(connection->response_end, sequence) > 0) {
        connection->response_end = sequence;
    }
    connection->has_response_end = true;
}

/* Returns the request for a response that was captured after a later one: the first that it left unanswered. */
static struct kafka_exchange *find_overtaken(const struct kafka_connection *connection, int32_t id, uint32_t sequence)
{
    struct kafka_exchange *each = connection->last_request;
    struct kafka_exchange *first = NULL;

    for (unsigned i = 0; each != NULL && i < MAX_SEARCHED; i++, each = each->earlier) {
        if (!each->expects_response) {
            continue;
        }
        if (each->partial_response != NULL && each->partial_response->sequence == sequence) {
            return each;
        }
        bool is_removed = each->previous == NULL;
        if (is_removed && each->response_frame == 0 && each->correlation_id == id) {
            first = each;
        } else if (first != NULL) {
            break;
        }
    }
    return first;
}

/* Returns where the missing response to `lost` probably ends. It starts at `start`, and ends at or before `limit`. */
static uint32_t estimate_end(const struct kafka_exchange *lost, uint32_t start, uint32_t limit, uint32_t size)
{
    const struct kafka_exchange *next = lost->next;

    if (lost->partial_response != NULL) {
        return lost->partial_response->sequence + KAFKA_LENGTH_SIZE + lost->partial_response->length;
    }
    if (next == NULL) {
        return limit;
    }
    if (distance(start, next->acknowledged) >= MIN_RESPONSE_SIZE && distance(next->acknowledged, limit) >= 0) {
        return next->acknowledged;
    }
    bool are_alike = next->api_key == lost->api_key && (limit - start) % size == 0;
    return are_alike ? start + size : limit;
}

static bool fits(const struct kafka_exchange *request, const struct kafka_cursor *response)
{
    const struct kafka_api *api = kafka_api_find(request->api_key);

    return api == NULL || kafka_fit_response(response, api, request->api_version) != KAFKA_FIT_NONE;
}

/* Removes the requests with an ID whose responses lie between connection->response_end and `sequence`. */
static void remove_lost(struct kafka_connection *connection, int32_t id, uint32_t sequence,
                        const struct kafka_cursor *response)
{
    uint32_t size = KAFKA_LENGTH_SIZE + (uint32_t)kafka_declared_remaining(response);
    uint32_t start = connection->response_end;
    struct kafka_exchange *head = kafka_connection_peek(connection, id);

    while (head != NULL && distance(start, sequence) >= MIN_RESPONSE_SIZE) {
        start = estimate_end(head, start, sequence, size);
        kafka_in_flight_remove(&connection->in_flight, head);
        head = kafka_connection_peek(connection, id);
    }
    const struct kafka_exchange *fitting = head;
    for (unsigned i = 0; fitting != NULL && !fits(fitting, response); i++) {
        fitting = i < MAX_TRIED ? fitting->next : NULL;
    }
    while (fitting != NULL && head != fitting) {
        kafka_in_flight_remove(&connection->in_flight, head);
        head = kafka_connection_peek(connection, id);
    }
}

/* Returns whether a request was passed over, and a missing one may have the same ID. `request` may be NULL. */
static bool may_be_reused(const struct kafka_connection *connection, const struct kafka_exchange *request)
{
    return request != NULL && request->number <= connection->last_answered && kafka_may_lack_messages(connection, true);
}

struct kafka_exchange *kafka_pending_select(struct kafka_connection *connection, uint32_t sequence,
                                            const struct kafka_cursor *response)
{
    int32_t id;

    if (!kafka_peek_correlation_id(response, &id)) {
        return NULL;
    }
    struct kafka_exchange *head = kafka_connection_peek(connection, id);
    if (connection->tcp == NULL) {
        return head;
    }
    if (!connection->has_response_end) {
        const struct kafka_tcp_flow *broker = kafka_tcp_peer(connection->tcp->client);
        kafka_pending_track_end(connection, broker->syn.frame != 0 ? broker->origin : sequence);
    }
    int32_t gap = distance(connection->response_end, sequence);
    if (!connection->repeats_ids) {
        return gap >= 0 && may_be_reused(connection, head) ? NULL : head;
    }
    if (gap < 0) {
        struct kafka_exchange *overtaken = find_overtaken(connection, id, sequence);
        return overtaken != NULL || !connection->is_intact ? overtaken : head;
    }
    if (gap >= MIN_RESPONSE_SIZE) {
        remove_lost(connection, id, sequence, response);
        kafka_pending_track_end(connection, sequence);
    }
    return kafka_connection_peek(connection, id);
}
