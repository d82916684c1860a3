/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/summary/subject.h"

#include <stdio.h>

#include "wire/text/kind.h"
#include "model/topic_ids.h"
#include "view/capture.h"
#include "host/value_names.h"
#include "wire/text/builder.h"

/*
 * Longer member IDs are elided in the middle. They consist of a name and a UUID (in Kafka Streams: a UUID, a thread
 * number and another UUID), so two IDs may differ only at the end.
 */
#define MAX_MEMBER_ID_LENGTH 32
#define MEMBER_ID_SUFFIX     8

/* Number of Base64 characters that suffices to distinguish topic IDs. */
#define TOPIC_ID_PREFIX 8

void kafka_summary_close_partitions(struct kafka_summary *summary)
{
    if (summary->in_partitions) {
        summary->in_partitions = false;
        if (!summary->line.is_truncated) {
            /* The line's reserved space guarantees that this fits. */
            (void)kafka_text_suffix(&summary->line, "]");
        }
    }
}

bool kafka_summary_append_detail(struct kafka_summary *summary, unsigned depth, const char *text)
{
    static const char punctuation[] = " ()";

    if (summary->line.is_truncated || summary->subject_end != summary->line.used || summary->subject_depth != depth ||
        summary->line.used + strlen(text) + sizeof punctuation >= summary->line.size) {
        return false;
    }
    if (summary->has_detail) {
        summary->line.used--;
    }
    kafka_text_string(&summary->line, summary->has_detail ? ", " : " (");
    kafka_text_string(&summary->line, text);
    kafka_text_string(&summary->line, ")");
    summary->has_detail = true;
    summary->subject_end = summary->line.used;
    return true;
}

void kafka_summary_queue_error(struct kafka_summary *summary, int16_t code)
{
    for (size_t i = 0; i < summary->error_count; i++) {
        if (summary->errors[i] == code) {
            return;
        }
    }
    if (summary->error_count == KAFKA_SUMMARY_ERRORS) {
        summary->more_errors = true;
        return;
    }
    summary->errors[summary->error_count++] = code;
}

void kafka_summary_append_error(struct kafka_summary *summary, int16_t code, unsigned depth)
{
    char unknown[16];
    const char *name = kafka_value_name(KAFKA_MEANING_ERROR_CODE, code);

    if (name == NULL) {
        (void)snprintf(unknown, sizeof unknown, "error %d", code);
        name = unknown;
    }
    if (summary->last_error == code && summary->last_error_subject + 1 == summary->subject_count) {
        name = "same";
    }
    if (kafka_summary_append_detail(summary, depth, name)) {
        summary->last_error = code;
        summary->last_error_subject = summary->subject_count;
    } else {
        kafka_summary_queue_error(summary, code);
    }
}

void kafka_summary_end_subject(struct kafka_summary *summary, unsigned depth)
{
    summary->subject_end = summary->line.used;
    summary->subject_depth = depth;
    summary->has_detail = false;
    summary->subject_count++;
    summary->subject_mask |= 1U << (depth % 32);
    if (summary->pending_error != 0 && summary->pending_error_depth == depth) {
        kafka_summary_append_error(summary, summary->pending_error, depth);
        summary->pending_error = 0;
    }
}

void kafka_summary_flush_pending_error(struct kafka_summary *summary)
{
    if (summary->pending_error != 0) {
        kafka_summary_queue_error(summary, summary->pending_error);
        summary->pending_error = 0;
    }
}

/* Returns how many bytes of a string leaf to display: only complete, captured UTF-8 characters. */
static size_t display_length(const struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured)
{
    size_t length = leaf->value.length;

    if (leaf->value.offset >= captured) {
        return 0;
    }
    if (length > captured - leaf->value.offset) {
        length = captured - leaf->value.offset;
    }
    if (length > KAFKA_SUMMARY_NAME_MAX) {
        length = KAFKA_SUMMARY_NAME_MAX;
    }
    const char *valid_end;
    const char *text = (const char *)summary->data + leaf->value.offset;
    if (kafka_text_kind((const uint8_t *)text, length) != KAFKA_TEXT_PRINTABLE &&
        !g_utf8_validate(text, (gssize)length, &valid_end)) {
        length = (size_t)(valid_end - text);
    }
    return length;
}

/* Returns whether the leaf is a long, fully captured member ID in printable ASCII, which can be split at any byte. */
static bool is_long_member_id(const struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured)
{
    const struct kafka_span *id = &leaf->value;

    return leaf->field->meaning == KAFKA_MEANING_MEMBER_ID && id->length > MAX_MEMBER_ID_LENGTH &&
           id->offset + id->length <= captured &&
           kafka_text_kind(summary->data + id->offset, id->length) == KAFKA_TEXT_PRINTABLE;
}

/* Appends the start and end of a string with an ellipsis between them. */
static void append_elided(struct kafka_summary *summary, const struct kafka_span *text)
{
    static const char ellipsis[] = KAFKA_ELLIPSIS;
    char elided[MAX_MEMBER_ID_LENGTH + sizeof ellipsis];
    const uint8_t *bytes = summary->data + text->offset;
    size_t used = MAX_MEMBER_ID_LENGTH - MEMBER_ID_SUFFIX;

    memcpy(elided, bytes, used);
    memcpy(elided + used, ellipsis, sizeof ellipsis - 1);
    used += sizeof ellipsis - 1;
    memcpy(elided + used, bytes + text->length - MEMBER_ID_SUFFIX, MEMBER_ID_SUFFIX);
    kafka_text_name(&summary->line, elided, used + MEMBER_ID_SUFFIX, false);
}

bool kafka_summary_append_leaf(struct kafka_summary *summary, const char *separator, const char *label,
                               const struct kafka_leaf *leaf, size_t captured)
{
    size_t length = display_length(summary, leaf, captured);

    if (length == 0) {
        return false;
    }
    kafka_text_begin(&summary->line);
    kafka_text_string(&summary->line, separator);
    kafka_text_string(&summary->line, label);
    if (is_long_member_id(summary, leaf, captured)) {
        append_elided(summary, &leaf->value);
    } else {
        kafka_text_name(&summary->line, (const char *)summary->data + leaf->value.offset, length,
                        length < leaf->value.length);
    }
    return true;
}

static const char *next_separator(const struct kafka_summary *summary)
{
    return summary->verb_end != 0 && summary->verb_end == summary->line.used ? " " : ", ";
}

bool kafka_summary_add_text(struct kafka_summary *summary, const char *label, const struct kafka_leaf *leaf,
                            size_t captured)
{
    kafka_summary_close_partitions(summary);
    return kafka_summary_append_leaf(summary, next_separator(summary), label, leaf, captured);
}

void kafka_summary_add_subject(struct kafka_summary *summary, const char *label, const struct kafka_leaf *leaf,
                               size_t captured, unsigned depth)
{
    if (kafka_summary_add_text(summary, label, leaf, captured)) {
        kafka_summary_end_subject(summary, depth);
    }
}

void kafka_summary_append_topic_id(struct kafka_summary *summary)
{
    char text[KAFKA_UUID_TEXT_SIZE];

    const struct kafka_topic_name *topic = kafka_topic_ids_find(kafka_capture->model->topic_ids, summary->pending_id);
    kafka_text_begin(&summary->line);
    kafka_text_string(&summary->line, next_separator(summary));
    if (topic != NULL) {
        size_t length = strlen(topic->name);
        kafka_text_name(&summary->line, topic->name, length < KAFKA_SUMMARY_NAME_MAX ? length : KAFKA_SUMMARY_NAME_MAX,
                        length > KAFKA_SUMMARY_NAME_MAX);
        kafka_text_string(&summary->line, kafka_topic_name_suffix(topic));
    } else {
        kafka_uuid_to_text(summary->pending_id, text);
        kafka_text_string(&summary->line, "ID ");
        kafka_text_put(&summary->line, text, TOPIC_ID_PREFIX);
        kafka_text_string(&summary->line, KAFKA_ELLIPSIS);
    }
    summary->pending_id = NULL;
    summary->has_topic = true;
    kafka_summary_end_subject(summary, summary->pending_id_depth);
}
