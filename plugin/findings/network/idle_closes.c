/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/network/closed_writes.h"

/* The writes of one client to one listener. */
struct writer {
    struct kafka_frame_time failed; /* the write that awaits its retry; otherwise frame 0 */
    bool has_abandoned;
};

struct kafka_lru *kafka_closed_writes_new(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct writer), KAFKA_LRU_LIMIT);
}

/* Returns whether the retry of a write is overdue, and cannot be missing from the capture. */
static bool is_overdue(const struct writer *writer, const struct kafka_tcp_connections *all, const nstime_t *now)
{
    uint32_t unseen_frame =
        MAX(kafka_drops_frame(&kafka_lru_key(writer)->client->unreadable), kafka_tcp_resumed_frame(all));

    return writer->failed.frame > unseen_frame && kafka_time_between(&writer->failed.time, now) > KAFKA_MAX_RETRY_DELAY;
}

void kafka_closed_writes_track(struct kafka_lru *writes, const struct kafka_decoded *request)
{
    const struct kafka_connection *connection = request->connection;
    const struct kafka_key key = {.client = request->sender->client, .name = connection->broker.known.address};
    const struct kafka_close_info close = kafka_tcp_close_info(connection);
    bool is_closed = close.frame != 0 && !close.by_client && close.effective_frame <= request->info.at.frame;
    struct writer *writer = is_closed ? kafka_lru_get(writes, &key) : kafka_lru_find(writes, &key);

    if (writer == NULL) {
        return;
    }
    writer->has_abandoned |= is_overdue(writer, request->history->tcp, &request->info.at.time);
    writer->failed = is_closed ? request->info.at : (struct kafka_frame_time){0};
}

bool kafka_has_abandoned_write(const struct kafka_lru *writes, const struct kafka_link *link)
{
    if (link->connection == NULL) {
        return false;
    }
    const struct kafka_key key = {.client = link->sender, .name = link->connection->broker.known.address};
    const struct writer *writer = kafka_lru_find(writes, &key);
    const struct kafka_tcp_connections *all = link->tcp->all;

    return writer != NULL && (writer->has_abandoned || is_overdue(writer, all, &all->last_time));
}
