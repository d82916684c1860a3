/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * If a client repeats IDs, positions in the broker's stream decide. Bytes between the previous response and this one
 * belong to at least one other response. There are more if the client acknowledged some of those bytes with a request,
 * if they are a multiple of this response's size, or if the response only fits a later request.
 */
#include "history/pairing/pending.h"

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

/* Returns whether the response to a request is in a gap. `request` may be NULL. */
static bool is_lost(const struct kafka_connection *connection, const struct kafka_exchange *request)
{
    return request != NULL && request->number <= connection->last_lost;
}

void kafka_pending_track_end(struct kafka_connection *connection, uint32_t sequence)
{
    if (!connection->has_response_end || distance(connection->response_end, sequence) > 0) {
        connection->response_end = sequence;
    }
    connection->has_response_end = true;
}

/*
 * Returns the request for a response that was captured after a later one, or NULL. That is the first with its ID in the
 * latest run of requests that were passed over.
 */
static struct kafka_exchange *find_overtaken(const struct kafka_connection *connection, int32_t id, uint32_t sequence)
{
    uint32_t last_passed = MAX(connection->last_answered, connection->last_lost);
    struct kafka_exchange *each = connection->last_request;
    struct kafka_exchange *first = NULL;

    for (unsigned i = 0; each != NULL && i < MAX_SEARCHED; i++, each = each->earlier) {
        if (!each->expects_response || each->number > last_passed) {
            continue;
        }
        if (each->partial_response != NULL && each->partial_response->sequence == sequence) {
            return each;
        }
        if (each->response_frame != 0 && first != NULL) {
            break;
        }
        if (each->response_frame == 0 && each->correlation_id == id) {
            first = each;
        }
    }
    return first;
}

/* Returns whether the capture lacks bytes that the client sent after a request, which may be one with the same ID. */
static bool precedes_lost_request(const struct kafka_connection *connection, const struct kafka_exchange *request)
{
    const struct kafka_tcp_flow *client = connection->tcp->client;
    const struct kafka_tcp_span later = {kafka_tcp_offset(client, request->request_sequence + request->request_size),
                                         client->sent.end};

    return !connection->tcp->is_decrypted && kafka_tcp_lacks(client, later);
}

/* Lists the requests whose responses are still to come, latest first. Returns their number, or 0 if it is too high. */
static unsigned list_pending(const struct kafka_connection *connection, const struct kafka_exchange *list[MAX_SEARCHED])
{
    uint32_t last_passed = MAX(connection->last_answered, connection->last_lost);
    const struct kafka_exchange *each = connection->last_request;
    unsigned count = 0;

    for (unsigned i = 0; i < MAX_SEARCHED; i++, each = each->earlier) {
        if (each == NULL || (each->expects_response && each->number <= last_passed)) {
            return count;
        }
        if (each->expects_response) {
            list[count++] = each;
        }
    }
    return 0;
}

/*
 * Returns where the missing response to `lost` probably ends. It starts at `start`, and ends at or before `limit`.
 * `next` is the following request, or NULL. `size` is that of the response after the gap.
 */
static uint32_t estimate_end(const struct kafka_exchange *lost, const struct kafka_exchange *next, uint32_t start,
                             uint32_t limit, uint32_t size)
{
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

/* Advances connection->last_lost over the requests whose responses lie in the gap before a response with `id`. */
static void account_for_gap(struct kafka_connection *connection, int32_t id, uint32_t sequence, uint32_t size)
{
    const struct kafka_exchange *pending[MAX_SEARCHED];
    unsigned count = list_pending(connection, pending);
    uint32_t start = connection->response_end;

    while (count > 0 && distance(start, sequence) >= MIN_RESPONSE_SIZE) {
        const struct kafka_exchange *lost = pending[--count];
        bool is_last_with_id = lost->correlation_id == id && lost->next == NULL;
        if (is_last_with_id && !precedes_lost_request(connection, lost)) {
            return;
        }
        start = estimate_end(lost, count > 0 ? pending[count - 1] : NULL, start, sequence, size);
        connection->last_lost = lost->number;
    }
}

static bool fits(const struct kafka_exchange *request, const struct kafka_cursor *response)
{
    const struct kafka_api *api = kafka_api_find(request->api_key);

    return api == NULL || kafka_fit_response(response, api, request->api_version) != KAFKA_FIT_NONE;
}

/* Returns the first request from `head` on in its queue that a response fits, or else `head`. */
static struct kafka_exchange *find_fitting(struct kafka_exchange *head, const struct kafka_cursor *response)
{
    struct kafka_exchange *each = head;

    for (unsigned i = 0; each != NULL && i < MAX_TRIED; i++, each = each->next) {
        if (fits(each, response)) {
            return each;
        }
    }
    return head;
}

/*
 * Returns the oldest request with an ID whose response is not lost, or NULL. A few lost ones stay in flight, because
 * framing needs them if their responses were only delayed.
 */
static struct kafka_exchange *find_oldest(struct kafka_connection *connection, int32_t id)
{
    struct kafka_exchange *each = kafka_connection_peek(connection, id);

    for (unsigned i = 0; is_lost(connection, each); i++) {
        struct kafka_exchange *lost = each;
        each = lost->next;
        if (i >= MAX_TRIED) {
            kafka_in_flight_remove(&connection->in_flight, lost);
        }
    }
    return each;
}

/* Returns the request for the first response after a gap, and records that the earlier responses are lost. */
static struct kafka_exchange *match_after_gap(struct kafka_connection *connection, int32_t id, uint32_t sequence,
                                              const struct kafka_cursor *response)
{
    if (connection->repeats_ids) {
        account_for_gap(connection, id, sequence, KAFKA_LENGTH_SIZE + (uint32_t)kafka_declared_remaining(response));
    }
    kafka_pending_track_end(connection, sequence);
    struct kafka_exchange *request = find_oldest(connection, id);
    if (request != NULL && request->next != NULL) {
        request = find_fitting(request, response);
    }
    if (request != NULL) {
        connection->last_lost = MAX(connection->last_lost, request->number - 1);
    }
    return request;
}

/* Returns whether a response more likely answers a lost request with the same ID that was sent just before this one. */
static bool answers_lost_request(const struct kafka_connection *connection, const struct kafka_exchange *request,
                                 const struct kafka_cursor *response)
{
    const struct kafka_exchange *previous = request->earlier;
    bool follows_gap =
        previous != NULL && previous->request_sequence + previous->request_size != request->request_sequence;

    return connection->repeats_ids && !connection->is_intact && follows_gap && !fits(request, response);
}

/* Returns the request for a response, or NULL. Also records whose responses are in a gap before it. */
static struct kafka_exchange *find_request(struct kafka_connection *connection, uint32_t sequence,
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
        bool starts_with_response = broker->syn.frame != 0 && !broker->has_preamble;
        kafka_pending_track_end(connection, starts_with_response ? broker->origin : sequence);
    }
    int32_t gap = distance(connection->response_end, sequence);
    if (gap < 0) {
        bool is_ambiguous = connection->repeats_ids && !connection->is_intact;
        return is_ambiguous ? find_overtaken(connection, id, sequence) : head;
    }
    struct kafka_exchange *request =
        gap >= MIN_RESPONSE_SIZE ? match_after_gap(connection, id, sequence, response) : find_oldest(connection, id);
    if (request == NULL) {
        /* A response that seemed lost may only have been sent out of order. */
        bool is_only_candidate = head != NULL && head->next == NULL && !connection->repeats_ids;
        return is_only_candidate && !precedes_lost_request(connection, head) ? head : NULL;
    }
    return answers_lost_request(connection, request, response) ? NULL : request;
}

void kafka_pending_begin_response(struct kafka_connection *connection, const struct kafka_frame_time *now,
                                  uint32_t sequence, const struct kafka_cursor *cursor)
{
    struct kafka_exchange *exchange = find_request(connection, sequence, cursor);

    if (exchange != NULL && exchange->response_frame == 0) {
        struct kafka_partial_response *partial = wmem_new(connection->scope, struct kafka_partial_response);
        *partial = (struct kafka_partial_response){sequence, (uint32_t)(cursor->limit - cursor->offset), now->time};
        exchange->response_frame = now->frame;
        exchange->partial_response = partial;
        connection->receiving = exchange;
    }
}

struct kafka_exchange *kafka_pending_match_response(struct kafka_connection *connection, uint32_t frame,
                                                    uint32_t sequence, const struct kafka_cursor *cursor)
{
    struct kafka_exchange *head = find_request(connection, sequence, cursor);

    if (connection->tcp != NULL) {
        const struct kafka_tcp_flow *broker = kafka_tcp_peer(connection->tcp->client);
        connection->response_floor = MAX(connection->response_floor, broker->segment_end);
    }
    if (head != NULL) {
        kafka_connection_add_response(connection, frame, head);
    }
    return head;
}
