/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Visitor that checks the walk invariants and formats each event as one line of text:
 *
 *     Name@offset+length = 7             leaf; "= null" or "= begin..end" for a span; Name[2] for an element
 *     Name@offset+prefix x2 [            array of two elements; "null [" if null
 *     ]@end
 *     Name@offset {                      structure; "null {" if null
 *     }@end
 *     tags@offset+prefix x1 (            tag section
 *     )@end
 *     tag 3 Name@offset+tag+size: begin..end <      tagged field; the name is "?" if unknown
 *     >@end
 *     !SHORT Name@offset+length wanted 4 remaining 3
 *     undecoded@offset+length
 */
#ifndef KAFKA_TESTS_UNIT_WALK_TRACE_H
#define KAFKA_TESTS_UNIT_WALK_TRACE_H

#include "builder.h"

#include <inttypes.h>
#include <stdio.h>

#define INVARIANT(condition) assert_true(condition)
#include "walk_invariants.h"

struct walk_trace {
    struct checker checker;
    size_t size;
    char text[1 << 17];
};

static inline void trace_line(struct walk_trace *trace, const char *format, ...) __attribute__((format(printf, 2, 3)));

static inline void trace_line(struct walk_trace *trace, const char *format, ...)
{
    va_list arguments;
    size_t available = sizeof trace->text - trace->size;

    va_start(arguments, format);
    int written = vsnprintf(trace->text + trace->size, available, format, arguments);
    va_end(arguments);
    assert_true(written > 0 && (size_t)written + 2 <= available);
    trace->size += (size_t)written;
    trace->text[trace->size++] = '\n';
    trace->text[trace->size] = '\0';
}

/* Returns "Name" or "Name[2]" in one of four rotating static buffers. */
static inline const char *format_name(const struct kafka_field *field, int32_t index)
{
    static char names[4][80];
    static unsigned next;
    char *name = names[next++ % 4];
    const char *plain = field != NULL ? field->name : "?";

    if (index >= 0) {
        (void)snprintf(name, sizeof names[0], "%s[%" PRId32 "]", plain, index);
    } else {
        (void)snprintf(name, sizeof names[0], "%s", plain);
    }
    return name;
}

static inline void trace_on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct walk_trace *trace = context;
    const char *name = format_name(leaf->field, leaf->index);

    checker_on_leaf(&trace->checker, leaf);
    switch (leaf->field->type) {
    case KAFKA_TYPE_STRING:
    case KAFKA_TYPE_BYTES:
    case KAFKA_TYPE_RECORDS:
    case KAFKA_TYPE_UUID:
        if (leaf->value.is_null) {
            trace_line(trace, "%s@%zu+%zu = null", name, leaf->offset, leaf->length);
        } else {
            trace_line(trace, "%s@%zu+%zu = %zu..%zu", name, leaf->offset, leaf->length, leaf->value.offset,
                       leaf->value.offset + leaf->value.length);
        }
        break;
    case KAFKA_TYPE_FLOAT64:
        trace_line(trace, "%s@%zu+%zu = %.17g", name, leaf->offset, leaf->length, leaf->real);
        break;
    default:
        trace_line(trace, "%s@%zu+%zu = %" PRId64, name, leaf->offset, leaf->length, leaf->integer);
        break;
    }
}

static inline void trace_on_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix,
                                        int32_t count)
{
    struct walk_trace *trace = context;

    checker_on_array_begin(&trace->checker, field, offset, prefix, count);
    if (count < 0) {
        trace_line(trace, "%s@%zu+%zu null [", field->name, offset, prefix);
    } else {
        trace_line(trace, "%s@%zu+%zu x%" PRId32 " [", field->name, offset, prefix, count);
    }
}

static inline void trace_on_array_end(void *context, size_t end)
{
    struct walk_trace *trace = context;

    checker_on_array_end(&trace->checker, end);
    trace_line(trace, "]@%zu", end);
}

static inline void trace_on_struct_begin(void *context, const struct kafka_field *field, int32_t index, size_t offset,
                                         bool is_null)
{
    struct walk_trace *trace = context;

    checker_on_struct_begin(&trace->checker, field, index, offset, is_null);
    trace_line(trace, "%s@%zu %s{", format_name(field, index), offset, is_null ? "null " : "");
}

static inline void trace_on_struct_end(void *context, size_t end)
{
    struct walk_trace *trace = context;

    checker_on_struct_end(&trace->checker, end);
    trace_line(trace, "}@%zu", end);
}

static inline void trace_on_tags_begin(void *context, size_t offset, size_t prefix, uint32_t count)
{
    struct walk_trace *trace = context;

    checker_on_tags_begin(&trace->checker, offset, prefix, count);
    trace_line(trace, "tags@%zu+%zu x%" PRIu32 " (", offset, prefix, count);
}

static inline void trace_on_tag_begin(void *context, const struct kafka_tag *tag)
{
    struct walk_trace *trace = context;

    checker_on_tag_begin(&trace->checker, tag);
    trace_line(trace, "tag %" PRIu32 " %s@%zu+%zu+%zu: %zu..%zu <", tag->tag, format_name(tag->field, -1), tag->offset,
               tag->tag_length, tag->size_length, tag->data.offset, tag->data.offset + tag->data.length);
}

static inline void trace_on_tag_end(void *context, size_t end)
{
    struct walk_trace *trace = context;

    checker_on_tag_end(&trace->checker, end);
    trace_line(trace, ">@%zu", end);
}

static inline void trace_on_tags_end(void *context, size_t end)
{
    struct walk_trace *trace = context;

    checker_on_tags_end(&trace->checker, end);
    trace_line(trace, ")@%zu", end);
}

static inline void trace_on_problem(void *context, const struct kafka_problem *problem)
{
    static const char *const kinds[] = {
        [KAFKA_PROBLEM_TRUNCATED] = "TRUNCATED",
        [KAFKA_PROBLEM_SHORT] = "SHORT",
        [KAFKA_PROBLEM_VARINT] = "VARINT",
        [KAFKA_PROBLEM_LENGTH] = "LENGTH",
        [KAFKA_PROBLEM_COUNT] = "COUNT",
        [KAFKA_PROBLEM_NULL] = "NULL",
        [KAFKA_PROBLEM_PRESENCE] = "PRESENCE",
        [KAFKA_PROBLEM_BOOLEAN] = "BOOLEAN",
        [KAFKA_PROBLEM_TAG_ORDER] = "TAG_ORDER",
        [KAFKA_PROBLEM_TAG_EXCESS] = "TAG_EXCESS",
        [KAFKA_PROBLEM_TRAILING_BYTES] = "TRAILING",
    };
    struct walk_trace *trace = context;

    checker_on_problem(&trace->checker, problem);
    trace_line(trace, "!%s %s@%zu+%zu wanted %" PRId64 " remaining %zu", kinds[problem->kind],
               format_name(problem->field, problem->index), problem->offset, problem->length, problem->declared,
               problem->remaining);
}

static inline void trace_on_undecoded(void *context, size_t offset, size_t length)
{
    struct walk_trace *trace = context;

    checker_on_undecoded(&trace->checker, offset, length);
    trace_line(trace, "undecoded@%zu+%zu", offset, length);
}

static const struct kafka_visitor trace_visitor = {
    .leaf = trace_on_leaf,
    .array_begin = trace_on_array_begin,
    .array_end = trace_on_array_end,
    .struct_begin = trace_on_struct_begin,
    .struct_end = trace_on_struct_end,
    .tags_begin = trace_on_tags_begin,
    .tag_begin = trace_on_tag_begin,
    .tag_end = trace_on_tag_end,
    .tags_end = trace_on_tags_end,
    .problem = trace_on_problem,
    .undecoded = trace_on_undecoded,
};

/* Walks a message, asserts the invariants and stores the events in trace->text. */
static inline enum kafka_walk_result trace_walk(struct walk_trace *trace, struct kafka_cursor *cursor,
                                                const struct kafka_message *message, int16_t version)
{
    checker_start(&trace->checker, cursor, kafka_versions_has(message->flexible, version));
    trace->size = 0;
    trace->text[0] = '\0';
    enum kafka_walk_result result = kafka_walk(cursor, message, version, &trace_visitor, trace);
    checker_finish(&trace->checker, result);
    return result;
}

#endif
