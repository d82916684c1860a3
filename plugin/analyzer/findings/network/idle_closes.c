/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/network/idle_closes.h"

#include "net/track/drops.h"

/* No idle timeout is shorter than this, so shorter silences need not be recorded. */
#define MIN_SILENCE (1000 * KAFKA_MILLISECOND)

/* The writes of one client to one topic. */
struct writer {
    struct kafka_frame_time failed; /* the write that awaits its retry; otherwise frame 0 */
    bool has_abandoned;
};

void kafka_idle_closes_init(struct kafka_idle_closes *closes, struct kafka_history *history)
{
    closes->writers = kafka_lru_new(history, sizeof(struct writer), KAFKA_LRU_LIMIT);
    closes->silences = kafka_lru_new_window(history, sizeof(int64_t), KAFKA_LRU_LIMIT);
}

/* Returns whether the retry of a write is overdue, and the capture has dropped none of the client's packets since. */
static bool is_overdue(const struct writer *writer, const nstime_t *now)
{
    const struct kafka_client *client = kafka_lru_key(writer)->client;

    return writer->failed.frame > kafka_drops_frame(&client->unreadable) &&
           kafka_time_between(&writer->failed.time, now) > KAFKA_MAX_RETRY_DELAY;
}

static void track_write(const struct kafka_idle_closes *closes, const struct kafka_decoded *request)
{
    const struct kafka_key key = {.client = request->sender->client, .topic = request->exchange->topic};
    const struct kafka_close_info close = kafka_tcp_close_info(request->connection);
    bool is_closed = close.frame != 0 && !close.by_client && close.effective_frame <= request->info.at.frame;
    struct writer *writer = is_closed ? kafka_lru_get(closes->writers, &key) : kafka_lru_find(closes->writers, &key);

    if (writer == NULL) {
        return;
    }
    writer->has_abandoned |= is_overdue(writer, &request->info.at.time);
    writer->failed = is_closed ? request->info.at : (struct kafka_frame_time){0};
}

static struct kafka_key silence_key(const struct kafka_client *client, const struct kafka_connection *connection)
{
    return (struct kafka_key){.client = client, .name = connection->broker.known.address};
}

static void track_silence(const struct kafka_idle_closes *closes, const struct kafka_decoded *response)
{
    const struct kafka_tcp *tcp = response->connection->tcp;

    if (tcp == NULL || tcp->client == NULL || tcp->client->burst.idle < MIN_SILENCE) {
        return;
    }
    const struct kafka_key key = silence_key(response->sender->client, response->connection);
    int64_t *longest = kafka_lru_get(closes->silences, &key);
    *longest = MAX(*longest, tcp->client->burst.idle);
}

void kafka_idle_closes_track(const struct kafka_idle_closes *closes, const struct kafka_decoded *message)
{
    if (!message->info.is_request) {
        track_silence(closes, message);
    } else if (message->info.api_key == KAFKA_API_PRODUCE) {
        track_write(closes, message);
    }
}

bool kafka_has_abandoned_write(const struct kafka_idle_closes *closes, const struct kafka_link *link)
{
    if (link->connection == NULL) {
        return false;
    }
    const struct kafka_key key = {.client = link->sender, .topic = link->connection->last_request->topic};
    const struct writer *writer = kafka_lru_find(closes->writers, &key);

    return writer != NULL && (writer->has_abandoned || is_overdue(writer, &link->tcp->all->last_time));
}

int64_t kafka_survived_silence(const struct kafka_idle_closes *closes, const struct kafka_link *link)
{
    if (link->connection == NULL) {
        return 0;
    }
    const struct kafka_key key = silence_key(link->sender, link->connection);
    const int64_t *longest = kafka_lru_find(closes->silences, &key);

    return longest != NULL ? *longest : 0;
}
