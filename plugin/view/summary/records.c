/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/summary/summary.h"

#include "wire/record/control.h"

void kafka_append_record_counts(struct kafka_text *text, const struct kafka_record_set_summary *records)
{
    static const char *const markers[] = {"abort marker", "commit marker"};
    const struct kafka_control_type *control = kafka_control_type_find(records->control_type);

    kafka_text_string(text, records->is_truncated ? "at least " : "");
    if (records->batches > 1) {
        kafka_text_number(text, records->batches);
        kafka_text_string(text, " batches, ");
    }
    if (records->wrappers > 0) {
        kafka_text_number(text, (int64_t)records->wrappers);
        kafka_text_string(text, records->wrappers == 1 ? " compressed message" : " compressed messages");
        kafka_text_string(text, records->records > 0 ? " and " : "");
    }
    if (records->records > 0 || records->wrappers + records->control_records == 0) {
        kafka_text_number(text, (int64_t)records->records);
        kafka_text_string(text, records->records == 1 ? " record" : " records");
    }
    if (records->control_records > 0) {
        kafka_text_string(text, records->records + records->wrappers > 0 ? " and " : "");
        if (records->control_records > 1 || control == NULL) {
            kafka_text_number(text, (int64_t)records->control_records);
            kafka_text_string(text, records->control_records == 1 ? " control record" : " control records");
        } else {
            kafka_text_string(text,
                              (size_t)control->type < array_length(markers) ? markers[control->type] : control->name);
        }
    }
}

/* Appends the offset range. For a truncated record set only the first offset is known. */
static void append_offset_range(struct kafka_summary *summary, const struct kafka_record_set_summary *records)
{
    struct kafka_text *line = &summary->line;

    if (records->is_truncated) {
        kafka_text_string(line, " from ");
        kafka_text_number(line, records->first_offset);
    } else if (records->first_offset == records->last_offset) {
        kafka_text_string(line, " at ");
        kafka_text_number(line, records->first_offset);
    } else {
        kafka_text_string(line, " ");
        kafka_text_number(line, records->first_offset);
        kafka_text_string(line, "\xe2\x80\x93");
        kafka_text_number(line, records->last_offset);
    }
}

void kafka_summary_add_records(struct kafka_summary *summary, const struct kafka_record_set_summary *records)
{
    if (records->entries == 0) {
        if (records->has_partial) {
            kafka_text_begin(&summary->line);
            kafka_text_string(&summary->line, " (partial batch only)");
        }
        return;
    }
    kafka_text_begin(&summary->line);
    kafka_text_string(&summary->line, " (");
    kafka_append_record_counts(&summary->line, records);
    /*
     * Offsets are meaningful only once the broker has assigned them; a producer numbers each batch from 0. A legacy
     * wrapper carries only the offset of its last inner record.
     */
    if (records->has_offsets && records->wrappers > 0 && !records->is_truncated) {
        kafka_text_string(&summary->line, " up to ");
        kafka_text_number(&summary->line, records->last_offset);
    } else if (records->has_offsets && records->wrappers == 0) {
        append_offset_range(summary, records);
    }
    kafka_text_string(&summary->line, records->statuses);
    if (records->codec != NULL && strcmp(records->codec, "none") != 0) {
        kafka_text_string(&summary->line, ", ");
        kafka_text_string(&summary->line, records->codec);
    }
    kafka_text_string(&summary->line, ", ");
    kafka_text_number(&summary->line, (int64_t)records->bytes);
    kafka_text_string(&summary->line, " bytes)");
    if (records->record_summary != NULL && records->record_summary->used > 0 && !summary->has_record_summary) {
        summary->has_record_summary = true;
        summary->line.size += KAFKA_RECORD_SUMMARY_SIZE;
        kafka_text_string(&summary->line, ": ");
        kafka_text_put(&summary->line, records->record_summary->bytes, records->record_summary->used);
    }
}
