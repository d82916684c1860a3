/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "analyzer/report/output/dump_log.h"

static const struct kafka_column columns[KAFKA_BATCHES_COLUMN_COUNT] = {
    [KAFKA_BATCHES_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame number", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_POSITION] = {"position", KAFKA_CELL_INTEGER, "Position in the log file", .text = KAFKA_SHOW_ALWAYS,
                                .unit = KAFKA_UNIT_BYTES},
    [KAFKA_BATCHES_API] = {"api", KAFKA_CELL_STRING, "API name", .text = KAFKA_SHOW_NEVER},
    [KAFKA_BATCHES_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_NEVER},
    [KAFKA_BATCHES_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_PARTITION] = {"partition", KAFKA_CELL_INTEGER, "Partition index", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_BASE_OFFSET] = {"base_offset", KAFKA_CELL_INTEGER,
                                   "Offset of the first record; null for a legacy record", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_LAST_OFFSET] = {"last_offset", KAFKA_CELL_INTEGER, "Offset of the last record",
                                   .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_RECORDS] = {"records", KAFKA_CELL_INTEGER,
                               "Number of records; a legacy wrapper needs decompress=yes", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_BASE_SEQUENCE] = {"base_sequence", KAFKA_CELL_INTEGER, "Sequence number of the first record",
                                     .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_LAST_SEQUENCE] = {"last_sequence", KAFKA_CELL_INTEGER, "Sequence number of the last record",
                                     .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_PRODUCER_ID] = {"producer_id", KAFKA_CELL_INTEGER, "Producer ID", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_PRODUCER_EPOCH] = {"producer_epoch", KAFKA_CELL_INTEGER, "Producer epoch",
                                      .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_LEADER_EPOCH] = {"leader_epoch", KAFKA_CELL_INTEGER, "Partition leader epoch",
                                    .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_TRANSACTIONAL] = {"transactional", KAFKA_CELL_BOOLEAN, "The batch is part of a transaction",
                                     .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_CONTROL] = {"control", KAFKA_CELL_BOOLEAN, "The batch contains control records",
                               .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_DELETE_HORIZON] = {"delete_horizon", KAFKA_CELL_INTEGER,
                                      "When compaction may remove tombstones and markers", .text = KAFKA_SHOW_ALWAYS,
                                      .unit = KAFKA_UNIT_TIMESTAMP},
    [KAFKA_BATCHES_TIMESTAMP_TYPE] = {"timestamp_type", KAFKA_CELL_STRING, "CreateTime or LogAppendTime",
                                      .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_TIMESTAMP] = {"timestamp", KAFKA_CELL_INTEGER, "Maximum record timestamp", .text = KAFKA_SHOW_ALWAYS,
                                 .unit = KAFKA_UNIT_TIMESTAMP},
    [KAFKA_BATCHES_BYTES] = {"bytes", KAFKA_CELL_INTEGER, "Size including the header", .text = KAFKA_SHOW_ALWAYS,
                             .unit = KAFKA_UNIT_BYTES},
    [KAFKA_BATCHES_MAGIC] = {"magic", KAFKA_CELL_INTEGER, "Record format version", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_CODEC] = {"codec", KAFKA_CELL_STRING, "Compression codec", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_CRC] = {"crc", KAFKA_CELL_INTEGER, "Checksum in the header", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_VALID] = {"valid", KAFKA_CELL_BOOLEAN, "The checksum is correct; null if it was not verified",
                             .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_PROBLEM] = {"problem", KAFKA_CELL_STRING,
                               "Why records cannot be read: corrupt, truncated or oversized",
                               .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_DEFECT] = {"defect", KAFKA_CELL_STRING,
                              "What is corrupt, or the format rule that a produced batch breaks",
                              .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_BATCHES_FOLLOWER] = {"follower", KAFKA_CELL_BOOLEAN, "Replication between brokers",
                                .text = KAFKA_SHOW_NEVER},
    [KAFKA_BATCHES_ASSUMED] = KAFKA_ASSUMED_COLUMN,
    [KAFKA_BATCHES_TIME] = {"time", KAFKA_CELL_TIME, "Time of the packet", .text = KAFKA_SHOW_NEVER},
    [KAFKA_BATCHES_SOURCE] = KAFKA_SOURCE_COLUMNS(NULL),
};

enum { OPTION_DECOMPRESS };

static const struct kafka_option options[] = {
    [OPTION_DECOMPRESS] = {"decompress", KAFKA_OPTION_CHOICE, "Decompress and parse the records to find problems",
                           .default_value = "yes", .choices = "no|yes"},
};

struct batches {
    const struct kafka_tapped *message;
    struct kafka_cell source[KAFKA_SOURCE_COLUMN_COUNT];
};

/* Only -1 means "none". Other negative values are invalid and worth seeing. */
static struct kafka_cell optional(int64_t value)
{
    return kafka_cell_if(value != -1, kafka_cell_integer(value));
}

static void set_format(struct kafka_cell *row, int magic, uint16_t attributes)
{
    const char *type = (attributes & KAFKA_ATTRIBUTE_LOG_APPEND_TIME) != 0 ? "LogAppendTime" : "CreateTime";

    row[KAFKA_BATCHES_MAGIC] = kafka_cell_integer(magic);
    row[KAFKA_BATCHES_TIMESTAMP_TYPE] = kafka_cell_string(magic > 0 ? type : NULL);
    row[KAFKA_BATCHES_CODEC] = kafka_cell_string(kafka_codec_name(kafka_attributes_codec(attributes)));
}

static void set_batch(struct kafka_cell *row, const struct kafka_batch *batch)
{
    set_format(row, batch->magic, batch->attributes);
    row[KAFKA_BATCHES_BASE_OFFSET] = kafka_cell_integer(batch->base_offset);
    row[KAFKA_BATCHES_LAST_OFFSET] = kafka_cell_integer(kafka_batch_last_offset(batch));
    row[KAFKA_BATCHES_RECORDS] = kafka_cell_integer(batch->record_count);
    row[KAFKA_BATCHES_BASE_SEQUENCE] = optional(batch->base_sequence);
    row[KAFKA_BATCHES_LAST_SEQUENCE] = optional(kafka_batch_last_sequence(batch));
    row[KAFKA_BATCHES_PRODUCER_ID] = optional(batch->producer_id);
    row[KAFKA_BATCHES_PRODUCER_EPOCH] = optional(batch->producer_epoch);
    row[KAFKA_BATCHES_LEADER_EPOCH] = optional(batch->leader_epoch);
    row[KAFKA_BATCHES_TRANSACTIONAL] = kafka_cell_boolean(batch->attributes & KAFKA_ATTRIBUTE_TRANSACTIONAL);
    row[KAFKA_BATCHES_CONTROL] = kafka_cell_boolean(batch->attributes & KAFKA_ATTRIBUTE_CONTROL);
    row[KAFKA_BATCHES_DELETE_HORIZON] =
        kafka_cell_if(batch->attributes & KAFKA_ATTRIBUTE_DELETE_HORIZON, kafka_cell_integer(batch->base_timestamp));
    row[KAFKA_BATCHES_TIMESTAMP] = optional(batch->max_timestamp);
    row[KAFKA_BATCHES_CRC] = kafka_cell_integer(batch->crc);
}

static void set_legacy_record(struct kafka_cell *row, const struct kafka_legacy_record *record)
{
    set_format(row, record->magic, record->attributes);
    row[KAFKA_BATCHES_LAST_OFFSET] = kafka_cell_integer(record->offset);
    row[KAFKA_BATCHES_RECORDS] =
        kafka_cell_if(kafka_attributes_codec(record->attributes) == KAFKA_CODEC_NONE, kafka_cell_integer(1));
    row[KAFKA_BATCHES_TIMESTAMP] = optional(record->timestamp);
    row[KAFKA_BATCHES_CRC] = kafka_cell_integer(record->crc);
}

static void count_record(void *context, const struct kafka_data_record *record _U_)
{
    ++*(int64_t *)context;
}

static void set_checks(const struct kafka_table_run *run, struct kafka_cell *row, struct kafka_entries *entries)
{
    static const char *const problems[KAFKA_READ_RESULTS] = {
        [KAFKA_READ_TRUNCATED] = "truncated", [KAFKA_READ_CORRUPT] = "corrupt", [KAFKA_READ_OVERSIZED] = "oversized"};
    bool is_valid = entries->result == KAFKA_READ_OK;
    int64_t records = 0;

    if (entries->parser->options.verify_checksums &&
        (is_valid || kafka_parser_verify_crc(entries->parser, &entries->entry, entries->cursor.data, &is_valid))) {
        row[KAFKA_BATCHES_VALID] = kafka_cell_boolean(is_valid);
    }
    if (run->options[OPTION_DECOMPRESS].number != 0) {
        kafka_entries_read(entries, NULL, count_record, &records);
    }
    if (records > 0 && entries->result == KAFKA_READ_OK) {
        row[KAFKA_BATCHES_RECORDS] = kafka_cell_integer(records);
    }
    row[KAFKA_BATCHES_PROBLEM] = kafka_cell_string(problems[entries->result]);
    const char *corruption = kafka_entries_corruption(entries);
    const struct kafka_rejection *rejection = kafka_entries_rejection(entries);
    row[KAFKA_BATCHES_DEFECT] =
        kafka_cell_string(corruption == NULL && rejection != NULL ? rejection->rule : corruption);
}

static void on_entry(void *context, struct kafka_entries *entries)
{
    struct kafka_table_run *run = context;
    struct batches *batches = run->state;
    const struct kafka_tapped *message = batches->message;
    const struct kafka_record_set_entry *entry = &entries->entry;
    bool has_header = kafka_entry_has_header(entry);
    size_t size = has_header ? entry->size : entry->present;
    struct kafka_cell row[KAFKA_BATCHES_COLUMN_COUNT] = {
        [KAFKA_BATCHES_FRAME] = kafka_cell_integer(message->pinfo->num),
        [KAFKA_BATCHES_POSITION] = kafka_cell_if(
            message->stored != NULL, kafka_cell_integer(kafka_add64(message->position, (int64_t)entry->offset))),
        [KAFKA_BATCHES_API] = kafka_cell_api(message),
        [KAFKA_BATCHES_CLIENT_ID] = kafka_cell_client_id(message),
        [KAFKA_BATCHES_TOPIC] = kafka_cell_topic(kafka_table_topic(entries->set->partition->topic)),
        [KAFKA_BATCHES_PARTITION] = kafka_cell_nonnegative(entries->set->ref.partition),
        [KAFKA_BATCHES_BYTES] = kafka_cell_if(size > 0, kafka_cell_integer((int64_t)size)),
        [KAFKA_BATCHES_FOLLOWER] = kafka_cell_follower(message, entries->set),
        [KAFKA_BATCHES_ASSUMED] = kafka_cell_boolean(kafka_tapped_is_assumed(message)),
        [KAFKA_BATCHES_TIME] = kafka_cell_packet_time(message),
    };

    memcpy(&row[KAFKA_BATCHES_SOURCE], batches->source, sizeof batches->source);
    kafka_source_next(batches->source);
    if (has_header && entry->kind == KAFKA_ENTRY_LEGACY_RECORD) {
        set_legacy_record(row, &entry->legacy_record);
    } else if (has_header) {
        set_batch(row, &entry->batch);
    }
    set_checks(run, row, entries);
    kafka_run_add_row(run, row);
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct batches *batches = run->state;
    wmem_array_t *sets = kafka_scan_sets(message);

    batches->message = message;
    if (sets != NULL) {
        kafka_source_begin(batches->source, message);
    }
    for (uint32_t i = 0; i < kafka_list_count(sets); i++) {
        kafka_scan_entries(&run->scan, message, wmem_array_index(sets, i), on_entry, run);
    }
}

const struct kafka_table kafka_batches_table = {
    .name = "kafka,batches",
    .title = "Batches",
    .topic_column = "topic",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .text_format = &kafka_dump_log_format,
    .is_streaming = true,
    .reads_records = true,
    .supports_log_files = true,
    .state_size = sizeof(struct batches),
    .on_message = on_message,
};
