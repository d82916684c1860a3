/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fields and expert infos of the record formats, and which of them are wanted. */
#ifndef KAFKA_VIEW_RECORD_FIELDS_H
#define KAFKA_VIEW_RECORD_FIELDS_H

#include "compat.h"

#include "wire/schema/schema.h"
#include "view/item/field_group.h"

/* Batch fields (magic 2). Some are shared with legacy records. */
extern int hf_kafka_offset;
extern int hf_kafka_batch_last_offset;
extern int hf_kafka_message_size;
extern int hf_kafka_partition_leader_epoch;
extern int hf_kafka_message_magic;
extern int hf_kafka_batch_crc;
extern int hf_kafka_batch_crc_status;
extern int hf_kafka_batch_attributes;
extern int hf_kafka_batch_codec;
extern int hf_kafka_batch_timestamp_type;
extern int hf_kafka_batch_transactional;
extern int hf_kafka_batch_control_batch;
extern int hf_kafka_batch_delete_horizon;
extern int hf_kafka_batch_unused;
extern int hf_kafka_batch_last_offset_delta;
extern int hf_kafka_batch_first_timestamp;
extern int hf_kafka_batch_last_timestamp;
extern int hf_kafka_batch_producer_id;
extern int hf_kafka_batch_producer_epoch;
extern int hf_kafka_batch_base_sequence;
extern int hf_kafka_batch_last_sequence;
extern int hf_kafka_batch_size;
extern int hf_kafka_compressed_size;
extern int hf_kafka_uncompressed_size;
extern int hf_kafka_compression_reduction;
extern int hf_kafka_truncated_content;
extern int hf_kafka_log_append_time;

/* Headings and record fields. */
extern int hf_kafka_batch;
extern int hf_kafka_sent_batch;
extern int hf_kafka_batch_header;
extern int hf_kafka_sent_offset;
extern int hf_kafka_compressed_message;
extern int hf_kafka_more_records;
extern int hf_kafka_record;
extern int hf_kafka_sent_record;
extern int hf_kafka_control_record;
extern int hf_kafka_record_header;
extern int hf_kafka_record_length;
extern int hf_kafka_record_attributes;
extern int hf_kafka_record_timestamp_delta;
extern int hf_kafka_message_timestamp;
extern int hf_kafka_record_age;
extern int hf_kafka_record_offset_delta;
extern int hf_kafka_record_status;
extern int hf_kafka_record_status_inferred;
extern int hf_kafka_record_delivery_count;
extern int hf_kafka_record_sequence;
extern int hf_kafka_message_key;
extern int hf_kafka_message_key_text;
extern int hf_kafka_message_value;
extern int hf_kafka_message_value_text;
extern int hf_kafka_record_header_count;
extern int hf_kafka_header_key;
extern int hf_kafka_header_value;
extern int hf_kafka_header_value_text;
extern int hf_kafka_control_type;
extern int hf_kafka_control_version;

/* Legacy record fields (magic 0 and 1). */
extern int hf_kafka_message_crc;
extern int hf_kafka_message_crc_status;
extern int hf_kafka_message_attributes;
extern int hf_kafka_message_codec;
extern int hf_kafka_message_timestamp_type;

extern struct kafka_subtrees ett_kafka_batch;
extern struct kafka_subtrees ett_kafka_batch_header;
extern struct kafka_subtrees ett_kafka_more_records;
extern struct kafka_subtrees ett_kafka_record;
extern struct kafka_subtrees ett_kafka_record_headers;
extern struct kafka_subtrees ett_kafka_record_header;
extern struct kafka_subtrees ett_kafka_attributes;
extern int ett_kafka_record_value;

extern expert_field ei_kafka_bad_batch_crc;
extern expert_field ei_kafka_bad_message_crc;
extern expert_field ei_kafka_partial_batch;
extern expert_field ei_kafka_truncated_batch;
extern expert_field ei_kafka_bad_batch;
extern expert_field ei_kafka_assumed_batch_length;
extern expert_field ei_kafka_bad_record;
extern expert_field ei_kafka_unknown_magic;
extern expert_field ei_kafka_invalid_batch;
extern expert_field ei_kafka_magic_not_allowed;
extern expert_field ei_kafka_codec_not_allowed;
extern expert_field ei_kafka_unknown_codec;
extern expert_field ei_kafka_record_count;
extern expert_field ei_kafka_last_offset_delta;
extern expert_field ei_kafka_compacted;
extern expert_field ei_kafka_offsets_not_ascending;
extern expert_field ei_kafka_max_timestamp;
extern expert_field ei_kafka_records_trailing_bytes;
extern expert_field ei_kafka_batch_attributes;
extern expert_field ei_kafka_producer;
extern expert_field ei_kafka_control_batch;
extern expert_field ei_kafka_decompress;
extern expert_field ei_kafka_decompress_limit;
extern expert_field ei_kafka_decompress_note;
extern expert_field ei_kafka_wrapper;

/*
 * Bit positions of the per-record fields in struct kafka_record_wants. Whether they are wanted is determined once per
 * record set instead of for every record.
 */
enum kafka_record_field {
    KAFKA_FIELD_RECORD,
    KAFKA_FIELD_SENT_RECORD,
    KAFKA_FIELD_LENGTH,
    KAFKA_FIELD_ATTRIBUTES,
    KAFKA_FIELD_TIMESTAMP_DELTA,
    KAFKA_FIELD_TIMESTAMP,
    KAFKA_FIELD_AGE,
    KAFKA_FIELD_OFFSET_DELTA,
    KAFKA_FIELD_OFFSET,
    KAFKA_FIELD_STATUS,
    KAFKA_FIELD_STATUS_INFERRED,
    KAFKA_FIELD_DELIVERY_COUNT,
    KAFKA_FIELD_SEQUENCE,
    KAFKA_FIELD_KEY,
    KAFKA_FIELD_VALUE,
    KAFKA_FIELD_HEADER_COUNT,
    KAFKA_FIELD_HEADER,
    KAFKA_FIELD_HEADER_KEY,
    KAFKA_FIELD_HEADER_VALUE,
    KAFKA_FIELD_KEY_TEXT,
    KAFKA_FIELD_VALUE_TEXT,
    KAFKA_FIELD_HEADER_VALUE_TEXT,
    KAFKA_FIELD_NULL,
    KAFKA_FIELD_BYTES_LENGTH,
    KAFKA_RECORD_FIELDS
};

/* The parts of a record set that a visible tree, filter, column or tap needs. Everything else is skipped. */
struct kafka_record_wants {
    uint32_t fields; /* wanted fields, one bit per enum kafka_record_field */
    uint32_t hidden; /* bit mask of the fields that are wanted even as hidden items */
    bool visible;    /* the tree is displayed or printed */
    bool headers;    /* batch header fields */
    bool checksums;  /* checksum verification */
    bool records;    /* record fields or their expert infos */
    bool control;    /* fields of control record values */
    bool internal;   /* decoded keys and values of an internal topic */
};

/* Fields and expert infos that require parsing entry headers. Other modules add theirs to this group. */
extern struct kafka_field_group kafka_entry_header_fields;

/* Registers fields, subtrees and expert infos. Call once, after kafka_fields_register(). */
void kafka_records_fields_register(int proto);

/*
 * Determines what is wanted for `tree`, which may be NULL. The caller sets `internal`, and also sets `control` if
 * kafka_wants_control_values() returns true.
 */
struct kafka_record_wants kafka_record_wants_find(const packet_info *pinfo, proto_tree *tree);

/* Recursively adds all fields of a schema structure to `group`. */
void kafka_field_group_add_struct(struct kafka_field_group *group, const struct kafka_struct *fields);

/* Returns whether a filter, column or tap references a field of a control record value. */
bool kafka_wants_control_values(void);

#endif
