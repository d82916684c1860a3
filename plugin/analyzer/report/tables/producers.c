/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,producers: the settings and results of each client that writes to a topic. */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "model/clients.h"
#include "analyzer/report/metering.h"

#define NAME_WIDTH 24

enum {
    COLUMN_CLIENT_ID,
    COLUMN_ADDRESS,
    COLUMN_TOPIC,
    COLUMN_ACKS,
    COLUMN_RECORDS,
    COLUMN_FAILED,
    COLUMN_UNANSWERED,
    COLUMN_RETRIED,
    COLUMN_AGE_P50,
    COLUMN_TIME_P50,
    COLUMN_PER_REQUEST,
    COLUMN_TOP_SHARE,
    COLUMN_CODEC,
    COLUMN_AGE_MAX,
    COLUMN_TIME_MAX,
    COLUMN_BYTES,
    COLUMN_REQUESTS,
    COLUMN_PARTITIONS,
    COLUMN_ERRORS,
    COLUMN_IDEMPOTENT,
    COLUMN_TRANSACTIONAL,
    COLUMN_SOFTWARE,
    COLUMN_VERSION,
    COLUMN_LOOKUPS,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text_width = NAME_WIDTH},
    [COLUMN_ADDRESS] = {"address", KAFKA_CELL_STRING, "IP address of the client", KAFKA_SHOW_ALWAYS},
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text_width = NAME_WIDTH},
    [COLUMN_ACKS] = {"acks", KAFKA_CELL_INTEGER, "0, 1, or -1 for all; null if it varies", KAFKA_SHOW_ALWAYS,
                     .unit = KAFKA_UNIT_ACKS},
    [COLUMN_RECORDS] = {"records", KAFKA_CELL_INTEGER, "Records acknowledged, or sent with acks=0", KAFKA_SHOW_ALWAYS},
    [COLUMN_FAILED] = {"failed", KAFKA_CELL_INTEGER, "Records that got an error, counting each attempt",
                       KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_UNANSWERED] = {"unanswered", KAFKA_CELL_INTEGER, "Records whose response is not in the capture",
                           KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_RETRIED] = {"retried", KAFKA_CELL_INTEGER, "Records that were sent again; null without idempotence",
                        KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_AGE_P50] = {"age_p50", KAFKA_CELL_SECONDS, "Median age of a record's batch when it was sent",
                        KAFKA_SHOW_ALWAYS},
    [COLUMN_TIME_P50] = {"time_p50", KAFKA_CELL_SECONDS, "Median response time", KAFKA_SHOW_IF_ROOM},
    [COLUMN_PER_REQUEST] = {"per_request", KAFKA_CELL_INTEGER, "Average number of records in a request",
                            KAFKA_SHOW_IF_ROOM, .unit = KAFKA_UNIT_RECORDS},
    [COLUMN_TOP_SHARE] = {"top_share", KAFKA_CELL_SHARE, "Share of `records` in the busiest partition",
                          KAFKA_SHOW_IF_ROOM},
    [COLUMN_CODEC] = {"codec", KAFKA_CELL_STRINGS, "Compression codecs", KAFKA_SHOW_IF_ROOM},
    [COLUMN_AGE_MAX] = {"age_max", KAFKA_CELL_SECONDS, "Maximum age of a batch when it was sent", KAFKA_SHOW_IF_ROOM},
    [COLUMN_TIME_MAX] = {"time_max", KAFKA_CELL_SECONDS, "Maximum response time", KAFKA_SHOW_IF_ROOM},
    [COLUMN_BYTES] = {"bytes", KAFKA_CELL_INTEGER, "Size of the batches sent, including retries", KAFKA_SHOW_IF_ROOM,
                      .unit = KAFKA_UNIT_BYTES},
    [COLUMN_REQUESTS] = {"requests", KAFKA_CELL_INTEGER, "Produce requests with this topic", KAFKA_SHOW_NEVER},
    [COLUMN_PARTITIONS] = {"partitions", KAFKA_CELL_INTEGER, "Partitions of the topic, according to Metadata",
                           KAFKA_SHOW_NEVER},
    [COLUMN_ERRORS] = {"errors", KAFKA_CELL_STRINGS, "Errors of the topic's partitions and their counts",
                       KAFKA_SHOW_NEVER},
    [COLUMN_IDEMPOTENT] = {"idempotent", KAFKA_CELL_BOOLEAN, "The batches have a producer ID; null if it varies",
                           KAFKA_SHOW_NEVER},
    [COLUMN_TRANSACTIONAL] = {"transactional", KAFKA_CELL_BOOLEAN,
                              "The batches belong to transactions; null if it varies", KAFKA_SHOW_NEVER},
    [COLUMN_SOFTWARE] = {"software", KAFKA_CELL_STRING, "Name of the client library", KAFKA_SHOW_NEVER},
    [COLUMN_VERSION] = {"version", KAFKA_CELL_STRING, "Version of the client library", KAFKA_SHOW_NEVER},
    [COLUMN_LOOKUPS] = {"lookups", KAFKA_CELL_INTEGER, "Metadata requests that name the topic", KAFKA_SHOW_NEVER},
};

static const struct kafka_option options[] = {KAFKA_TOPIC_OPTION, KAFKA_NAMES_OPTION};

static void add_row(struct kafka_table_run *run, const struct kafka_topic_row *row)
{
    const struct kafka_client *client = row->key.client;
    const struct kafka_activity *activity = &row->activity;
    const struct kafka_histogram *times = &activity->response_times;
    const struct kafka_totals *totals = &row->totals;
    int64_t requests = activity->requests.count;
    bool is_complete = !activity->lacks_records;
    struct kafka_elements codecs = kafka_list_codecs(totals);
    struct kafka_elements errors = kafka_list_errors(totals);
    const struct kafka_cell cells[COLUMN_COUNT] = {
        [COLUMN_CLIENT_ID] = kafka_cell_string(client->id),
        [COLUMN_ADDRESS] = kafka_cell_string(kafka_client_address(client)),
        [COLUMN_TOPIC] = kafka_cell_topic(row->shown),
        [COLUMN_ACKS] = kafka_cell_if_uniform(activity->acks, kafka_cell_integer(activity->acks.lowest)),
        [COLUMN_RECORDS] = kafka_cell_nonnegative(row->records),
        [COLUMN_FAILED] = kafka_cell_nonnegative(row->failed),
        [COLUMN_UNANSWERED] = kafka_cell_nonnegative(row->unanswered),
        [COLUMN_RETRIED] = kafka_cell_nonnegative(row->retried),
        [COLUMN_AGE_P50] = kafka_cell_median_age(row),
        [COLUMN_TIME_P50] = kafka_cell_if(times->count > 0, kafka_cell_nanoseconds(kafka_histogram_median(times))),
        [COLUMN_PER_REQUEST] =
            kafka_cell_if(is_complete && requests > 0,
                          kafka_cell_integer((kafka_totals_all_records(totals) + requests / 2) / MAX(requests, 1))),
        [COLUMN_TOP_SHARE] = kafka_cell_share(row->top_records, row->records),
        [COLUMN_CODEC] = kafka_cell_if(totals->codecs != 0, kafka_cell_strings(&codecs)),
        [COLUMN_AGE_MAX] = kafka_cell_maximum_age(row),
        [COLUMN_TIME_MAX] = kafka_cell_if(times->count > 0, kafka_cell_nanoseconds(times->maximum)),
        [COLUMN_BYTES] = kafka_cell_if(is_complete, kafka_cell_integer(totals->bytes)),
        [COLUMN_REQUESTS] = kafka_cell_integer(requests),
        [COLUMN_PARTITIONS] = kafka_cell_nonnegative(row->partitions),
        [COLUMN_ERRORS] = kafka_cell_strings(&errors),
        [COLUMN_IDEMPOTENT] =
            kafka_cell_if_uniform(activity->is_idempotent, kafka_cell_boolean(activity->is_idempotent.lowest != 0)),
        [COLUMN_TRANSACTIONAL] = kafka_cell_if_uniform(activity->is_transactional,
                                                       kafka_cell_boolean(activity->is_transactional.lowest != 0)),
        [COLUMN_SOFTWARE] = kafka_cell_string(client->software),
        [COLUMN_VERSION] = kafka_cell_string(client->version),
        [COLUMN_LOOKUPS] = kafka_cell_integer(activity->lookups.count),
    };

    kafka_run_add_row(run, cells);
    kafka_elements_clear(&codecs);
    kafka_elements_clear(&errors);
}

static void finish(struct kafka_table_run *run)
{
    wmem_array_t *rows = kafka_metering_read(run)->producers;

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, rows) {
        if (kafka_metering_selects(run, row->key.topic, NULL)) {
            add_row(run, row);
        }
    }
    kafka_metering_warn(run);
}

static void init(struct kafka_table_run *run)
{
    kafka_metering_init(run, (struct kafka_meter_options){0});
}

const struct kafka_table kafka_producers_table = {
    .name = "kafka,producers",
    .title = "Producers",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .line_width = 120,
    .reads_records = true,
    .state_size = sizeof(struct kafka_metering),
    .init = init,
    .on_message = kafka_metering_on_message,
    .finish = finish,
    .clear = kafka_metering_clear,
};
