/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include <wsutil/str_util.h>

#include "containers/hash.h"
#include "host/value_items.h"
#include "wire/text/escape.h"
#include "analyzer/report/decode.h"
#include "analyzer/report/source.h"
#include "wire/record/record.h"
#include "wire/text/kind.h"
#include "payload/baseline.h"

/* The names follow kcat -J. Adding KAFKA_PART_VALUE to a key's column gives the value's. */
enum {
    COLUMN_FRAME,
    COLUMN_TIME,
    COLUMN_API,
    COLUMN_CLIENT_ID,
    COLUMN_TOPIC,
    COLUMN_PARTITION,
    COLUMN_OFFSET,
    COLUMN_STATUS,
    COLUMN_STATUS_INFERRED,
    COLUMN_ERROR,
    COLUMN_DELIVERY_COUNT,
    COLUMN_TSTYPE,
    COLUMN_TS,
    COLUMN_AGE,
    COLUMN_KEY,
    COLUMN_PAYLOAD,
    COLUMN_HEADERS,
    COLUMN_CODEC,
    COLUMN_PRODUCER_ID,
    COLUMN_ASSUMED,
    COLUMN_KEY_FORMAT,
    COLUMN_VALUE_FORMAT,
    COLUMN_KEY_SCHEMA_ID,
    COLUMN_VALUE_SCHEMA_ID,
    COLUMN_KEY_SCHEMA_GUID,
    COLUMN_VALUE_SCHEMA_GUID,
    COLUMN_KEY_TYPE,
    COLUMN_VALUE_TYPE,
    COLUMN_DECODE_ERROR,
    COLUMN_DECODE_NOTE,
    COLUMN_FOLLOWER,
    COLUMN_SOURCE,
    COLUMN_COUNT = COLUMN_SOURCE + KAFKA_SOURCE_COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame number", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TIME] = {"time", KAFKA_CELL_TIME, "Time of the packet", .text = KAFKA_SHOW_NEVER},
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_PARTITION] = {"partition", KAFKA_CELL_INTEGER, "Partition index", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_OFFSET] = {"offset", KAFKA_CELL_INTEGER, "Log offset; for produced records, known only with -2",
                       .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_STATUS] = {"status", KAFKA_CELL_STRING,
                       "What became of the record; for produced records, known only with -2",
                       .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_STATUS_INFERRED] = {"status_inferred", KAFKA_CELL_BOOLEAN,
                                "The fetch offset was not captured, so the record is assumed to be delivered",
                                .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ERROR] = {"error", KAFKA_CELL_STRING, "The broker's error for a failed record",
                      .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_DELIVERY_COUNT] = {"delivery_count", KAFKA_CELL_INTEGER,
                               "Number of times that a share group has acquired the record",
                               .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_TSTYPE] = {"tstype", KAFKA_CELL_STRING, "Who set the timestamp: create (producer) or logappend (broker)",
                       .text = KAFKA_SHOW_NEVER},
    [COLUMN_TS] = {"ts", KAFKA_CELL_INTEGER, "Record timestamp", .text = KAFKA_SHOW_ALWAYS,
                   .unit = KAFKA_UNIT_TIMESTAMP},
    [COLUMN_AGE] = {"age", KAFKA_CELL_SECONDS, "Time from the record's CreateTime to the packet",
                    .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_KEY] = {"key", KAFKA_CELL_BYTES, "Record key", .text = KAFKA_SHOW_ALWAYS, .text_width = 20},
    [COLUMN_PAYLOAD] = {"payload", KAFKA_CELL_BYTES,
                        "Record value; null for a tombstone, unless payload_base64 has the value",
                        .text = KAFKA_SHOW_ALWAYS, .text_width = 40},
    [COLUMN_HEADERS] = {"headers", KAFKA_CELL_JSON, "Array of alternating header names and values",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_CODEC] = {"codec", KAFKA_CELL_STRING, "Compression codec", .text = KAFKA_SHOW_NEVER},
    [COLUMN_PRODUCER_ID] = {"producer_id", KAFKA_CELL_INTEGER, "Producer ID", .text = KAFKA_SHOW_NEVER},
    [COLUMN_ASSUMED] = KAFKA_ASSUMED_COLUMN,
    [COLUMN_KEY_FORMAT] = {"key_format", KAFKA_CELL_STRING, "Format of the decoded key; null if it is not decoded",
                           .text = KAFKA_SHOW_NEVER, .only_with = "decode=yes"},
    [COLUMN_VALUE_FORMAT] = {"value_format", KAFKA_CELL_STRING,
                             "Format of the decoded value; null if it is not decoded", .text = KAFKA_SHOW_NEVER,
                             .only_with = "decode=yes"},
    [COLUMN_KEY_SCHEMA_ID] = {"key_schema_id", KAFKA_CELL_INTEGER, "Schema ID of the key",
                              .text = KAFKA_SHOW_IF_NOTABLE, .only_with = "decode=yes"},
    [COLUMN_VALUE_SCHEMA_ID] = {"value_schema_id", KAFKA_CELL_INTEGER, "Schema ID of the value",
                                .text = KAFKA_SHOW_IF_NOTABLE, .only_with = "decode=yes"},
    [COLUMN_KEY_SCHEMA_GUID] = {"key_schema_guid", KAFKA_CELL_STRING, "Schema GUID or Avro fingerprint of the key",
                                .text = KAFKA_SHOW_IF_NOTABLE, .only_with = "decode=yes"},
    [COLUMN_VALUE_SCHEMA_GUID] = {"value_schema_guid", KAFKA_CELL_STRING,
                                  "Schema GUID or Avro fingerprint of the value", .text = KAFKA_SHOW_IF_NOTABLE,
                                  .only_with = "decode=yes"},
    [COLUMN_KEY_TYPE] = {"key_type", KAFKA_CELL_STRING, "Avro record or Protobuf message type of the key",
                         .text = KAFKA_SHOW_NEVER, .only_with = "decode=yes"},
    [COLUMN_VALUE_TYPE] = {"value_type", KAFKA_CELL_STRING, "Avro record or Protobuf message type of the value",
                           .text = KAFKA_SHOW_NEVER, .only_with = "decode=yes"},
    [COLUMN_DECODE_ERROR] = {"decode_error", KAFKA_CELL_STRING, "Why data was not decoded, or would break a consumer",
                             .text = KAFKA_SHOW_IF_NOTABLE, .only_with = "decode=yes"},
    [COLUMN_DECODE_NOTE] = {"decode_note", KAFKA_CELL_STRING, "What was inferred or guessed",
                            .text = KAFKA_SHOW_IF_NOTABLE, .only_with = "decode=yes"},
    [COLUMN_FOLLOWER] = {"follower", KAFKA_CELL_BOOLEAN, "Replication between brokers", .text = KAFKA_SHOW_NEVER,
                         .only_with = "source=yes"},
    [COLUMN_SOURCE] = KAFKA_SOURCE_COLUMNS("source=yes"),
};

enum {
    OPTION_TOPIC,
    OPTION_PARTITION,
    OPTION_KEY,
    OPTION_OFFSETS,
    OPTION_FROM,
    OPTION_TO,
    OPTION_STATUS,
    OPTION_DECODE,
    OPTION_FOLLOWERS,
    OPTION_SOURCE
};

static const struct kafka_option options[] = {
    [OPTION_TOPIC] = KAFKA_TOPIC_OPTION,
    [OPTION_PARTITION] = {"partition", KAFKA_OPTION_RANGE, .description = "Only these partitions"},
    [OPTION_KEY] = {"key", KAFKA_OPTION_STRING, .description = "Only records with exactly this key"},
    [OPTION_OFFSETS] = {"offsets", KAFKA_OPTION_RANGE, .description = "Only these log offsets"},
    [OPTION_FROM] = {"from", KAFKA_OPTION_TIME, .description = "Earliest record timestamp"},
    [OPTION_TO] = {"to", KAFKA_OPTION_TIME, .description = "Latest record timestamp", .not_below = "from"},
    /* In the order of enum kafka_record_status. */
    [OPTION_STATUS] =
        {"status", KAFKA_OPTION_CHOICE, "Only records with this status",
         .choices =
             "delivered|aborted|before_fetch_offset|not_acquired|acknowledged|duplicate|failed|unacknowledged|stored"},
    [OPTION_DECODE] = {"decode", KAFKA_OPTION_CHOICE, "Decode keys and values to JSON", .default_value = "no",
                       .choices = "no|yes"},
    [OPTION_FOLLOWERS] = KAFKA_FOLLOWERS_OPTION,
    [OPTION_SOURCE] = {"source", KAFKA_OPTION_CHOICE, "Identify the connection and message of each record",
                       .default_value = "no", .choices = "no|yes"},
};

struct records {
    const struct kafka_tapped *message;
    struct kafka_cell row[COLUMN_COUNT]; /* reused, so that the cells of a batch are computed only once */
    const struct kafka_entries *entries;
    enum kafka_record_status status; /* from status=, or KAFKA_STATUS_UNKNOWN */
    GString *headers;
    uint64_t without_offset;    /* produced records that offsets= could not be applied to */
    uint64_t without_timestamp; /* records that from= or to= could not be applied to */
    uint64_t without_partition; /* records that partition= could not be applied to */
    GHashTable *unmarked;       /* struct kafka_payload_baseline → payloads written without an error, by shape */
    bool should_decode;
    struct kafka_decoder decoder;
    GString *decoded[KAFKA_PART_VALUE + 1];
    GString *errors; /* of the current record */
    GString *notes;
};

/* Does nothing if `text` is NULL. */
static void add_remark(GString *remarks, enum kafka_payload_part part, const char *text)
{
    static const char *const prefixes[] = {"key: ", "value: ", "header: "};

    if (text != NULL) {
        g_string_append(remarks, remarks->len > 0 ? "; " : "");
        g_string_append(remarks, prefixes[part]);
        g_string_append(remarks, text);
    }
}

/* Like kafka_decoder_append_json(), but also adds to the record's errors and notes. */
static bool append_decoded(struct records *records, GString *json)
{
    const struct kafka_payload *payload = &records->decoder.payload;
    enum kafka_payload_part part = records->decoder.input.part;
    bool is_decoded = kafka_decoder_append_json(&records->decoder, json);
    bool is_unknown = !is_decoded && payload->error == NULL && !payload->is_from_rule && payload->body_size > 0;

    add_remark(records->errors, part, is_unknown ? "unknown format" : payload->error);
    add_remark(records->notes, part, payload->is_id_inferred ? "the schema ID is inferred" : NULL);
    add_remark(records->notes, part, payload->guess);
    add_remark(records->notes, part, payload->unknown_fields > 0 ? "some fields are not in the schema" : NULL);
    return is_decoded;
}

/* Replaces the raw key or value in the row if it can be decoded. */
static void decode_part(struct records *records, const struct kafka_data_record *record, enum kafka_payload_part part)
{
    const struct kafka_payload *payload = &records->decoder.payload;
    struct kafka_cell *row = records->row;
    GString *json = g_string_truncate(records->decoded[part], 0);
    bool is_decoded = kafka_decoder_resolve(&records->decoder, record, part, NULL) && append_decoded(records, json);

    if (payload->baseline != NULL && payload->error == NULL && payload->shape < KAFKA_SHAPE_KNOWN_ID) {
        uint64_t *counts = g_hash_table_lookup(records->unmarked, payload->baseline);
        if (counts == NULL) {
            counts = g_new0(uint64_t, KAFKA_SHAPE_KNOWN_ID);
            g_hash_table_insert(records->unmarked, (void *)payload->baseline, counts);
        }
        counts[payload->shape]++;
    }
    if (is_decoded) {
        row[COLUMN_KEY + part] = kafka_cell_json(json->str);
    }
    row[COLUMN_KEY_FORMAT + part] = kafka_cell_string(is_decoded ? kafka_payload_format_name(payload->format) : NULL);
    row[COLUMN_KEY_SCHEMA_ID + part] = kafka_cell_nonnegative(payload->framing.id);
    row[COLUMN_KEY_SCHEMA_GUID + part] = kafka_decoder_guid(&records->decoder);
    row[COLUMN_KEY_TYPE + part] = kafka_cell_string(payload->type_name);
}

static void append_header(struct records *records, const struct kafka_data_record *record,
                          const struct kafka_record_header *header)
{
    GString *json = records->headers;
    const uint8_t *data = record->data;
    const uint8_t *value = data + header->value.offset;

    kafka_append_escaped(json, (const char *)data + header->key.offset, header->key.length, KAFKA_QUOTE_JSON);
    g_string_append_c(json, ',');
    if (records->should_decode && kafka_decoder_resolve(&records->decoder, record, KAFKA_PART_HEADER, header) &&
        records->decoder.payload.is_from_rule && append_decoded(records, json)) {
        return;
    }
    if (header->value.is_null) {
        g_string_append(json, "null");
    } else if (kafka_is_text(value, header->value.length)) {
        kafka_append_escaped(json, (const char *)value, header->value.length, KAFKA_QUOTE_JSON);
    } else {
        g_string_append(json, "{\"base64\":\"");
        kafka_append_base64(json, (const char *)value, header->value.length);
        g_string_append(json, "\"}");
    }
}

static const char *format_headers(struct records *records, const struct kafka_data_record *record)
{
    GString *json = records->headers;
    struct kafka_record_headers headers;
    struct kafka_record_header header;

    if (record->v2 == NULL || record->v2->header_count == 0) {
        return "[]";
    }
    g_string_assign(json, "[");
    kafka_record_headers_init(&headers, record->v2, record->data);
    while (kafka_record_headers_next(&headers, &header)) {
        if (json->len > 1) {
            g_string_append_c(json, ',');
        }
        append_header(records, record, &header);
    }
    g_string_append_c(json, ']');
    return json->str;
}

static struct kafka_cell span_cell(const uint8_t *bytes, const struct kafka_span *span)
{
    return kafka_cell_if(!span->is_null, kafka_cell_bytes(bytes, span->length));
}

/* The time of a log file's frame is that of its records, so they have no age. */
static struct kafka_cell age_cell(const struct records *records, const struct kafka_data_record *record)
{
    const packet_info *pinfo = records->message->pinfo;
    nstime_t age;

    if (records->message->stored != NULL || !pinfo->fd->has_ts ||
        !kafka_is_create_time(kafka_entry_attributes(&records->entries->entry), record->timestamp)) {
        return (struct kafka_cell){0};
    }
    const nstime_t created = kafka_time_of(record->timestamp);
    nstime_delta(&age, &pinfo->abs_ts, &created);
    return kafka_cell_seconds(&age);
}

/* Applies the options from= and to=. A record without a timestamp passes, so that the caller can count it. */
static bool is_in_period(const struct kafka_option_value *values, const struct kafka_data_record *record)
{
    const struct kafka_option_value *from = &values[OPTION_FROM];
    const struct kafka_option_value *to = &values[OPTION_TO];

    if (record->timestamp == -1) {
        return true;
    }
    bool is_too_early = from->text != NULL && record->timestamp < from->number;
    bool is_too_late = to->text != NULL && record->timestamp > to->number;
    return !is_too_early && !is_too_late;
}

static bool has_key(const struct kafka_data_record *record, const char *key)
{
    return !record->key.is_null && record->key.length == strlen(key) &&
           memcmp(record->data + record->key.offset, key, record->key.length) == 0;
}

/* Applies the options from=, to= and key=. */
static bool is_selected(const struct kafka_option_value *values, const struct kafka_data_record *record)
{
    const char *key = values[OPTION_KEY].text;

    return is_in_period(values, record) && (key == NULL || has_key(record, key));
}

static void on_record(void *context, const struct kafka_data_record *record)
{
    struct kafka_table_run *run = context;
    struct records *records = run->state;
    const struct kafka_record_set *set = records->entries->set;
    const struct kafka_status_range range = kafka_record_status(set, record->offset);
    int64_t offset = kafka_entries_offset(records->entries, record);
    struct kafka_cell *row = records->row;

    if (!is_selected(run->options, record) ||
        (records->status != KAFKA_STATUS_UNKNOWN && records->status != range.status)) {
        return;
    }
    if (!kafka_option_includes(&run->options[OPTION_OFFSETS], offset)) {
        records->without_offset += set->origin == KAFKA_SET_PRODUCE && range.status == KAFKA_STATUS_UNKNOWN;
        return;
    }
    if (record->timestamp == -1 && (run->options[OPTION_FROM].text != NULL || run->options[OPTION_TO].text != NULL)) {
        records->without_timestamp++;
        return;
    }
    if (set->ref.partition < 0 && run->options[OPTION_PARTITION].text != NULL) {
        records->without_partition++;
        return;
    }
    row[COLUMN_OFFSET] = kafka_cell_nonnegative(offset);
    row[COLUMN_STATUS] = kafka_cell_string(kafka_record_status_names[range.status]);
    row[COLUMN_STATUS_INFERRED] = kafka_cell_boolean(set->is_inferred && range.status == KAFKA_STATUS_DELIVERED);
    row[COLUMN_DELIVERY_COUNT] = kafka_cell_if(range.delivery_count != 0, kafka_cell_integer(range.delivery_count));
    row[COLUMN_TS] = kafka_cell_if(record->timestamp != -1, kafka_cell_integer(record->timestamp));
    row[COLUMN_AGE] = age_cell(records, record);
    row[COLUMN_HEADERS] = kafka_cell_json(format_headers(records, record));
    row[COLUMN_KEY] = span_cell(record->data + record->key.offset, &record->key);
    row[COLUMN_PAYLOAD] = span_cell(record->value_bytes, &record->value);
    if (records->should_decode) {
        decode_part(records, record, KAFKA_PART_KEY);
        decode_part(records, record, KAFKA_PART_VALUE);
        row[COLUMN_DECODE_ERROR] = kafka_cell_string(records->errors->len > 0 ? records->errors->str : NULL);
        row[COLUMN_DECODE_NOTE] = kafka_cell_string(records->notes->len > 0 ? records->notes->str : NULL);
    }
    kafka_run_add_row(run, row);
    kafka_source_next(&row[COLUMN_SOURCE]);
    g_string_truncate(records->errors, 0);
    g_string_truncate(records->notes, 0);
}

static void on_entry(void *context, struct kafka_entries *entries)
{
    struct kafka_table_run *run = context;
    struct records *records = run->state;
    const struct kafka_record_set_entry *entry = &entries->entry;
    bool is_batch = entry->kind == KAFKA_ENTRY_BATCH;

    if (!kafka_entry_has_header(entry)) {
        return;
    }
    uint16_t attributes = kafka_entry_attributes(entry);
    const char *timestamp_type = (attributes & KAFKA_ATTRIBUTE_LOG_APPEND_TIME) != 0 ? "logappend" : "create";
    records->row[COLUMN_TSTYPE] = kafka_cell_string(is_batch || entry->legacy_record.magic > 0 ? timestamp_type : NULL);
    records->row[COLUMN_CODEC] = kafka_cell_string(kafka_codec_name(kafka_attributes_codec(attributes)));
    records->row[COLUMN_PRODUCER_ID] = kafka_cell_nonnegative(is_batch ? entry->batch.producer_id : -1);
    records->entries = entries;
    kafka_scan_records(records->message, entries, on_record, run);
}

/* Applies the options followers=, partition= and topic=. A set whose partition is unknown passes partition=. */
static bool is_set_selected(struct kafka_table_run *run, const struct kafka_record_set *set)
{
    if (set->is_replication && run->options[OPTION_FOLLOWERS].number == 0) {
        return false;
    }
    if (set->ref.partition >= 0 && !kafka_option_includes(&run->options[OPTION_PARTITION], set->ref.partition)) {
        return false;
    }
    return kafka_topic_selection_includes(&run->topic, set);
}

/* Sets the cells that all records of a selected record set share, and passes its entries to on_entry() for the rows. */
static void add_set(struct kafka_table_run *run, const struct kafka_record_set *set)
{
    struct records *records = run->state;
    const struct kafka_tapped *message = records->message;
    struct kafka_cell *row = records->row;

    if (!is_set_selected(run, set)) {
        return;
    }
    row[COLUMN_FRAME] = kafka_cell_integer(message->pinfo->num);
    row[COLUMN_TIME] = kafka_cell_packet_time(message);
    row[COLUMN_FOLLOWER] = kafka_cell_follower(message, set);
    row[COLUMN_API] = kafka_cell_api(message);
    row[COLUMN_CLIENT_ID] = kafka_cell_client_id(message);
    row[COLUMN_TOPIC] = kafka_cell_topic(kafka_table_topic(set->partition->topic));
    row[COLUMN_PARTITION] = kafka_cell_nonnegative(set->ref.partition);
    row[COLUMN_ERROR] = kafka_cell_error(set->error);
    row[COLUMN_ASSUMED] = kafka_cell_boolean(kafka_tapped_is_assumed(message));
    kafka_decoder_begin(&records->decoder, message, set);
    kafka_scan_entries(&run->scan, message, set, on_entry, run);
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct records *records = run->state;
    wmem_array_t *sets = kafka_scan_sets(message);

    if (!message->is_later_pass && records->status >= KAFKA_STATUS_ACKNOWLEDGED &&
        records->status <= KAFKA_STATUS_UNACKNOWLEDGED) {
        kafka_run_fail(run, "status=%s needs two passes (-2), because it depends on the response",
                       run->options[OPTION_STATUS].text);
        return;
    }
    records->message = message;
    if (sets != NULL && run->options[OPTION_SOURCE].number != 0) {
        kafka_source_begin(&records->row[COLUMN_SOURCE], message);
    }
    for (uint32_t i = 0; i < kafka_list_count(sets); i++) {
        add_set(run, wmem_array_index(sets, i));
    }
}

/* A row is written before later records show what is normal for its topic. */
static void count_missed_pills(void *baseline, void *counts, void *total)
{
    for (unsigned shape = 0; shape < KAFKA_SHAPE_KNOWN_ID; shape++) {
        if (kafka_baseline_classify(baseline, shape) != KAFKA_PAYLOAD_OK) {
            *(uint64_t *)total += ((const uint64_t *)counts)[shape];
        }
    }
}

static void finish(struct kafka_table_run *run)
{
    struct records *records = run->state;
    uint64_t missed_pills = 0;

    kafka_tap_warn_about_aborts(&run->warnings);
    kafka_decoder_warn(&records->decoder, &run->warnings);
    g_hash_table_foreach(records->unmarked, count_missed_pills, &missed_pills);
    KAFKA_WARN(&run->warnings, "late-poison-pills",
               "decode_error is missing for {count} poison pill{|s} that only later records revealed", "see {option}",
               .count = missed_pills, .unit = "records", .option = "-z kafka,schemas");
    KAFKA_WARN(&run->warnings, "no-offset",
               "offsets= skipped {count} produced record{|s}, because offsets come from the response", "use {option}",
               .count = records->without_offset, .unit = "records", .option = "-2");
    KAFKA_WARN(&run->warnings, "no-timestamp", "from= or to= skipped {count} record{|s} without a timestamp",
               "filter on frame.time instead", .count = records->without_timestamp, .unit = "records");
    KAFKA_WARN(&run->warnings, "no-partition", "partition= skipped {count} record{|s} without a partition",
               "omit it, or keep a log file in its TOPIC-PARTITION directory", .count = records->without_partition,
               .unit = "records");
}

static void init(struct kafka_table_run *run)
{
    struct records *records = run->state;
    const struct kafka_option_value *status = &run->options[OPTION_STATUS];

    records->status = status->text != NULL ? KAFKA_STATUS_DELIVERED + (int)status->number : KAFKA_STATUS_UNKNOWN;
    records->should_decode = run->options[OPTION_DECODE].number != 0;
    records->unmarked = g_hash_table_new_full(kafka_direct_hash, g_direct_equal, NULL, g_free);
    records->headers = g_string_new(NULL);
    records->decoded[KAFKA_PART_KEY] = g_string_new(NULL);
    records->decoded[KAFKA_PART_VALUE] = g_string_new(NULL);
    records->errors = g_string_new(NULL);
    records->notes = g_string_new(NULL);
}

static void clear(struct kafka_table_run *run)
{
    struct records *records = run->state;

    g_hash_table_destroy(records->unmarked);
    g_string_free(records->headers, TRUE);
    g_string_free(records->decoded[KAFKA_PART_KEY], TRUE);
    g_string_free(records->decoded[KAFKA_PART_VALUE], TRUE);
    g_string_free(records->errors, TRUE);
    g_string_free(records->notes, TRUE);
}

const struct kafka_table kafka_records_table = {
    .name = "kafka,records",
    .title = "Records",
    .dialog_arguments = ",decode=yes",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .default_format = "json",
    .is_streaming = true,
    .reads_records = true,
    .supports_log_files = true,
    .state_size = sizeof(struct records),
    .init = init,
    .on_message = on_message,
    .finish = finish,
    .clear = clear,
};
