/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/walk.h"

#include <string.h>

/*
 * No released message nests more than ten structs, and input cannot nest deeper than its schema. This limit only
 * prevents a schema bug from overflowing the stack.
 */
#define MAX_DEPTH 32

/* Kafka rejects longer strings, although a compact length could encode them. */
#define STRING_MAX INT16_MAX

struct walk {
    struct kafka_cursor *cursor;
    const struct kafka_visitor *visitor;
    void *context;
    int16_t version;
    struct kafka_deviation deviation;
    bool flexible;
    bool is_malformed; /* a problem other than truncation was reported */
    bool is_truncated; /* truncation was reported, so nothing more can be read */
    unsigned depth;
    size_t skipped; /* captured bytes of opaque values */
};

/* Whether the walk can continue. */
enum step {
    STEP_CONTINUE,
    STEP_STOP, /* a problem was reported and the start of the next field is unknown */
};

static enum step walk_field(struct walk *walk, const struct kafka_field *field);
static enum step walk_struct_body(struct walk *walk, const struct kafka_struct *layout,
                                  const struct kafka_field *owner);

static void report(struct walk *walk, enum kafka_problem_kind kind, const struct kafka_field *field, int32_t index,
                   size_t offset, size_t length, int64_t declared)
{
    struct kafka_problem problem = {
        .kind = kind,
        .field = field,
        .index = index,
        .offset = offset,
        .length = length,
        .declared = declared,
        .remaining = kafka_declared_remaining(walk->cursor),
    };

    if (kind == KAFKA_PROBLEM_TRUNCATED) {
        walk->is_truncated = true;
    } else {
        walk->is_malformed = true;
    }
    walk->visitor->problem(walk->context, &problem);
}

/* Reports the failure to read `size` bytes at the cursor. Returns STEP_STOP. */
static enum step stop_at(struct walk *walk, enum kafka_status status, const struct kafka_field *field, int32_t index,
                         size_t size)
{
    const struct kafka_cursor *cursor = walk->cursor;
    size_t remaining = kafka_declared_remaining(cursor);

    switch (status) {
    case KAFKA_TRUNCATED: {
        size_t captured = cursor->captured > cursor->offset ? cursor->captured - cursor->offset : 0;
        report(walk, KAFKA_PROBLEM_TRUNCATED, field, index, cursor->offset, captured < remaining ? captured : remaining,
               (int64_t)size);
        break;
    }
    case KAFKA_BAD_VARINT: {
        size_t shown = remaining < KAFKA_VARINT_MAX_BYTES ? remaining : KAFKA_VARINT_MAX_BYTES;
        report(walk, KAFKA_PROBLEM_VARINT, field, index, cursor->offset, shown, 0);
        break;
    }
    default:
        /* An unterminated varint needs at least one byte more than remains. */
        report(walk, KAFKA_PROBLEM_SHORT, field, index, cursor->offset, remaining,
               (int64_t)(size > remaining ? size : remaining + 1));
        break;
    }
    return STEP_STOP;
}

/* Encoded size in bytes; 0 for variable-size types. */
static const uint8_t fixed_sizes[] = {
    [KAFKA_TYPE_BOOL] = 1,   [KAFKA_TYPE_INT8] = 1,   [KAFKA_TYPE_INT16] = 2,  [KAFKA_TYPE_INT32] = 4,
    [KAFKA_TYPE_INT64] = 8,  [KAFKA_TYPE_UINT16] = 2, [KAFKA_TYPE_UINT32] = 4, [KAFKA_TYPE_FLOAT64] = 8,
    [KAFKA_TYPE_UUID] = 16,  [KAFKA_TYPE_STRING] = 0, [KAFKA_TYPE_BYTES] = 0,  [KAFKA_TYPE_RECORDS] = 0,
    [KAFKA_TYPE_STRUCT] = 0,
};

size_t kafka_fixed_size(enum kafka_type type)
{
    return fixed_sizes[type];
}

static int64_t integer_at(const uint8_t *p, enum kafka_type type)
{
    switch (type) {
    case KAFKA_TYPE_BOOL:
        return p[0];
    case KAFKA_TYPE_INT8:
        return (int8_t)p[0];
    case KAFKA_TYPE_INT16:
        return (int16_t)kafka_load16(p);
    case KAFKA_TYPE_UINT16:
        return kafka_load16(p);
    case KAFKA_TYPE_INT32:
        return (int32_t)kafka_load32(p);
    case KAFKA_TYPE_UINT32:
        return kafka_load32(p);
    default:
        return (int64_t)kafka_load64(p);
    }
}

static enum step walk_fixed(struct walk *walk, const struct kafka_field *field, int32_t index)
{
    struct kafka_cursor *cursor = walk->cursor;
    struct kafka_leaf leaf = {.field = field, .index = index, .offset = cursor->offset};
    enum kafka_type type = field->type;

    if (field == walk->deviation.field && walk->deviation.flags == KAFKA_DEVIATION_TYPE) {
        type = walk->deviation.type;
    }
    leaf.length = fixed_sizes[type];
    enum kafka_status status = kafka_need(cursor, leaf.length);
    if (status != KAFKA_OK) {
        return stop_at(walk, status, field, index, leaf.length);
    }
    const uint8_t *bytes = cursor->data + cursor->offset;
    if (type == KAFKA_TYPE_UUID) {
        leaf.value = (struct kafka_span){.offset = cursor->offset, .length = leaf.length};
    } else if (type == KAFKA_TYPE_FLOAT64) {
        uint64_t bits = kafka_load64(bytes);
        memcpy(&leaf.real, &bits, sizeof leaf.real);
    } else {
        leaf.integer = integer_at(bytes, type);
    }
    cursor->offset += leaf.length;
    walk->visitor->leaf(walk->context, &leaf);
    if (field->type == KAFKA_TYPE_BOOL && (leaf.integer & ~1) != 0) {
        report(walk, KAFKA_PROBLEM_BOOLEAN, field, index, leaf.offset, 1, leaf.integer);
    }
    return STEP_CONTINUE;
}

/* Nullability applies to an array itself, never to its elements. */
static inline bool is_nullable(const struct walk *walk, const struct kafka_field *field, bool is_array)
{
    return kafka_versions_has(field->nullable, walk->version) && (is_array || !field->is_array);
}

/* Returns the deviations that apply to a field or, if `is_array` is false for an array, to its elements. */
static inline unsigned deviations_of(const struct walk *walk, const struct kafka_field *field, bool is_array)
{
    const struct kafka_deviation *deviation = &walk->deviation;

    switch (deviation->scope) {
    case KAFKA_SCOPE_STRINGS:
        return !is_array && field->type == KAFKA_TYPE_STRING ? deviation->flags : 0;
    case KAFKA_SCOPE_ARRAYS:
        return is_array ? deviation->flags : 0;
    case KAFKA_SCOPE_FIELD:
        return field == deviation->field && is_array == field->is_array ? deviation->flags : 0;
    default:
        return deviation->flags;
    }
}

static inline bool is_present(const struct walk *walk, const struct kafka_field *field)
{
    bool is_inverted = field == walk->deviation.field && (walk->deviation.flags & KAFKA_DEVIATION_PRESENCE) != 0;

    return kafka_is_untagged(field, walk->version) != is_inverted;
}

/* Returns whether a structure ends with a tag section. `owner` is its field, or NULL for the message itself. */
static inline bool has_tags(const struct walk *walk, const struct kafka_field *owner)
{
    if (walk->deviation.flags == 0) {
        return walk->flexible;
    }
    unsigned inverted = owner != NULL ? deviations_of(walk, owner, owner->is_array) & KAFKA_DEVIATION_INNER_TAGS
                                      : walk->deviation.flags & KAFKA_DEVIATION_FINAL_TAGS;
    return walk->flexible != (inverted != 0);
}

enum length_encoding { LENGTH_COMPACT, LENGTH_UVARINT, LENGTH_INT16, LENGTH_INT32 };

/*
 * Returns how the length of a field is encoded: the element count if `is_array`, else the size of its string or bytes.
 * A deviation is an encoding mistake that the walk assumes the sender made.
 */
static inline enum length_encoding length_encoding_of(const struct walk *walk, const struct kafka_field *field,
                                                      bool is_array)
{
    unsigned deviations = walk->deviation.flags != 0 ? deviations_of(walk, field, is_array) : 0;
    bool is_string = !is_array && field->type == KAFKA_TYPE_STRING;
    /* Each of these two deviations inverts the regular choice. */
    bool is_compact = walk->flexible != ((deviations & KAFKA_DEVIATION_COMPACT) != 0);
    bool is_16_bit = is_string != ((deviations & KAFKA_DEVIATION_WIDTH) != 0);

    if (is_compact) {
        return (deviations & KAFKA_DEVIATION_PLUS_ONE) != 0 ? LENGTH_UVARINT : LENGTH_COMPACT;
    }
    return is_16_bit ? LENGTH_INT16 : LENGTH_INT32;
}

/* Reads a length or count without validating it. Null is -1. On failure, `*length` is unspecified. */
static inline enum kafka_status read_raw_length(struct kafka_cursor *cursor, enum length_encoding encoding,
                                                int64_t *length)
{
    enum kafka_status status;

    if (encoding == LENGTH_INT16) {
        int16_t value = 0;
        status = kafka_read_int16(cursor, &value);
        *length = value;
    } else if (encoding == LENGTH_INT32) {
        int32_t value = 0;
        status = kafka_read_int32(cursor, &value);
        *length = value;
    } else {
        uint32_t value = 0;
        status = kafka_read_uvarint(cursor, &value);
        *length = encoding == LENGTH_COMPACT ? (int64_t)value - 1 : value;
    }
    return status;
}

/* Reports an invalid length or count at `start` and rewinds the cursor to it. Returns STEP_STOP. */
static enum step reject_length(struct walk *walk, const struct kafka_field *field, int32_t index, bool is_array,
                               size_t start, int64_t length)
{
    struct kafka_cursor *cursor = walk->cursor;
    size_t prefix = cursor->offset - start;

    report(walk, is_array ? KAFKA_PROBLEM_COUNT : KAFKA_PROBLEM_LENGTH, field, index, start, prefix, length);
    cursor->offset = start;
    return STEP_STOP;
}

/* Reads and validates the length prefix of a string, bytes, records or array field. */
static enum step read_length(struct walk *walk, const struct kafka_field *field, int32_t index, bool is_array,
                             int32_t *length)
{
    struct kafka_cursor *cursor = walk->cursor;
    size_t start = cursor->offset;
    bool is_string = !is_array && field->type == KAFKA_TYPE_STRING;
    static const uint8_t min_sizes[] = {
        [LENGTH_COMPACT] = 1, [LENGTH_UVARINT] = 1, [LENGTH_INT16] = 2, [LENGTH_INT32] = 4};
    enum length_encoding encoding = length_encoding_of(walk, field, is_array);
    int64_t raw;
    enum kafka_status status = read_raw_length(cursor, encoding, &raw);

    if (status != KAFKA_OK) {
        return stop_at(walk, status, field, index, min_sizes[encoding]);
    }
    if (!kafka_is_valid_length(raw, true)) {
        return reject_length(walk, field, index, is_array, start, raw);
    }
    *length = (int32_t)raw;
    if (*length < 0) {
        if (!is_nullable(walk, field, is_array)) {
            report(walk, KAFKA_PROBLEM_NULL, field, index, start, cursor->offset - start, -1);
        }
        return STEP_CONTINUE;
    }
    /* Each element occupies at least one byte, so this check is valid for counts too. */
    if ((size_t)*length > kafka_declared_remaining(cursor)) {
        return reject_length(walk, field, index, is_array, start, *length);
    }
    if (is_string && *length > STRING_MAX) {
        report(walk, KAFKA_PROBLEM_LENGTH, field, index, start, cursor->offset - start, *length);
    }
    return STEP_CONTINUE;
}

/* Returns the number of bytes that `count` UTF-8 characters occupy at the cursor. `count` bytes must remain. */
static int32_t size_of_characters(const struct kafka_cursor *cursor, int32_t count)
{
    const uint8_t *text = cursor->data + cursor->offset;
    size_t captured = kafka_captured_remaining(cursor);
    size_t size = (size_t)count;

    /* Each continuation byte adds to the size. The one at text[size] would belong to the last character. */
    for (size_t i = 1; i <= size && i < captured && size < captured; i++) {
        if ((text[i] & 0xc0) == 0x80) {
            size++;
        }
    }
    return (int32_t)size;
}

/* Notes that the next `length` bytes cost no work. */
static void skip_opaque(struct walk *walk, size_t length)
{
    size_t captured = kafka_captured_remaining(walk->cursor);

    walk->skipped += length < captured ? length : captured;
}

static enum step walk_sized(struct walk *walk, const struct kafka_field *field, int32_t index)
{
    struct kafka_cursor *cursor = walk->cursor;
    size_t start = cursor->offset;
    int32_t length = 0;

    if (read_length(walk, field, index, false, &length) == STEP_STOP) {
        return STEP_STOP;
    }
    if ((walk->deviation.flags & KAFKA_DEVIATION_CHARACTERS) != 0 && field->type == KAFKA_TYPE_STRING && length > 0) {
        length = size_of_characters(cursor, length);
    }
    struct kafka_leaf leaf = {.field = field, .index = index, .offset = start};
    leaf.value.offset = cursor->offset;
    leaf.value.is_null = length < 0;
    leaf.value.length = length > 0 ? (size_t)length : 0;
    leaf.length = cursor->offset - start + leaf.value.length;
    walk->visitor->leaf(walk->context, &leaf);
    if (field->type != KAFKA_TYPE_STRING) {
        skip_opaque(walk, leaf.value.length);
    }
    if (leaf.value.offset + leaf.value.length > cursor->captured) {
        enum step step = stop_at(walk, KAFKA_TRUNCATED, field, index, leaf.value.length);
        cursor->offset = cursor->captured;
        return step;
    }
    cursor->offset += leaf.value.length;
    return STEP_CONTINUE;
}

static enum step walk_struct(struct walk *walk, const struct kafka_field *field, int32_t index, size_t offset)
{
    walk->visitor->struct_begin(walk->context, field, index, offset, false);
    enum step step = walk_struct_body(walk, field->members, field);
    walk->visitor->struct_end(walk->context, walk->cursor->offset);
    return step;
}

/* A nullable struct starts with a presence byte: 1 if present, -1 if null (0 in a tagged field). See KIP-893. */
static enum step walk_nullable_struct(struct walk *walk, const struct kafka_field *field)
{
    size_t start = walk->cursor->offset;
    int8_t presence;
    enum kafka_status status = kafka_read_int8(walk->cursor, &presence);

    if (status != KAFKA_OK) {
        return stop_at(walk, status, field, -1, 1);
    }
    int8_t null = kafka_versions_has(field->tagged, walk->version) ? 0 : -1;
    if (presence < 0 || presence == null) {
        walk->visitor->struct_begin(walk->context, field, -1, start, true);
        walk->visitor->struct_end(walk->context, walk->cursor->offset);
        if (presence != null) {
            report(walk, KAFKA_PROBLEM_PRESENCE, field, -1, start, 1, presence);
        }
        return STEP_CONTINUE;
    }
    if (presence != 1) {
        report(walk, KAFKA_PROBLEM_PRESENCE, field, -1, start, 1, presence);
    }
    return walk_struct(walk, field, -1, start);
}

static inline enum step walk_single(struct walk *walk, const struct kafka_field *field, int32_t index)
{
    switch (field->type) {
    case KAFKA_TYPE_STRING:
    case KAFKA_TYPE_BYTES:
    case KAFKA_TYPE_RECORDS:
        return walk_sized(walk, field, index);
    case KAFKA_TYPE_STRUCT:
        return walk_struct(walk, field, index, walk->cursor->offset);
    default:
        return walk_fixed(walk, field, index);
    }
}

static enum step walk_array(struct walk *walk, const struct kafka_field *field)
{
    struct kafka_cursor *cursor = walk->cursor;
    size_t start = cursor->offset;
    int32_t count = 0;

    if (read_length(walk, field, -1, true, &count) == STEP_STOP) {
        return STEP_STOP;
    }
    walk->visitor->array_begin(walk->context, field, start, cursor->offset - start, count);
    /* read_length() checked the count, so the bytes can only be exhausted here after kafka_walk_stop(). */
    enum step step = count > 0 && kafka_declared_remaining(cursor) == 0 ? STEP_STOP : STEP_CONTINUE;
    for (int32_t i = 0; i < count && step == STEP_CONTINUE; i++) {
        size_t before = cursor->offset;
        step = walk_single(walk, field, i);
        if (step == STEP_CONTINUE && cursor->offset == before) {
            /* The struct has no fields in this version. Its elements consume no input, so nothing bounds the work. */
            report(walk, KAFKA_PROBLEM_COUNT, field, -1, start, before - start, count);
            step = STEP_STOP;
        }
    }
    walk->visitor->array_end(walk->context, cursor->offset);
    return step;
}

/* A struct has a presence byte only if it is nullable, even in a tag section (KIP-893). */
static inline enum step walk_field(struct walk *walk, const struct kafka_field *field)
{
    if (field->is_array) {
        return walk_array(walk, field);
    }
    if (field->type == KAFKA_TYPE_STRUCT && kafka_versions_has(field->nullable, walk->version)) {
        return walk_nullable_struct(walk, field);
    }
    return walk_single(walk, field, -1);
}

static const struct kafka_field *find_tagged(const struct kafka_struct *layout, uint32_t tag, int16_t version)
{
    for (size_t i = 0; layout != NULL && i < layout->count; i++) {
        const struct kafka_field *field = &layout->fields[i];
        if (field->tag >= 0 && (uint32_t)field->tag == tag && kafka_versions_has(field->tagged, version)) {
            return field;
        }
    }
    return NULL;
}

/* Returns whether the data of a tag is a valid value of `field`, in the first version that has it as a tag. */
static bool is_value_of(const struct walk *outer, const struct kafka_tag *tag, const struct kafka_field *field)
{
    struct kafka_cursor cursor = kafka_enter_span(outer->cursor, &tag->data);
    struct walk walk = {.cursor = &cursor,
                        .visitor = &kafka_noop_visitor,
                        .version = field->tagged.first,
                        .flexible = true,
                        .depth = outer->depth};

    return walk_field(&walk, field) == STEP_CONTINUE && !walk.is_malformed && cursor.offset == cursor.limit;
}

/* Returns the field that an unknown tag encodes in another version, or NULL. */
static const struct kafka_field *find_in_other_version(const struct walk *walk, const struct kafka_struct *layout,
                                                       const struct kafka_tag *tag)
{
    for (size_t i = 0; layout != NULL && i < layout->count; i++) {
        const struct kafka_field *field = &layout->fields[i];
        if (field->tag >= 0 && (uint32_t)field->tag == tag->tag && is_value_of(walk, tag, field)) {
            return field;
        }
    }
    return NULL;
}

/* Reads a tag and its size, and checks that the data lies within the limit. On failure the cursor does not move. */
static enum step read_tag(struct walk *walk, const struct kafka_struct *layout, struct kafka_tag *tag)
{
    struct kafka_cursor *cursor = walk->cursor;
    uint32_t size;

    tag->offset = cursor->offset;
    enum kafka_status status = kafka_read_uvarint(cursor, &tag->tag);
    if (status != KAFKA_OK) {
        return stop_at(walk, status, NULL, -1, 1);
    }
    tag->tag_length = cursor->offset - tag->offset;
    tag->field = find_tagged(layout, tag->tag, walk->version);
    size_t size_offset = cursor->offset;
    status = kafka_read_uvarint(cursor, &size);
    if (status != KAFKA_OK) {
        enum step step = stop_at(walk, status, tag->field, -1, 1);
        cursor->offset = tag->offset;
        return step;
    }
    tag->size_length = cursor->offset - size_offset;
    if (size > kafka_declared_remaining(cursor)) {
        report(walk, KAFKA_PROBLEM_LENGTH, tag->field, -1, size_offset, tag->size_length, size);
        cursor->offset = tag->offset;
        return STEP_STOP;
    }
    tag->data = (struct kafka_span){.offset = cursor->offset, .length = size};
    tag->misplaced = tag->field == NULL ? find_in_other_version(walk, layout, tag) : NULL;
    return STEP_CONTINUE;
}

/* Confines decoding to the declared size of the field, so that an error inside it does not affect the next one. */
static enum step walk_tagged_field(struct walk *walk, const struct kafka_tag *tag)
{
    struct kafka_cursor *cursor = walk->cursor;
    size_t end = tag->data.offset + tag->data.length;
    size_t captured = end < cursor->captured ? end : cursor->captured;
    size_t outer_limit = cursor->limit;

    if (tag->field != NULL) {
        cursor->limit = end;
        enum step step = walk_field(walk, tag->field);
        if (step == STEP_CONTINUE && cursor->offset < end) {
            report(walk, KAFKA_PROBLEM_TAG_EXCESS, tag->field, -1, cursor->offset, end - cursor->offset,
                   (int64_t)tag->data.length);
        } else if (step == STEP_STOP && !walk->is_truncated && cursor->offset < captured) {
            walk->visitor->undecoded(walk->context, cursor->offset, captured - cursor->offset);
        }
        cursor->limit = outer_limit;
        cursor->offset = captured;
    }
    if (captured < end && !walk->is_truncated) {
        (void)stop_at(walk, KAFKA_TRUNCATED, tag->field, -1, tag->data.length);
    }
    cursor->offset = captured;
    return walk->is_truncated ? STEP_STOP : STEP_CONTINUE;
}

/* Walks a tag section (KIP-482). `layout` is NULL if no tags are known. */
static enum step walk_tags(struct walk *walk, const struct kafka_struct *layout)
{
    struct kafka_cursor *cursor = walk->cursor;
    size_t start = cursor->offset;
    uint32_t count;

    enum kafka_status status = kafka_read_uvarint(cursor, &count);
    if (status != KAFKA_OK) {
        return stop_at(walk, status, NULL, -1, 1);
    }
    if (count == 0) {
        return STEP_CONTINUE;
    }
    size_t prefix = cursor->offset - start;
    /* A tagged field occupies at least two bytes. */
    if (count > kafka_declared_remaining(cursor) / 2) {
        report(walk, KAFKA_PROBLEM_COUNT, NULL, -1, start, prefix, count);
        cursor->offset = start;
        return STEP_STOP;
    }
    enum step step = STEP_CONTINUE;
    int64_t last = -1;
    walk->visitor->tags_begin(walk->context, start, prefix, count);
    for (uint32_t i = 0; i < count && step == STEP_CONTINUE; i++) {
        struct kafka_tag tag = {0};
        step = read_tag(walk, layout, &tag);
        if (step == STEP_STOP) {
            break;
        }
        walk->visitor->tag_begin(walk->context, &tag);
        if (tag.tag <= last) {
            report(walk, KAFKA_PROBLEM_TAG_ORDER, tag.field, -1, tag.offset, tag.tag_length, tag.tag);
        }
        last = tag.tag;
        step = walk_tagged_field(walk, &tag);
        walk->visitor->tag_end(walk->context, tag.data.offset + tag.data.length);
    }
    walk->visitor->tags_end(walk->context, cursor->offset);
    return step;
}

static enum step walk_struct_body(struct walk *walk, const struct kafka_struct *layout, const struct kafka_field *owner)
{
    if (++walk->depth > MAX_DEPTH) {
        walk->depth--;
        return stop_at(walk, KAFKA_SHORT, NULL, -1, 0);
    }
    enum step step = STEP_CONTINUE;
    const struct kafka_field *field = layout->fields;
    for (size_t left = layout->count; left > 0 && step == STEP_CONTINUE; left--, field++) {
        if (is_present(walk, field)) {
            step = walk_field(walk, field);
        }
    }
    if (step == STEP_CONTINUE && has_tags(walk, owner)) {
        step = walk_tags(walk, layout);
    }
    walk->depth--;
    return step;
}

static enum kafka_walk_result result_of(const struct walk *walk, enum step step)
{
    if (walk->is_malformed) {
        return KAFKA_WALK_MALFORMED;
    }
    return step == STEP_STOP ? KAFKA_WALK_TRUNCATED : KAFKA_WALK_COMPLETE;
}

uint64_t kafka_walk_count;
uint64_t kafka_bytes_examined;

/* Counts the bytes of a finished walk that began at `start`. */
static void count_examined(const struct walk *walk, size_t start)
{
    size_t unexamined_end = start + walk->skipped;

    if (walk->cursor->offset > unexamined_end) {
        kafka_bytes_examined += walk->cursor->offset - unexamined_end;
    }
}

enum kafka_walk_result kafka_walk(struct kafka_cursor *cursor, const struct kafka_message *message, int16_t version,
                                  const struct kafka_visitor *visitor, void *context)
{
    struct walk walk = {
        .cursor = cursor,
        .visitor = visitor,
        .context = context,
        .version = version,
        .deviation = message->deviation,
        .flexible = kafka_versions_has(message->flexible, version),
    };
    size_t start = cursor->offset;
    enum step step = walk_struct_body(&walk, message->body, NULL);
    size_t captured_limit = cursor->limit < cursor->captured ? cursor->limit : cursor->captured;

    kafka_walk_count++;
    count_examined(&walk, start);
    if (step == STEP_CONTINUE && cursor->offset < cursor->limit) {
        report(&walk, KAFKA_PROBLEM_TRAILING_BYTES, NULL, -1, cursor->offset, kafka_declared_remaining(cursor), 0);
    } else if (step == STEP_STOP && !walk.is_truncated && cursor->offset < captured_limit) {
        visitor->undecoded(context, cursor->offset, captured_limit - cursor->offset);
    }
    return result_of(&walk, step);
}

enum kafka_walk_result kafka_walk_header_tags(struct kafka_cursor *cursor, const struct kafka_visitor *visitor,
                                              void *context)
{
    struct walk walk = {.cursor = cursor, .visitor = visitor, .context = context, .flexible = true};
    size_t start = cursor->offset;
    enum step step = walk_tags(&walk, NULL);

    count_examined(&walk, start);
    return result_of(&walk, step);
}

static void noop_leaf(void *context, const struct kafka_leaf *leaf)
{
    (void)context;
    (void)leaf;
}

static void noop_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix,
                             int32_t count)
{
    (void)context;
    (void)field;
    (void)offset;
    (void)prefix;
    (void)count;
}

static void noop_end(void *context, size_t end)
{
    (void)context;
    (void)end;
}

static void noop_struct_begin(void *context, const struct kafka_field *field, int32_t index, size_t offset,
                              bool is_null)
{
    (void)context;
    (void)field;
    (void)index;
    (void)offset;
    (void)is_null;
}

static void noop_tags_begin(void *context, size_t offset, size_t prefix, uint32_t count)
{
    (void)context;
    (void)offset;
    (void)prefix;
    (void)count;
}

static void noop_tag_begin(void *context, const struct kafka_tag *tag)
{
    (void)context;
    (void)tag;
}

static void noop_problem(void *context, const struct kafka_problem *problem)
{
    (void)context;
    (void)problem;
}

static void noop_undecoded(void *context, size_t offset, size_t length)
{
    (void)context;
    (void)offset;
    (void)length;
}

const struct kafka_visitor kafka_noop_visitor = {
    .leaf = noop_leaf,
    .array_begin = noop_array_begin,
    .array_end = noop_end,
    .struct_begin = noop_struct_begin,
    .struct_end = noop_end,
    .tags_begin = noop_tags_begin,
    .tag_begin = noop_tag_begin,
    .tag_end = noop_end,
    .tags_end = noop_end,
    .problem = noop_problem,
    .undecoded = noop_undecoded,
};

enum kafka_walk_result kafka_check_fit(const struct kafka_cursor *cursor, const struct kafka_message *message,
                                       int16_t version)
{
    struct kafka_cursor copy = *cursor;

    return kafka_walk(&copy, message, version, &kafka_noop_visitor, NULL);
}

/* Stores the first leaf and ignores the rest. */
static void on_peek_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct kafka_leaf *first = context;

    if (first->field == NULL) {
        *first = *leaf;
    }
}

static void on_peek_array(void *context, const struct kafka_field *field, size_t offset, size_t prefix, int32_t count)
{
    const struct kafka_leaf leaf = {.field = field, .index = -1, .offset = offset, .length = prefix, .integer = count};

    on_peek_leaf(context, &leaf);
}

bool kafka_peek_field(const struct kafka_cursor *cursor, const struct kafka_message *message, int16_t version,
                      const struct kafka_struct *layout, const struct kafka_field *field, struct kafka_leaf *leaf)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor copy = *cursor;
    struct walk walk = {
        .cursor = &copy,
        .visitor = &visitor,
        .context = leaf,
        .version = version,
        .deviation = message->deviation,
        .flexible = kafka_versions_has(message->flexible, version),
    };

    if (!is_present(&walk, field)) {
        return false;
    }
    for (const struct kafka_field *before = layout->fields; before != field; before++) {
        if (is_present(&walk, before) && walk_field(&walk, before) == STEP_STOP) {
            return false;
        }
    }
    visitor.leaf = on_peek_leaf;
    visitor.array_begin = on_peek_array;
    leaf->field = NULL;
    return walk_field(&walk, field) == STEP_CONTINUE && leaf->field != NULL;
}
