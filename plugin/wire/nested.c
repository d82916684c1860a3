/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/nested.h"

#include <string.h>

#include "wire/header.h"
#include "wire/walk.h"

/* How a nested message encodes its version. */
enum version_location {
    VERSION_BEFORE, /* an int16 before the message */
    VERSION_INSIDE, /* an int32, the message's first field */
    VERSION_ABSENT, /* not encoded: determined by trial parsing */
};

/* Candidates of the same kind are tried in table order. */
static const struct candidate {
    enum kafka_nested_kind kind;
    enum version_location location;
    const char *type; /* protocol type; NULL matches any */
    const char *name; /* protocol name; NULL matches any */
    const char *message;
    const char *title;
} candidates[] = {
    {KAFKA_NESTED_METADATA, VERSION_BEFORE, "consumer", NULL, "ConsumerProtocolSubscription", "Consumer Subscription"},
    {KAFKA_NESTED_ASSIGNMENT, VERSION_BEFORE, "consumer", NULL, "ConsumerProtocolAssignment", "Consumer Assignment"},
    {KAFKA_NESTED_METADATA, VERSION_BEFORE, "connect", NULL, "ConnectMetadata", "Connect Worker"},
    {KAFKA_NESTED_ASSIGNMENT, VERSION_BEFORE, "connect", NULL, "ConnectAssignment", "Connect Assignment"},
    {KAFKA_NESTED_METADATA_USER_DATA, VERSION_INSIDE, "consumer", "stream", "SubscriptionInfo", "Streams Subscription"},
    {KAFKA_NESTED_ASSIGNMENT_USER_DATA, VERSION_INSIDE, "consumer", "stream", "AssignmentInfo", "Streams Assignment"},
    {KAFKA_NESTED_METADATA_USER_DATA, VERSION_ABSENT, "consumer", "sticky", "StickyAssignorUserData",
     "Sticky Assignor"},
    /* Some clients use the sticky assignor's format for the cooperative sticky assignor too. */
    {KAFKA_NESTED_METADATA_USER_DATA, VERSION_ABSENT, "consumer", "cooperative-sticky",
     "CooperativeStickyAssignorUserData", "Cooperative Sticky Assignor"},
    {KAFKA_NESTED_METADATA_USER_DATA, VERSION_ABSENT, "consumer", "cooperative-sticky", "StickyAssignorUserData",
     "Sticky Assignor"},
    {KAFKA_NESTED_PRINCIPAL, VERSION_BEFORE, NULL, NULL, "DefaultPrincipalData", "Principal"},
};

const struct kafka_message *kafka_data_message_find(const char *name)
{
    for (size_t i = 0; i < kafka_data_message_count; i++) {
        if (strcmp(kafka_data_messages[i].name, name) == 0) {
            return &kafka_data_messages[i];
        }
    }
    return NULL;
}

static bool name_matches(const char *expected, const char *text, size_t length)
{
    return expected == NULL || (text != NULL && strlen(expected) == length && memcmp(expected, text, length) == 0);
}

static bool candidate_applies(const struct candidate *candidate, enum kafka_nested_kind kind,
                              const struct kafka_group_protocol *group)
{
    if (candidate->kind != kind) {
        return false;
    }
    if (group == NULL) {
        return candidate->type == NULL && candidate->name == NULL;
    }
    return name_matches(candidate->type, group->type, group->type_length) &&
           name_matches(candidate->name, group->name, group->name_length);
}

struct check {
    const struct kafka_struct *body;
    bool is_malformed;
    const struct kafka_field *missing;
};

static bool is_member(const struct kafka_struct *structure, const struct kafka_field *field)
{
    for (size_t i = 0; i < structure->count; i++) {
        if (field == &structure->fields[i]) {
            return true;
        }
    }
    return false;
}

/* Trailing bytes are not an error: they may be fields of a newer version. */
static void on_problem(void *context, const struct kafka_problem *problem)
{
    struct check *check = context;
    bool ends_before_field = problem->kind == KAFKA_PROBLEM_SHORT && problem->remaining == 0 && problem->index < 0;

    if (ends_before_field && !check->is_malformed && is_member(check->body, problem->field)) {
        check->missing = problem->field;
    }
    if (problem->kind != KAFKA_PROBLEM_TRAILING_BYTES && problem->kind != KAFKA_PROBLEM_TRUNCATED) {
        check->is_malformed = true;
    }
}

/* Walks the message from nested->start and sets nested->end and nested->missing. */
static enum kafka_nested_result try_message(const struct kafka_cursor *bytes, struct kafka_nested *nested)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = *bytes;
    struct check check = {.body = nested->message->body};

    visitor.problem = on_problem;
    cursor.offset = nested->start;
    enum kafka_walk_result result = kafka_walk(&cursor, nested->message, nested->version, &visitor, &check);
    nested->end = cursor.offset;
    nested->missing = nested->has_version && nested->version == nested->declared_version ? check.missing : NULL;
    if (check.is_malformed) {
        return KAFKA_NESTED_MALFORMED;
    }
    if (result == KAFKA_WALK_TRUNCATED) {
        nested->end = bytes->limit;
        return KAFKA_NESTED_TRUNCATED;
    }
    return KAFKA_NESTED_FITS;
}

/* Finds the newest version, up to `last`, that consumes all bytes. */
static enum kafka_nested_result try_versions(const struct kafka_cursor *bytes, int16_t last,
                                             struct kafka_nested *nested)
{
    for (int16_t version = last; version >= nested->message->versions.first; version--) {
        nested->version = version;
        enum kafka_nested_result result = try_message(bytes, nested);
        if (result == KAFKA_NESTED_TRUNCATED || (result == KAFKA_NESTED_FITS && nested->end == bytes->limit)) {
            return result;
        }
    }
    return KAFKA_NESTED_MALFORMED;
}

/* As in Kafka, a version newer than the schema is decoded as the newest known one. */
static enum kafka_nested_result try_declared_version(const struct kafka_cursor *bytes, enum version_location location,
                                                     struct kafka_nested *nested)
{
    struct kafka_cursor cursor = *bytes;
    int16_t version = 0;
    enum kafka_status status;

    if (location == VERSION_BEFORE) {
        status = kafka_read_int16(&cursor, &version);
        nested->declared_version = version;
        nested->start = cursor.offset;
    } else {
        nested->start = bytes->offset;
        status = kafka_read_int32(&cursor, &nested->declared_version);
    }
    if (status != KAFKA_OK) {
        nested->version = nested->message->versions.first; /* some messages have no version 0 */
        return status == KAFKA_TRUNCATED ? KAFKA_NESTED_TRUNCATED : KAFKA_NESTED_MALFORMED;
    }
    nested->has_version = true;
    if (nested->declared_version < nested->message->versions.first) {
        return KAFKA_NESTED_MALFORMED;
    }
    nested->version = kafka_clamp_version(
        nested->message, (int16_t)(nested->declared_version < INT16_MAX ? nested->declared_version : INT16_MAX));
    enum kafka_nested_result result = try_message(bytes, nested);
    if (result == KAFKA_NESTED_MALFORMED && location == VERSION_BEFORE && nested->version == nested->declared_version) {
        /* Some clients declare a newer version than they encode. */
        struct kafka_nested older = *nested;
        if (try_versions(bytes, (int16_t)(nested->version - 1), &older) == KAFKA_NESTED_FITS) {
            *nested = older;
            return KAFKA_NESTED_FITS;
        }
    }
    return result;
}

enum kafka_nested_result kafka_nested_find(const struct kafka_cursor *bytes, enum kafka_nested_kind kind,
                                           const struct kafka_group_protocol *group, struct kafka_nested *nested)
{
    enum kafka_nested_result result = KAFKA_NESTED_UNKNOWN;

    *nested = (struct kafka_nested){.end = bytes->limit};
    for (size_t i = 0; i < sizeof candidates / sizeof candidates[0]; i++) {
        if (!candidate_applies(&candidates[i], kind, group)) {
            continue;
        }
        struct kafka_nested attempt = {
            .message = kafka_data_message_find(candidates[i].message),
            .title = candidates[i].title,
            .start = bytes->offset,
            .end = bytes->limit,
        };
        if (attempt.message == NULL) {
            continue;
        }
        enum kafka_nested_result found = candidates[i].location == VERSION_ABSENT
                                             ? try_versions(bytes, attempt.message->versions.last, &attempt)
                                             : try_declared_version(bytes, candidates[i].location, &attempt);
        if (result == KAFKA_NESTED_UNKNOWN || found != KAFKA_NESTED_MALFORMED) {
            result = found;
            *nested = attempt;
        }
        if (found != KAFKA_NESTED_MALFORMED) {
            break;
        }
    }
    return result;
}
