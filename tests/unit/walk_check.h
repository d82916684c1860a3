/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Helpers to define a small schema, walk hex-encoded input with it and compare the trace. */
#ifndef KAFKA_TESTS_UNIT_WALK_CHECK_H
#define KAFKA_TESTS_UNIT_WALK_CHECK_H

#include "builder.h"
#include "walk_trace.h"

/* Test schemas have two versions, one with fixed-width lengths and one with compact lengths. */
#define PLAIN    0
#define FLEXIBLE 1

#define COUNT_OF(array) (sizeof(array) / sizeof *(array))

/* Upper bounds for a version range that starts at 0. */
#define IN_NONE (-1)
#define IN_ALL  INT16_MAX

/* clang-format off */
#define NO_VERSION  {0, IN_NONE}
#define ANY_VERSION {0, IN_ALL}

/* Field initializers. Each field exists in all versions, and is nullable or tagged in either all or none. */
#define MAKE_FIELD(name_, type_, array_, nullable_, tagged_, tag_, members_)                                           \
    {.name = (name_), .type = KAFKA_TYPE_##type_, .is_array = (array_), .versions = ANY_VERSION,                       \
     .nullable = {0, (nullable_)}, .tagged = {0, (tagged_)}, .tag = (tag_), .members = (members_)}
#define LAYOUT(fields_) {.fields = (fields_), .count = COUNT_OF(fields_)}
/* clang-format on */

#define FIELD(name, type)                 MAKE_FIELD(name, type, false, IN_NONE, IN_NONE, -1, NULL)
#define NULLABLE(name, type)              MAKE_FIELD(name, type, false, IN_ALL, IN_NONE, -1, NULL)
#define ARRAY(name, type)                 MAKE_FIELD(name, type, true, IN_NONE, IN_NONE, -1, NULL)
#define NULLABLE_ARRAY(name, type)        MAKE_FIELD(name, type, true, IN_ALL, IN_NONE, -1, NULL)
#define STRUCT(name, members)             MAKE_FIELD(name, STRUCT, false, IN_NONE, IN_NONE, -1, members)
#define NULLABLE_STRUCT(name, members)    MAKE_FIELD(name, STRUCT, false, IN_ALL, IN_NONE, -1, members)
#define STRUCT_ARRAY(name, members)       MAKE_FIELD(name, STRUCT, true, IN_NONE, IN_NONE, -1, members)
#define TAGGED(name, type, tag)           MAKE_FIELD(name, type, false, IN_NONE, IN_ALL, tag, NULL)
#define TAGGED_NULLABLE(name, type, tag)  MAKE_FIELD(name, type, false, IN_ALL, IN_ALL, tag, NULL)
#define TAGGED_ARRAY(name, type, tag)     MAKE_FIELD(name, type, true, IN_NONE, IN_ALL, tag, NULL)
#define TAGGED_STRUCT(name, members, tag) MAKE_FIELD(name, STRUCT, false, IN_NONE, IN_ALL, tag, members)

static inline int hex_digit(char c)
{
    return c <= '9' ? c - '0' : c - 'a' + 10;
}

/*
 * Appends hex-encoded bytes, ignoring spaces. An optional '|' marks where the capture is truncated. Returns the
 * captured length.
 */
static inline size_t put_hex(struct builder *builder, const char *hex)
{
    bool is_truncated = false;
    size_t captured = 0;

    while (*hex != '\0') {
        if (*hex == '|') {
            is_truncated = true;
            captured = builder->size;
        }
        if (*hex == '|' || *hex == ' ') {
            hex++;
            continue;
        }
        assert_true(hex[1] != '\0');
        put8(builder, hex_digit(hex[0]) << 4 | hex_digit(hex[1]));
        hex += 2;
    }
    return is_truncated ? captured : builder->size;
}

/* Walks `hex` and asserts the result and the trace (see walk_trace.h for its format). */
static inline void check_walk(const struct kafka_struct *body, int16_t version, const char *hex,
                              enum kafka_walk_result result, const char *expected)
{
    static struct walk_trace trace;
    const struct kafka_message message = {
        .name = "Message", .versions = {PLAIN, FLEXIBLE}, .flexible = {FLEXIBLE, FLEXIBLE}, .body = body};
    struct builder bytes = {.size = 0};
    size_t captured = put_hex(&bytes, hex);
    struct kafka_cursor cursor = open_truncated(&bytes, captured);

    assert_int_equal(kafka_check_fit(&cursor, &message, version), result);
    assert_int_equal(cursor.offset, 0);
    enum kafka_walk_result found = trace_walk(&trace, &cursor, &message, version);
    assert_string_equal(trace.text, expected);
    assert_int_equal(found, result);
    close_cursor(&cursor);
}

/* Runs check_walk() on a message that consists of a single field. */
static inline void check_field(struct kafka_field field, int16_t version, const char *hex,
                               enum kafka_walk_result result, const char *expected)
{
    const struct kafka_struct body = {.fields = &field, .count = 1};

    check_walk(&body, version, hex, result, expected);
}

#define COMPLETE  KAFKA_WALK_COMPLETE
#define TRUNCATED KAFKA_WALK_TRUNCATED
#define MALFORMED KAFKA_WALK_MALFORMED

#endif
