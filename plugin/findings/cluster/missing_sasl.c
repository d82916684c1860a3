/* SPDX-License-Identifier: GPL-2.0-or-later */
/* authentication-failing: a client omits SASL. The broker returns no error, but closes each of its connections. */
#include <inttypes.h>

#include "containers/hash.h"
#include "findings/detector.h"
#include "findings/cluster/metadata.h"
#include "history/close.h"

#define MIN_CONNECTIONS 3

/* A broker that shuts down also closes new connections, but only for a moment. */
#define MIN_DURATION (500 * KAFKA_MILLISECOND)

/* A client repeats ApiVersions if the broker rejects its version. */
#define MAX_REQUEST_NUMBER 3

/* A connection's first request after ApiVersions, until it is answered. */
struct request {
    const struct kafka_connection *connection;
    const struct kafka_exchange *exchange;
    const struct kafka_sender *sender;
};

/* The closed connections from one address to one port. */
struct rejections {
    const struct request *first;
    bool has_other_clients;
    struct kafka_evidence evidence;
    int64_t count;
};

struct state {
    struct kafka_lru *requests;       /* exchange → struct request */
    struct kafka_lru *open_listeners; /* bool per endpoint that answered such a request, so it needs no SASL */
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    state->requests = kafka_lru_new(history, sizeof(struct request), KAFKA_LRU_LIMIT);
    state->open_listeners = kafka_lru_new(history, sizeof(bool), KAFKA_LRU_LIMIT);
    return state;
}

static void on_message(void *context, const struct kafka_observation *seen)
{
    const struct state *state = context;
    const struct kafka_key key = {.refs = {seen->exchange}};

    if (seen->exchange->number > MAX_REQUEST_NUMBER) {
        return;
    }
    if (!seen->info.is_request && kafka_lru_find(state->requests, &key) != NULL) {
        const struct kafka_key listener = kafka_endpoint_key(&seen->connection->broker.endpoint);
        (void)kafka_lru_get(state->open_listeners, &listener);
        kafka_lru_remove(state->requests, &key);
    } else if (seen->info.is_request && seen->exchange->expects_response && seen->connection->response_frame != 0 &&
               kafka_is_first_without_sasl(seen->connection, seen->exchange)) {
        *(struct request *)kafka_lru_get(state->requests, &key) =
            (struct request){seen->connection, seen->exchange, seen->sender};
    }
}

static void report_rejections(void *key, void *value, void *context)
{
    const struct rejections *rejections = value;
    const struct request *first = rejections->first;

    (void)key;
    if (rejections->count < MIN_CONNECTIONS || kafka_evidence_duration(&rejections->evidence) < MIN_DURATION) {
        return;
    }
    struct kafka_finding *finding = kafka_finding_add(
        context, KAFKA_FINDING_AUTHENTICATION_FAILING, &rejections->evidence,
        "%" PRId64
        " connections from %s%s to port %u were closed by the broker at the first request after ApiVersions, "
        "as happens when a client omits SASL",
        rejections->count, kafka_describe_client(context, first->sender),
        rejections->has_other_clients ? " and other clients" : "", first->connection->broker.endpoint.port);
    finding->client_id = rejections->has_other_clients ? NULL : first->sender->client_id;
    finding->count = rejections->count;
    finding->is_likely = true;
    finding->settings = "security.protocol, sasl.mechanism, listener.security.protocol.map";
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    wmem_map_t *by_route = wmem_map_new(report->scope, kafka_str_hash, g_str_equal);

    for (const struct request *request = NULL; (request = kafka_lru_next(state->requests, request)) != NULL;) {
        const struct kafka_connection *connection = request->connection;
        const struct kafka_close_info closed = kafka_tcp_close_info(connection);
        const struct kafka_key listener = kafka_endpoint_key(&connection->broker.endpoint);
        if (closed.may_be_middlebox || kafka_lru_find(state->open_listeners, &listener) != NULL ||
            kafka_find_unanswered_reason(request->exchange, connection, &closed) != KAFKA_UNANSWERED_CLOSED_BY_BROKER) {
            continue;
        }
        const char *route =
            wmem_strdup_printf(report->scope, "%s %u", kafka_describe_address(report, &connection->client_endpoint),
                               connection->broker.endpoint.port);
        struct rejections *rejections = wmem_map_lookup(by_route, route);
        if (rejections == NULL) {
            rejections = wmem_new0(report->scope, struct rejections);
            rejections->first = request;
            wmem_map_insert(by_route, route, rejections);
        }
        rejections->has_other_clients |= request->sender->client_id != rejections->first->sender->client_id;
        rejections->count++;
        kafka_evidence_add(&rejections->evidence, &(struct kafka_frame_time){request->exchange->request_frame,
                                                                             request->exchange->request_time});
    }
    wmem_map_foreach(by_route, report_rejections, report);
}

const struct kafka_detector kafka_missing_sasl_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
