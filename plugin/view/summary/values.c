/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/summary/values.h"

#include <stdio.h>

#include "model/topic_ids.h"
#include "view/capture.h"
#include "wire/text/builder.h"
#include "host/value_names.h"
#include "view/summary/summary.h"
#include "wire/record/batch.h"

/* Buffer size for a few words and a number. */
#define LABEL_SIZE 40

void kafka_summary_on_topic_id(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                               unsigned depth)
{
    const uint8_t *uuid = summary->data + leaf->value.offset;

    if (summary->has_topic_name) {
        return;
    }
    kafka_summary_flush_topic_id(summary);
    kafka_summary_close_partitions(summary);
    /* Skip reserved IDs, except for the cluster metadata topic, whose ID is reserved but has a name. */
    if (kafka_uuid_reserved_name(uuid, KAFKA_MEANING_TOPIC_ID) == NULL ||
        kafka_topic_ids_find(kafka_capture->model->topic_ids, uuid) != NULL) {
        summary->pending_id = uuid;
        summary->pending_id_depth = depth;
    }
}

void kafka_summary_on_topic_name(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                 unsigned depth)
{
    struct kafka_span last = summary->topic;

    summary->has_topic_name = leaf->value.length > 0;
    summary->topic = leaf->value;
    if (summary->has_topic_name && summary->in_partitions && last.length == leaf->value.length &&
        leaf->value.offset + leaf->value.length <= captured &&
        memcmp(summary->data + last.offset, summary->data + leaf->value.offset, last.length) == 0) {
        /* Some messages repeat the topic name for each partition. */
        return;
    }
    if (summary->has_topic_name) {
        summary->pending_id = NULL;
        kafka_summary_add_subject(summary, "", leaf, captured, depth);
        summary->has_topic = true;
    }
}

void kafka_summary_on_partition(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                unsigned depth)
{
    kafka_summary_flush_topic_id(summary);
    if (!summary->has_topic) {
        return;
    }
    if (summary->in_partitions) {
        kafka_text_begin(&summary->line);
        kafka_text_string(&summary->line, ", ");
        kafka_text_number(&summary->line, leaf->integer);
    } else {
        summary->in_partitions = true;
        kafka_text_begin(&summary->line);
        kafka_text_string(&summary->line, " [");
        kafka_text_number(&summary->line, leaf->integer);
    }
    kafka_summary_end_subject(summary, depth);
}

void kafka_summary_on_error(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                            unsigned depth)
{
    int16_t code = (int16_t)leaf->integer;

    if (code == 0) {
        return;
    }
    if (summary->pending_id != NULL && summary->pending_id_depth == depth) {
        kafka_summary_append_topic_id(summary);
    }
    if (depth == 0) {
        kafka_summary_queue_error(summary, code);
    } else if ((summary->subject_mask & 1U << (depth % 32)) != 0) {
        kafka_summary_append_error(summary, code, depth);
    } else {
        kafka_summary_flush_pending_error(summary);
        summary->pending_error = code;
        summary->pending_error_depth = depth;
    }
}

void kafka_summary_on_name(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                           unsigned depth)
{
    kafka_summary_add_subject(summary, "", leaf, captured, depth);
}

void kafka_summary_on_group(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                            unsigned depth)
{
    kafka_summary_add_subject(summary, "group ", leaf, captured, depth);
}

void kafka_summary_on_member(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                             unsigned depth)
{
    if (depth == 0 || (depth == 1 && summary->list_elements)) {
        kafka_summary_add_subject(summary, "member ", leaf, captured, depth);
    }
}

void kafka_summary_on_instance(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                               unsigned depth)
{
    if (depth == 0 || (depth == 1 && summary->list_elements)) {
        kafka_summary_add_subject(summary, "instance ", leaf, captured, depth);
    }
}

void kafka_summary_on_reason(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                             unsigned depth _U_)
{
    (void)kafka_summary_add_text(summary, "reason ", leaf, captured);
}

void kafka_summary_on_protocol(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                               unsigned depth _U_)
{
    static const char label[] = "protocol ";
    bool continues_list = summary->label == label && summary->label_end == summary->line.used;

    if (kafka_summary_add_text(summary, continues_list ? "" : label, leaf, captured)) {
        summary->label = label;
        summary->label_end = summary->line.used;
    }
}

void kafka_summary_on_transactional_id(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                       unsigned depth)
{
    kafka_summary_add_subject(summary, "transactional ID ", leaf, captured, depth);
}

void kafka_summary_on_coordinator_key(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                      unsigned depth)
{
    kafka_summary_add_subject(summary, "key ", leaf, captured, depth);
    summary->has_coordinator_key = true;
}

/* Config names are shown for requests only; responses list too many. */
void kafka_summary_on_config_name(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                  unsigned depth)
{
    if (summary->is_request) {
        kafka_summary_add_subject(summary, "", leaf, captured, depth);
    }
}

void kafka_summary_on_config_operation(struct kafka_summary *summary, const struct kafka_leaf *leaf,
                                       size_t captured _U_, unsigned depth)
{
    /* Indexed by operation: SET, DELETE, APPEND, SUBTRACT. The "=" is appended with the value. */
    static const char *const signs[] = {"", "", "+", "-"};

    if (leaf->integer == 1) {
        (void)kafka_summary_append_detail(summary, depth, kafka_value_name(leaf->field->meaning, leaf->integer));
    } else if (leaf->integer > 0 && (size_t)leaf->integer < array_length(signs)) {
        kafka_text_string(&summary->line, signs[leaf->integer]);
    }
}

/* Saves the type for the resource name that follows. */
void kafka_summary_on_resource_type(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                    unsigned depth _U_)
{
    summary->resource_kind = leaf->field->meaning;
    summary->resource_type = leaf->integer;
}

/* Appends the type and name ("broker 1", "client metrics all"). Topics appear by name only, as they do elsewhere. */
void kafka_summary_on_resource_name(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                    unsigned depth)
{
    char label[LABEL_SIZE] = "";
    const char *type = kafka_value_name(summary->resource_kind, summary->resource_type);

    if (type != NULL && strcmp(type, "TOPIC") != 0) {
        (void)snprintf(label, sizeof label, "%s ", type);
        for (char *c = label; *c != '\0'; c++) {
            *c = (char)(*c == '_' ? ' ' : g_ascii_tolower(*c));
        }
    }
    summary->resource_kind = KAFKA_MEANING_NONE;
    kafka_summary_add_subject(summary, label, leaf, captured, depth);
}

static void append_new_value(struct kafka_summary *summary, double value)
{
    char text[32];

    (void)snprintf(text, sizeof text, "=%.15g", value);
    kafka_text_string(&summary->line, text);
}

void kafka_summary_on_new_value(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                unsigned depth _U_)
{
    if (summary->is_request) {
        append_new_value(summary, (double)leaf->integer);
    }
}

/* The entity type and name together form the subject of the parent structure. */
void kafka_summary_on_quota_entity_type(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                        unsigned depth)
{
    (void)depth;
    (void)kafka_summary_add_text(summary, "", leaf, captured);
}

void kafka_summary_on_quota_entity_name(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                        unsigned depth)
{
    if (leaf->value.is_null) {
        /* Null means the default entity, but in a request filter it can also mean any entity. */
        kafka_text_string(&summary->line, depth > 1 ? " <default>" : "");
    } else {
        (void)kafka_summary_append_leaf(summary, " ", "", leaf, captured);
    }
    kafka_summary_end_subject(summary, depth > 0 ? depth - 1 : 0);
}

void kafka_summary_on_quota_value(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                  unsigned depth _U_)
{
    summary->quota = leaf->real;
}

void kafka_summary_on_quota_removal(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                    unsigned depth)
{
    if (leaf->integer != 0) {
        (void)kafka_summary_append_detail(summary, depth, "DELETE");
    } else {
        append_new_value(summary, summary->quota);
    }
}

/* Appends a requested partition or replica count to a topic. Skips -1, which selects the broker default. */
static void append_requested_count(struct kafka_summary *summary, int64_t number, const char *singular,
                                   const char *plural, unsigned depth)
{
    char bytes[LABEL_SIZE];
    struct kafka_text text;

    if (summary->is_request && summary->show_details && depth == 1 && number >= 0) {
        kafka_text_init(&text, bytes, sizeof bytes);
        kafka_text_number(&text, number);
        kafka_text_string(&text, number == 1 ? singular : plural);
        (void)kafka_summary_append_detail(summary, depth, bytes);
    }
}

void kafka_summary_on_partition_count(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                      unsigned depth)
{
    append_requested_count(summary, leaf->integer, " partition", " partitions", depth);
}

void kafka_summary_on_replication_factor(struct kafka_summary *summary, const struct kafka_leaf *leaf,
                                         size_t captured _U_, unsigned depth)
{
    append_requested_count(summary, leaf->integer, " replica", " replicas", depth);
}

void kafka_summary_on_status(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                             unsigned depth _U_)
{
    const char *name = kafka_value_name(leaf->field->meaning, leaf->integer);

    if (name != NULL) {
        kafka_summary_add(summary, name);
    }
}

void kafka_summary_on_config_value(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                   unsigned depth _U_)
{
    if (summary->is_request) {
        (void)kafka_summary_append_leaf(summary, "=", "", leaf, captured);
    }
}

void kafka_summary_on_position(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                               unsigned depth)
{
    char bytes[KAFKA_DIGITS_SIZE + sizeof "at "];
    struct kafka_text text;

    if (summary->show_details && leaf->integer >= 0) {
        kafka_text_init(&text, bytes, sizeof bytes);
        kafka_text_string(&text, "at ");
        kafka_text_number(&text, leaf->integer);
        if (!kafka_summary_append_detail(summary, depth, bytes) && kafka_summary_ends_with_subject(summary, depth)) {
            /* The offset did not fit. Drop the partition too, or it would appear to have no offset. */
            kafka_text_drop(&summary->line);
        }
    }
}

void kafka_summary_on_offset(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                             unsigned depth _U_)
{
    summary->offsets[0] = summary->offsets[1];
    summary->offsets[1] = leaf->integer;
    if (leaf->integer >= 0 && strcmp(leaf->field->name, "CurrentTxnStartOffset") == 0) {
        char text[LABEL_SIZE + 2 * KAFKA_DIGITS_SIZE];
        (void)snprintf(text, sizeof text, "open transaction of producer ID %" PRId64 " at %" PRId64,
                       summary->producer_id, leaf->integer);
        kafka_summary_add_to_partition(summary, text);
    }
}

/*
 * Appends each run of offsets that a share consumer does not simply accept. A range has one type byte per offset, or a
 * single one for all of them (KIP-932).
 */
void kafka_summary_on_acknowledgment(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                     unsigned depth)
{
    static const char *const verbs[] = {NULL, NULL, "releases ", "rejects ", "renews "};
    const uint8_t *type = summary->data + leaf->offset;
    size_t available = MIN((size_t)(summary->array_count - leaf->index), captured - leaf->offset);
    size_t run = 1;
    char bytes[LABEL_SIZE + KAFKA_DIGITS_SIZE];
    struct kafka_text text;

    if (*type >= array_length(verbs) || verbs[*type] == NULL || (leaf->index > 0 && type[-1] == *type)) {
        return;
    }
    while (run < available && type[run] == *type) {
        run++;
    }
    int64_t first = kafka_add64(summary->offsets[0], leaf->index);
    int64_t last = summary->array_count == 1 ? summary->offsets[1] : kafka_add64(first, (int64_t)run - 1);
    kafka_text_init(&text, bytes, sizeof bytes);
    kafka_text_labeled(&text, verbs[*type], first);
    if (last != first) {
        kafka_text_labeled(&text, "\xe2\x80\x93", last);
    }
    if (!kafka_summary_append_detail(summary, depth - 1, bytes) && !summary->line.is_truncated) {
        kafka_text_begin(&summary->line);
        kafka_text_drop(&summary->line);
    }
}

void kafka_summary_on_list_offsets_timestamp(struct kafka_summary *summary, const struct kafka_leaf *leaf,
                                             size_t captured _U_, unsigned depth)
{
    const char *name = kafka_value_name(leaf->field->meaning, leaf->integer);

    if (summary->show_details && name != NULL) {
        (void)kafka_summary_append_detail(summary, depth, name);
    }
}

/* Appends ", broker N" or ", follower N" to the Info summary. A negative ID names no broker. */
void kafka_summary_on_broker(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                             unsigned depth)
{
    if (leaf->integer < 0) {
        return;
    }
    /* Messages contain many broker IDs. Show only the subject of the message or of the current element. */
    bool is_message_subject = depth == 0 && leaf->field->meaning == KAFKA_MEANING_SUBJECT_BROKER;
    bool is_element_subject = depth == 1 && summary->list_elements && leaf->index < 0;
    if (is_message_subject || is_element_subject) {
        kafka_summary_close_partitions(summary);
        kafka_text_labeled(&summary->line, ", broker ", leaf->integer);
        summary->broker_end = summary->line.used;
        kafka_summary_end_subject(summary, depth);
    } else if (depth <= 1 && strcmp(leaf->field->name, "ReplicaId") == 0) {
        kafka_summary_close_partitions(summary);
        kafka_text_labeled(&summary->line, ", follower ", leaf->integer);
    }
}

void kafka_summary_on_software_version(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                       unsigned depth _U_)
{
    (void)kafka_summary_append_leaf(summary, " ", "", leaf, captured);
}

void kafka_summary_on_generation(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                 unsigned depth)
{
    if (depth == 0 && leaf->integer >= 0) {
        /* An offset commit does not indicate which group protocol the member uses. */
        bool may_be_epoch = strcmp(leaf->field->name, "GenerationIdOrMemberEpoch") == 0;
        kafka_text_labeled(&summary->line, may_be_epoch ? ", generation/epoch " : ", generation ", leaf->integer);
    }
}

/* Newer group protocols (KIP-848) signal joining and leaving through the member epoch, not separate APIs. */
void kafka_summary_on_member_epoch(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                   unsigned depth)
{
    if (depth == 0 && summary->is_request && leaf->integer <= 0) {
        kafka_summary_add(summary, leaf->integer == 0 ? "joins" : "leaves");
    }
}

void kafka_summary_on_producer_id(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                  unsigned depth)
{
    summary->producer_id = leaf->integer;
    if (depth == 0 && leaf->integer >= 0) {
        kafka_text_labeled(&summary->line, ", producer ID ", leaf->integer);
    }
}

void kafka_summary_on_producer_epoch(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                     unsigned depth)
{
    if (depth == 0 && !summary->is_request && leaf->integer >= 0) {
        kafka_text_labeled(&summary->line, ", epoch ", leaf->integer);
    }
}

void kafka_summary_on_transaction_result(struct kafka_summary *summary, const struct kafka_leaf *leaf,
                                         size_t captured _U_, unsigned depth _U_)
{
    kafka_text_begin(&summary->line);
    kafka_text_string(&summary->line, ", ");
    kafka_text_string(&summary->line, kafka_value_name(KAFKA_MEANING_TRANSACTION_RESULT, leaf->integer != 0));
}

void kafka_summary_on_throttle_time(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                                    unsigned depth _U_)
{
    if (leaf->integer > 0) {
        kafka_summary_close_partitions(summary);
        kafka_text_labeled(&summary->line, ", throttled ", leaf->integer);
        kafka_text_string(&summary->line, " ms");
    }
}

void kafka_summary_on_host(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                           unsigned depth)
{
    if (summary->broker_end == summary->line.used && summary->subject_depth == depth) {
        (void)kafka_summary_append_leaf(summary, " at ", "", leaf, captured);
    } else if (depth == 0 || summary->has_coordinator_key) {
        (void)kafka_summary_add_text(summary, "", leaf, captured);
    }
}

/* Appends ":port" to the Info summary where it shows addresses: at the top level, for a coordinator or in a list. */
void kafka_summary_on_port(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured _U_,
                           unsigned depth)
{
    bool is_in_listed_element = depth == 1 && summary->list_elements;
    bool is_address_shown = depth == 0 || summary->has_coordinator_key || is_in_listed_element;

    if (is_address_shown && leaf->integer > 0) {
        kafka_text_labeled(&summary->line, ":", leaf->integer);
    }
}
