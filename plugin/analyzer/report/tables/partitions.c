/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "history/produce/outcome.h"
#include "model/partitions.h"
#include "analyzer/report/source.h"

enum {
    COLUMN_FRAME,
    COLUMN_TIME,
    COLUMN_SOURCE,
    COLUMN_API = COLUMN_SOURCE + KAFKA_SOURCE_COLUMN_COUNT,
    COLUMN_DIRECTION,
    COLUMN_CLIENT_ID,
    COLUMN_GROUP_ID,
    COLUMN_TOPIC,
    COLUMN_PARTITION,
    COLUMN_ERROR,
    COLUMN_RECORDS,
    COLUMN_COUNTED,
    COLUMN_STATUS,
    COLUMN_BYTES,
    COLUMN_BASE_OFFSET,
    COLUMN_FETCH_OFFSET,
    COLUMN_HIGH_WATERMARK,
    COLUMN_LAST_STABLE_OFFSET,
    COLUMN_LOG_START_OFFSET,
    COLUMN_FETCH_LAG,
    COLUMN_COMMITTED_OFFSET,
    COLUMN_LAG,
    COLUMN_FOLLOWER,
    COLUMN_ASSUMED,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame in which the message ends", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TIME] = KAFKA_TIME_COLUMN(KAFKA_SHOW_NEVER),
    [COLUMN_SOURCE] = KAFKA_SOURCE_COLUMNS(NULL),
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_DIRECTION] = {"direction", KAFKA_CELL_STRING, "request or response", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_GROUP_ID] = {"group_id", KAFKA_CELL_STRING, "Group named in the request", .text = KAFKA_SHOW_NEVER},
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_PARTITION] = {"partition", KAFKA_CELL_INTEGER, "Partition index", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_ERROR] = {"error", KAFKA_CELL_STRING, "The partition's error in a response", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_RECORDS] = {"records", KAFKA_CELL_INTEGER,
                        "Data records on the wire, whatever their status; null if a batch is unreadable",
                        .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_COUNTED] = {"counted", KAFKA_CELL_INTEGER,
                        "Records sent or delivered, as kafka,topics counts them; includes truncated batches",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_STATUS] = {"status", KAFKA_CELL_STRING,
                       "In a Produce response, what became of the records: acknowledged, duplicate or failed",
                       .text = KAFKA_SHOW_NEVER},
    [COLUMN_BYTES] = {"bytes", KAFKA_CELL_INTEGER, "Size of the batches, including a partial one at the end of a Fetch",
                      .text = KAFKA_SHOW_IF_ROOM, .unit = KAFKA_UNIT_BYTES},
    [COLUMN_BASE_OFFSET] = {"base_offset", KAFKA_CELL_INTEGER,
                            "Offset that a Produce response assigns to the first record", .text = KAFKA_SHOW_NEVER},
    [COLUMN_FETCH_OFFSET] = {"fetch_offset", KAFKA_CELL_INTEGER, "Offset that the client asked for",
                             .text = KAFKA_SHOW_NEVER},
    [COLUMN_HIGH_WATERMARK] = {"high_watermark", KAFKA_CELL_INTEGER, "High watermark in a Fetch response",
                               .text = KAFKA_SHOW_NEVER},
    [COLUMN_LAST_STABLE_OFFSET] = {"last_stable_offset", KAFKA_CELL_INTEGER, "Last stable offset in a Fetch response",
                                   .text = KAFKA_SHOW_NEVER},
    [COLUMN_LOG_START_OFFSET] = {"log_start_offset", KAFKA_CELL_INTEGER, "Log start offset in a Fetch response",
                                 .text = KAFKA_SHOW_NEVER},
    [COLUMN_FETCH_LAG] = {"fetch_lag", KAFKA_CELL_INTEGER,
                          "Offsets between the end of the fetched records and the high watermark",
                          .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_COMMITTED_OFFSET] = {"committed_offset", KAFKA_CELL_INTEGER,
                                 "Offset in an OffsetCommit or TxnOffsetCommit request", .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_LAG] = {"lag", KAFKA_CELL_INTEGER, "Last high watermark seen minus `committed_offset`; null if it is stale",
                    .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_FOLLOWER] = {"follower", KAFKA_CELL_BOOLEAN, "Replication between brokers", .text = KAFKA_SHOW_NEVER},
    [COLUMN_ASSUMED] = KAFKA_ASSUMED_COLUMN,
};

/* The state for one message. */
struct walk {
    struct kafka_table_run *run;
    const struct kafka_tapped *message;
    struct kafka_cell row[COLUMN_COUNT];
    bool is_produce; /* the record set is in a Produce request */
};

static void add_row(struct walk *walk, const struct kafka_partition_ref *ref)
{
    const struct kafka_tapped *message = walk->message;
    struct kafka_cell *row = walk->row;

    /* Many messages have no rows, so their shared cells are computed on demand. */
    if (row[COLUMN_FRAME].type == KAFKA_CELL_NULL) {
        row[COLUMN_FRAME] = kafka_cell_integer(message->pinfo->num);
        row[COLUMN_TIME] = kafka_cell_packet_time(message);
        row[COLUMN_API] = kafka_cell_api(message);
        row[COLUMN_DIRECTION] = kafka_cell_string(message->pdu->kind == KAFKA_PDU_REQUEST ? "request" : "response");
        row[COLUMN_CLIENT_ID] = kafka_cell_client_id(message);
        row[COLUMN_GROUP_ID] = kafka_cell_string(kafka_identity_name(message, KAFKA_IDENTITY_GROUP_ID));
        row[COLUMN_ASSUMED] = kafka_cell_boolean(kafka_tapped_is_assumed(message));
        kafka_source_begin(&row[COLUMN_SOURCE], message);
    }
    row[COLUMN_TOPIC] = kafka_cell_topic(kafka_table_topic_of(&ref->topic));
    row[COLUMN_PARTITION] = kafka_cell_nonnegative(ref->partition);
    kafka_run_add_row(walk->run, row);
    kafka_source_next(&row[COLUMN_SOURCE]);
}

static void on_range(void *context, const struct kafka_status_range *range, uint32_t count)
{
    struct walk *walk = context;
    struct kafka_cell *row = walk->row;

    row[COLUMN_RECORDS].integer += count;
    row[COLUMN_COUNTED].integer += range->status == KAFKA_STATUS_DELIVERED || walk->is_produce ? count : 0;
}

static void on_entry(void *walk, struct kafka_entries *entries)
{
    kafka_entries_count(entries, false, on_range, walk);
    if (entries->result != KAFKA_READ_OK) {
        ((struct walk *)walk)->row[COLUMN_RECORDS].type = KAFKA_CELL_NULL;
    }
}

static void add_set(struct walk *walk, const struct kafka_record_set *set)
{
    struct kafka_cell *row = walk->row;

    walk->is_produce = set->origin == KAFKA_SET_PRODUCE;
    row[COLUMN_ERROR] = kafka_cell_if(!walk->is_produce, kafka_cell_error(set->error));
    row[COLUMN_RECORDS] = kafka_cell_integer(0);
    row[COLUMN_COUNTED] = kafka_cell_integer(0);
    row[COLUMN_BYTES] = kafka_cell_integer((int64_t)kafka_declared_remaining(&set->records));
    row[COLUMN_FETCH_OFFSET] = kafka_cell_nonnegative(set->fetch_offset);
    row[COLUMN_HIGH_WATERMARK] = kafka_cell_nonnegative(set->high_watermark);
    row[COLUMN_LAST_STABLE_OFFSET] = kafka_cell_nonnegative(set->last_stable_offset);
    row[COLUMN_LOG_START_OFFSET] = kafka_cell_nonnegative(set->log_start_offset);
    row[COLUMN_FETCH_LAG] = kafka_cell_nonnegative(set->fetch_lag);
    row[COLUMN_FOLLOWER] = kafka_cell_follower(walk->message, set);
    kafka_scan_entries(&walk->run->scan, walk->message, set, on_entry, walk);
    add_row(walk, &set->ref);
}

static struct kafka_cell produce_status(const struct kafka_decoded *response, const struct kafka_partition *partition)
{
    if (response->exchange == NULL) {
        return (struct kafka_cell){0};
    }
    return kafka_cell_string(
        kafka_record_status_names[kafka_outcome_find(response->history, response->exchange, partition).status]);
}

/* Adds a row for each offset in a Produce response or a commit request. */
static void add_offsets(struct walk *walk, size_t column)
{
    const struct kafka_decoded *message = walk->message->decoded;

    KAFKA_FOR_EACH_ITEM (item, message) {
        const struct kafka_partition_ref ref = kafka_partition_to_ref(item->partition);
        if (!item->has_offset) {
            continue;
        }
        if (column == COLUMN_COMMITTED_OFFSET) {
            const struct kafka_log_offset lag =
                kafka_partition_lag(item->partition, item->offset, message->info.at.frame);
            walk->row[COLUMN_LAG] = kafka_cell_if(lag.frame != 0, kafka_cell_integer(lag.offset));
        } else {
            walk->row[COLUMN_ERROR] = kafka_cell_error(item->error);
            walk->row[COLUMN_STATUS] = produce_status(message, item->partition);
        }
        walk->row[column] = kafka_cell_nonnegative(item->offset);
        add_row(walk, &ref);
    }
}

static void on_error(void *context, const struct kafka_response_error *error)
{
    struct walk *walk = context;

    if (error->ref.partition >= 0) {
        walk->row[COLUMN_ERROR] = kafka_cell_error(error->code);
        add_row(walk, &error->ref);
    }
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct walk walk = {run, message, .row[COLUMN_FOLLOWER] = kafka_cell_boolean(false)};
    struct kafka_body body;

    if (!kafka_tapped_body(message, &body)) {
        return;
    }
    wmem_array_t *sets = kafka_scan_sets(message);
    if (sets != NULL) {
        for (uint32_t i = 0; i < kafka_list_count(sets); i++) {
            add_set(&walk, wmem_array_index(sets, i));
        }
    } else if (body.message == kafka_apis[KAFKA_API_PRODUCE].response) {
        add_offsets(&walk, COLUMN_BASE_OFFSET);
    } else if (body.message == kafka_apis[KAFKA_API_OFFSET_COMMIT].request ||
               body.message == kafka_apis[KAFKA_API_TXN_OFFSET_COMMIT].request) {
        add_offsets(&walk, COLUMN_COMMITTED_OFFSET);
    } else {
        (void)kafka_tapped_errors(message, on_error, &walk);
    }
}

const struct kafka_table kafka_partitions_table = {
    .name = "kafka,partitions",
    .title = "Partitions",
    .topic_column = "topic",
    .columns = columns,
    .column_count = array_length(columns),
    .default_format = "json",
    .is_streaming = true,
    .reads_records = true,
    .on_message = on_message,
};
