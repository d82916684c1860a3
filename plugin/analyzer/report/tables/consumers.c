/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,consumers: the settings and results of each client that reads a topic. */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "model/clients.h"
#include "net/connections.h"
#include "analyzer/report/metering.h"

#define NAME_WIDTH 20

enum {
    COLUMN_CLIENT_ID,
    COLUMN_ADDRESS,
    COLUMN_TOPIC,
    COLUMN_GROUP,
    COLUMN_LEFT,
    COLUMN_RECORDS,
    COLUMN_REDELIVERED,
    COLUMN_SKIPPED,
    COLUMN_AGE_P50,
    COLUMN_END_LAG,
    COLUMN_ASSIGNED,
    COLUMN_SINCE_FETCH,
    COLUMN_COMMITS,
    COLUMN_TOP_SHARE,
    COLUMN_PARTITIONS,
    COLUMN_MEMBERS,
    COLUMN_SINCE_COMMIT,
    COLUMN_AGE_MAX,
    COLUMN_START_LAG,
    COLUMN_LAG_UNKNOWN,
    COLUMN_FETCH_LAG,
    COLUMN_BYTES,
    COLUMN_FETCHES,
    COLUMN_EMPTY_FETCHES,
    COLUMN_ERRORS,
    COLUMN_PROTOCOL,
    COLUMN_ISOLATION,
    COLUMN_MIN_BYTES,
    COLUMN_MAX_WAIT,
    COLUMN_SOFTWARE,
    COLUMN_VERSION,
    COLUMN_LOOKUPS,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text_width = NAME_WIDTH},
    [COLUMN_ADDRESS] = {"address", KAFKA_CELL_STRING, "IP address of the client", KAFKA_SHOW_ALWAYS},
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text_width = NAME_WIDTH},
    [COLUMN_GROUP] = {"group", KAFKA_CELL_STRING, "Group ID; null if it is unknown or ambiguous", KAFKA_SHOW_IF_NOTABLE,
                      .text_width = NAME_WIDTH},
    [COLUMN_LEFT] = {"left", KAFKA_CELL_BOOLEAN, "The client is no longer a member at the end", KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_RECORDS] = {"records", KAFKA_CELL_INTEGER,
                        "Records delivered, which the application may not have processed yet", KAFKA_SHOW_ALWAYS},
    [COLUMN_REDELIVERED] = {"redelivered", KAFKA_CELL_INTEGER,
                            "Of `records`, those below the highest offset that the group had fetched",
                            KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_SKIPPED] = {"skipped", KAFKA_CELL_INTEGER,
                        "Offsets that it jumped over, and that no member of its group can have fetched",
                        KAFKA_SHOW_IF_NOTABLE, .unit = KAFKA_UNIT_OFFSETS},
    [COLUMN_AGE_P50] = {"age_p50", KAFKA_CELL_SECONDS, "Median age of a record's batch at delivery", KAFKA_SHOW_ALWAYS},
    [COLUMN_END_LAG] = {"end_lag", KAFKA_CELL_INTEGER,
                        "Committed lag at the end, summed over the partitions that this client had last",
                        KAFKA_SHOW_ALWAYS, .unit = KAFKA_UNIT_OFFSETS},
    [COLUMN_ASSIGNED] = {"assigned", KAFKA_CELL_INTEGER, "Partitions of the topic in the client's last assignment",
                         KAFKA_SHOW_IF_ROOM, .unit = KAFKA_UNIT_PARTITIONS},
    [COLUMN_SINCE_FETCH] = {"since_fetch", KAFKA_CELL_SECONDS, "Time from the last Fetch request to the end",
                            KAFKA_SHOW_IF_ROOM},
    [COLUMN_COMMITS] = {"commits", KAFKA_CELL_INTEGER, "Accepted commits, including those of transactions",
                        KAFKA_SHOW_IF_ROOM},
    [COLUMN_TOP_SHARE] = {"top_share", KAFKA_CELL_SHARE, "Share of `records` in the busiest partition",
                          KAFKA_SHOW_IF_ROOM},
    [COLUMN_PARTITIONS] = {"partitions", KAFKA_CELL_INTEGER, "Partitions of the topic, according to Metadata",
                           KAFKA_SHOW_IF_ROOM},
    [COLUMN_MEMBERS] = {"members", KAFKA_CELL_INTEGER,
                        "Members of the group in the capture, when the client was last one of them",
                        KAFKA_SHOW_IF_ROOM},
    [COLUMN_SINCE_COMMIT] = {"since_commit", KAFKA_CELL_SECONDS, "Time from the last commit to the end",
                             KAFKA_SHOW_IF_ROOM},
    [COLUMN_AGE_MAX] = {"age_max", KAFKA_CELL_SECONDS, "Maximum age of a batch at delivery", KAFKA_SHOW_IF_ROOM},
    [COLUMN_START_LAG] = {"start_lag", KAFKA_CELL_INTEGER,
                          "Like `end_lag`, but at the first known offset of each partition", KAFKA_SHOW_NEVER,
                          .unit = KAFKA_UNIT_OFFSETS},
    [COLUMN_LAG_UNKNOWN] = {"lag_unknown", KAFKA_CELL_INTEGER, "Partitions that are missing from `end_lag`",
                            KAFKA_SHOW_NEVER},
    [COLUMN_FETCH_LAG] = {"fetch_lag", KAFKA_CELL_INTEGER,
                          "High watermark minus the fetch position, in the last responses for those partitions",
                          KAFKA_SHOW_NEVER, .unit = KAFKA_UNIT_OFFSETS},
    [COLUMN_BYTES] = {"bytes", KAFKA_CELL_INTEGER, "Size of the batches fetched", KAFKA_SHOW_NEVER,
                      .unit = KAFKA_UNIT_BYTES},
    [COLUMN_FETCHES] = {"fetches", KAFKA_CELL_INTEGER, "Fetch or ShareFetch requests that are known to cover the topic",
                        KAFKA_SHOW_NEVER},
    [COLUMN_EMPTY_FETCHES] = {"empty_fetches", KAFKA_CELL_INTEGER, "Responses to them without a batch of the topic",
                              KAFKA_SHOW_NEVER},
    [COLUMN_ERRORS] = {"errors", KAFKA_CELL_STRINGS,
                       "Errors of the topic's partitions in those responses, and their counts", KAFKA_SHOW_NEVER},
    [COLUMN_PROTOCOL] = {"protocol", KAFKA_CELL_STRING, "Group protocol: classic, consumer, share or streams",
                         KAFKA_SHOW_NEVER},
    [COLUMN_ISOLATION] = {"isolation", KAFKA_CELL_STRING, "read_committed or read_uncommitted; null if it varies",
                          KAFKA_SHOW_NEVER},
    [COLUMN_MIN_BYTES] = {"min_bytes", KAFKA_CELL_INTEGER, "The highest `fetch.min.bytes` in a request",
                          KAFKA_SHOW_NEVER, .unit = KAFKA_UNIT_BYTES},
    [COLUMN_MAX_WAIT] = {"max_wait", KAFKA_CELL_SECONDS, "The highest `fetch.max.wait.ms` in a request",
                         KAFKA_SHOW_NEVER},
    [COLUMN_SOFTWARE] = {"software", KAFKA_CELL_STRING, "Name of the client library", KAFKA_SHOW_NEVER},
    [COLUMN_VERSION] = {"version", KAFKA_CELL_STRING, "Version of the client library", KAFKA_SHOW_NEVER},
    [COLUMN_LOOKUPS] = {"lookups", KAFKA_CELL_INTEGER, "Metadata requests that name the topic", KAFKA_SHOW_NEVER},
};

static const struct kafka_option options[] = {KAFKA_TOPIC_OPTION, KAFKA_GROUP_OPTION, KAFKA_NAMES_OPTION};

/* With a filter, the period ends with the last message that passes it. */
static struct kafka_cell time_since(const struct kafka_table_run *run, const struct kafka_occurrences *occurrences)
{
    const struct kafka_tcp_connections *tcp = kafka_table_history()->tcp;
    const nstime_t *end =
        kafka_run_is_filtered(run) || !tcp->has_segments ? &kafka_metering_read(run)->last_time : &tcp->last_time;

    return kafka_cell_if(occurrences->count > 0,
                         kafka_cell_nanoseconds(MAX(kafka_time_between(&occurrences->last.time, end), 0)));
}

static void add_row(struct kafka_table_run *run, const struct kafka_topic_row *row)
{
    const struct kafka_client *client = row->key.client;
    const struct kafka_activity *activity = &row->activity;
    struct kafka_elements errors = kafka_list_errors(&row->totals);
    const struct kafka_cell cells[COLUMN_COUNT] = {
        [COLUMN_CLIENT_ID] = kafka_cell_string(client->id),
        [COLUMN_ADDRESS] = kafka_cell_string(kafka_client_address(client)),
        [COLUMN_TOPIC] = kafka_cell_topic(row->shown),
        [COLUMN_GROUP] = kafka_cell_string(row->group != NULL ? row->group->id : NULL),
        [COLUMN_LEFT] = kafka_cell_if(row->members >= 0, kafka_cell_boolean(!row->is_member)),
        [COLUMN_RECORDS] = kafka_cell_nonnegative(row->records),
        [COLUMN_REDELIVERED] = kafka_cell_nonnegative(row->redelivered),
        [COLUMN_SKIPPED] = kafka_cell_nonnegative(row->skipped),
        [COLUMN_AGE_P50] = kafka_cell_median_age(row),
        [COLUMN_END_LAG] = kafka_cell_nonnegative(row->end_lag),
        [COLUMN_ASSIGNED] = kafka_cell_nonnegative(row->assigned),
        [COLUMN_SINCE_FETCH] = kafka_cell_if(row->fetches >= 0, time_since(run, &activity->requests)),
        [COLUMN_COMMITS] = kafka_cell_nonnegative(row->commits),
        [COLUMN_TOP_SHARE] = kafka_cell_share(row->top_records, row->records),
        [COLUMN_PARTITIONS] = kafka_cell_nonnegative(row->partitions),
        [COLUMN_MEMBERS] = kafka_cell_nonnegative(row->members),
        [COLUMN_SINCE_COMMIT] = time_since(run, &activity->commits),
        [COLUMN_AGE_MAX] = kafka_cell_maximum_age(row),
        [COLUMN_START_LAG] = kafka_cell_nonnegative(row->start_lag),
        [COLUMN_LAG_UNKNOWN] = kafka_cell_if(row->end_lag >= 0, kafka_cell_integer(row->lag_unknown)),
        [COLUMN_FETCH_LAG] = kafka_cell_nonnegative(row->fetch_lag),
        [COLUMN_BYTES] = kafka_cell_if(row->records >= 0, kafka_cell_integer(row->totals.bytes)),
        [COLUMN_FETCHES] = kafka_cell_nonnegative(row->fetches),
        [COLUMN_EMPTY_FETCHES] = kafka_cell_nonnegative(row->empty_fetches),
        [COLUMN_ERRORS] = kafka_cell_strings(&errors),
        [COLUMN_PROTOCOL] = kafka_cell_string(row->group != NULL ? kafka_group_type_name(row->group->type) : NULL),
        [COLUMN_ISOLATION] = kafka_cell_if_uniform(
            activity->reads_committed,
            kafka_cell_string(activity->reads_committed.lowest != 0 ? "read_committed" : "read_uncommitted")),
        [COLUMN_MIN_BYTES] =
            kafka_cell_if(activity->min_bytes.is_known, kafka_cell_integer(activity->min_bytes.highest)),
        [COLUMN_MAX_WAIT] =
            kafka_cell_if(activity->max_wait.is_known, kafka_cell_milliseconds(activity->max_wait.highest)),
        [COLUMN_SOFTWARE] = kafka_cell_string(client->software),
        [COLUMN_VERSION] = kafka_cell_string(client->version),
        [COLUMN_LOOKUPS] = kafka_cell_integer(activity->lookups.count),
    };

    kafka_run_add_row(run, cells);
    kafka_elements_clear(&errors);
}

static void finish(struct kafka_table_run *run)
{
    wmem_array_t *rows = kafka_metering_read(run)->consumers;

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, rows) {
        if (kafka_metering_selects(run, row->key.topic, row->group)) {
            add_row(run, row);
        }
    }
    kafka_metering_warn(run);
}

static void init(struct kafka_table_run *run)
{
    kafka_metering_init(run, (struct kafka_meter_options){0});
}

const struct kafka_table kafka_consumers_table = {
    .name = "kafka,consumers",
    .title = "Consumers",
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
