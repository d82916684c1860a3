/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Visitor that checks the invariants of plugin/wire/walk.h, which hold for any input: begin and end events are
 * balanced, offsets never decrease or leave the message, and no byte is skipped unless a problem was reported. Define
 * the assertion macro INVARIANT(condition) before including this file.
 */
#ifndef KAFKA_TESTS_UNIT_WALK_INVARIANTS_H
#define KAFKA_TESTS_UNIT_WALK_INVARIANTS_H

#include "wire/walk.h"

#define CHECKER_MAX_DEPTH 160

enum checker_node { CHECKER_ARRAY, CHECKER_STRUCT, CHECKER_TAGS, CHECKER_TAG };

struct checker {
    const struct kafka_cursor *cursor; /* the walker's cursor */
    size_t start;
    size_t limit;
    size_t captured_end; /* end offset of the captured part of the message */
    bool flexible;
    size_t position; /* end offset of the bytes reported so far */
    size_t events;
    size_t problems;
    bool is_truncated;
    bool is_malformed;
    bool ended; /* undecoded or trailing bytes were reported outside a tagged field */
    unsigned depth;
    enum checker_node nodes[CHECKER_MAX_DEPTH];
    size_t begin[CHECKER_MAX_DEPTH];
    unsigned sum; /* sum of all reported value bytes, which forces each to be read */
};

static inline void checker_start(struct checker *checker, const struct kafka_cursor *cursor, bool flexible)
{
    *checker = (struct checker){
        .cursor = cursor,
        .start = cursor->offset,
        .limit = cursor->limit,
        .captured_end = cursor->limit < cursor->captured ? cursor->limit : cursor->captured,
        .flexible = flexible,
        .position = cursor->offset,
    };
}

static inline void checker_count_event(struct checker *checker)
{
    checker->events++;
    INVARIANT(!checker->ended);
    INVARIANT(checker->cursor->limit <= checker->limit);
    INVARIANT(checker->cursor->offset <= checker->captured_end);
}

/* Checks that an item starts at the current position. A gap is allowed only after a problem. */
static inline void checker_expect_offset(struct checker *checker, size_t offset)
{
    checker_count_event(checker);
    INVARIANT(!checker->is_truncated);
    INVARIANT(checker->problems > 0 ? offset >= checker->position : offset == checker->position);
}

static inline void checker_advance(struct checker *checker, size_t end)
{
    INVARIANT(end >= checker->position && end <= checker->limit);
    checker->position = end < checker->captured_end ? end : checker->captured_end;
}

static inline void checker_push(struct checker *checker, enum checker_node node, size_t offset)
{
    INVARIANT(checker->depth < CHECKER_MAX_DEPTH);
    checker->nodes[checker->depth] = node;
    checker->begin[checker->depth] = offset;
    checker->depth++;
}

static inline void checker_pop(struct checker *checker, enum checker_node node, size_t end)
{
    checker_count_event(checker);
    INVARIANT(checker->depth > 0);
    checker->depth--;
    INVARIANT(checker->nodes[checker->depth] == node);
    INVARIANT(end >= checker->begin[checker->depth]);
    checker_advance(checker, end);
}

static inline void checker_on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct checker *checker = context;
    size_t end = leaf->offset + leaf->length;

    checker_expect_offset(checker, leaf->offset);
    INVARIANT(leaf->length > 0 && end <= checker->limit);
    INVARIANT((leaf->index >= 0) == leaf->field->is_array);
    switch (leaf->field->type) {
    case KAFKA_TYPE_STRING:
    case KAFKA_TYPE_BYTES:
    case KAFKA_TYPE_RECORDS:
        INVARIANT(leaf->value.offset > leaf->offset && leaf->value.offset <= checker->captured_end);
        INVARIANT(leaf->value.offset + leaf->value.length == end);
        INVARIANT(!leaf->value.is_null || leaf->value.length == 0);
        break;
    case KAFKA_TYPE_STRUCT:
        INVARIANT(false);
        break;
    default:
        INVARIANT(end <= checker->captured_end);
        break;
    }
    for (size_t i = leaf->offset; i < end && i < checker->captured_end; i++) {
        checker->sum += checker->cursor->data[i];
    }
    checker_advance(checker, end);
}

static inline void checker_on_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix,
                                          int32_t count)
{
    struct checker *checker = context;

    checker_expect_offset(checker, offset);
    INVARIANT(field->is_array && prefix > 0 && offset + prefix <= checker->captured_end);
    INVARIANT(count >= -1 && (count <= 0 || (size_t)count <= checker->limit - offset - prefix));
    checker_advance(checker, offset + prefix);
    checker_push(checker, CHECKER_ARRAY, offset);
}

static inline void checker_on_array_end(void *context, size_t end)
{
    checker_pop(context, CHECKER_ARRAY, end);
}

static inline void checker_on_struct_begin(void *context, const struct kafka_field *field, int32_t index, size_t offset,
                                           bool is_null)
{
    struct checker *checker = context;

    checker_expect_offset(checker, offset);
    INVARIANT(field->type == KAFKA_TYPE_STRUCT && (index >= 0) == field->is_array);
    /* The presence byte is part of the structure. */
    if (checker->cursor->offset > offset) {
        INVARIANT(!field->is_array && checker->cursor->offset == offset + 1);
        checker_advance(checker, offset + 1);
    }
    INVARIANT(!is_null || checker->position == offset + 1);
    checker_push(checker, CHECKER_STRUCT, offset);
}

static inline void checker_on_struct_end(void *context, size_t end)
{
    struct checker *checker = context;

    /* A structure may end with an empty tag section, which has no event and may be an overlong varint. */
    INVARIANT(checker->problems > 0 || end == checker->position || (checker->flexible && end > checker->position));
    checker_pop(checker, CHECKER_STRUCT, end);
}

static inline void checker_on_tags_begin(void *context, size_t offset, size_t prefix, uint32_t count)
{
    struct checker *checker = context;

    checker_expect_offset(checker, offset);
    INVARIANT(checker->flexible && count > 0 && prefix > 0 && offset + prefix <= checker->captured_end);
    INVARIANT(count <= (checker->limit - offset - prefix) / 2);
    checker_advance(checker, offset + prefix);
    checker_push(checker, CHECKER_TAGS, offset);
}

static inline void checker_on_tag_begin(void *context, const struct kafka_tag *tag)
{
    struct checker *checker = context;

    checker_expect_offset(checker, tag->offset);
    INVARIANT(tag->tag_length > 0 && tag->size_length > 0);
    INVARIANT(tag->data.offset == tag->offset + tag->tag_length + tag->size_length);
    INVARIANT(tag->data.offset <= checker->captured_end && tag->data.offset + tag->data.length <= checker->limit);
    INVARIANT(tag->field == NULL || (tag->field->tag >= 0 && (uint32_t)tag->field->tag == tag->tag));
    for (size_t i = tag->data.offset; i < tag->data.offset + tag->data.length && i < checker->captured_end; i++) {
        checker->sum += checker->cursor->data[i];
    }
    checker_advance(checker, tag->data.offset);
    checker_push(checker, CHECKER_TAG, tag->offset);
}

static inline void checker_on_tag_end(void *context, size_t end)
{
    checker_pop(context, CHECKER_TAG, end);
}

static inline void checker_on_tags_end(void *context, size_t end)
{
    struct checker *checker = context;

    INVARIANT(checker->problems > 0 || end == checker->position);
    checker_pop(checker, CHECKER_TAGS, end);
}

static inline void checker_on_problem(void *context, const struct kafka_problem *problem)
{
    struct checker *checker = context;

    checker_count_event(checker);
    INVARIANT(!checker->is_truncated);
    INVARIANT(problem->offset >= checker->start && problem->offset <= checker->captured_end);
    INVARIANT(problem->offset + problem->length <= checker->limit);
    INVARIANT(problem->remaining <= checker->limit);
    checker->problems++;
    switch (problem->kind) {
    case KAFKA_PROBLEM_TRUNCATED:
        INVARIANT(checker->captured_end < checker->limit && problem->offset + problem->length == checker->captured_end);
        checker->is_truncated = true;
        return;
    case KAFKA_PROBLEM_LENGTH:
    case KAFKA_PROBLEM_COUNT:
    case KAFKA_PROBLEM_NULL:
    case KAFKA_PROBLEM_PRESENCE:
    case KAFKA_PROBLEM_BOOLEAN:
    case KAFKA_PROBLEM_TAG_ORDER:
    case KAFKA_PROBLEM_VARINT:
        INVARIANT(problem->length > 0 && problem->offset + problem->length <= checker->captured_end);
        break;
    case KAFKA_PROBLEM_SHORT:
        INVARIANT(problem->declared > (int64_t)problem->remaining);
        break;
    case KAFKA_PROBLEM_TAG_EXCESS:
        INVARIANT(problem->length > 0);
        break;
    case KAFKA_PROBLEM_TRAILING_BYTES:
        INVARIANT(checker->depth == 0 && problem->length > 0 && problem->offset + problem->length == checker->limit);
        checker->ended = true;
        break;
    }
    checker->is_malformed = true;
}

static inline void checker_on_undecoded(void *context, size_t offset, size_t length)
{
    struct checker *checker = context;

    checker_count_event(checker);
    INVARIANT(!checker->is_truncated && checker->is_malformed && length > 0);
    INVARIANT(offset >= checker->position && offset + length <= checker->captured_end);
    checker_advance(checker, offset + length);
    checker->ended = checker->depth == 0;
}

static const struct kafka_visitor checker_visitor = {
    .leaf = checker_on_leaf,
    .array_begin = checker_on_array_begin,
    .array_end = checker_on_array_end,
    .struct_begin = checker_on_struct_begin,
    .struct_end = checker_on_struct_end,
    .tags_begin = checker_on_tags_begin,
    .tag_begin = checker_on_tag_begin,
    .tag_end = checker_on_tag_end,
    .tags_end = checker_on_tags_end,
    .problem = checker_on_problem,
    .undecoded = checker_on_undecoded,
};

/* Checks the postconditions once the walk has returned `result`. */
static inline void checker_finish(const struct checker *checker, enum kafka_walk_result result)
{
    const struct kafka_cursor *cursor = checker->cursor;

    INVARIANT(checker->depth == 0);
    INVARIANT(cursor->limit == checker->limit && cursor->offset >= checker->start &&
              cursor->offset <= checker->captured_end);
    switch (result) {
    case KAFKA_WALK_COMPLETE:
        INVARIANT(checker->problems == 0 && cursor->offset == checker->limit);
        INVARIANT(checker->flexible ? checker->position <= cursor->offset : checker->position == cursor->offset);
        break;
    case KAFKA_WALK_TRUNCATED:
        INVARIANT(checker->problems == 1 && checker->is_truncated && !checker->is_malformed);
        break;
    case KAFKA_WALK_MALFORMED:
        INVARIANT(checker->is_malformed);
        break;
    }
    /* The number of events is linear in the message size, regardless of the declared counts. */
    INVARIANT(checker->events <= 256 + 32 * (checker->limit - checker->start));
}

#endif
