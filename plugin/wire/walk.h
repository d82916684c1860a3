/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Schema-driven traversal of a message body. Only the walker knows which fields a version has and how they are encoded.
 * A visitor decides what to do with them: build a tree, collect a summary, or nothing, which just validates the bytes.
 *
 * Offsets are in bytes from cursor.data. Every begin callback is matched by an end callback, even if the walk stops
 * early. After an unrecoverable error inside a tagged field, whose size is known, the walk resumes at the next field.
 * Anywhere else such an error ends the walk.
 */
#ifndef KAFKA_WIRE_WALK_H
#define KAFKA_WIRE_WALK_H

#include "wire/cursor.h"
#include "wire/schema/schema.h"

/* A primitive field, or one element of an array of primitives. */
struct kafka_leaf {
    const struct kafka_field *field;
    int32_t index;           /* array index, or -1 */
    size_t offset;           /* start of the field, including any length prefix */
    size_t length;           /* includes the length prefix; may extend past the captured bytes */
    int64_t integer;         /* value of an integer or bool */
    double real;             /* value of a float64 */
    struct kafka_span value; /* value of a UUID, string, bytes or records field, without the length prefix */
};

/* One tagged field (KIP-482). */
struct kafka_tag {
    uint32_t tag;
    const struct kafka_field *field; /* NULL when the schema does not know the tag in this version */
    size_t offset;                   /* offset of the tag number */
    size_t tag_length;
    size_t size_length;
    struct kafka_span data;
    /* If `field` is NULL: the field that has this tag in other versions, if the data is valid for it; or NULL. */
    const struct kafka_field *misplaced;
};

enum kafka_problem_kind {
    KAFKA_PROBLEM_TRUNCATED,      /* the capture ends here */
    KAFKA_PROBLEM_SHORT,          /* the field extends past the end of the message */
    KAFKA_PROBLEM_VARINT,         /* unterminated or overflowing varint */
    KAFKA_PROBLEM_LENGTH,         /* invalid length of a string, bytes, records or tagged field */
    KAFKA_PROBLEM_COUNT,          /* invalid count of an array or tag section */
    KAFKA_PROBLEM_NULL,           /* null in a field that is not nullable in this version */
    KAFKA_PROBLEM_PRESENCE,       /* invalid presence byte of a nullable struct */
    KAFKA_PROBLEM_BOOLEAN,        /* a boolean is neither 0 nor 1; the walk continues */
    KAFKA_PROBLEM_TAG_ORDER,      /* tags are not in ascending order; the walk continues */
    KAFKA_PROBLEM_TAG_EXCESS,     /* a tagged field is longer than its value; the walk continues */
    KAFKA_PROBLEM_TRAILING_BYTES, /* trailing bytes after the last field */
};

struct kafka_problem {
    enum kafka_problem_kind kind;
    const struct kafka_field *field; /* the field being read; NULL for a tag section or trailing bytes */
    int32_t index;                   /* array index, or -1 */
    size_t offset;                   /* start of the offending bytes */
    size_t length;
    int64_t declared; /* size or count that the message calls for, or the offending value */
    size_t remaining; /* bytes remaining before the limit */
};

/*
 * Callbacks of a walk. None may be NULL, so start from a copy of kafka_noop_visitor. Leaf, tag and problem arguments
 * are valid only during the call.
 */
struct kafka_visitor {
    void (*leaf)(void *context, const struct kafka_leaf *leaf);
    /* `count` is -1 for a null array. Its encoding occupies `prefix` bytes at `offset`. */
    void (*array_begin)(void *context, const struct kafka_field *field, size_t offset, size_t prefix, int32_t count);
    void (*array_end)(void *context, size_t end);
    /* `index` is the array index, or -1. For a null struct, struct_end follows immediately. */
    void (*struct_begin)(void *context, const struct kafka_field *field, int32_t index, size_t offset, bool is_null);
    void (*struct_end)(void *context, size_t end);
    /* Not called for an empty tag section. */
    void (*tags_begin)(void *context, size_t offset, size_t prefix, uint32_t count);
    void (*tag_begin)(void *context, const struct kafka_tag *tag);
    void (*tag_end)(void *context, size_t end);
    void (*tags_end)(void *context, size_t end);
    void (*problem)(void *context, const struct kafka_problem *problem);
    /* Reports the bytes skipped after a problem that ended the walk or the current tagged field. */
    void (*undecoded)(void *context, size_t offset, size_t length);
};

/* A visitor that does nothing. */
extern const struct kafka_visitor kafka_noop_visitor;

/*
 * Stops a walk early. May only be called from array_begin, with the cursor that was passed to kafka_walk(). The result
 * of that walk is then meaningless.
 */
static inline void kafka_walk_stop(struct kafka_cursor *cursor)
{
    cursor->limit = cursor->offset;
}

enum kafka_walk_result {
    KAFKA_WALK_COMPLETE,  /* all bytes up to the limit were decoded without problems */
    KAFKA_WALK_TRUNCATED, /* truncated, with no problems in the captured bytes */
    KAFKA_WALK_MALFORMED, /* at least one problem other than truncation */
};

/*
 * Walks a message body from the cursor to its limit, passing `context` to each callback. `version` is not checked
 * against the range that the schema supports. The cursor is left where decoding stopped.
 */
enum kafka_walk_result kafka_walk(struct kafka_cursor *cursor, const struct kafka_message *message, int16_t version,
                                  const struct kafka_visitor *visitor, void *context);

/* Returns the encoded size of a type in bytes, or 0 if it varies. */
size_t kafka_fixed_size(enum kafka_type type);

/* Number of calls of kafka_walk() since Wireshark started. For tests. */
extern uint64_t kafka_walk_count;

/*
 * Bytes examined since Wireshark started, which is the measure of struct kafka_trial_budget (fit.h). A walk adds the
 * bytes that it passes, except for the opaque values that it steps over. Searches and copies add theirs too.
 */
extern uint64_t kafka_bytes_examined;

/* Like kafka_walk(), but for the tag section of request header v2 or response header v1, which has no known tags. */
enum kafka_walk_result kafka_walk_header_tags(struct kafka_cursor *cursor, const struct kafka_visitor *visitor,
                                              void *context);

/*
 * Reads one field of the struct at the cursor without moving the cursor. `field` must be a member of `layout`. An array
 * yields its count in leaf->integer, and a nested struct yields its first field. Returns false if the field is absent
 * or tagged in this version, or cannot be read.
 */
bool kafka_peek_field(const struct kafka_cursor *cursor, const struct kafka_message *message, int16_t version,
                      const struct kafka_struct *layout, const struct kafka_field *field, struct kafka_leaf *leaf);

/* Validates a body: returns the result of kafka_walk() without moving the cursor. */
enum kafka_walk_result kafka_check_fit(const struct kafka_cursor *cursor, const struct kafka_message *message,
                                       int16_t version);

#endif
