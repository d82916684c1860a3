/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "containers/hash.h"
#include "history/close.h"
#include "history/unconfirmed.h"
#include "analyzer/report/source.h"
#include "wire/key_fields.h"

#include <stdlib.h>

enum {
    COLUMN_FRAME,
    COLUMN_TIME,
    COLUMN_REQUEST_FRAME,
    COLUMN_REQUEST_TIME,
    COLUMN_CONNECTION,
    COLUMN_REQUEST_KEY = COLUMN_CONNECTION + KAFKA_CONNECTION_COLUMN_COUNT,
    COLUMN_RESPONSE_KEY,
    COLUMN_CORRELATION_ID,
    COLUMN_STATUS,
    COLUMN_INTERRUPTED,
    COLUMN_API,
    COLUMN_API_KEY,
    COLUMN_API_VERSION,
    COLUMN_CLIENT_ID,
    COLUMN_GROUP_ID,
    COLUMN_TRANSACTIONAL_ID,
    COLUMN_FOLLOWER,
    COLUMN_REQUEST_BYTES,
    COLUMN_RESPONSE_BYTES,
    COLUMN_ERROR,
    COLUMN_ERRORS,
    COLUMN_ERROR_CODES,
    COLUMN_ROUTINE_CODES,
    COLUMN_THROTTLE_TIME,
    COLUMN_MAX_WAIT,
    COLUMN_LATENCY,
    COLUMN_QUEUED,
    COLUMN_THROTTLED,
    COLUMN_WAITING,
    COLUMN_PROCESSING,
    COLUMN_ROUND_TRIP,
    COLUMN_NETWORK,
    COLUMN_TRANSFER,
    COLUMN_ASSUMED,
    COLUMN_UNCONFIRMED,
    COLUMN_CLUSTER_ID,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame in which the response or, without one, the request ends",
                      .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TIME] = KAFKA_TIME_COLUMN(KAFKA_SHOW_NEVER),
    [COLUMN_REQUEST_FRAME] = {"request_frame", KAFKA_CELL_INTEGER, "Frame in which the request ends",
                              .text = KAFKA_SHOW_NEVER},
    [COLUMN_REQUEST_TIME] = {"request_time", KAFKA_CELL_TIME, "Time of the request", .text = KAFKA_SHOW_NEVER},
    [COLUMN_CONNECTION] = KAFKA_CONNECTION_COLUMNS(NULL),
    [COLUMN_REQUEST_KEY] = {"request_key", KAFKA_CELL_STRING,
                            "Identifies the request among those with the same addresses and ports",
                            .text = KAFKA_SHOW_NEVER},
    [COLUMN_RESPONSE_KEY] = {"response_key", KAFKA_CELL_STRING,
                             "Identifies the response among those with the same addresses and ports",
                             .text = KAFKA_SHOW_NEVER},
    [COLUMN_CORRELATION_ID] = {"correlation_id", KAFKA_CELL_INTEGER, "Correlation ID", .text = KAFKA_SHOW_NEVER},
    [COLUMN_STATUS] = {"status", KAFKA_CELL_STRING,
                       "answered, unanswered, no_response_expected (acks=0), response_incomplete, "
                       "response_captured_first or request_missing",
                       .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_INTERRUPTED] = {"interrupted", KAFKA_CELL_BOOLEAN,
                            "Only the start of the request was seen, so kafka,summary does not count it",
                            .text = KAFKA_SHOW_NEVER},
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_API_KEY] = {"api_key", KAFKA_CELL_INTEGER, "API key", .text = KAFKA_SHOW_NEVER},
    [COLUMN_API_VERSION] = {"api_version", KAFKA_CELL_INTEGER, "API version", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_GROUP_ID] = {"group_id", KAFKA_CELL_STRING, "Group named in the request", .text = KAFKA_SHOW_NEVER},
    [COLUMN_TRANSACTIONAL_ID] = {"transactional_id", KAFKA_CELL_STRING, "Transactional ID named in the request",
                                 .text = KAFKA_SHOW_NEVER},
    [COLUMN_FOLLOWER] = {"follower", KAFKA_CELL_BOOLEAN, "Replication between brokers", .text = KAFKA_SHOW_NEVER},
    [COLUMN_REQUEST_BYTES] = {"request_bytes", KAFKA_CELL_INTEGER, "Size of the request, including its length prefix",
                              .text = KAFKA_SHOW_IF_ROOM, .unit = KAFKA_UNIT_BYTES},
    [COLUMN_RESPONSE_BYTES] = {"response_bytes", KAFKA_CELL_INTEGER,
                               "Size of the response, including its length prefix", .text = KAFKA_SHOW_IF_ROOM,
                               .unit = KAFKA_UNIT_BYTES},
    [COLUMN_ERROR] = {"error", KAFKA_CELL_STRING, "First error in the response", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ERRORS] = {"errors", KAFKA_CELL_INTEGER,
                       "Number of errors in the response; null unless it was decoded completely",
                       .text = KAFKA_SHOW_NEVER},
    [COLUMN_ERROR_CODES] = {"error_codes", KAFKA_CELL_STRINGS,
                            "The errors that kafka,summary counts, each with its count; null if none",
                            .text = KAFKA_SHOW_NEVER},
    [COLUMN_ROUTINE_CODES] = {"routine_codes", KAFKA_CELL_STRINGS, "The same for those that healthy clients receive",
                              .text = KAFKA_SHOW_NEVER},
    [COLUMN_THROTTLE_TIME] = {"throttle_time", KAFKA_CELL_SECONDS, "Throttle time that the response reports",
                              .text = KAFKA_SHOW_NEVER},
    [COLUMN_MAX_WAIT] = {"max_wait", KAFKA_CELL_SECONDS, "How long a Fetch or ShareFetch may wait for data",
                         .text = KAFKA_SHOW_NEVER},
    [COLUMN_LATENCY] = {"latency", KAFKA_CELL_SECONDS, "From the end of the request to the end of the response",
                        .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_QUEUED] = {"queued", KAFKA_CELL_SECONDS, "Part of the latency spent behind earlier requests",
                       .text = KAFKA_SHOW_NEVER},
    [COLUMN_THROTTLED] = {"throttled", KAFKA_CELL_SECONDS, "Part of the latency caused by a quota",
                          .text = KAFKA_SHOW_NEVER},
    [COLUMN_WAITING] = {"waiting", KAFKA_CELL_SECONDS, "Part of the latency spent waiting for data or group members",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_PROCESSING] = {"processing", KAFKA_CELL_SECONDS,
                           "Part of the latency spent on processing, including any wait for followers",
                           .text = KAFKA_SHOW_NEVER},
    [COLUMN_ROUND_TRIP] =
        {"round_trip", KAFKA_CELL_SECONDS,
         "Part of the latency spent on the way to the broker and back; if null, the other parts include it",
         .text = KAFKA_SHOW_NEVER},
    [COLUMN_NETWORK] = {"network", KAFKA_CELL_SECONDS,
                        "Part of the latency spent waiting for TCP retransmissions or late ACKs",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_TRANSFER] = {"transfer", KAFKA_CELL_SECONDS, "Part of the latency spent transferring the response",
                         .text = KAFKA_SHOW_NEVER},
    [COLUMN_ASSUMED] = KAFKA_ASSUMED_COLUMN,
    [COLUMN_UNCONFIRMED] =
        {"unconfirmed", KAFKA_CELL_BOOLEAN,
         "It may be a part of a record: no response has matched since the start of the capture or a gap",
         .text = KAFKA_SHOW_NEVER},
    [COLUMN_CLUSTER_ID] = {"cluster_id", KAFKA_CELL_STRING, "Cluster ID of the broker", .text = KAFKA_SHOW_NEVER},
};

struct messages {
    GHashTable *pending; /* struct kafka_exchange that awaits its response → its struct kafka_connection */
    GHashTable *started; /* exchange → connection, for requests that have not been reassembled */
};

static void set_request(struct kafka_cell *row, wmem_allocator_t *scope, const struct kafka_exchange *exchange)
{
    bool is_fetch = exchange->api_key == KAFKA_API_FETCH;

    row[COLUMN_REQUEST_FRAME] = kafka_cell_integer(exchange->request_frame);
    row[COLUMN_REQUEST_TIME] = kafka_cell_time(&exchange->request_time);
    row[COLUMN_REQUEST_KEY] = kafka_cell_request_key(scope, exchange);
    row[COLUMN_REQUEST_BYTES] = kafka_cell_integer(exchange->request_size);
    row[COLUMN_CORRELATION_ID] = kafka_cell_integer(exchange->correlation_id);
    row[COLUMN_API] = kafka_cell_string(kafka_api_text(exchange->api_key));
    row[COLUMN_API_KEY] = kafka_cell_integer(exchange->api_key);
    row[COLUMN_API_VERSION] = kafka_cell_integer(exchange->api_version);
    row[COLUMN_CLIENT_ID] = kafka_cell_string(kafka_exchange_name(exchange, KAFKA_IDENTITY_CLIENT_ID));
    row[COLUMN_GROUP_ID] = kafka_cell_string(kafka_exchange_name(exchange, KAFKA_IDENTITY_GROUP_ID));
    row[COLUMN_TRANSACTIONAL_ID] = kafka_cell_string(kafka_exchange_name(exchange, KAFKA_IDENTITY_TRANSACTIONAL_ID));
    row[COLUMN_UNCONFIRMED] = kafka_cell_boolean(kafka_is_unconfirmed(exchange->confirmation));
    row[COLUMN_FOLLOWER] = kafka_cell_if(!is_fetch, kafka_cell_boolean(exchange->api_key == KAFKA_API_FETCH_SNAPSHOT));
    if (exchange->state != NULL && (is_fetch || exchange->api_key == KAFKA_API_SHARE_FETCH)) {
        row[COLUMN_FOLLOWER] = kafka_cell_boolean(exchange->state->fetch.replica >= 0);
        row[COLUMN_MAX_WAIT] = kafka_cell_milliseconds(exchange->state->fetch.max_wait);
    }
}

/* A component is null if a capture that started earlier might give it another value. */
static void set_latency(struct kafka_cell *row, const struct kafka_tapped *message)
{
    const struct kafka_exchange *exchange = message->pdu->exchange;
    struct kafka_times times = kafka_times_get(exchange);
    const nstime_t elapsed = kafka_response_time(exchange, &message->pinfo->abs_ts);
    int64_t latency = kafka_time_between(&(nstime_t){0}, &elapsed);

    row[COLUMN_LATENCY] = kafka_cell_nanoseconds(latency);
    if (!exchange->is_consecutive || exchange->follows_unseen) {
        return;
    }
    row[COLUMN_ROUND_TRIP] = kafka_cell_if(times.has_round_trip, kafka_cell_nanoseconds(times.round_trip));
    row[COLUMN_NETWORK] = kafka_cell_nanoseconds(times.network);
    row[COLUMN_TRANSFER] = kafka_cell_nanoseconds(times.transfer);
    row[COLUMN_QUEUED] = kafka_cell_nanoseconds(times.queued);
    row[COLUMN_THROTTLED] =
        kafka_cell_if(times.unknown == times.maybe_waiting, kafka_cell_nanoseconds(times.throttled));
    /* Whether a wait for followers is visible depends on the other connections in the capture. */
    if (times.replication.kind != KAFKA_CAUSE_NONE) {
        times.waiting = 0;
    }
    if (times.unknown == 0) {
        row[COLUMN_WAITING] = kafka_cell_nanoseconds(times.waiting);
        row[COLUMN_PROCESSING] = kafka_cell_nanoseconds(kafka_times_processing(&times, &elapsed));
    }
}

static void on_error(void *context, const struct kafka_response_error *error)
{
    struct kafka_cell *row = context;

    if (row[COLUMN_ERRORS].integer++ == 0) {
        row[COLUMN_ERROR] = kafka_cell_error(error->code);
    }
}

static int compare_codes(const void *a, const void *b)
{
    return *(const int16_t *)a - *(const int16_t *)b;
}

/* Fills `list` with the routine or the other errors of a response, and returns its cell. */
static struct kafka_cell list_codes(struct kafka_elements *list, const struct kafka_tapped *message, bool is_routine)
{
    wmem_array_t *errors = kafka_response_errors(message->decoded)->list;
    size_t count = 0;

    if (kafka_list_count(errors) == 0) {
        return (struct kafka_cell){0};
    }
    int16_t *codes = wmem_alloc_array(message->pinfo->pool, int16_t, kafka_list_count(errors));
    for (uint32_t i = 0; i < kafka_list_count(errors); i++) {
        const struct kafka_response_error *error = wmem_array_index(errors, i);
        if (kafka_error_is_at_least(error, KAFKA_SEVERITY_NOTE) != is_routine) {
            codes[count++] = error->code;
        }
    }
    qsort(codes, count, sizeof *codes, compare_codes);
    for (size_t first = 0, end = 1; end <= count; end++) {
        if (end == count || codes[end] != codes[first]) {
            kafka_elements_add(list, NULL, "%s %u", kafka_error_text(codes[first]), (unsigned)(end - first));
            first = end;
        }
    }
    return kafka_cell_if(count > 0, kafka_cell_strings(list));
}

static void add_response(struct kafka_table_run *run, const struct kafka_tapped *message, bool is_interrupted)
{
    const struct kafka_exchange *exchange = message->pdu->exchange;
    int16_t api_key;
    int16_t version;
    struct kafka_elements codes = {0};
    struct kafka_elements routine_codes = {0};
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_FRAME] = kafka_cell_integer(message->pinfo->num),
        [COLUMN_TIME] = kafka_cell_packet_time(message),
        [COLUMN_RESPONSE_KEY] = kafka_cell_message_key(message),
        [COLUMN_CORRELATION_ID] = kafka_cell_correlation_id(message),
        [COLUMN_STATUS] = kafka_cell_string(exchange != NULL ? "answered" : "request_missing"),
        [COLUMN_INTERRUPTED] = kafka_cell_boolean(is_interrupted),
        [COLUMN_API] = kafka_cell_api(message),
        [COLUMN_API_KEY] = kafka_cell_nonnegative(kafka_tapped_api_key(message)),
        [COLUMN_RESPONSE_BYTES] =
            kafka_cell_integer((int64_t)kafka_declared_remaining(&message->bytes) + KAFKA_LENGTH_SIZE),
        [COLUMN_ERRORS] = kafka_cell_integer(0),
        [COLUMN_ERROR_CODES] = list_codes(&codes, message, false),
        [COLUMN_ROUTINE_CODES] = list_codes(&routine_codes, message, true),
        [COLUMN_ASSUMED] = kafka_cell_boolean(kafka_tapped_is_assumed(message)),
        [COLUMN_UNCONFIRMED] = kafka_cell_boolean(message->pdu->is_unconfirmed),
    };

    kafka_connection_cells(&row[COLUMN_CONNECTION], message->pinfo->pool, message->connection);
    row[COLUMN_CLUSTER_ID] = kafka_cell_string(kafka_table_broker(&message->connection->broker).node.cluster);
    if (kafka_tapped_errors(message, on_error, row).is_complete && kafka_tapped_api(message, &api_key, &version)) {
        row[COLUMN_THROTTLE_TIME] =
            kafka_cell_milliseconds(kafka_throttle_time(kafka_api_find(api_key), version, &message->bytes));
    } else {
        row[COLUMN_ERRORS] = (struct kafka_cell){0};
    }
    if (exchange != NULL) {
        set_request(row, message->pinfo->pool, exchange);
        set_latency(row, message);
    }
    kafka_run_add_row(run, row);
    kafka_elements_clear(&codes);
    kafka_elements_clear(&routine_codes);
}

static void add_request(struct kafka_table_run *run, const struct kafka_exchange *exchange,
                        const struct kafka_connection *connection, const char *status)
{
    const struct messages *messages = run->state;
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_FRAME] = kafka_cell_integer(exchange->request_frame),
        [COLUMN_TIME] = kafka_cell_time(&exchange->request_time),
        [COLUMN_STATUS] = kafka_cell_string(status),
        [COLUMN_INTERRUPTED] = kafka_cell_boolean(g_hash_table_contains(messages->started, exchange)),
        [COLUMN_ASSUMED] = kafka_cell_boolean(false),
    };

    kafka_connection_cells(&row[COLUMN_CONNECTION], run->scope, connection);
    row[COLUMN_CLUSTER_ID] = kafka_cell_string(kafka_table_broker(&connection->broker).node.cluster);
    set_request(row, run->scope, exchange);
    kafka_run_add_row(run, row);
    wmem_free_all(run->scope); /* a streaming run stores nothing else there */
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct messages *messages = run->state;
    struct kafka_exchange *exchange = message->pdu->exchange;
    bool was_started = g_hash_table_size(messages->started) > 0 && g_hash_table_remove(messages->started, exchange);

    if (message->pdu->kind == KAFKA_PDU_RESPONSE) {
        g_hash_table_remove(messages->pending, exchange);
        add_response(run, message, was_started);
    } else if (exchange != NULL && exchange->expects_response) {
        g_hash_table_insert(messages->pending, exchange, message->connection);
    } else if (exchange != NULL) {
        add_request(run, exchange, message->connection, "no_response_expected");
    }
}

static void on_request_start(struct kafka_table_run *run, const struct kafka_request_start *start)
{
    g_hash_table_insert(((struct messages *)run->state)->started, start->exchange, (void *)start->connection);
}

static void add_if_interrupted(void *exchange, void *connection, void *pending)
{
    if (kafka_is_interrupted(exchange, connection)) {
        g_hash_table_insert(pending, exchange, connection);
    }
}

static int compare_requests(const void *a, const void *b)
{
    const struct kafka_exchange *one = a;
    const struct kafka_exchange *other = b;

    if (one->request_frame != other->request_frame) {
        return one->request_frame > other->request_frame ? 1 : -1;
    }
    return (one->number > other->number) - (one->number < other->number);
}

static void finish(struct kafka_table_run *run)
{
    struct messages *messages = run->state;

    g_hash_table_foreach(messages->started, add_if_interrupted, messages->pending);
    GList *sorted = g_list_sort(g_hash_table_get_keys(messages->pending), compare_requests);
    for (const GList *item = sorted; item != NULL; item = item->next) {
        const struct kafka_exchange *exchange = item->data;
        /* In all other cases, the response has the row, unless the filter excluded it. */
        if (exchange->is_answered_early) {
            add_request(run, exchange, g_hash_table_lookup(messages->pending, exchange), "response_captured_first");
        } else if (exchange->response_frame == 0 || exchange->partial_response != NULL) {
            add_request(run, exchange, g_hash_table_lookup(messages->pending, exchange),
                        exchange->response_frame == 0 ? "unanswered" : "response_incomplete");
        }
    }
    g_list_free(sorted);
}

static void init(struct kafka_table_run *run)
{
    struct messages *messages = run->state;

    messages->pending = g_hash_table_new(kafka_direct_hash, g_direct_equal);
    messages->started = g_hash_table_new(kafka_direct_hash, g_direct_equal);
}

static void clear(struct kafka_table_run *run)
{
    const struct messages *messages = run->state;

    g_hash_table_destroy(messages->pending);
    g_hash_table_destroy(messages->started);
}

const struct kafka_table kafka_messages_table = {
    .name = "kafka,messages",
    .title = "Messages",
    .columns = columns,
    .column_count = array_length(columns),
    .default_format = "json",
    .is_streaming = true,
    .state_size = sizeof(struct messages),
    .init = init,
    .on_message = on_message,
    .on_request_start = on_request_start,
    .finish = finish,
    .clear = clear,
};
