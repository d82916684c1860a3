/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/network/listeners.h"

#include "containers/hash.h"
#include "history/relays.h"

#define MAX_LISTENERS 4096

/* In a controlled shutdown, a broker stops within this time after it has handed over its partitions. */
#define MAX_SHUTDOWN (30000 * KAFKA_MILLISECOND)

void *kafka_listeners_new(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct kafka_listener), MAX_LISTENERS);
}

static struct kafka_listener *get_listener(struct kafka_lru *listeners, const char *name)
{
    return kafka_lru_get(listeners, &(struct kafka_key){.name = name});
}

void kafka_listeners_on_error(void *state, const struct kafka_decoded *message,
                              const struct kafka_response_error *error)
{
    if (error->code == KAFKA_ERROR_NOT_LEADER_OR_FOLLOWER || error->code == KAFKA_ERROR_FENCED_LEADER_EPOCH) {
        get_listener(state, message->connection->broker.known.listener)->handover = message->info.at;
    }
}

/* Returns the nanoseconds since an event, or INT64_MAX if it was not captured. */
static int64_t time_since(const struct kafka_frame_time *event, const struct kafka_frame_time *now)
{
    return event->frame != 0 ? kafka_time_between(&event->time, &now->time) : INT64_MAX;
}

static int64_t length_of(const struct kafka_silence *silence)
{
    return silence->end.frame != 0 ? time_since(&silence->start, &silence->end) : 0;
}

/*
 * Ends a listener's ongoing silence (time without a response), which is silences[0], and starts the next. A long one
 * replaces the shortest in the array, so that the other slots keep the longest that have ended.
 */
static void end_silence(struct kafka_silence *silences, const struct kafka_frame_time *now)
{
    struct kafka_silence *shortest = silences;

    silences->end = *now;
    if (length_of(silences) >= KAFKA_MIN_SILENCE) {
        for (size_t i = 1; i < KAFKA_SILENCES; i++) {
            if (length_of(&silences[i]) < length_of(shortest)) {
                shortest = &silences[i];
            }
        }
        *shortest = *silences;
    }
    *silences = (struct kafka_silence){.start = *now};
}

/*
 * Starts a new silence of a listener at a response. The silence counts as abrupt if the broker was steadily serving
 * fetches and had not recently handed over a partition.
 */
static void track_response(struct kafka_listener *listener, const struct kafka_decoded *message)
{
    const struct kafka_frame_time *now = &message->info.at;

    if (message->info.api_key == KAFKA_API_FETCH && !kafka_client_is_raft(message->sender->client)) {
        if (listener->first_fetch.frame == 0) {
            listener->first_fetch = *now;
        }
        listener->last_fetch = *now;
    }
    listener->peer = &message->connection->broker;
    end_silence(listener->silences, now);
    listener->silences->leader = listener->advertised;
    listener->silences->tcp = message->connection->tcp;
    bool is_serving_fetches = time_since(&listener->last_fetch, now) < KAFKA_MIN_SILENCE &&
                              time_since(&listener->first_fetch, now) >= KAFKA_MIN_SILENCE;
    bool may_be_shutting_down = time_since(&listener->handover, now) <= MAX_SHUTDOWN;
    listener->silences->is_abrupt = is_serving_fetches && !may_be_shutting_down;
}

/* Adds a partition to a leader's list, unless it is there or the list is full. The count is thus a lower bound. */
static void add_led(struct kafka_advertised *leader, const struct kafka_partition *led)
{
    if (leader->led >= G_N_ELEMENTS(leader->first_led)) {
        return;
    }
    for (uint32_t i = 0; i < leader->led; i++) {
        if (kafka_partitions_equal(leader->first_led[i], led)) {
            return;
        }
    }
    leader->first_led[leader->led++] = led;
}

static void track_advertised(struct kafka_listener *listener, const struct kafka_decoded *message,
                             const struct kafka_advertised *broker)
{
    if (listener->advertised.host == NULL) {
        listener->advertised_frame = message->info.at.frame;
    } else if (listener->advertised.id != broker->id) {
        listener->is_shared = true;
    }
    if (broker->led > 0 || listener->advertised.led == 0) {
        listener->advertised = *broker;
        listener->recipient = message->sender->client;
    }
    listener->is_only_broker = kafka_advertised_count(message) == 1;
    listener->last_advertised_frame = message->info.at.frame;
    listener->source = &message->connection->broker;
    listener->silences->listed = message->info.at;
    if (broker->led > 0) {
        struct kafka_advertised *leader = &listener->silences->leader;
        if (listener->silences->led.frame == 0 || broker->led > leader->led) {
            *leader = *broker;
        }
        for (size_t i = 0; i < MIN(broker->led, G_N_ELEMENTS(broker->first_led)); i++) {
            add_led(leader, broker->first_led[i]);
        }
        listener->silences->led = message->info.at;
    }
}

uint32_t kafka_advertised_count(const struct kafka_decoded *message)
{
    bool is_metadata = message->info.api_key == KAFKA_API_METADATA && kafka_response_errors(message)->is_complete;

    return is_metadata ? kafka_list_count(kafka_contents(message)->brokers) : 0;
}

struct kafka_advertised kafka_advertised_at(const struct kafka_decoded *message, uint32_t index)
{
    const struct kafka_advertised_broker *listed = wmem_array_index(kafka_contents(message)->brokers, index);
    const char *address = kafka_listener_name(message->history->model, listed->host, listed->port);
    const char *host =
        listed->id >= 0 && address != NULL ? kafka_model_intern(message->history->model, listed->host) : NULL;
    struct kafka_advertised broker = {listed->id, host, address, .endpoint.port = (uint16_t)listed->port};
    struct kafka_endpoint at[2];

    if (host != NULL && kafka_parse_endpoints(host, broker.endpoint.port, at) > 0) {
        broker.endpoint = at[0];
        broker.is_remote_loopback = kafka_endpoint_is_loopback(at) && !kafka_is_on_broker_host(message->connection);
    }
    return broker;
}

/*
 * Records each listener that a Metadata response advertises, with the partitions that its broker leads (`led`). A host
 * name, which has no endpoint address, is also recorded under its port alone, to match connections by port.
 */
static void track_metadata(struct kafka_lru *listeners, const struct kafka_decoded *message)
{
    uint32_t listed = kafka_advertised_count(message);
    struct kafka_advertised *brokers = wmem_alloc_array(message->pool, struct kafka_advertised, listed);
    wmem_map_t *by_id = wmem_map_new(message->pool, kafka_direct_hash, g_direct_equal);
    uint32_t count = 0;

    for (uint32_t i = 0; i < listed; i++) {
        brokers[count] = kafka_advertised_at(message, i);
        if (brokers[count].host != NULL) {
            wmem_map_insert(by_id, GINT_TO_POINTER(brokers[count].id), &brokers[count]);
            count++;
        }
    }
    KAFKA_FOR_EACH_ITEM (item, message) {
        struct kafka_advertised *leader = wmem_map_lookup(by_id, GINT_TO_POINTER(item->leader));
        if (leader == NULL) {
            continue;
        }
        if (leader->led < G_N_ELEMENTS(leader->first_led)) {
            leader->first_led[leader->led] = item->partition;
        }
        leader->led++;
    }
    for (const struct kafka_advertised *broker = brokers; broker < brokers + count; broker++) {
        track_advertised(get_listener(listeners, broker->address), message, broker);
        if (broker->endpoint.length == 0) {
            track_advertised(kafka_lru_get(listeners, &(struct kafka_key){.endpoint = broker->endpoint}), message,
                             broker);
        }
    }
}

void kafka_listeners_on_message(void *state, const struct kafka_decoded *message)
{
    if (message->info.is_request || message->connection->broker.endpoint.length == 0) {
        return;
    }
    const struct kafka_broker *broker = &message->connection->broker.known;
    track_response(get_listener(state, broker->listener), message);
    /* Also track the bare address, because an attempt that a router refuses has no server name. */
    if (broker->endpoint != broker->listener) {
        track_response(get_listener(state, broker->endpoint), message);
    }
    if (kafka_advertised_count(message) > 0) {
        track_metadata(state, message);
    }
}
