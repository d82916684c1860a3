/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,topics: totals for each partition, API and client. */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "model/clients.h"
#include "analyzer/report/metering.h"

enum {
    COLUMN_TOPIC,
    COLUMN_PARTITION,
    COLUMN_API,
    COLUMN_ADDRESS,
    COLUMN_CLIENT_ID,
    COLUMN_GROUP,
    COLUMN_RECORDS,
    COLUMN_LAG,
    COLUMN_END_LAG,
    COLUMN_FETCH_LAG,
    COLUMN_BYTES,
    COLUMN_ABORTED,
    COLUMN_BEFORE_FETCH_OFFSET,
    COLUMN_NOT_ACQUIRED,
    COLUMN_DUPLICATE,
    COLUMN_FAILED,
    COLUMN_UNACKNOWLEDGED,
    COLUMN_ASSUMED,
    COLUMN_REFETCHED,
    COLUMN_SKIPPED,
    COLUMN_BATCHES,
    COLUMN_PER_BATCH,
    COLUMN_UNCOMPRESSED_BYTES,
    COLUMN_CODEC,
    COLUMN_FIRST_OFFSET,
    COLUMN_LAST_OFFSET,
    COLUMN_AGE,
    COLUMN_CORRUPT_BATCHES,
    COLUMN_ERRORS,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_PARTITION] = {"partition", KAFKA_CELL_INTEGER, "Partition index", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name; null in a log file", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ADDRESS] = {"address", KAFKA_CELL_STRING, "IP address of the client", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_GROUP] = {"group", KAFKA_CELL_STRINGS, "Groups that the client may be consuming for; null if over 100",
                      .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_RECORDS] = {"records", KAFKA_CELL_INTEGER, "Records delivered, acknowledged, sent with acks=0 or stored",
                        .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_LAG] = {"lag", KAFKA_CELL_INTEGER, "High watermark minus the group's committed offset, at its last commit",
                    .text = KAFKA_SHOW_IF_NOTABLE, .unit = KAFKA_UNIT_OFFSETS},
    [COLUMN_END_LAG] = {"end_lag", KAFKA_CELL_INTEGER,
                        "Like `lag`, but at the end, and up to the last acknowledged write",
                        .text = KAFKA_SHOW_IF_NOTABLE, .unit = KAFKA_UNIT_OFFSETS},
    [COLUMN_FETCH_LAG] = {"fetch_lag", KAFKA_CELL_INTEGER,
                          "High watermark minus the client's fetch position in the last response",
                          .text = KAFKA_SHOW_IF_NOTABLE, .unit = KAFKA_UNIT_OFFSETS},
    [COLUMN_BYTES] = {"bytes", KAFKA_CELL_INTEGER, "Size of all valid batches on the wire", .text = KAFKA_SHOW_ALWAYS,
                      .unit = KAFKA_UNIT_BYTES},
    [COLUMN_ABORTED] = {"aborted", KAFKA_CELL_INTEGER,
                        "Records of aborted transactions, for read_committed and in log files",
                        .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_BEFORE_FETCH_OFFSET] = {"before_fetch_offset", KAFKA_CELL_INTEGER,
                                    "Records that precede the fetch offset in their batch", .text = KAFKA_SHOW_NEVER},
    [COLUMN_NOT_ACQUIRED] = {"not_acquired", KAFKA_CELL_INTEGER,
                             "Records sent to a share consumer that did not acquire them", .text = KAFKA_SHOW_NEVER},
    [COLUMN_DUPLICATE] = {"duplicate", KAFKA_CELL_INTEGER,
                          "Records in idempotent retries of a batch that was already acknowledged",
                          .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_FAILED] = {"failed", KAFKA_CELL_INTEGER, "Produced records that got an error, counting each attempt",
                       .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_UNACKNOWLEDGED] = {"unacknowledged", KAFKA_CELL_INTEGER,
                               "Produced records whose expected response is not in the capture",
                               .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ASSUMED] = {"assumed", KAFKA_CELL_INTEGER,
                        "Of `records`, those assumed delivered because the fetch offset was not captured",
                        .text = KAFKA_SHOW_IF_NOTABLE, .unit = KAFKA_UNIT_RECORDS},
    [COLUMN_REFETCHED] = {"refetched", KAFKA_CELL_INTEGER,
                          "Of `records`, those delivered to this client before; null if it may be several consumers",
                          .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_SKIPPED] = {"skipped", KAFKA_CELL_INTEGER, "As in kafka,consumers", .text = KAFKA_SHOW_IF_NOTABLE,
                        .unit = KAFKA_UNIT_OFFSETS},
    [COLUMN_BATCHES] = {"batches", KAFKA_CELL_INTEGER, "Number of valid batches, including transaction markers",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_PER_BATCH] = {"per_batch", KAFKA_CELL_INTEGER, "Average number of records per batch",
                          .text = KAFKA_SHOW_NEVER},
    [COLUMN_UNCOMPRESSED_BYTES] = {"uncompressed_bytes", KAFKA_CELL_INTEGER, "Size without compression",
                                   .text = KAFKA_SHOW_ALWAYS, .unit = KAFKA_UNIT_BYTES, .only_with = "decompress=yes"},
    [COLUMN_CODEC] = {"codec", KAFKA_CELL_STRINGS, "Compression codecs", .text = KAFKA_SHOW_NEVER},
    [COLUMN_FIRST_OFFSET] = {"first_offset", KAFKA_CELL_INTEGER, "Lowest log offset of `records`",
                             .text = KAFKA_SHOW_NEVER},
    [COLUMN_LAST_OFFSET] = {"last_offset", KAFKA_CELL_INTEGER, "Highest log offset of `records`",
                            .text = KAFKA_SHOW_NEVER},
    [COLUMN_AGE] = {"age", KAFKA_CELL_SECONDS, "Maximum time from record creation to fetch", .text = KAFKA_SHOW_NEVER},
    [COLUMN_CORRUPT_BATCHES] = {"corrupt_batches", KAFKA_CELL_INTEGER,
                                "Batches that are malformed or have a bad checksum", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ERRORS] = {"errors", KAFKA_CELL_STRINGS, "Errors of the partition and their counts",
                       .text = KAFKA_SHOW_IF_NOTABLE},
};

enum { OPTION_TOPIC, OPTION_GROUP, OPTION_DECOMPRESS, OPTION_FOLLOWERS };

static const struct kafka_option options[] = {
    [OPTION_TOPIC] = KAFKA_TOPIC_OPTION,
    [OPTION_GROUP] = KAFKA_GROUP_OPTION,
    [OPTION_DECOMPRESS] = {"decompress", KAFKA_OPTION_CHOICE, "Decompress batches to measure and validate them",
                           .default_value = "no", .choices = "no|yes"},
    [OPTION_FOLLOWERS] = KAFKA_FOLLOWERS_OPTION,
};

static const char *api_of(const struct kafka_partition_row *row)
{
    return row->key.client != NULL ? kafka_api_text(row->key.api_key) : NULL;
}

static const char *topic_of(const struct kafka_partition_row *row)
{
    return row->key.topic != NULL ? row->key.topic->text : NULL;
}

static const char *group_of(const struct kafka_partition_row *row)
{
    return row->key.group != NULL ? row->key.group->id : NULL;
}

static int compare_clients(const struct kafka_client *one, const struct kafka_client *other)
{
    int order = g_strcmp0(one->id, other->id);

    return order != 0 ? order : g_strcmp0(one->address, other->address);
}

static int compare_rows(const void *a, const void *b)
{
    const struct kafka_partition_row *left = *(const struct kafka_partition_row *const *)a;
    const struct kafka_partition_row *right = *(const struct kafka_partition_row *const *)b;
    const struct kafka_row_key *one = &left->key;
    const struct kafka_row_key *other = &right->key;
    int order = g_strcmp0(topic_of(left), topic_of(right));

    if (order == 0) {
        order = (one->partition > other->partition) - (one->partition < other->partition);
    }
    if (order == 0) {
        order = (int)left->origin - (int)right->origin;
    }
    if (order == 0) {
        order = g_strcmp0(api_of(left), api_of(right));
    }
    if (order == 0 && one->client != NULL && other->client != NULL) {
        order = compare_clients(one->client, other->client);
    }
    if (order == 0) {
        order = g_strcmp0(group_of(left), group_of(right));
    }
    return order;
}

/*
 * Returns whether a row matches the topic and group options. Any of its groups may match, and only consumers have one.
 * A row of commits is omitted if a Fetch row covers the same consumer.
 */
static bool is_selected(struct kafka_table_run *run, const struct kafka_partition_row *row)
{
    bool is_consumer = row->origin == KAFKA_SET_FETCH || row->origin == KAFKA_SET_SHARE_FETCH;
    const struct kafka_group *candidate = NULL;

    KAFKA_FOR_EACH (const struct kafka_group, group, row->groups) {
        if (candidate == NULL || kafka_run_selects_group(run, group->id)) {
            candidate = group;
        }
    }
    return !row->is_covered && (is_consumer || run->group == NULL) &&
           kafka_metering_selects(run, row->key.topic, candidate);
}

/* Returns whether a row may cover consumers of different groups that share a host and a client ID. */
static bool may_be_several_consumers(const struct kafka_partition_row *row)
{
    if (kafka_list_count(row->groups) > 1) {
        return true;
    }
    if (row->origin != KAFKA_SET_FETCH) {
        return false;
    }
    wmem_array_t *client_groups = row->key.client->groups;
    bool is_group_unknown = row->groups == NULL && client_groups != NULL;
    bool has_reconnected = row->reading.connections[1] != NULL;
    if (row->reading.is_concurrent || is_group_unknown) {
        return true;
    }
    return has_reconnected && kafka_list_count(client_groups) != 1;
}

/* Returns the number of records fetched again, or -1 if they may have gone to different consumers. */
static int64_t find_refetched(const struct kafka_partition_row *row)
{
    if (row->reading.refetched != 0 && may_be_several_consumers(row)) {
        return -1;
    }
    return row->reading.refetched;
}

static struct kafka_cell count_if(bool applies, int64_t count)
{
    return kafka_cell_nonnegative(applies ? count : -1);
}

static void add_row(struct kafka_table_run *run, const struct kafka_partition_row *row)
{
    const struct kafka_totals *totals = &row->totals;
    const struct kafka_reading *reading = &row->reading;
    const struct kafka_client *client = row->key.client;
    bool is_produce = row->origin == KAFKA_SET_PRODUCE;
    bool is_fetch = row->origin == KAFKA_SET_FETCH;
    bool is_share = row->origin == KAFKA_SET_SHARE_FETCH;
    bool knows_records = totals->records[KAFKA_STATUS_UNKNOWN] == 0 && !totals->is_incomplete;
    bool knows_skipped = is_fetch && (reading->skipped > 0 || !reading->may_have_skipped);
    struct kafka_elements groups = {0};
    struct kafka_elements codecs = kafka_list_codecs(totals);
    struct kafka_elements errors = kafka_list_errors(totals);

    KAFKA_FOR_EACH (const struct kafka_group, group, row->groups) {
        kafka_elements_add(&groups, NULL, "%s", group->id);
    }
    struct kafka_cell cells[COLUMN_COUNT] = {
        [COLUMN_TOPIC] = kafka_cell_topic(row->shown),
        [COLUMN_PARTITION] = kafka_cell_nonnegative(row->key.partition),
        [COLUMN_API] = kafka_cell_string(api_of(row)),
        [COLUMN_ADDRESS] = kafka_cell_string(client != NULL ? kafka_client_address(client) : NULL),
        [COLUMN_CLIENT_ID] = kafka_cell_string(client != NULL ? client->id : NULL),
        [COLUMN_GROUP] = kafka_cell_if(row->groups != NULL, kafka_cell_strings(&groups)),
        [COLUMN_RECORDS] = count_if(knows_records, kafka_totals_records(totals)),
        [COLUMN_LAG] = kafka_cell_nonnegative(row->lags.latest),
        [COLUMN_END_LAG] = kafka_cell_nonnegative(row->lags.end),
        [COLUMN_FETCH_LAG] = kafka_cell_nonnegative(reading->fetch_lag),
        [COLUMN_BYTES] = kafka_cell_integer(totals->bytes),
        [COLUMN_ABORTED] = count_if(!is_produce && !is_share, totals->records[KAFKA_STATUS_ABORTED]),
        [COLUMN_BEFORE_FETCH_OFFSET] = count_if(is_fetch, totals->records[KAFKA_STATUS_BEFORE_FETCH_OFFSET]),
        [COLUMN_NOT_ACQUIRED] = count_if(is_share, totals->records[KAFKA_STATUS_NOT_ACQUIRED]),
        [COLUMN_DUPLICATE] = count_if(is_produce, totals->records[KAFKA_STATUS_DUPLICATE]),
        [COLUMN_FAILED] = count_if(is_produce, totals->records[KAFKA_STATUS_FAILED]),
        [COLUMN_UNACKNOWLEDGED] = count_if(is_produce, totals->records[KAFKA_STATUS_UNACKNOWLEDGED]),
        [COLUMN_ASSUMED] = count_if(is_fetch, totals->inferred),
        [COLUMN_REFETCHED] = count_if(is_fetch || is_share, find_refetched(row)),
        [COLUMN_SKIPPED] = count_if(knows_skipped, reading->skipped),
        [COLUMN_BATCHES] = kafka_cell_integer(totals->batches),
        [COLUMN_PER_BATCH] = count_if(totals->batches > 0, kafka_totals_all_records(totals) / MAX(totals->batches, 1)),
        [COLUMN_UNCOMPRESSED_BYTES] = kafka_cell_nonnegative(totals->uncompressed_bytes),
        [COLUMN_CODEC] = kafka_cell_strings(&codecs),
        [COLUMN_FIRST_OFFSET] = count_if(totals->last_offset >= 0, totals->first_offset),
        [COLUMN_LAST_OFFSET] = kafka_cell_nonnegative(totals->last_offset),
        [COLUMN_AGE] = kafka_cell_if(reading->has_age && !is_produce, kafka_cell_milliseconds(reading->max_age)),
        [COLUMN_CORRUPT_BATCHES] = kafka_cell_integer(totals->corrupt_batches),
        [COLUMN_ERRORS] = kafka_cell_strings(&errors),
    };
    /* A row of commits stands in for a consumer whose Fetches, if any, were not captured or cannot be matched. */
    for (size_t i = COLUMN_RECORDS; row->is_commit && i < COLUMN_COUNT; i++) {
        cells[i] = kafka_cell_if(i == COLUMN_LAG || i == COLUMN_END_LAG, cells[i]);
    }
    kafka_run_add_row(run, cells);
    kafka_elements_clear(&groups);
    kafka_elements_clear(&codecs);
    kafka_elements_clear(&errors);
}

static void finish(struct kafka_table_run *run)
{
    wmem_array_t *rows = kafka_metering_read(run)->partitions;

    if (rows != NULL) {
        wmem_array_sort(rows, compare_rows);
    }
    KAFKA_FOR_EACH (const struct kafka_partition_row, row, rows) {
        if (is_selected(run, row)) {
            add_row(run, row);
        }
    }
    kafka_tap_warn_about_aborts(&run->warnings);
    kafka_metering_warn(run);
}

static void init(struct kafka_table_run *run)
{
    const struct kafka_meter_options counted = {.decompress = run->options[OPTION_DECOMPRESS].number != 0,
                                                .followers = run->options[OPTION_FOLLOWERS].number != 0,
                                                .counts_refetched = !run->is_part};

    kafka_metering_init(run, counted);
}

const struct kafka_table kafka_topics_table = {
    .name = "kafka,topics",
    .title = "Topics",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .dialog_arguments = ",decompress=yes",
    .reads_records = true,
    .supports_log_files = true,
    .state_size = sizeof(struct kafka_metering),
    .init = init,
    .on_message = kafka_metering_on_message,
    .finish = finish,
    .clear = kafka_metering_clear,
};
