/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/summary/summary.h"

#include <stdio.h>

#include "host/value_names.h"

/* Bytes reserved at the end of a response summary for a closing bracket, an ellipsis and error names. */
#define RESERVED_FOR_ERRORS 90

void kafka_summary_begin(struct kafka_summary *summary, const uint8_t *data, bool is_request)
{
    *summary = (struct kafka_summary){.data = data};
    kafka_text_init_list(&summary->line, summary->buffer, sizeof summary->buffer - KAFKA_RECORD_SUMMARY_SIZE,
                         is_request ? KAFKA_TEXT_MIN_RESERVE : RESERVED_FOR_ERRORS);
    summary->is_request = is_request;
    summary->subject_end = SIZE_MAX;
    summary->broker_end = SIZE_MAX;
    summary->resource_kind = KAFKA_MEANING_NONE;
}

void kafka_summary_on_struct(struct kafka_summary *summary, unsigned depth)
{
    if (summary->pending_id != NULL && summary->pending_id_depth == depth) {
        kafka_summary_append_topic_id(summary);
    }
    if (summary->pending_error_depth >= depth) {
        kafka_summary_flush_pending_error(summary);
    }
    summary->subject_mask &= (1U << (depth % 32)) - 1;
}

void kafka_summary_add(struct kafka_summary *summary, const char *text)
{
    kafka_summary_close_partitions(summary);
    kafka_text_begin(&summary->line);
    kafka_text_string(&summary->line, ", ");
    kafka_text_string(&summary->line, text);
}

void kafka_summary_extend_details(struct kafka_summary *summary, const char *text)
{
    if (summary->has_detail) {
        (void)kafka_summary_append_detail(summary, summary->subject_depth, text);
    }
}

void kafka_summary_add_to_partition(struct kafka_summary *summary, const char *text)
{
    if (!summary->in_partitions || summary->line.is_truncated) {
        return;
    }
    summary->subject_end = summary->line.used;
    summary->has_detail = summary->line.bytes[summary->line.used - 1] == ')';
    if (!kafka_summary_append_detail(summary, summary->subject_depth, text)) {
        kafka_text_begin(&summary->line);
        kafka_text_drop(&summary->line);
    }
}

void kafka_summary_add_name(struct kafka_summary *summary, const char *label, const char *name)
{
    size_t full_length = strlen(name);
    size_t length = full_length < KAFKA_SUMMARY_NAME_MAX ? full_length : KAFKA_SUMMARY_NAME_MAX;
    const char *valid_end;

    if (!g_utf8_validate(name, (gssize)length, &valid_end)) {
        length = (size_t)(valid_end - name);
    }
    kafka_summary_close_partitions(summary);
    kafka_text_begin(&summary->line);
    kafka_text_string(&summary->line, ", ");
    kafka_text_string(&summary->line, label);
    kafka_text_name(&summary->line, name, length, length < full_length);
}

static void append_queued_errors(struct kafka_summary *summary)
{
    char text[KAFKA_LINE_SIZE];

    for (size_t i = 0; i < summary->error_count; i++) {
        const char *name = kafka_value_name(KAFKA_MEANING_ERROR_CODE, summary->errors[i]);
        if (name != NULL) {
            (void)snprintf(text, sizeof text, ", %s", name);
        } else {
            (void)snprintf(text, sizeof text, ", error %d", summary->errors[i]);
        }
        if (!kafka_text_suffix(&summary->line, text)) {
            summary->more_errors = true;
            break;
        }
    }
    if (summary->more_errors) {
        (void)kafka_text_suffix(&summary->line, ", more errors");
    }
}

static void append_cause_frame(struct kafka_summary *summary)
{
    char text[sizeof ", see frame " + 10];

    (void)snprintf(text, sizeof text, ", see frame %" PRIu32, summary->cause_frame);
    (void)kafka_text_suffix(&summary->line, text);
}

const char *kafka_summary_end(struct kafka_summary *summary)
{
    kafka_summary_flush_topic_id(summary);
    kafka_summary_flush_pending_error(summary);
    kafka_summary_close_partitions(summary);
    if (summary->error_count > 0) {
        append_queued_errors(summary);
    }
    if (summary->cause_frame != 0) {
        append_cause_frame(summary);
    }
    return summary->line.bytes;
}
