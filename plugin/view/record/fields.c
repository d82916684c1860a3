/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/record/fields.h"

#include "wire/record/batch.h"
#include "wire/codec/codec.h"
#include "wire/nested.h"
#include "wire/record/control.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/printed_fields.h"
#include "host/value_names.h"
#include "host/tree.h"

int hf_kafka_offset = -1;
int hf_kafka_batch_last_offset = -1;
int hf_kafka_message_size = -1;
int hf_kafka_partition_leader_epoch = -1;
int hf_kafka_message_magic = -1;
int hf_kafka_batch_crc = -1;
int hf_kafka_batch_crc_status = -1;
int hf_kafka_batch_attributes = -1;
int hf_kafka_batch_codec = -1;
int hf_kafka_batch_timestamp_type = -1;
int hf_kafka_batch_transactional = -1;
int hf_kafka_batch_control_batch = -1;
int hf_kafka_batch_delete_horizon = -1;
int hf_kafka_batch_unused = -1;
int hf_kafka_batch_last_offset_delta = -1;
int hf_kafka_batch_first_timestamp = -1;
int hf_kafka_batch_last_timestamp = -1;
int hf_kafka_batch_producer_id = -1;
int hf_kafka_batch_producer_epoch = -1;
int hf_kafka_batch_base_sequence = -1;
int hf_kafka_batch_last_sequence = -1;
int hf_kafka_batch_size = -1;
int hf_kafka_compressed_size = -1;
int hf_kafka_uncompressed_size = -1;
int hf_kafka_compression_reduction = -1;
int hf_kafka_truncated_content = -1;
int hf_kafka_log_append_time = -1;
int hf_kafka_batch = -1;
int hf_kafka_sent_batch = -1;
int hf_kafka_batch_header = -1;
int hf_kafka_sent_offset = -1;
int hf_kafka_compressed_message = -1;
int hf_kafka_more_records = -1;
int hf_kafka_record = -1;
int hf_kafka_sent_record = -1;
int hf_kafka_control_record = -1;
int hf_kafka_record_header = -1;
int hf_kafka_record_length = -1;
int hf_kafka_record_attributes = -1;
int hf_kafka_record_timestamp_delta = -1;
int hf_kafka_message_timestamp = -1;
int hf_kafka_record_age = -1;
int hf_kafka_record_offset_delta = -1;
int hf_kafka_record_status = -1;
int hf_kafka_record_status_inferred = -1;
int hf_kafka_record_delivery_count = -1;
int hf_kafka_record_sequence = -1;
int hf_kafka_message_key = -1;
int hf_kafka_message_key_text = -1;
int hf_kafka_message_value = -1;
int hf_kafka_message_value_text = -1;
int hf_kafka_record_header_count = -1;
int hf_kafka_header_key = -1;
int hf_kafka_header_value = -1;
int hf_kafka_header_value_text = -1;
int hf_kafka_control_type = -1;
int hf_kafka_control_version = -1;
int hf_kafka_message_crc = -1;
int hf_kafka_message_crc_status = -1;
int hf_kafka_message_attributes = -1;
int hf_kafka_message_codec = -1;
int hf_kafka_message_timestamp_type = -1;

struct kafka_subtrees ett_kafka_batch;
struct kafka_subtrees ett_kafka_batch_header;
struct kafka_subtrees ett_kafka_more_records;
struct kafka_subtrees ett_kafka_record;
struct kafka_subtrees ett_kafka_record_headers;
struct kafka_subtrees ett_kafka_record_header;
struct kafka_subtrees ett_kafka_attributes;
int ett_kafka_record_value = -1;

expert_field ei_kafka_bad_batch_crc = EI_INIT;
expert_field ei_kafka_bad_message_crc = EI_INIT;
expert_field ei_kafka_partial_batch = EI_INIT;
expert_field ei_kafka_truncated_batch = EI_INIT;
expert_field ei_kafka_bad_batch = EI_INIT;
expert_field ei_kafka_assumed_batch_length = EI_INIT;
expert_field ei_kafka_bad_record = EI_INIT;
expert_field ei_kafka_unknown_magic = EI_INIT;
expert_field ei_kafka_invalid_batch = EI_INIT;
expert_field ei_kafka_magic_not_allowed = EI_INIT;
expert_field ei_kafka_codec_not_allowed = EI_INIT;
expert_field ei_kafka_unknown_codec = EI_INIT;
expert_field ei_kafka_record_count = EI_INIT;
expert_field ei_kafka_last_offset_delta = EI_INIT;
expert_field ei_kafka_compacted = EI_INIT;
expert_field ei_kafka_offsets_not_ascending = EI_INIT;
expert_field ei_kafka_max_timestamp = EI_INIT;
expert_field ei_kafka_records_trailing_bytes = EI_INIT;
expert_field ei_kafka_batch_attributes = EI_INIT;
expert_field ei_kafka_producer = EI_INIT;
expert_field ei_kafka_control_batch = EI_INIT;
expert_field ei_kafka_decompress = EI_INIT;
expert_field ei_kafka_decompress_limit = EI_INIT;
expert_field ei_kafka_decompress_note = EI_INIT;
expert_field ei_kafka_wrapper = EI_INIT;

struct kafka_field_group kafka_entry_header_fields;
static struct kafka_field_group checksum_fields;
static struct kafka_field_group record_fields;
static struct kafka_field_group walk_fields;

static const value_string codec_names[] = {
    {KAFKA_CODEC_NONE, "none"}, {KAFKA_CODEC_GZIP, "gzip"}, {KAFKA_CODEC_SNAPPY, "snappy"},
    {KAFKA_CODEC_LZ4, "lz4"},   {KAFKA_CODEC_ZSTD, "zstd"}, {0, NULL},
};

/* KIP-32. */
static const value_string timestamp_type_names[] = {
    {0, "CreateTime"},
    {1, "LogAppendTime"},
    {0, NULL},
};

static const value_string transactional_names[] = {
    {0, "Not transactional"},
    {1, "Transactional"},
    {0, NULL},
};

static const value_string control_names[] = {
    {0, "Data batch"},
    {1, "Control batch"},
    {0, NULL},
};

/* KIP-534. */
static const value_string delete_horizon_names[] = {
    {0, "Not set"},
    {1, "Set"},
    {0, NULL},
};

static const void *unit(enum kafka_meaning meaning)
{
    return kafka_value_style(meaning).strings;
}

/* Registers the fields that can be derived from entry headers alone. */
static void register_header_fields(void)
{
    const struct kafka_field_row rows[] = {
        {&hf_kafka_batch,
         {"Record Batch", "kafka.batch", FT_INT64, BASE_DEC, NULL, 0,
          "Record batch (magic 2); the value is its base offset", HFILL}},
        {&hf_kafka_sent_batch,
         {"Sent Batch", "kafka.sent_batch", FT_INT32, BASE_DEC, NULL, 0,
          "Produced batch whose log offsets are unknown; the value is its record count", HFILL}},
        {&hf_kafka_batch_header,
         {"Batch Header", "kafka.batch_header", FT_BYTES, BASE_NONE | BASE_NO_DISPLAY_VALUE, NULL, 0,
          "The 61 bytes before the records of a batch", HFILL}},
        {&hf_kafka_sent_offset,
         {"Offset as Sent", "kafka.sent_offset", FT_INT64, BASE_DEC, NULL, 0,
          "Offset as written by the producer, shown when the log offset is unknown", HFILL}},
        {&hf_kafka_compressed_message,
         {"Compressed Message", "kafka.compressed_message", FT_INT64, BASE_DEC, NULL, 0,
          "Legacy wrapper message (magic 0 or 1) that contains compressed messages; the value is its offset", HFILL}},
        {&hf_kafka_more_records,
         {"More Records", "kafka.more_records", FT_INT64, BASE_DEC, NULL, 0,
          "Group of up to 1000 batches or records in a long list (before Wireshark 4.4); the value is the first offset",
          HFILL}},
        {&hf_kafka_batch_last_offset,
         {"Last Offset", "kafka.batch_last_offset", FT_INT64, BASE_DEC, NULL, 0,
          "Base offset of the batch plus its last offset delta", HFILL}},
        {&hf_kafka_message_size,
         {"Length", "kafka.message_size", FT_INT32, BASE_DEC | BASE_UNIT_STRING, unit(KAFKA_MEANING_SIZE_BYTES), 0,
          "Number of bytes in the batch or legacy message after this field", HFILL}},
        {&hf_kafka_partition_leader_epoch,
         {"Leader Epoch", "kafka.leader_epoch", FT_INT32, BASE_DEC, NULL, 0, "Epoch of the partition leader", HFILL}},
        {&hf_kafka_message_magic,
         {"Magic", "kafka.message_magic", FT_INT8, BASE_DEC, NULL, 0,
          "Record format version: 0 or 1 for a legacy message, 2 for a record batch", HFILL}},
        {&hf_kafka_batch_crc,
         {"CRC-32C", "kafka.batch_crc", FT_UINT32, BASE_HEX, NULL, 0,
          "Checksum of the batch, from the attributes to the end", HFILL}},
        {&hf_kafka_batch_attributes,
         {"Attributes", "kafka.batch_attributes", FT_UINT16, BASE_HEX, NULL, 0,
          "Compression codec, timestamp type and flags of the batch", HFILL}},
        {&hf_kafka_batch_codec,
         {"Codec", "kafka.batch_codec", FT_UINT16, BASE_DEC, codec_names, KAFKA_ATTRIBUTE_CODEC,
          "Compression codec of the records in the batch", HFILL}},
        {&hf_kafka_batch_timestamp_type,
         {"Timestamp Type", "kafka.batch_timestamp_type", FT_UINT16, BASE_DEC, timestamp_type_names,
          KAFKA_ATTRIBUTE_LOG_APPEND_TIME,
          "Whether the producer (CreateTime) or the broker (LogAppendTime) set the timestamps", HFILL}},
        {&hf_kafka_batch_transactional,
         {"Transactional", "kafka.batch_transactional", FT_UINT16, BASE_DEC, transactional_names,
          KAFKA_ATTRIBUTE_TRANSACTIONAL, "Whether the batch is part of a transaction", HFILL}},
        {&hf_kafka_batch_control_batch,
         {"Control Batch", "kafka.batch_control_batch", FT_UINT16, BASE_DEC, control_names, KAFKA_ATTRIBUTE_CONTROL,
          "Whether the batch contains control records, such as transaction markers", HFILL}},
        {&hf_kafka_batch_delete_horizon,
         {"Delete Horizon", "kafka.batch_delete_horizon", FT_UINT16, BASE_DEC, delete_horizon_names,
          KAFKA_ATTRIBUTE_DELETE_HORIZON,
          "Whether the first timestamp is the time after which compaction may remove tombstones and markers (KIP-534)",
          HFILL}},
        {&hf_kafka_batch_unused,
         {"Unused", "kafka.batch_attributes.unused", FT_UINT16, BASE_HEX, NULL, KAFKA_ATTRIBUTE_UNUSED,
          "Undefined attribute bits; present only if any are set", HFILL}},
        {&hf_kafka_batch_last_offset_delta,
         {"Last Offset Delta", "kafka.batch_last_offset_delta", FT_UINT32, BASE_DEC, NULL, 0,
          "Last offset of the batch, relative to its base offset", HFILL}},
        {&hf_kafka_batch_first_timestamp,
         {"First Timestamp", "kafka.batch_first_timestamp", FT_ABSOLUTE_TIME, ABSOLUTE_TIME_UTC, NULL, 0,
          "Base for the timestamp deltas: the first record's timestamp, or the delete horizon", HFILL}},
        {&hf_kafka_batch_last_timestamp,
         {"Max Timestamp", "kafka.batch_last_timestamp", FT_ABSOLUTE_TIME, ABSOLUTE_TIME_UTC, NULL, 0,
          "Latest record timestamp in the batch, or the log append time", HFILL}},
        {&hf_kafka_batch_producer_id,
         {"Producer ID", "kafka.producer_id", FT_INT64, BASE_DEC, NULL, 0,
          "ID of an idempotent or transactional producer, or -1", HFILL}},
        {&hf_kafka_batch_producer_epoch,
         {"Producer Epoch", "kafka.producer_epoch", FT_INT16, BASE_DEC, NULL, 0,
          "Epoch of the producer ID, used to fence older producer instances", HFILL}},
        {&hf_kafka_batch_base_sequence,
         {"Base Sequence", "kafka.batch_base_sequence", FT_INT32, BASE_DEC, NULL, 0,
          "Producer sequence number of the first record in the batch, or -1", HFILL}},
        {&hf_kafka_batch_last_sequence,
         {"Last Sequence", "kafka.batch_last_sequence", FT_INT32, BASE_DEC, NULL, 0,
          "Producer sequence number of the last record in the batch", HFILL}},
        {&hf_kafka_batch_size,
         {"Record Count", "kafka.batch_size", FT_UINT32, BASE_DEC, NULL, 0,
          "Number of records declared in the batch header", HFILL}},
        {&hf_kafka_compressed_size,
         {"Compressed Size", "kafka.compressed_size", FT_UINT32, BASE_DEC | BASE_UNIT_STRING,
          unit(KAFKA_MEANING_SIZE_BYTES), 0, "Size of the compressed records in a batch or legacy wrapper message",
          HFILL}},
        {&hf_kafka_truncated_content,
         {"Truncated Content", "kafka.truncated_content", FT_BYTES, BASE_NONE, NULL, 0,
          "Part of a batch or message that was split by a fetch size limit", HFILL}},
        {&hf_kafka_log_append_time,
         {"Log Append Time", "kafka.log_append_time", FT_ABSOLUTE_TIME, ABSOLUTE_TIME_UTC, NULL, 0,
          "Timestamp that the broker assigned to the produced records", HFILL}},
        {&hf_kafka_message_crc,
         {"CRC-32", "kafka.message_crc", FT_UINT32, BASE_HEX, NULL, 0,
          "Checksum of a legacy message, from the magic byte to the end", HFILL}},
        {&hf_kafka_message_attributes,
         {"Attributes", "kafka.message_attributes", FT_UINT8, BASE_HEX, NULL, 0,
          "Compression codec and timestamp type of a legacy message", HFILL}},
        {&hf_kafka_message_codec,
         {"Codec", "kafka.message_codec", FT_UINT8, BASE_DEC, codec_names, KAFKA_ATTRIBUTE_CODEC,
          "Compression codec of a legacy message", HFILL}},
        {&hf_kafka_message_timestamp_type,
         {"Timestamp Type", "kafka.message_timestamp_type", FT_UINT8, BASE_DEC, timestamp_type_names,
          KAFKA_ATTRIBUTE_LOG_APPEND_TIME,
          "Whether the producer (CreateTime) or the broker (LogAppendTime) set a legacy message's timestamp", HFILL}},
    };

    kafka_register_group_rows(&kafka_entry_header_fields, rows, array_length(rows));
    kafka_field_group_add(&kafka_entry_header_fields, hf_kafka_offset);
}

/* The rows must be in the order of enum kafka_record_field: a field's position in the group is its bit. */
static void register_record_fields(void)
{
    const struct kafka_field_row rows[] = {
        {&hf_kafka_record,
         {"Record", "kafka.record", FT_INT64, BASE_DEC, NULL, 0,
          "Record or uncompressed legacy message; the value is its offset", HFILL}},
        {&hf_kafka_sent_record,
         {"Sent Record", "kafka.sent_record", FT_INT64, BASE_DEC, NULL, 0,
          "Produced record whose log offset is unknown; the value is the offset written by the producer", HFILL}},
        {&hf_kafka_record_length,
         {"Length", "kafka.record_length", FT_INT32, BASE_DEC | BASE_UNIT_STRING, unit(KAFKA_MEANING_SIZE_BYTES), 0,
          "Number of bytes in the record after this field", HFILL}},
        {&hf_kafka_record_attributes,
         {"Attributes", "kafka.record_attributes", FT_INT8, BASE_DEC, NULL, 0,
          "Record attribute bits; currently unused", HFILL}},
        {&hf_kafka_record_timestamp_delta,
         {"Timestamp Delta", "kafka.record_timestamp_delta", FT_INT64, BASE_DEC | BASE_UNIT_STRING,
          unit(KAFKA_MEANING_DURATION_MS), 0, "Record timestamp relative to the first timestamp of the batch", HFILL}},
        {&hf_kafka_message_timestamp,
         {"Timestamp", "kafka.message_timestamp", FT_ABSOLUTE_TIME, ABSOLUTE_TIME_UTC, NULL, 0,
          "Timestamp of the record or legacy message", HFILL}},
        {&hf_kafka_record_age,
         {"Age", "kafka.record_age", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time from the record's CreateTime to the response that delivers it", HFILL}},
        {&hf_kafka_record_offset_delta,
         {"Offset Delta", "kafka.record_offset_delta", FT_INT32, BASE_DEC, NULL, 0,
          "Record offset relative to the base offset of the batch", HFILL}},
        {&hf_kafka_offset,
         {"Offset", "kafka.offset", FT_INT64, BASE_DEC, NULL, 0, "Offset in the partition's log", HFILL}},
        {&hf_kafka_record_status,
         {"Status", "kafka.record_status", FT_STRING, BASE_NONE, NULL, 0,
          "Fetched: delivered, aborted, before_fetch_offset or not_acquired. Produced (second pass): acknowledged, "
          "duplicate, failed or unacknowledged. Log files: stored or aborted",
          HFILL}},
        {&hf_kafka_record_status_inferred,
         {"Status Inferred", "kafka.record_status.inferred", FT_BOOLEAN, BASE_NONE, NULL, 0,
          "The fetch offset was not captured, so the record is assumed to be delivered", HFILL}},
        {&hf_kafka_record_delivery_count,
         {"Delivery Count", "kafka.record_delivery_count", FT_INT16, BASE_DEC, NULL, 0,
          "Number of times that a share group has acquired the record", HFILL}},
        {&hf_kafka_record_sequence,
         {"Sequence", "kafka.record_sequence", FT_INT32, BASE_DEC, NULL, 0,
          "Producer sequence number of the record: base sequence plus offset delta", HFILL}},
        {&hf_kafka_message_key,
         {"Key", "kafka.message_key", FT_BYTES, BASE_NONE, NULL, 0, "Record key as bytes", HFILL}},
        {&hf_kafka_message_value,
         {"Value", "kafka.message_value", FT_BYTES, BASE_NONE, NULL, 0, "Record value as bytes; null in a tombstone",
          HFILL}},
        {&hf_kafka_record_header_count,
         {"Headers", "kafka.record_header_count", FT_INT32, BASE_DEC, NULL, 0, "Number of headers in the record",
          HFILL}},
        {&hf_kafka_record_header,
         {"Header", "kafka.record_header", FT_STRING, BASE_NONE, NULL, 0, "Record header; the value is its key",
          HFILL}},
        {&hf_kafka_header_key,
         {"Header Key", "kafka.header_key", FT_STRING, BASE_NONE, NULL, 0, "Key of a record header", HFILL}},
        {&hf_kafka_header_value,
         {"Header Value", "kafka.header_value", FT_BYTES, BASE_NONE, NULL, 0, "Value of a record header as bytes",
          HFILL}},
        {&hf_kafka_message_key_text,
         {"Key", "kafka.message_key.text", FT_STRING, BASE_NONE, NULL, 0, "Record key as text; empty if it is binary",
          HFILL}},
        {&hf_kafka_message_value_text,
         {"Value", "kafka.message_value.text", FT_STRING, BASE_NONE, NULL, 0,
          "Record value as text; empty if it is binary", HFILL}},
        {&hf_kafka_header_value_text,
         {"Header Value", "kafka.header_value.text", FT_STRING, BASE_NONE, NULL, 0,
          "Value of a record header as text; empty if it is binary", HFILL}},
    };

    _Static_assert(array_length(rows) == KAFKA_FIELD_NULL, "each has its row");
    kafka_register_group_rows(&record_fields, rows, array_length(rows));
    kafka_field_group_add(&record_fields, hf_kafka_null);
    kafka_field_group_add(&record_fields, hf_kafka_bytes_length);
}

/* Registers the fields that require iterating over the records but are not in enum kafka_record_field. */
static void register_walk_fields(void)
{
    const struct kafka_field_row rows[] = {
        {&hf_kafka_uncompressed_size,
         {"Uncompressed Size", "kafka.uncompressed_size", FT_UINT32, BASE_DEC | BASE_UNIT_STRING,
          unit(KAFKA_MEANING_SIZE_BYTES), 0, "Size of the records after decompression", HFILL}},
        {&hf_kafka_compression_reduction,
         {"Compression Ratio", "kafka.message_compression_reduction", FT_FLOAT, BASE_NONE, NULL, 0,
          "Compressed size divided by uncompressed size", HFILL}},
        {&hf_kafka_control_record,
         {"Control Record", "kafka.control_record", FT_STRING, BASE_NONE, NULL, 0,
          "Control record; the value is the name of its type", HFILL}},
        {&hf_kafka_control_type,
         {"Control Type", "kafka.control_record_type", FT_INT16, BASE_DEC,
          kafka_value_style(KAFKA_MEANING_CONTROL_RECORD_TYPE).strings, 0, "Type code in the key of a control record",
          HFILL}},
        {&hf_kafka_control_version,
         {"Version", "kafka.control_record_version", FT_INT16, BASE_DEC, NULL, 0,
          "Schema version of a control record's key or value", HFILL}},
    };

    kafka_register_group_rows(&walk_fields, rows, array_length(rows));
    kafka_field_group_add(&walk_fields, hf_kafka_sent_offset);
    kafka_field_group_add(&walk_fields, hf_kafka_more_records);
    kafka_field_group_add(&walk_fields, hf_kafka_undecoded);
    kafka_field_group_add(&walk_fields, ei_kafka_records_omitted.hf);
    kafka_field_group_add(&walk_fields, ei_kafka_bad_utf8.hf);
    kafka_field_group_add(&walk_fields, ei_kafka_nul_in_string.hf);
}

static void register_checksum_fields(int proto)
{
    const struct kafka_field_row rows[] = {
        {&hf_kafka_batch_crc_status,
         {"CRC-32C Status", "kafka.batch_crc.status", FT_UINT8, BASE_NONE, VALS(proto_checksum_vals), 0,
          "Result of verifying the batch checksum", HFILL}},
        {&hf_kafka_message_crc_status,
         {"CRC-32 Status", "kafka.message_crc.status", FT_UINT8, BASE_NONE, VALS(proto_checksum_vals), 0,
          "Result of verifying the legacy message checksum", HFILL}},
    };
    static ei_register_info infos[] = {
        {&ei_kafka_bad_batch_crc, {"kafka.batch_crc.bad", PI_CHECKSUM, PI_ERROR, "Bad CRC-32C", EXPFILL}},
        {&ei_kafka_bad_message_crc, {"kafka.message_crc.bad", PI_CHECKSUM, PI_ERROR, "Bad CRC-32", EXPFILL}},
    };

    kafka_register_group_rows(&checksum_fields, rows, array_length(rows));
    kafka_register_group_experts(&checksum_fields, proto, infos, array_length(infos));
}

static void register_experts(int proto)
{
    static ei_register_info header_experts[] = {
        {&ei_kafka_partial_batch,
         {"kafka.partial_batch", PI_PROTOCOL, PI_NOTE, "Partial batch at the end of the record set", EXPFILL}},
        {&ei_kafka_truncated_batch,
         {"kafka.truncated_batch", PI_UNDECODED, PI_NOTE, "Batch truncated by the capture", EXPFILL}},
        {&ei_kafka_bad_batch,
         {"kafka.ei_kafka_bad_message_set_length", PI_MALFORMED, PI_ERROR, "Malformed batch or message", EXPFILL}},
        {&ei_kafka_assumed_batch_length,
         {"kafka.assumed_batch_length", PI_ASSUMPTION, PI_NOTE,
          "The batch is shown at the length that its checksum proves", EXPFILL}},
        {&ei_kafka_unknown_magic, {"kafka.unknown_message_magic", PI_UNDECODED, PI_ERROR, "Unknown magic", EXPFILL}},
        {&ei_kafka_invalid_batch,
         {"kafka.invalid_batch", PI_PROTOCOL, PI_WARN, "Produced records break a format rule of Kafka", EXPFILL}},
        {&ei_kafka_magic_not_allowed,
         {"kafka.magic_not_allowed", PI_PROTOCOL, PI_WARN, "Magic not allowed in this API version", EXPFILL}},
        {&ei_kafka_codec_not_allowed,
         {"kafka.codec_not_allowed", PI_PROTOCOL, PI_WARN, "Codec not allowed in this API version", EXPFILL}},
        {&ei_kafka_unknown_codec, {"kafka.unknown_codec", PI_UNDECODED, PI_WARN, "Unknown codec", EXPFILL}},
        {&ei_kafka_record_count,
         {"kafka.batch_size.bad", PI_PROTOCOL, PI_WARN, "Record count does not match the records", EXPFILL}},
        {&ei_kafka_last_offset_delta,
         {"kafka.batch_last_offset_delta.bad", PI_PROTOCOL, PI_WARN, "Last offset delta does not match the records",
          EXPFILL}},
        {&ei_kafka_compacted,
         {"kafka.batch_compacted", PI_PROTOCOL, PI_NOTE, "Offset gaps left by log compaction", EXPFILL}},
        {&ei_kafka_batch_attributes,
         {"kafka.batch_attributes.bad", PI_PROTOCOL, PI_NOTE, "Unused attribute bits are set", EXPFILL}},
        {&ei_kafka_producer,
         {"kafka.batch_producer.bad", PI_PROTOCOL, PI_WARN, "Inconsistent producer fields", EXPFILL}},
        {&ei_kafka_control_batch, {"kafka.batch_control.bad", PI_PROTOCOL, PI_WARN, "Invalid control batch", EXPFILL}},
    };
    static ei_register_info record_experts[] = {
        {&ei_kafka_bad_record, {"kafka.bad_record_length", PI_MALFORMED, PI_ERROR, "Malformed record", EXPFILL}},
        {&ei_kafka_offsets_not_ascending,
         {"kafka.record_offset_delta.bad", PI_PROTOCOL, PI_WARN, "Offset deltas are not increasing", EXPFILL}},
        {&ei_kafka_max_timestamp,
         {"kafka.batch_last_timestamp.bad", PI_PROTOCOL, PI_WARN, "Max timestamp is below a record's", EXPFILL}},
        {&ei_kafka_records_trailing_bytes,
         {"kafka.trailing_bytes", PI_MALFORMED, PI_WARN, "Trailing bytes after the last record", EXPFILL}},
        {&ei_kafka_decompress,
         {"kafka.ei_kafka_bad_decompression_length", PI_MALFORMED, PI_ERROR, "Decompression failed", EXPFILL}},
        {&ei_kafka_decompress_limit,
         {"kafka.decompression.limit", PI_UNDECODED, PI_NOTE, "Records not decompressed: size limit exceeded",
          EXPFILL}},
        {&ei_kafka_decompress_note,
         {"kafka.decompression.note", PI_PROTOCOL, PI_NOTE, "Nonstandard compressed data", EXPFILL}},
        {&ei_kafka_wrapper, {"kafka.wrapper.bad", PI_PROTOCOL, PI_WARN, "Invalid compressed message", EXPFILL}},
    };

    kafka_register_group_experts(&kafka_entry_header_fields, proto, header_experts, array_length(header_experts));
    kafka_field_group_add(&kafka_entry_header_fields, ei_kafka_trial_limit.hf);
    kafka_register_group_experts(&walk_fields, proto, record_experts, array_length(record_experts));
    kafka_field_group_add(&walk_fields, ei_kafka_unknown_codec.hf);
    /* Both the header checks and the record checks can raise these. */
    kafka_field_group_add(&walk_fields, ei_kafka_invalid_batch.hf);
    kafka_field_group_add(&walk_fields, ei_kafka_record_count.hf);
    kafka_field_group_add(&walk_fields, ei_kafka_last_offset_delta.hf);
    kafka_field_group_add(&walk_fields, ei_kafka_compacted.hf);
}

void kafka_records_fields_register(int proto)
{
    static int *etts[] = {&ett_kafka_record_value};
    struct kafka_subtrees *const subtrees[] = {
        &ett_kafka_batch,         &ett_kafka_more_records, &ett_kafka_record,       &ett_kafka_record_headers,
        &ett_kafka_record_header, &ett_kafka_attributes,   &ett_kafka_batch_header,
    };

    register_record_fields();
    register_header_fields();
    register_walk_fields();
    register_checksum_fields(proto);
    register_experts(proto);
    proto_register_subtree_array(etts, array_length(etts));
    for (size_t i = 0; i < array_length(subtrees); i++) {
        kafka_subtrees_register(subtrees[i]);
    }
}

void kafka_field_group_add_struct(struct kafka_field_group *group, const struct kafka_struct *fields)
{
    for (size_t i = 0; i < fields->count; i++) {
        const struct kafka_field *field = &fields->fields[i];
        uint16_t alias = kafka_displays[field->display].alias;
        kafka_field_group_add(group, hf_kafka_displays[field->display]);
        if (alias != KAFKA_NO_ALIAS) {
            kafka_field_group_add(group, hf_kafka_displays[alias]);
        }
        if (field->type == KAFKA_TYPE_UUID) {
            kafka_field_group_add(group, hf_kafka_uuid);
        }
        if (field->type == KAFKA_TYPE_STRUCT) {
            kafka_field_group_add_struct(group, field->members);
        }
        if (field->is_array) {
            kafka_field_group_add(group, hf_kafka_displays[field->count_display]);
        }
    }
}

bool kafka_wants_control_values(void)
{
    static struct kafka_field_group fields;

    if (fields.infos == NULL) {
        const struct kafka_control_type *type;
        for (int16_t i = 0; (type = kafka_control_type_find(i)) != NULL; i++) {
            const struct kafka_message *message = kafka_data_message_find(type->message);
            if (message != NULL) {
                kafka_field_group_add_struct(&fields, message->body);
            }
        }
    }
    return kafka_any_referenced(&fields);
}

/* Determines what is wanted for an invisible tree. */
static struct kafka_record_wants find_referenced(bool wants_expert)
{
    uint32_t fields = kafka_referenced_mask(&record_fields);
    /* These fields are omitted if the checksum is bad. */
    uint32_t status_fields =
        1U << KAFKA_FIELD_STATUS | 1U << KAFKA_FIELD_STATUS_INFERRED | 1U << KAFKA_FIELD_DELIVERY_COUNT;

    return (struct kafka_record_wants){
        .fields = fields,
        .hidden = fields,
        .headers = wants_expert || kafka_any_referenced(&kafka_entry_header_fields),
        .checksums = wants_expert || (fields & status_fields) != 0 || kafka_any_referenced(&checksum_fields),
        .records = wants_expert || fields != 0 || kafka_any_referenced(&walk_fields),
        .control = wants_expert,
    };
}

struct kafka_record_wants kafka_record_wants_find(const packet_info *pinfo, proto_tree *tree)
{
    if (kafka_tree_is_visible(tree)) {
        uint32_t all = (UINT32_C(1) << KAFKA_RECORD_FIELDS) - 1;
        return (struct kafka_record_wants){
            .fields = all,
            .hidden = kafka_shows_hidden_items() ? all : kafka_referenced_mask(&record_fields),
            .visible = true,
            .headers = true,
            .checksums = true,
            .records = true,
            .control = true,
        };
    }
    if (tree == NULL) {
        bool wants_expert = kafka_wants_expert(pinfo, tree);
        return (struct kafka_record_wants){
            .headers = wants_expert, .checksums = wants_expert, .records = wants_expert, .control = wants_expert};
    }
    return find_referenced(kafka_wants_expert(pinfo, tree));
}
