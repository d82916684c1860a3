/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/mistakes/nested.h"

#include <string.h>

struct kafka_clause kafka_describe_early_end(const struct kafka_nested *nested)
{
    struct kafka_clause clause = {""};

    kafka_clause_append(&clause, "%s v%d ends before its field %s", nested->title, nested->version,
                        nested->missing->name);
    return clause;
}

struct search {
    const struct kafka_cursor *bytes;
    struct kafka_group_protocol protocol;
    struct kafka_clause mistake;
};

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct search *search = context;
    bool is_subscription = leaf->field->path == KAFKA_PATH_JoinGroupRequest_Protocols_Metadata;
    bool is_assignment = leaf->field->path == KAFKA_PATH_SyncGroupRequest_Assignments_Assignment;

    if ((!is_subscription && !is_assignment) || !kafka_clause_is_empty(&search->mistake)) {
        return;
    }
    const struct kafka_cursor bytes = kafka_enter_span(search->bytes, &leaf->value);
    struct kafka_nested nested;
    enum kafka_nested_result result = kafka_nested_find(
        &bytes, is_subscription ? KAFKA_NESTED_METADATA : KAFKA_NESTED_ASSIGNMENT, &search->protocol, &nested);
    if (result == KAFKA_NESTED_MALFORMED && nested.missing != NULL) {
        search->mistake = kafka_describe_early_end(&nested);
    }
}

struct kafka_clause kafka_name_nested_mistake(const struct kafka_body *request, const char *protocol_type)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = request->cursor;
    struct search search = {.bytes = &request->cursor};

    /* Other protocols belong to their applications, and this plugin's schemas for them may be incomplete. */
    if (g_strcmp0(protocol_type, "consumer") != 0) {
        return search.mistake;
    }
    search.protocol = (struct kafka_group_protocol){.type = protocol_type, .type_length = strlen(protocol_type)};
    visitor.leaf = on_leaf;
    (void)kafka_walk(&cursor, request->message, request->version, &visitor, &search);
    return search.mistake;
}
