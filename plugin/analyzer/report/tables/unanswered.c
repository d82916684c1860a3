/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "history/close.h"

enum {
    COLUMN_FRAME,
    COLUMN_AGE,
    COLUMN_API,
    COLUMN_CLIENT_ID,
    COLUMN_BROKER,
    COLUMN_REASON,
    COLUMN_IDLE,
    COLUMN_UNACKNOWLEDGED,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame of the request", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_AGE] = {"age", KAFKA_CELL_SECONDS, "Time until the connection or else the capture or period ended",
                    .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_BROKER] = {"broker", KAFKA_CELL_BROKER, "Broker ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_REASON] = {"reason", KAFKA_CELL_STRING, "Why there is no response", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_IDLE] = {"idle_before", KAFKA_CELL_SECONDS, "Time without data before the request, if a minute or more",
                     .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_UNACKNOWLEDGED] = {"tcp_unacked", KAFKA_CELL_BOOLEAN,
                               "TCP retransmitted the request and received no acknowledgment",
                               .text = KAFKA_SHOW_IF_NOTABLE},
};

enum { OPTION_POLLS };

static const struct kafka_option options[] = {
    [OPTION_POLLS] = {"polls", KAFKA_OPTION_CHOICE, "Include long polls that were still within their maximum wait",
                      .default_value = "no", .choices = "no|yes"},
};

/* A request that may still get its response. */
struct request {
    const struct kafka_exchange *exchange;
    const struct kafka_connection *connection;
    bool is_start; /* only its first segment was seen so far */
};

struct unanswered {
    GArray *requests;
    unsigned prune_at; /* length at which answered requests are dropped */
};

static bool is_answered(const struct kafka_exchange *exchange)
{
    return exchange->response_frame != 0 && exchange->partial_response == NULL;
}

/* Drops the requests that have been answered in the meantime, and the starts of those that were completed. */
static void drop_answered(GArray *requests)
{
    unsigned count = 0;

    for (unsigned i = 0; i < requests->len; i++) {
        struct request *request = &g_array_index(requests, struct request, i);
        if (request->is_start ? kafka_unfinished_request(request->connection) == request->exchange
                              : !is_answered(request->exchange)) {
            g_array_index(requests, struct request, count++) = *request;
        }
    }
    requests->len = count;
}

static void add_request(struct unanswered *unanswered, struct request request)
{
    if (unanswered->requests->len >= unanswered->prune_at) {
        drop_answered(unanswered->requests);
        unanswered->prune_at = 2 * unanswered->requests->len + 1024;
    }
    g_array_append_val(unanswered->requests, request);
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    const struct kafka_exchange *exchange = message->pdu->exchange;

    if (message->pdu->kind == KAFKA_PDU_REQUEST && exchange != NULL && exchange->expects_response &&
        !is_answered(exchange)) {
        add_request(run->state, (struct request){exchange, message->connection, false});
    }
}

static void on_request_start(struct kafka_table_run *run, const struct kafka_request_start *start)
{
    add_request(run->state, (struct request){start->exchange, start->connection, true});
}

/* Returns why there is no response, or NULL if the broker may still be processing the request. */
static const char *find_reason(wmem_allocator_t *scope, const struct request *request)
{
    const struct kafka_close_info closed = kafka_tcp_close_info(request->connection);
    const struct kafka_tcp *tcp = request->connection->tcp;
    const struct kafka_icmp *icmp = tcp != NULL ? kafka_tcp_pending_icmp(tcp->client) : NULL;
    const struct kafka_violation *violation = kafka_unresolved_violation(request->connection);
    enum kafka_unanswered_reason reason = kafka_find_unanswered_reason(request->exchange, request->connection, &closed);

    if (reason == KAFKA_UNANSWERED_VIOLATION) {
        const char *name = kafka_violation_name(violation);
        return closed.description != NULL ? wmem_strdup_printf(scope, "%s by the %s after %s", closed.description,
                                                               kafka_close_side(&closed), name)
                                          : wmem_strdup_printf(scope, "pending after %s", name);
    }
    if (request->is_start) {
        return wmem_strdup_printf(scope, "request incomplete; %s by the %s", closed.description,
                                  kafka_close_side(&closed));
    }
    if (request->exchange->partial_response != NULL) {
        /* After a later response, the end of the connection cannot be the cause. */
        return closed.description != NULL && request->exchange->number > request->connection->last_answered
                   ? wmem_strdup_printf(scope, "response incomplete; %s by the %s", closed.description,
                                        kafka_close_side(&closed))
                   : "response incomplete";
    }
    switch (reason) {
    case KAFKA_UNANSWERED_OTHER_PROTOCOL:
        return wmem_strdup_printf(scope, "answered by %s", request->connection->foreign);
    case KAFKA_UNANSWERED_NOT_CAPTURED:
        return "response not captured";
    case KAFKA_UNANSWERED_PASSED_OVER:
        return "a later request was answered";
    case KAFKA_UNANSWERED_NOT_DECRYPTED:
        return "response not decrypted";
    case KAFKA_UNANSWERED_CLOSED_BY_BROKER:
    case KAFKA_UNANSWERED_CLOSED_BY_CLIENT:
        return wmem_strdup_printf(scope, "%s by the %s", closed.description, kafka_close_side(&closed));
    case KAFKA_UNANSWERED_VIOLATION:
    case KAFKA_UNANSWERED_PENDING:
        break;
    }
    if (icmp != NULL) {
        return kafka_icmp_describe(scope, icmp);
    }
    if (closed.is_one_way) {
        return "no packets from the broker";
    }
    if (kafka_unanswered_delivery(request->exchange, request->connection).is_unacknowledged) {
        return "not acknowledged by TCP";
    }
    return request->exchange->awaits_followers ? "waiting for this broker or a follower (acks=all)" : NULL;
}

/*
 * Returns whether the capture or the client ended while the broker was entitled to wait for data. `reason` is NULL if
 * nothing explains the missing response. `age` is how long the request has waited, in nanoseconds.
 */
static bool is_long_poll(const struct request *request, const char *reason, int64_t age)
{
    const struct kafka_exchange *exchange = request->exchange;
    const struct kafka_close_info closed = kafka_tcp_close_info(request->connection);
    bool is_abandoned =
        exchange->partial_response == NULL &&
        kafka_find_unanswered_reason(exchange, request->connection, &closed) == KAFKA_UNANSWERED_CLOSED_BY_CLIENT;

    if (exchange->api_key != KAFKA_API_FETCH && exchange->api_key != KAFKA_API_SHARE_FETCH) {
        return false;
    }
    bool is_pending = reason == NULL;
    bool is_within_max_wait = age >= 0 && age <= exchange->timeout_ms * KAFKA_MILLISECOND;
    return (is_pending || is_abandoned) && is_within_max_wait;
}

static void finish(struct kafka_table_run *run)
{
    const struct unanswered *unanswered = run->state;
    const char *default_reason = kafka_run_ends_with_reset(run) ? "in flight at a state reset (-M)" : NULL;
    unsigned polls = 0;

    drop_answered(unanswered->requests);
    for (unsigned i = 0; i < unanswered->requests->len; i++) {
        struct request *request = &g_array_index(unanswered->requests, struct request, i);
        if (request->is_start && !kafka_is_interrupted(request->exchange, request->connection)) {
            continue; /* the capture ended during it */
        }
        const char *reason = find_reason(run->scope, request);
        int64_t age = kafka_unanswered_age(request->exchange, request->connection);
        if (run->options[OPTION_POLLS].number == 0 && is_long_poll(request, reason, age)) {
            polls++;
            continue;
        }
        const struct kafka_delivery delivery = kafka_unanswered_delivery(request->exchange, request->connection);
        const struct kafka_cell row[COLUMN_COUNT] = {
            [COLUMN_FRAME] = kafka_cell_integer(request->exchange->request_frame),
            [COLUMN_AGE] = kafka_cell_if(age >= 0, kafka_cell_nanoseconds(age)),
            [COLUMN_API] = kafka_cell_string(kafka_api_text(request->exchange->api_key)),
            [COLUMN_CLIENT_ID] = kafka_cell_string(kafka_exchange_name(request->exchange, KAFKA_IDENTITY_CLIENT_ID)),
            [COLUMN_BROKER] = kafka_cell_broker(&request->connection->broker),
            [COLUMN_REASON] = kafka_cell_string(reason != NULL ? reason : default_reason),
            [COLUMN_IDLE] = kafka_cell_if(delivery.idle > 0, kafka_cell_nanoseconds(delivery.idle)),
            [COLUMN_UNACKNOWLEDGED] = kafka_cell_boolean(delivery.is_unacknowledged),
        };
        kafka_run_add_row(run, row);
    }
    KAFKA_NOTE(&run->warnings, "long-polls", "omitted {count} long poll{|s} within the maximum wait",
               "polls=yes lists them", .count = polls, .unit = "messages");
}

static void init(struct kafka_table_run *run)
{
    struct unanswered *unanswered = run->state;

    unanswered->requests = g_array_new(FALSE, FALSE, sizeof(struct request));
}

static void clear(struct kafka_table_run *run)
{
    struct unanswered *unanswered = run->state;

    g_array_unref(unanswered->requests);
}

const struct kafka_table kafka_unanswered_table = {
    .name = "kafka,unanswered",
    .title = "Unanswered Requests",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .state_size = sizeof(struct unanswered),
    .init = init,
    .on_message = on_message,
    .on_request_start = on_request_start,
    .finish = finish,
    .clear = clear,
};
