/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "segment/summary.h"

#include "host/preferences.h"
#include "wire/record/control.h"
#include "wire/record/record_set.h"

/* Appends "first-last: " with an en dash, or "first: " if the two are equal. */
static void append_offsets(struct kafka_text *text, int64_t first, int64_t last)
{
    kafka_text_number(text, first);
    if (last != first) {
        kafka_text_string(text, "\xe2\x80\x93");
        kafka_text_number(text, last);
    }
    kafka_text_string(text, ": ");
}

static void append_codec(struct kafka_text *text, uint16_t attributes)
{
    if (kafka_attributes_codec(attributes) != KAFKA_CODEC_NONE) {
        kafka_text_string(text, ", ");
        kafka_text_string(text, kafka_codec_name(kafka_attributes_codec(attributes)));
    }
}

/* Appends the record count, or the type of a single control record. */
static void append_content(struct kafka_text *text, const struct kafka_batch *batch, const uint8_t *data)
{
    static const char *const markers[] = {"abort marker", "commit marker"};
    bool is_control = (batch->attributes & KAFKA_ATTRIBUTE_CONTROL) != 0;
    const struct kafka_control_type *control = NULL;

    if (is_control) {
        control = kafka_control_type_find(kafka_control_batch_type(data, batch));
    }
    if (control != NULL && batch->record_count == 1) {
        bool is_marker = (size_t)control->type < sizeof markers / sizeof markers[0];
        kafka_text_string(text, is_marker ? markers[control->type] : control->name);
        return;
    }
    kafka_text_number(text, batch->record_count);
    kafka_text_string(text, is_control ? " control record" : " record");
    kafka_text_string(text, batch->record_count == 1 ? "" : "s");
}

static void append_batch(struct kafka_text *text, const struct kafka_batch *batch, const uint8_t *data)
{
    append_offsets(text, batch->base_offset, kafka_batch_last_offset(batch));
    append_content(text, batch, data);
    append_codec(text, batch->attributes);
    if ((batch->attributes & (KAFKA_ATTRIBUTE_TRANSACTIONAL | KAFKA_ATTRIBUTE_CONTROL)) ==
        KAFKA_ATTRIBUTE_TRANSACTIONAL) {
        kafka_text_string(text, ", transactional");
    }
    if (batch->producer_id >= 0) {
        kafka_text_string(text, ", producer ID ");
        kafka_text_number(text, batch->producer_id);
        kafka_text_string(text, " epoch ");
        kafka_text_number(text, batch->producer_epoch);
        if (batch->base_sequence >= 0) {
            kafka_text_string(text, " sequence ");
            kafka_text_number(text, batch->base_sequence);
        }
    }
}

static void append_legacy_record(struct kafka_text *text, const struct kafka_legacy_record *record)
{
    append_offsets(text, record->offset, record->offset);
    kafka_text_string(text, "legacy record, magic ");
    kafka_text_number(text, record->magic);
    append_codec(text, record->attributes);
}

/* Returns true if the entry is a batch whose checksum was verified as correct. */
static bool append_entry(struct kafka_text *text, const struct kafka_cursor *cursor)
{
    struct kafka_cursor copy = *cursor;
    struct kafka_record_set_entry entry;
    bool is_valid = false;

    if (kafka_record_set_next(&copy, &entry) == KAFKA_ITEM_END) {
        return false;
    }
    if (entry.kind == KAFKA_ENTRY_BATCH && kafka_batch_has_header(&entry.batch)) {
        append_batch(text, &entry.batch, cursor->data);
    } else if (entry.kind == KAFKA_ENTRY_LEGACY_RECORD && entry.legacy_record.parts > KAFKA_LEGACY_ATTRIBUTES) {
        append_legacy_record(text, &entry.legacy_record);
    } else {
        kafka_text_string(text, "Batch");
    }
    if (entry.captured < entry.size || entry.size == 0) {
        kafka_text_string(text, " [truncated: ");
        kafka_text_number(text, (int64_t)entry.captured);
        kafka_text_string(text, entry.size == 0 ? " bytes of its header]" : " of ");
    }
    if (entry.captured < entry.size) {
        kafka_text_number(text, (int64_t)entry.size);
        kafka_text_string(text, " bytes]");
    }
    if (kafka_options().verify_checksums && kafka_entry_verify_crc(&entry, cursor->data, &is_valid) && !is_valid) {
        kafka_text_string(text, " [bad checksum]");
    }
    return is_valid && entry.kind == KAFKA_ENTRY_BATCH;
}

bool kafka_chunk_summarize(struct kafka_text *text, const struct kafka_pseudo_header *header,
                           const struct kafka_cursor *cursor)
{
    if (header->kind == KAFKA_CHUNK_ENTRY) {
        return append_entry(text, cursor);
    }
    if (header->kind == KAFKA_CHUNK_CORRUPT) {
        kafka_text_string(text, "Corrupt: ");
        kafka_text_number(text, header->size);
        kafka_text_string(text, " bytes without a batch");
    } else {
        kafka_text_string(text, header->kind == KAFKA_CHUNK_HOLE ? "Hole: " : "Unused: ");
        kafka_text_number(text, header->size);
        kafka_text_string(text, " zeros");
    }
    return false;
}
