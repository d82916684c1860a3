/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/pairing/order.h"

#include "containers/hash.h"
#include "history/coverage.h"
#include "history/inference.h"
#include "net/copies.h"

/* Bounds the time to insert a request. */
#define MAX_OVERTAKING 1024

struct unmatched {
    struct kafka_pdu *pdu;
    int64_t received; /* offset in the client's stream that the broker had acknowledged */
};

struct kafka_unmatched {
    wmem_map_t *by_id; /* correlation ID → the latest struct unmatched */
};

void kafka_order_insert_request(struct kafka_connection *connection, struct kafka_exchange *exchange)
{
    struct kafka_exchange **link = &connection->last_request;

    exchange->follows_response = kafka_order_expects_response(connection);
    if (connection->tcp == NULL || connection->tcp->client->segment_end >= connection->tcp->client->reached) {
        return;
    }
    for (unsigned i = 0;
         i < MAX_OVERTAKING && exchange->earlier != NULL && kafka_is_sent_before(exchange, exchange->earlier); i++) {
        struct kafka_exchange *later = exchange->earlier;
        exchange->earlier = later->earlier;
        later->earlier = exchange;
        *link = later;
        link = &later->earlier;
        later->in_flight_after_request += exchange->expects_response;
        exchange->in_flight_after_request -= later->expects_response && later->number > connection->last_answered;
        if (exchange->expects_response && later->expects_response) {
            connection->last_answered += later->number == connection->last_answered;
            exchange->number = later->number++;
            later->follows_unseen = false;
            kafka_in_flight_move_before(&connection->in_flight, exchange, later);
        }
    }
}

void kafka_order_track_unmatched(struct kafka_connection *connection, struct kafka_pdu *pdu, struct kafka_cursor bytes)
{
    int32_t id;

    if (connection->tcp == NULL || !kafka_peek_correlation_id(&bytes, &id)) {
        return;
    }
    if (connection->unmatched == NULL) {
        connection->unmatched = wmem_new(connection->scope, struct kafka_unmatched);
        connection->unmatched->by_id = wmem_map_new(connection->scope, kafka_direct_hash, g_direct_equal);
    }
    const struct unmatched response = {pdu, connection->tcp->client->acknowledged};
    wmem_map_insert(connection->unmatched->by_id, GINT_TO_POINTER(id),
                    wmem_memdup(connection->scope, &response, sizeof response));
}

/* Returns the response to a request if it was captured before that request, or NULL. */
static struct kafka_pdu *find_early_response(const struct kafka_connection *connection,
                                             const struct kafka_exchange *exchange)
{
    const struct kafka_tcp *tcp = connection->tcp->client->tcp;

    if (exchange->response_frame != 0 || connection->unmatched == NULL) {
        return NULL;
    }
    const struct unmatched *response =
        wmem_map_lookup(connection->unmatched->by_id, GINT_TO_POINTER(exchange->correlation_id));
    if (response == NULL) {
        return NULL;
    }
    int64_t request_offset =
        tcp->is_decrypted ? tcp->client->segment_end - 1 : kafka_tcp_offset(tcp->client, exchange->request_sequence);
    /* A request that the broker had not received by then merely reuses the ID. */
    return request_offset < response->received ? response->pdu : NULL;
}

void kafka_order_find_response(struct kafka_history *history, struct kafka_connection *connection,
                               struct kafka_exchange *exchange)
{
    struct kafka_omitted *omitted = history->coverage->omitted;

    if (connection->tcp == NULL || !exchange->expects_response) {
        return;
    }
    struct kafka_tcp *tcp = connection->tcp->client->tcp;
    struct kafka_pdu *response = find_early_response(connection, exchange);
    if (response != NULL) {
        bool was_counted =
            response->frame > history->coverage->overlap_frame && kafka_is_unidentified(connection, response);
        if (was_counted) {
            omitted[KAFKA_OMITTED_UNIDENTIFIED].count--;
        }
        response->is_early = true;
        exchange->is_answered_early = true;
        exchange->response_frame = response->frame;
        kafka_in_flight_remove(&connection->in_flight, exchange);
        connection->last_answered = MAX(connection->last_answered, exchange->number);
    }
    if (exchange->response_frame != 0 && exchange->partial_response == NULL && !kafka_tcp_is_copy(tcp)) {
        const nstime_t *latest_response = &kafka_tcp_peer(tcp->client)->last_payload.time;
        omitted[KAFKA_OMITTED_EARLY].count++;
        history->coverage->is_unsorted |= nstime_cmp(&tcp->client->last_payload.time, latest_response) < 0;
        tcp->drops.final_frame = tcp->unreadable.final_frame = exchange->request_frame + 1;
    }
}

const struct kafka_exchange *kafka_order_find_reaction(const struct kafka_connection *connection,
                                                       const struct kafka_exchange *answered)
{
    if (connection->tcp == NULL) {
        return NULL;
    }
    const struct kafka_tcp_flow *broker = kafka_tcp_peer(connection->tcp->client);
    if (broker->segment_end > broker->answered) {
        return NULL;
    }
    const struct kafka_exchange *each = connection->last_request;
    for (unsigned i = 0; each != NULL && i < KAFKA_IN_FLIGHT_SLOTS; i++, each = each->earlier) {
        if (each->earlier == answered) {
            return each->follows_response ? each : NULL;
        }
    }
    return NULL;
}

bool kafka_order_expects_response(const struct kafka_connection *connection)
{
    const struct kafka_tcp_flow *broker = connection->tcp != NULL ? kafka_tcp_peer(connection->tcp->client) : NULL;

    return broker != NULL && broker->tcp->all->has_early_acks && broker->sent.end > broker->reached;
}
