/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/fetcher.h"

#include "net/connections.h"

/* Twice the default of replica.fetch.wait.max.ms, so that one uncaptured exchange is not a stall. */
#define MIN_STALL (1000 * KAFKA_MILLISECOND)

/* Closing a TLS connection takes up to two alerts. More bytes than these are requests that were not decoded. */
#define MAX_CLOSING_BYTES 96

/* Returns since when the follower's next request has been due, or NULL if it is the leader's turn. */
static const nstime_t *due_since(const struct kafka_fetcher *fetcher)
{
    const struct kafka_connection *connection = fetcher->connection;

    if (connection->last_response.frame > fetcher->request.frame) {
        return &connection->last_response.first;
    }
    if (connection->tcp == NULL) {
        return NULL;
    }
    /* A follower that closes the connection long after its request has given up on the leader. */
    const struct kafka_tcp_flow *flow = connection->tcp->client;
    const struct kafka_frame_time *closed = flow->fin.frame != 0 ? &flow->fin : &flow->rst;
    if (closed->frame == 0 || kafka_time_between(&fetcher->request.time, &closed->time) >= MIN_STALL) {
        return NULL;
    }
    return &closed->time;
}

static struct kafka_stall latest_stall(const struct kafka_fetcher *fetcher, const nstime_t *now)
{
    const nstime_t *due = due_since(fetcher);

    return due != NULL && kafka_time_between(due, now) >= MIN_STALL
               ? (struct kafka_stall){{*due, *now}, fetcher->request.frame}
               : fetcher->stall;
}

const struct kafka_fetcher *kafka_fetcher_track(struct kafka_connection *connection, int32_t replica,
                                                const struct kafka_frame_time *now)
{
    if (connection->fetcher == NULL) {
        connection->fetcher = wmem_new0(connection->scope, struct kafka_fetcher);
        connection->fetcher->connection = connection;
    }
    struct kafka_fetcher *fetcher = connection->fetcher;
    const nstime_t *due = due_since(fetcher);
    if (due != NULL && (fetcher->request.frame == 0 || connection->lost_frame <= fetcher->request.frame)) {
        kafka_periods_add(&fetcher->turns, connection->scope, (struct kafka_period){*due, now->time});
        fetcher->stall = latest_stall(fetcher, &now->time);
    }
    fetcher->replica = replica;
    fetcher->request = *now;
    fetcher->request_end = connection->tcp != NULL ? connection->tcp->client->sent.end : 0;
    return fetcher;
}

struct kafka_stall kafka_fetcher_stall(const struct kafka_fetcher *fetcher, const nstime_t *now)
{
    const struct kafka_tcp *tcp = fetcher->connection->tcp;
    bool is_silent = tcp == NULL || tcp->client->sent.end - fetcher->request_end <= MAX_CLOSING_BYTES;

    return is_silent ? latest_stall(fetcher, now) : fetcher->stall;
}
