/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/summary/summary.h"

#include "wire/schema/schema.h"

/* Arrays up to this size are summarized in detail, for example with broker addresses or partition offsets. */
#define MAX_DETAILED 4

/* Returns whether the elements appear in the summary by name (topics, groups, etc.), making a count redundant. */
static bool has_named_elements(const struct kafka_field *field)
{
    if (field->members == NULL) {
        return field->meaning != KAFKA_MEANING_NONE;
    }
    for (size_t i = 0; i < field->members->count; i++) {
        switch (field->members->fields[i].meaning) {
        case KAFKA_MEANING_TOPIC_NAME:
        case KAFKA_MEANING_TOPIC_ID:
        case KAFKA_MEANING_PARTITION:
        case KAFKA_MEANING_GROUP_ID:
        case KAFKA_MEANING_COORDINATOR_KEY:
        case KAFKA_MEANING_TRANSACTIONAL_ID:
        case KAFKA_MEANING_RESOURCE_NAME:
        case KAFKA_MEANING_SUBJECT_NAME:
        case KAFKA_MEANING_UPDATED_FEATURE:
        case KAFKA_MEANING_QUOTA_ENTITY_TYPE:
        case KAFKA_MEANING_STREAMS_STATUS:
        case KAFKA_MEANING_PROTOCOL_NAME:
            return true;
        default:
            break;
        }
    }
    return false;
}

static bool has_meaning(const struct kafka_field *field, enum kafka_meaning meaning)
{
    for (size_t i = 0; field->members != NULL && i < field->members->count; i++) {
        if (field->members->fields[i].meaning == meaning) {
            return true;
        }
    }
    return false;
}

/* Members are listed individually if each has its own leave reason or error code. */
static bool should_list_members(const struct kafka_field *field)
{
    return has_meaning(field, KAFKA_MEANING_MEMBER_ID) &&
           (has_meaning(field, KAFKA_MEANING_REASON) || has_meaning(field, KAFKA_MEANING_ERROR_CODE));
}

static bool has_brokers(const struct kafka_field *field)
{
    return has_meaning(field, KAFKA_MEANING_BROKER_ID) && has_meaning(field, KAFKA_MEANING_HOST);
}

/* A null array requests everything and an empty one nothing, except in Metadata v0, where empty means all topics. */
static bool requests_all(const struct kafka_field *field, int32_t count, int16_t version)
{
    return count < 0 || (version == 0 && field == &kafka_apis[KAFKA_API_METADATA].request->body->fields[0]);
}

/* Appends a Title Case label in lowercase, except for acronyms such as "API". */
static void append_lowercase(struct kafka_text *line, const char *label)
{
    for (const char *at = label; *at != '\0'; at++) {
        bool is_initial = (at == label || at[-1] == ' ') && g_ascii_islower(at[1]);
        char letter = (char)(is_initial ? g_ascii_tolower(*at) : *at);
        kafka_text_put(line, &letter, 1);
    }
}

/* Returns whether a top-level array appears as a count, because the summary will not name its elements. */
static bool should_show_count(const struct kafka_summary *summary, const struct kafka_field *field, int32_t count)
{
    if (count == 0) {
        return field->meaning == KAFKA_MEANING_BROKERS;
    }
    if (summary->list_elements) {
        return false;
    }
    return field->meaning == KAFKA_MEANING_ACTION || !has_named_elements(field);
}

/*
 * Sets how much detail the Info column gives for the array's elements. For a top-level array (`depth` 0), also ends the
 * previous topic and may append an introduction such as ", all topics", ", revoked" or a count.
 */
void kafka_summary_on_array(struct kafka_summary *summary, const struct kafka_field *field, int32_t count,
                            unsigned depth, int16_t version)
{
    summary->array_count = count;
    if (depth != 0) {
        if (count > MAX_DETAILED) {
            summary->show_details = false;
        }
        return;
    }
    summary->show_details = count <= MAX_DETAILED;
    summary->list_elements = should_list_members(field) || (has_brokers(field) && count <= MAX_DETAILED);
    kafka_summary_flush_topic_id(summary);
    kafka_summary_close_partitions(summary);
    summary->has_topic = false;
    summary->has_topic_name = false;
    summary->topic = (struct kafka_span){0};
    if (count <= 0 && field->meaning == KAFKA_MEANING_NULL_FOR_ALL) {
        kafka_text_begin(&summary->line);
        kafka_text_string(&summary->line, requests_all(field, count, version) ? ", all " : ", no ");
        append_lowercase(&summary->line, field->label);
    } else if (count < 0) {
        /* In heartbeats, null means unchanged. */
        return;
    } else if (count > 0 && (field->meaning == KAFKA_MEANING_REVOKED || field->meaning == KAFKA_MEANING_FORGOTTEN)) {
        /* Without a prefix, these elements would look like assigned or requested ones. */
        kafka_text_begin(&summary->line);
        kafka_text_string(&summary->line, field->meaning == KAFKA_MEANING_REVOKED ? ", revoked" : ", stops fetching");
        summary->verb_end = summary->line.used;
    } else if (should_show_count(summary, field, count)) {
        kafka_text_labeled(&summary->line, ", ", count);
        kafka_text_string(&summary->line, " ");
        append_lowercase(&summary->line,
                         count == 1 && field->element_label != NULL ? field->element_label : field->label);
    }
}
