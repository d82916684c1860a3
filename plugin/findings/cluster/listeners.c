/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/cluster/listeners.h"

#define MAX_LISTENERS 4096

/* In a controlled shutdown, a broker stops within this time after it has handed over its partitions. */
#define MAX_SHUTDOWN (30000 * KAFKA_MILLISECOND)

void *kafka_listeners_new(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct kafka_listener), MAX_LISTENERS);
}

static struct kafka_listener *get_listener(struct kafka_lru *listeners, const struct kafka_endpoint *endpoint)
{
    const struct kafka_key key = kafka_endpoint_key(endpoint);

    return kafka_lru_get(listeners, &key);
}

void kafka_listeners_on_error(void *state, const struct kafka_observation *seen,
                              const struct kafka_response_error *error)
{
    if (error->code == KAFKA_ERROR_NOT_LEADER_OR_FOLLOWER || error->code == KAFKA_ERROR_FENCED_LEADER_EPOCH) {
        get_listener(state, &seen->connection->broker.endpoint)->handover = seen->info.at;
    }
}

/* Returns INT64_MAX if the event was not captured. */
static int64_t time_since(const struct kafka_frame_time *event, const struct kafka_frame_time *now)
{
    return event->frame != 0 ? kafka_time_between(&event->time, &now->time) : INT64_MAX;
}

static int64_t length_of(const struct kafka_silence *silence)
{
    return silence->end.frame != 0 ? time_since(&silence->start, &silence->end) : 0;
}

static void end_silence(struct kafka_silence *silences, const struct kafka_frame_time *now)
{
    struct kafka_silence *shortest = silences;

    silences->end = *now;
    if (length_of(silences) >= KAFKA_MIN_SILENCE) {
        for (size_t i = 1; i < KAFKA_SILENCES; i++) {
            shortest = length_of(&silences[i]) < length_of(shortest) ? &silences[i] : shortest;
        }
        *shortest = *silences;
    }
    *silences = (struct kafka_silence){.start = *now};
}

static void track_response(struct kafka_listener *listener, const struct kafka_observation *seen)
{
    const struct kafka_frame_time *now = &seen->info.at;
    const char *client_id = seen->sender->client_id;

    if (seen->info.api_key == KAFKA_API_FETCH && (client_id == NULL || !g_str_has_prefix(client_id, "raft-client-"))) {
        listener->first_fetch = listener->first_fetch.frame != 0 ? listener->first_fetch : *now;
        listener->last_fetch = *now;
    }
    listener->peer = &seen->connection->broker;
    end_silence(listener->silences, now);
    listener->silences->leader = listener->advertised;
    listener->silences->tcp = seen->connection->tcp;
    listener->silences->is_abrupt = time_since(&listener->last_fetch, now) < KAFKA_MIN_SILENCE &&
                                    time_since(&listener->first_fetch, now) >= KAFKA_MIN_SILENCE &&
                                    time_since(&listener->handover, now) > MAX_SHUTDOWN;
}

/* Clients request different topics. Only listed partitions can be distinguished, so `led` is a lower bound. */
static void add_led(struct kafka_advertised *leader, const struct kafka_topic_partition *led)
{
    if (leader->led >= G_N_ELEMENTS(leader->first_led)) {
        return;
    }
    for (uint32_t i = 0; i < leader->led; i++) {
        if (leader->first_led[i].topic == led->topic && leader->first_led[i].partition == led->partition) {
            return;
        }
    }
    leader->first_led[leader->led++] = *led;
}

static void track_advertised(struct kafka_listener *listener, const struct kafka_observation *seen,
                             const struct kafka_advertised *broker)
{
    if (listener->advertised.host == NULL) {
        listener->advertised_frame = seen->info.at.frame;
    } else if (listener->advertised.id != broker->id) {
        listener->is_shared = true;
    }
    if (broker->led > 0 || listener->advertised.led == 0) {
        listener->advertised = *broker;
        listener->recipient = seen->sender;
    }
    listener->last_advertised_frame = seen->info.at.frame;
    listener->source = &seen->connection->broker.endpoint;
    listener->silences->listed = seen->info.at;
    if (broker->led > 0) {
        struct kafka_advertised *leader = &listener->silences->leader;
        if (listener->silences->led.frame == 0 || broker->led > leader->led) {
            *leader = *broker;
        }
        for (size_t i = 0; i < MIN(broker->led, G_N_ELEMENTS(broker->first_led)); i++) {
            add_led(leader, &broker->first_led[i]);
        }
        listener->silences->led = seen->info.at;
    }
}

/* Returns an entry of which only `peer` is used: it leads from a broker that has a host name to its address. */
static struct kafka_listener *get_alias(struct kafka_lru *listeners, int32_t id, uint16_t port)
{
    return kafka_lru_get(listeners, &(struct kafka_key){.numbers = {id, port}});
}

void kafka_listeners_on_message(void *state, const struct kafka_observation *seen)
{
    if (seen->info.is_request || seen->connection->broker.endpoint.length == 0) {
        return;
    }
    track_response(get_listener(state, &seen->connection->broker.endpoint), seen);
    const struct kafka_broker_peer *peer = &seen->connection->broker;
    if (peer->frame != 0) {
        get_alias(state, peer->id, peer->endpoint.port)->peer = peer;
    }
    const struct kafka_metadata metadata = kafka_metadata_read(seen);
    for (uint32_t i = 0; i < metadata.count; i++) {
        const struct kafka_advertised *broker = &metadata.brokers[i];
        struct kafka_listener *listener = get_listener(state, &broker->endpoint);
        track_advertised(listener, seen, broker);
        listener->is_only_broker = metadata.count == 1;
        peer = broker->endpoint.length == 0 ? get_alias(state, broker->id, broker->endpoint.port)->peer : NULL;
        if (peer != NULL) {
            track_advertised(get_listener(state, &peer->endpoint), seen, broker);
        }
    }
}
