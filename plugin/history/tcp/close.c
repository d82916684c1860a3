/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/tcp/close.h"

#include "history/tcp/connections.h"

/* The shortest idle timeout that is common in load balancers, firewalls and NAT gateways. */
#define MIN_IDLE (60000 * KAFKA_MILLISECOND)

static void keep_earliest(struct kafka_close_info *info, const struct kafka_frame_time *event, const char *description,
                          bool by_client)
{
    if (event->frame != 0 && (info->frame == 0 || event->frame < info->frame)) {
        *info = (struct kafka_close_info){
            .description = description, .by_client = by_client, .frame = event->frame, .time = event->time};
    }
}

/* Returns the long idle time before the client's latest burst, or 0 if there was none or the broker has replied. */
static int64_t idle_time(const struct kafka_tcp *tcp)
{
    return tcp->talker == tcp->client && tcp->client->burst.idle >= MIN_IDLE ? tcp->client->burst.idle : 0;
}

/* A record that merely has the length of an alert counts only once TCP confirms that the connection ended. */
static void keep_alert(struct kafka_close_info *info, const struct kafka_tcp_flow *flow)
{
    if (flow->tcp->has_tls_handshake && (info->frame != 0 || !flow->tls.is_alert_inferred)) {
        keep_earliest(info, &flow->tls.alert, "closed", flow == flow->tcp->client);
    }
}

struct kafka_close_info kafka_tcp_find_close(const struct kafka_tcp *tcp)
{
    struct kafka_close_info info = {0};
    const struct kafka_tcp_flow *client = tcp->client;
    const struct kafka_tcp_flow *broker = kafka_tcp_peer(client);

    keep_earliest(&info, &client->fin, "closed", true);
    keep_earliest(&info, &client->rst, "reset", true);
    keep_earliest(&info, &broker->fin, "closed", false);
    keep_earliest(&info, &broker->rst, "reset", false);
    keep_alert(&info, client);
    keep_alert(&info, broker);
    info.may_be_middlebox = info.frame != 0 && info.frame == broker->rst.frame && tcp->talker != NULL &&
                            (idle_time(tcp) > 0 || kafka_time_between(&tcp->last_data, &info.time) >= MIN_IDLE);
    info.is_one_way = broker->last.frame == 0 && broker->rst.frame == 0;
    return info;
}

struct kafka_close_info kafka_tcp_close_info(const struct kafka_connection *connection)
{
    return connection->tcp != NULL ? kafka_tcp_find_close(connection->tcp) : (struct kafka_close_info){0};
}

const char *kafka_close_side(const struct kafka_close_info *info)
{
    return info->by_client ? "client" : info->may_be_middlebox ? "broker or a middlebox" : "broker";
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
        .idle = idle_time(connection->tcp),
        .is_unacknowledged =
            client->acknowledged <= client->burst.start && client->last_retransmission.frame > exchange->request_frame,
    };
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
    if (exchange->number <= kafka_connection_last_responded(connection)) {
        return KAFKA_UNANSWERED_NOT_CAPTURED;
    }
    if (connection->tcp != NULL && connection->tcp->is_decrypted &&
        kafka_tcp_peer(connection->tcp->client)->tls.undecrypted_frame > exchange->request_frame) {
        return KAFKA_UNANSWERED_NOT_DECRYPTED;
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
        reason == KAFKA_UNANSWERED_NOT_CAPTURED || reason == KAFKA_UNANSWERED_NOT_DECRYPTED) {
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
