/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/mistakes/problem.h"

#include <inttypes.h>

#include "wire/plausible.h"
#include "wire/secret.h"

static const char *plural(int64_t count)
{
    return count == 1 ? "" : "s";
}

static void append_field(struct kafka_clause *clause, const struct kafka_problem *problem)
{
    const char *unnamed = problem->kind == KAFKA_PROBLEM_COUNT ? "a tag section" : "a tagged field";

    kafka_clause_append(clause, "%s", problem->field != NULL ? problem->field->name : unnamed);
    if (problem->index >= 0) {
        kafka_clause_append(clause, "[%d]", problem->index);
    }
}

static void append_remaining(struct kafka_clause *clause, size_t remaining)
{
    if (remaining == 0) {
        kafka_clause_append(clause, "no bytes remain");
    } else if (remaining == 1) {
        kafka_clause_append(clause, "1 byte remains");
    } else {
        kafka_clause_append(clause, "%" PRIu64 " bytes remain", (uint64_t)remaining);
    }
}

/* Appends a length or count, which may really be the first bytes of a secret. */
static void append_declared(struct kafka_clause *clause, const struct kafka_problem *problem, bool may_be_secret)
{
    if (may_be_secret && !kafka_is_harmless_number(problem->declared)) {
        kafka_clause_append(clause, "(masked): ");
    } else {
        kafka_clause_append(clause, "%" PRId64 ": ", problem->declared);
    }
}

static void append_bad_length(struct kafka_clause *clause, const struct kafka_problem *problem, bool may_be_secret)
{
    bool is_in_bounds = problem->declared > 0 && (uint64_t)problem->declared <= problem->remaining;

    append_field(clause, problem);
    kafka_clause_append(clause, " has invalid length ");
    append_declared(clause, problem, may_be_secret);
    if (is_in_bounds) {
        kafka_clause_append(clause, "Kafka limits strings to 32,767 bytes");
    } else {
        append_remaining(clause, problem->remaining);
    }
}

struct kafka_clause kafka_describe_problem(const struct kafka_problem *problem, int16_t version, bool may_be_secret)
{
    struct kafka_clause clause = {""};
    int64_t length = (int64_t)problem->length;

    switch (problem->kind) {
    case KAFKA_PROBLEM_TRUNCATED:
        append_field(&clause, problem);
        break;
    case KAFKA_PROBLEM_SHORT:
        kafka_clause_append(&clause, "Message too short: ");
        append_field(&clause, problem);
        kafka_clause_append(&clause, " needs %" PRId64 " byte%s, ", problem->declared, plural(problem->declared));
        append_remaining(&clause, problem->remaining);
        break;
    case KAFKA_PROBLEM_VARINT:
        kafka_clause_append(&clause, "Varint of ");
        append_field(&clause, problem);
        kafka_clause_append(&clause, " is too long or too large");
        break;
    case KAFKA_PROBLEM_LENGTH:
        append_bad_length(&clause, problem, may_be_secret);
        break;
    case KAFKA_PROBLEM_COUNT:
        append_field(&clause, problem);
        kafka_clause_append(&clause, " has invalid element count ");
        append_declared(&clause, problem, may_be_secret);
        append_remaining(&clause, problem->remaining);
        break;
    case KAFKA_PROBLEM_NULL:
        append_field(&clause, problem);
        kafka_clause_append(&clause, " is null, which version %d does not allow", version);
        break;
    case KAFKA_PROBLEM_PRESENCE:
        kafka_clause_append(&clause, "Presence byte of ");
        append_field(&clause, problem);
        kafka_clause_append(&clause, " is %" PRId64 ", expected -1 or 1", problem->declared);
        break;
    case KAFKA_PROBLEM_BOOLEAN:
        kafka_clause_append(&clause, "Boolean ");
        append_field(&clause, problem);
        kafka_clause_append(&clause, " is %" PRId64 ", expected 0 or 1", problem->declared);
        break;
    case KAFKA_PROBLEM_TAG_ORDER:
        kafka_clause_append(&clause, "Tag %" PRId64 " is not in ascending order", problem->declared);
        break;
    case KAFKA_PROBLEM_TAG_EXCESS:
        kafka_clause_append(&clause, "%" PRId64 " trailing byte%s in tagged field ", length, plural(length));
        append_field(&clause, problem);
        kafka_clause_append(&clause, " (size %" PRId64 ")", problem->declared);
        break;
    case KAFKA_PROBLEM_TRAILING_BYTES:
        kafka_clause_append(&clause, "%" PRId64 " trailing byte%s after the last field", length, plural(length));
        break;
    }
    return clause;
}

struct kafka_clause kafka_describe_misplaced_tag(const struct kafka_tag *tag, int16_t version)
{
    const struct kafka_versions *tagged = &tag->misplaced->tagged;
    struct kafka_clause clause = {""};

    kafka_clause_append(&clause, "Tag %" PRIu32 " is not valid in version %d: %s ", tag->tag, version,
                        tag->misplaced->name);
    if (version < tagged->first) {
        kafka_clause_append(&clause, "exists from version %d", tagged->first);
    } else {
        kafka_clause_append(&clause, "exists up to version %d", tagged->last);
    }
    return clause;
}

struct search {
    const struct kafka_cursor *cursor;
    bool has_problem;
    bool has_only_nulls;
    unsigned count;
    struct kafka_problem problem; /* the first that is a defect */
    struct kafka_tag tag;         /* the first that is misplaced */
    struct kafka_leaf unusual;    /* the first unusual integer before `problem` */
};

static bool is_defect(enum kafka_problem_kind kind)
{
    switch (kind) {
    case KAFKA_PROBLEM_TRUNCATED:
    case KAFKA_PROBLEM_PRESENCE:
    case KAFKA_PROBLEM_BOOLEAN:
    case KAFKA_PROBLEM_TAG_ORDER:
        return false;
    default:
        return true;
    }
}

static void on_problem(void *context, const struct kafka_problem *problem)
{
    struct search *search = context;

    search->count++;
    if (problem->kind != KAFKA_PROBLEM_NULL) {
        search->has_only_nulls = false;
    }
    if (is_defect(problem->kind) && !search->has_problem) {
        search->has_problem = true;
        search->problem = *problem;
    }
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct search *search = context;
    bool is_searching = !search->has_problem && search->unusual.field == NULL;

    /* The direction matters only for strings. */
    if (is_searching && kafka_is_integer(leaf->field->type) && !kafka_is_usual_value(search->cursor, leaf, true)) {
        search->unusual = *leaf;
    }
}

static void on_tag_begin(void *context, const struct kafka_tag *tag)
{
    struct search *search = context;

    if (tag->misplaced != NULL && search->tag.misplaced == NULL) {
        search->tag = *tag;
    }
}

struct kafka_defect kafka_find_defect(const struct kafka_body *body)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;
    struct search search = {.cursor = &body->cursor, .has_only_nulls = true};

    visitor.leaf = on_leaf;
    visitor.problem = on_problem;
    visitor.tag_begin = on_tag_begin;
    (void)kafka_walk(&cursor, body->message, body->version, &visitor, &search);
    struct kafka_defect defect = {.problem_count = search.count, .problem = search.problem};
    bool has_only_trailing_bytes = search.has_problem && search.problem.kind == KAFKA_PROBLEM_TRAILING_BYTES;
    if (search.tag.misplaced != NULL && (!search.has_problem || has_only_trailing_bytes)) {
        defect.kind = KAFKA_DEFECT_VALUE;
        defect.description = kafka_describe_misplaced_tag(&search.tag, body->version);
        return defect;
    }
    if (!search.has_problem) {
        return defect;
    }
    bool may_be_secret = kafka_has_credentials(body->message->body);
    defect.description = kafka_describe_problem(&search.problem, body->version, may_be_secret);
    if (has_only_trailing_bytes) {
        defect.kind = KAFKA_DEFECT_TRAILING_BYTES;
    } else {
        defect.kind = search.has_only_nulls ? KAFKA_DEFECT_VALUE : KAFKA_DEFECT_LAYOUT;
    }
    if (defect.kind != KAFKA_DEFECT_VALUE && search.unusual.field != NULL && !may_be_secret) {
        kafka_clause_append(&defect.description, "; before that, %s has the implausible value %" PRId64,
                            search.unusual.field->name, search.unusual.integer);
    }
    return defect;
}
