/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A side waits from its first data after the peer's until the peer's next data. The longest wait of at least LONG_WAIT
 * is stored. The peer counts as silent if one period without data, on any of its connections, covers most of the wait.
 * If it sent a packet without data at least LONG_WAIT from both ends of the silence, only its process was silent;
 * otherwise its host may have been unreachable. An endpoint counts as restarted if it closes or fails to accept a
 * connection, and its next data, after a silence of LONG_WAIT or more, is the first of a new connection.
 */
#include "net/waits.h"

#define LONG_WAIT (1000 * KAFKA_MILLISECOND)

static bool is_alive(const struct kafka_tcp_source *source, const nstime_t *until)
{
    return source->sign_of_life.frame != 0 && kafka_time_between(&source->sign_of_life.time, until) >= LONG_WAIT;
}

static bool covers_most(struct kafka_period silence, struct kafka_period period)
{
    return kafka_period_length(kafka_period_intersect(silence, period)) > kafka_period_length(period) / 5 * 4;
}

enum kafka_silence_kind kafka_tcp_find_silence(const struct kafka_tcp_source *source, struct kafka_period period)
{
    if (source->has_sent && covers_most((struct kafka_period){source->last_data, period.end}, period)) {
        return is_alive(source, &period.end) ? KAFKA_SILENT_PROCESS : KAFKA_SILENT_HOST;
    }
    if (covers_most(source->silence, period)) {
        return source->was_alive ? KAFKA_SILENT_PROCESS : KAFKA_SILENT_HOST;
    }
    return KAFKA_NOT_SILENT;
}

void kafka_tcp_track_sign_of_life(struct kafka_tcp_source *source, const struct kafka_frame_time *now)
{
    if (source->sign_of_life.frame == 0 && kafka_time_between(&source->last_data, &now->time) >= LONG_WAIT) {
        source->sign_of_life = *now;
    }
}

static void end_wait(struct kafka_tcp_waits *waits, const struct kafka_tcp_source *peer,
                     const struct kafka_frame_time *now)
{
    const struct kafka_period period = {waits->current.start.time, now->time};
    int64_t length = kafka_period_length(period);

    waits->count++;
    if (length < LONG_WAIT) {
        return;
    }
    if (waits->long_count++ == 0 || length > kafka_time_between(&waits->longest.start.time, &waits->longest.end.time)) {
        waits->longest = waits->current;
        waits->longest.end = *now;
        waits->longest.silence = kafka_tcp_find_silence(peer, period);
    }
}

void kafka_tcp_track_waits(struct kafka_tcp_waits *sender, struct kafka_tcp_waits *receiver,
                           const struct kafka_tcp_source *source, const struct kafka_tcp_data *data)
{
    const struct kafka_frame_time *now = &data->at;

    if (receiver->current.start.frame != 0 && receiver->awaited == data->start) {
        end_wait(receiver, source, now);
    }
    receiver->current.start.frame = 0;
    if (sender->current.start.frame == 0) {
        sender->current = (struct kafka_tcp_wait){.start = *now};
        sender->awaited = data->peer_end;
    }
    sender->current.bursts += data->starts_burst;
}

void kafka_tcp_track_source(struct kafka_tcp_source *source, const struct kafka_frame_time *now, bool is_first)
{
    if (source->has_sent && kafka_time_between(&source->last_data, &now->time) >= LONG_WAIT) {
        source->silence = (struct kafka_period){source->last_data, now->time};
        source->was_alive = is_alive(source, &now->time);
        source->restarts += is_first && source->is_interrupted;
    }
    source->is_interrupted = false;
    source->sign_of_life.frame = 0;
    source->has_sent = true;
    source->last_data = now->time;
}
