/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/close.h"

#include "net/connections.h"
#include "net/track/drops.h"

/* A later close may be that of an idle connection. */
#define MAX_REJECTION_DELAY (2000 * KAFKA_MILLISECOND)

struct kafka_close_info kafka_tcp_close_info(const struct kafka_connection *connection)
{
    return connection->tcp != NULL ? kafka_tcp_find_close(connection->tcp) : (struct kafka_close_info){0};
}

bool kafka_has_drops_since(const struct kafka_exchange *exchange, const struct kafka_connection *connection)
{
    return connection->tcp != NULL && kafka_drops_frame(&connection->tcp->drops) > exchange->request_frame;
}

bool kafka_is_interrupted(const struct kafka_exchange *exchange, const struct kafka_connection *connection)
{
    return kafka_unfinished_request(connection) == exchange && kafka_tcp_close_info(connection).frame != 0;
}

bool kafka_may_be_rejected(const struct kafka_exchange *exchange, const struct kafka_close_info *close_info)
{
    return !exchange->expects_response && kafka_has_known_version(exchange) && !close_info->by_client &&
           close_info->effective_frame > exchange->request_frame &&
           kafka_time_between(&exchange->request_time, &close_info->time) <= MAX_REJECTION_DELAY;
}

struct kafka_delivery kafka_unanswered_delivery(const struct kafka_exchange *exchange,
                                                const struct kafka_connection *connection)
{
    const struct kafka_tcp_flow *client = connection->tcp != NULL ? connection->tcp->client : NULL;

    if (client == NULL || exchange->request_frame < client->burst.frame || kafka_tcp_peer(client)->last.frame == 0 ||
        exchange->number <= kafka_connection_last_responded(connection)) {
        return (struct kafka_delivery){0};
    }
    return (struct kafka_delivery){
        .idle = kafka_tcp_idle_time(connection->tcp),
        .is_unacknowledged = client->acknowledged <= client->burst.start &&
                             client->delivery.last_retransmission.frame > exchange->request_frame,
    };
}

/* A later request cannot explain why this one had already stalled. */
static bool is_explained_by_violation(const struct kafka_exchange *exchange, const struct kafka_connection *connection)
{
    const struct kafka_violation *violation = kafka_unresolved_violation(connection);

    if (violation == NULL) {
        return false;
    }
    return !violation->by_client || kafka_time_between(&exchange->request_time, &violation->at.time) < KAFKA_MIN_STALL;
}

const struct kafka_exchange *kafka_find_oldest_unanswered(const struct kafka_connection *connection)
{
    uint32_t responded = kafka_connection_last_responded(connection);
    const struct kafka_exchange *oldest = NULL;

    for (const struct kafka_exchange *each = connection->last_request;
         each != NULL && responded < connection->request_count && (!each->expects_response || each->number > responded);
         each = each->earlier) {
        if (each->expects_response) {
            oldest = each;
        }
    }
    return oldest != NULL && is_explained_by_violation(oldest, connection) ? NULL : oldest;
}

enum kafka_unanswered_reason kafka_find_unanswered_reason(const struct kafka_exchange *exchange,
                                                          const struct kafka_connection *connection,
                                                          const struct kafka_close_info *close_info)
{
    if (connection->foreign_frame > exchange->request_frame) {
        return KAFKA_UNANSWERED_OTHER_PROTOCOL;
    }
    if (close_info->is_one_way && close_info->description == NULL) {
        return KAFKA_UNANSWERED_PENDING;
    }
    if (kafka_may_lack_messages(connection, false) && exchange->number <= kafka_connection_last_responded(connection)) {
        return KAFKA_UNANSWERED_NOT_CAPTURED;
    }
    if (exchange->number <= connection->last_answered) {
        return KAFKA_UNANSWERED_PASSED_OVER;
    }
    if (connection->tcp != NULL && connection->tcp->is_decrypted &&
        kafka_tcp_peer(connection->tcp->client)->tls.undecrypted_frame > exchange->request_frame) {
        return KAFKA_UNANSWERED_NOT_DECRYPTED;
    }
    if (is_explained_by_violation(exchange, connection)) {
        return KAFKA_UNANSWERED_VIOLATION;
    }
    if (close_info->description == NULL) {
        return KAFKA_UNANSWERED_PENDING;
    }
    return close_info->by_client ? KAFKA_UNANSWERED_CLOSED_BY_CLIENT : KAFKA_UNANSWERED_CLOSED_BY_BROKER;
}

int64_t kafka_unanswered_age(const struct kafka_exchange *exchange, const struct kafka_connection *connection)
{
    const struct kafka_close_info closed = kafka_tcp_close_info(connection);
    enum kafka_unanswered_reason reason = kafka_find_unanswered_reason(exchange, connection, &closed);

    if (connection->tcp == NULL || reason == KAFKA_UNANSWERED_OTHER_PROTOCOL ||
        reason == KAFKA_UNANSWERED_NOT_CAPTURED || reason == KAFKA_UNANSWERED_PASSED_OVER ||
        reason == KAFKA_UNANSWERED_NOT_DECRYPTED) {
        return -1;
    }
    int64_t age = kafka_time_between(&exchange->request_time,
                                     closed.frame != 0 ? &closed.time : &connection->tcp->all->last_time);
    return MAX(age, 0);
}

bool kafka_is_first_without_sasl(const struct kafka_connection *connection, const struct kafka_exchange *exchange)
{
    bool is_first = connection->authentications == NULL && exchange->api_key != KAFKA_API_API_VERSIONS;

    for (int16_t key = 0; is_first && key < (int16_t)kafka_api_count; key++) {
        bool was_used = kafka_connection_versions(connection, key, exchange->request_frame) != 0;
        is_first = was_used == (key == KAFKA_API_API_VERSIONS);
    }
    return is_first;
}
