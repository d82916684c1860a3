/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "history/slow_reason.h"
#include "host/preferences.h"

enum {
    COLUMN_FRAME,
    COLUMN_TIME,
    COLUMN_DURATION,
    COLUMN_API,
    COLUMN_TOPICS,
    COLUMN_CLIENT_ID,
    COLUMN_BROKER,
    COLUMN_REASON,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame of the response", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TIME] = KAFKA_TIME_COLUMN(KAFKA_SHOW_IF_ROOM),
    [COLUMN_DURATION] = {"duration", KAFKA_CELL_SECONDS, "Response time, excluding waits for data or group members",
                         .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TOPICS] = {"topics", KAFKA_CELL_STRINGS, "Topics in the response", .text = KAFKA_SHOW_ALWAYS,
                       .text_width = 20},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_ALWAYS, .text_width = 20},
    [COLUMN_BROKER] = {"broker", KAFKA_CELL_BROKER, "Broker ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_REASON] = {"reason", KAFKA_CELL_STRING, "Largest component of the duration", .text = KAFKA_SHOW_ALWAYS},
};

enum { OPTION_LIMIT };

static const struct kafka_option options[] = {
    [OPTION_LIMIT] = {"limit", KAFKA_OPTION_INTEGER, "Number of responses to list", .default_value = "20", .min = 1,
                      .max = 1000},
    KAFKA_NAMES_OPTION,
};

struct response {
    int64_t busy; /* nanoseconds */
    uint32_t frame;
    nstime_t time;
    const char *api;
    struct kafka_elements topics;
    const char *client;
    const struct kafka_broker_peer *broker;
    char *reason;
};

struct slow {
    unsigned limit;
    GArray *responses; /* slowest first, with ties in capture order */
};

static void clear_response(void *data)
{
    struct response *response = data;

    kafka_elements_clear(&response->topics);
    g_free(response->reason);
}

static void on_topic(void *context, const struct kafka_topic *topic)
{
    kafka_elements_add(context, topic, "%s", "");
}

/* Returns the index at which to insert a response. */
static unsigned find_rank(const GArray *responses, int64_t busy)
{
    unsigned rank = responses->len;

    while (rank > 0 && g_array_index(responses, struct response, rank - 1).busy < busy) {
        rank--;
    }
    return rank;
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct slow *slow = run->state;
    const struct kafka_exchange *exchange = message->pdu->exchange;
    const packet_info *pinfo = message->pinfo;

    if (message->pdu->kind != KAFKA_PDU_RESPONSE || exchange == NULL) {
        return;
    }
    const struct kafka_times times = kafka_times_get(exchange);
    const nstime_t elapsed = kafka_response_time(exchange, &pinfo->abs_ts);
    int64_t busy = kafka_times_busy(&times, &elapsed);
    unsigned rank = find_rank(slow->responses, busy);
    if (rank == slow->limit) {
        return;
    }
    struct kafka_elements topics = {0};
    kafka_each_topic(message, on_topic, &topics);
    if (!kafka_run_selects_topics(run, kafka_cell_strings(&topics))) { /* It must not count toward the limit. */
        kafka_elements_clear(&topics);
        return;
    }
    const struct response response = {
        .busy = busy,
        .frame = pinfo->num,
        .time = pinfo->abs_ts,
        .api = kafka_api_text(exchange->api_key),
        .topics = topics,
        .client = kafka_identity_name(message, KAFKA_IDENTITY_CLIENT_ID),
        .broker = &message->connection->broker,
        .reason = g_strdup(kafka_times_reason(pinfo->pool, &times, &elapsed, kafka_cites_frames() ? pinfo->num : 0)),
    };
    g_array_insert_val(slow->responses, rank, response);
    if (slow->responses->len > slow->limit) {
        g_array_set_size(slow->responses, slow->limit);
    }
}

static void finish(struct kafka_table_run *run)
{
    struct slow *slow = run->state;

    for (unsigned i = 0; i < slow->responses->len; i++) {
        const struct response *response = &g_array_index(slow->responses, struct response, i);
        const struct kafka_cell row[COLUMN_COUNT] = {
            [COLUMN_FRAME] = kafka_cell_integer(response->frame),
            [COLUMN_TIME] = kafka_cell_time(&response->time),
            [COLUMN_DURATION] = kafka_cell_nanoseconds(response->busy),
            [COLUMN_API] = kafka_cell_string(response->api),
            [COLUMN_TOPICS] = kafka_cell_strings(&response->topics),
            [COLUMN_CLIENT_ID] = kafka_cell_string(response->client),
            [COLUMN_BROKER] = kafka_cell_broker(response->broker),
            [COLUMN_REASON] = kafka_cell_string(response->reason),
        };
        kafka_run_add_row(run, row);
    }
}

static void init(struct kafka_table_run *run)
{
    struct slow *slow = run->state;

    slow->limit = (unsigned)run->options[OPTION_LIMIT].number;
    slow->responses = g_array_new(FALSE, FALSE, sizeof(struct response));
    g_array_set_clear_func(slow->responses, clear_response);
}

static void clear(struct kafka_table_run *run)
{
    struct slow *slow = run->state;

    g_array_unref(slow->responses);
}

const struct kafka_table kafka_slow_table = {
    .name = "kafka,slow",
    .title = "Slow Responses",
    .topic_column = "topics",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .state_size = sizeof(struct slow),
    .init = init,
    .on_message = on_message,
    .finish = finish,
    .clear = clear,
};
