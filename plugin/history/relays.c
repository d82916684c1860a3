/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stores a fingerprint of the first batch of each Produce request and Fetch response in a table of SLOTS entries. Two
 * messages with the same fingerprint and partition were relayed if their requests are within MAX_DELAY, and have the
 * same correlation ID, size and client ID. The connections must take different routes, and must not be known to lead to
 * different clusters. A Produce request that may be a retry is exempt. The match is withdrawn permanently if the two
 * legs get different offsets for the same Produce request.
 */
#include "history/relays.h"

#include "containers/hash.h"
#include "history/close.h"
#include "history/coverage.h"
#include "model/clusters.h"

/* A collision only delays the recognition by one batch. */
#define SLOTS 4096

#define MAX_DELAY (100 * KAFKA_MILLISECOND)

/* In every record format, these include the first offset, the length and the checksum. */
#define COMPARED_BYTES 24

/* A connection as a possible leg of a TCP relay. */
struct kafka_relay_leg {
    struct kafka_connection *outer;        /* the connection whose batches this one last repeated, or NULL */
    struct kafka_connection *inner;        /* the connection that last repeated this one's batches, or NULL */
    uint64_t messages;                     /* number of repeated messages */
    const struct kafka_exchange *answered; /* of the latest Produce response; NULL unless that is complete */
    int64_t offset;                        /* the highest one in that response, or -1 */
    bool is_refuted;                       /* it writes to a different log than `outer` */
};

/* A message on one connection. */
struct kafka_relay_candidate {
    uint64_t fingerprint;
    const struct kafka_partition *partition;
    struct kafka_connection *connection;
    const struct kafka_exchange *exchange;
    const char *client_id; /* interned, or NULL */
};

bool kafka_is_on_broker_host(const struct kafka_connection *connection)
{
    return kafka_endpoint_is_loopback(&connection->client_endpoint) ||
           kafka_addresses_equal(&connection->client_endpoint, &connection->broker.endpoint);
}

static struct kafka_relay_leg *ensure_leg(struct kafka_connection *connection)
{
    if (connection->relay == NULL) {
        connection->relay = wmem_new0(connection->scope, struct kafka_relay_leg);
    }
    return connection->relay;
}

/* Replicas of one application may exchange equal messages too, but with the same listener. */
static bool has_different_route(const struct kafka_connection *outer, const struct kafka_connection *inner)
{
    return !kafka_endpoints_equal(&outer->broker.endpoint, &inner->broker.endpoint) ||
           outer->tcp->is_redirected != inner->tcp->is_redirected ||
           (kafka_is_on_broker_host(inner) && !kafka_is_on_broker_host(outer));
}

/* `outer` is the leg from the client. Its request comes first, and its response last. */
static bool is_relayed(const struct kafka_model *model, const struct kafka_relay_candidate *outer,
                       const struct kafka_relay_candidate *inner)
{
    const struct kafka_exchange *first = outer->exchange;
    const struct kafka_exchange *second = inner->exchange;
    int64_t delay = kafka_time_between(&first->request_time, &second->request_time);
    bool is_same_request = first->correlation_id == second->correlation_id &&
                           first->request_size == second->request_size && outer->client_id == inner->client_id;
    bool follows_closely = first->request_frame < second->request_frame && ABS(delay) <= MAX_DELAY;

    if (!is_same_request || !follows_closely) {
        return false;
    }
    if (ensure_leg(inner->connection)->is_refuted || !has_different_route(outer->connection, inner->connection)) {
        return false;
    }
    if (kafka_clusters_differ(kafka_peer_cluster(model, &outer->connection->broker),
                              kafka_peer_cluster(model, &inner->connection->broker))) {
        return false;
    }
    /* A client retries only after a response or a close. */
    return first->api_key == KAFKA_API_FETCH || !first->expects_response ||
           (first->response_frame == 0 && kafka_tcp_close_info(outer->connection).frame == 0);
}

static bool has_address(const struct kafka_connection *connection, const struct kafka_endpoint *at)
{
    return kafka_addresses_equal(at, &connection->client_endpoint) ||
           kafka_addresses_equal(at, &connection->broker.endpoint);
}

/* Returns the route of a connection from a relay, or else an unused entry prepared for it. NULL if there is neither. */
static struct kafka_relay_route *get_route(struct kafka_relay *relay, const struct kafka_connection *inner)
{
    struct kafka_relay_route *unused = NULL;

    for (struct kafka_relay_route *route = relay->routes; route < relay->routes + G_N_ELEMENTS(relay->routes);
         route++) {
        if (route->messages == 0) {
            if (unused == NULL) {
                unused = route;
            }
        } else if (kafka_addresses_equal(&route->source, &inner->client_endpoint) &&
                   kafka_endpoints_equal(&route->broker, &inner->broker.endpoint)) {
            return route;
        }
    }
    if (unused != NULL) {
        *unused = (struct kafka_relay_route){.source = inner->client_endpoint, .broker = inner->broker.endpoint};
    }
    return unused;
}

static void add_legs(struct kafka_relay *relay, struct kafka_connection *outer, struct kafka_connection *inner)
{
    struct kafka_relay_route *route = get_route(relay, inner);

    ensure_leg(outer)->inner = inner;
    ensure_leg(inner)->outer = outer;
    inner->is_from_relay = true;
    if (route != NULL) {
        inner->relay->messages++;
        route->messages++;
        relay->messages++;
        route->shares_endpoints |= has_address(outer, &route->source) && has_address(outer, &route->broker) &&
                                   outer->broker.endpoint.port == route->broker.port;
    }
}

/* The partition is NULL if the message has no records. */
static struct kafka_relay_candidate find_first_batch(const struct kafka_decoded *message)
{
    KAFKA_FOR_EACH_ITEM (item, message) {
        const struct kafka_cursor records = kafka_item_records(message, item);
        if (item->has_records && kafka_captured_remaining(&records) >= COMPARED_BYTES) {
            uint64_t seed = (uint64_t)item->partition->index << 32 | (uint16_t)message->info.api_key;
            return (struct kafka_relay_candidate){
                kafka_fingerprint(seed, records.data + records.offset, COMPARED_BYTES), item->partition,
                message->connection, message->exchange, message->sender->client->id};
        }
    }
    return (struct kafka_relay_candidate){0};
}

void kafka_relays_track(const struct kafka_decoded *message)
{
    struct kafka_history *history = message->history;
    const struct kafka_relay_candidate now = find_first_batch(message);

    if (now.partition == NULL || message->connection->tcp == NULL) {
        return;
    }
    history->coverage->relay.examined++;
    if (history->relay_candidates == NULL) {
        history->relay_candidates = wmem_alloc0_array(history->scope, struct kafka_relay_candidate, SLOTS);
    }
    struct kafka_relay_candidate *earlier = &history->relay_candidates[now.fingerprint % SLOTS];
    const struct kafka_relay_candidate *outer = message->info.is_request ? earlier : &now;
    const struct kafka_relay_candidate *inner = message->info.is_request ? &now : earlier;
    if (earlier->fingerprint == now.fingerprint && earlier->partition == now.partition &&
        is_relayed(history->model, outer, inner)) {
        add_legs(&history->coverage->relay, outer->connection, inner->connection);
    }
    *earlier = now;
}

/* Returns whether the latest responses on two legs answer the same request with different offsets. */
static bool show_different_logs(const struct kafka_relay_leg *outer, const struct kafka_relay_leg *inner)
{
    if (outer->answered == NULL || inner->answered == NULL) {
        return false;
    }
    return outer->answered->correlation_id == inner->answered->correlation_id && outer->offset != inner->offset;
}

/* Withdraws the match of two legs if they write to different logs. Either leg may be NULL. */
static void compare_offsets(struct kafka_relay *relay, const struct kafka_connection *outer,
                            struct kafka_connection *inner)
{
    if (outer == NULL || inner == NULL || !show_different_logs(outer->relay, inner->relay)) {
        return;
    }
    struct kafka_relay_route *route = get_route(relay, inner);
    if (route != NULL) {
        route->messages -= inner->relay->messages;
    }
    relay->messages -= inner->relay->messages;
    inner->relay->messages = 0;
    inner->relay->is_refuted = true;
    inner->is_from_relay = false;
}

void kafka_relays_track_offsets(const struct kafka_decoded *response)
{
    struct kafka_connection *connection = response->connection;
    struct kafka_relay_leg *leg = ensure_leg(connection);

    leg->answered = kafka_contents(response)->result == KAFKA_WALK_COMPLETE ? response->exchange : NULL;
    leg->offset = -1;
    KAFKA_FOR_EACH_ITEM (item, response) {
        leg->offset = MAX(leg->offset, item->offset);
    }
    compare_offsets(&response->history->coverage->relay, leg->outer, connection);
    compare_offsets(&response->history->coverage->relay, connection, leg->inner);
}
