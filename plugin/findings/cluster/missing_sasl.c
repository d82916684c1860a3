/* SPDX-License-Identifier: GPL-2.0-or-later */
/* authentication-failing: a client omits SASL. The broker returns no error, but closes each of its connections. */
#include "findings/detector.h"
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
    const struct kafka_client *client;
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
    struct kafka_lru *open_listeners; /* set of the endpoints that answered such a request, so need no SASL */
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    state->requests = kafka_lru_new(history, sizeof(struct request), KAFKA_LRU_LIMIT);
    state->open_listeners = kafka_lru_new(history, 0, KAFKA_LRU_LIMIT);
    return state;
}

static void on_message(void *context, const struct kafka_decoded *message)
{
    const struct state *state = context;
    const struct kafka_key key = {.object = message->exchange};

    if (message->exchange->number > MAX_REQUEST_NUMBER) {
        return;
    }
    struct request *answered = message->info.is_request ? NULL : kafka_lru_find(state->requests, &key);
    if (answered != NULL) {
        (void)kafka_lru_get(state->open_listeners,
                            &(struct kafka_key){.endpoint = message->connection->broker.endpoint});
        kafka_lru_remove(state->requests, answered);
    } else if (message->info.is_request && message->exchange->expects_response &&
               message->connection->response_frame != 0 &&
               kafka_is_first_without_sasl(message->connection, message->exchange)) {
        *(struct request *)kafka_lru_get(state->requests, &key) =
            (struct request){message->connection, message->exchange, message->sender->client};
    }
}

static void report_rejections(struct kafka_finding_report *report, const struct rejections *rejections)
{
    const struct request *first = rejections->first;

    if (rejections->count < MIN_CONNECTIONS || kafka_evidence_duration(&rejections->evidence) < MIN_DURATION) {
        return;
    }
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_AUTHENTICATION_FAILING, NULL, &rejections->evidence,
        "%" PRId64
        " connections from %s%s to port %u were closed by the broker at the first request after ApiVersions, "
        "as happens when a client omits SASL",
        rejections->count, kafka_describe_client(report, first->client),
        rejections->has_other_clients ? " and other clients" : "", first->connection->broker.endpoint.port);
    finding->client_id = rejections->has_other_clients ? NULL : first->client->id;
    finding->count = rejections->count;
    finding->is_likely = true;
    finding->settings = "security.protocol, sasl.mechanism, listener.security.protocol.map";
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    struct kafka_lru *by_route = kafka_lru_new_totals(report->scope, sizeof(struct rejections));

    for (const struct request *request = NULL; (request = kafka_lru_next(state->requests, request)) != NULL;) {
        const struct kafka_connection *connection = request->connection;
        const struct kafka_close_info closed = kafka_tcp_close_info(connection);
        const struct kafka_key listener = {.endpoint = connection->broker.endpoint};
        if (closed.may_be_middlebox || kafka_lru_find(state->open_listeners, &listener) != NULL ||
            kafka_find_unanswered_reason(request->exchange, connection, &closed) != KAFKA_UNANSWERED_CLOSED_BY_BROKER) {
            continue;
        }
        struct rejections *rejections =
            kafka_lru_get(by_route, &(struct kafka_key){.address = request->client->address,
                                                        .number = connection->broker.endpoint.port});
        if (rejections->first == NULL) {
            rejections->first = request;
        }
        rejections->has_other_clients |= request->client != rejections->first->client;
        rejections->count++;
        kafka_evidence_add(&rejections->evidence, &(struct kafka_frame_time){request->exchange->request_frame,
                                                                             request->exchange->request_time});
    }
    for (const struct rejections *each = NULL; (each = kafka_lru_next(by_route, each)) != NULL;) {
        report_rejections(report, each);
    }
}

const struct kafka_detector kafka_missing_sasl_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
