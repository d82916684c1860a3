/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/json.h"

#include <float.h>
#include <glib.h>
#include <string.h>

#include "wire/payload/connect.h"

#define MAX_VALUES     500000 /* jansson allocates up to 250 bytes for each */
#define BYTES_PER_UNIT 16     /* of the budget */
#define PARSE_FLAGS    (JSON_DECODE_ANY | JSON_ALLOW_NUL)

/* If a callback longjmps, the next call frees the document. */
static json_t *document;

bool kafka_json_is_likely(const uint8_t *bytes, size_t size)
{
    size_t start = 0;

    while (start < size && g_ascii_isspace(bytes[start])) {
        start++;
    }
    while (size > start && g_ascii_isspace(bytes[size - 1])) {
        size--;
    }
    return start < size &&
           ((bytes[start] == '{' && bytes[size - 1] == '}') || (bytes[start] == '[' && bytes[size - 1] == ']'));
}

/* Reduces a number to the digits of its mantissa, without leading and trailing zeros. Returns their count. */
static size_t keep_significant_digits(char *number)
{
    size_t count = 0;

    for (const char *c = number; *c != '\0' && *c != 'e' && *c != 'E'; c++) {
        if (g_ascii_isdigit(*c) && (count > 0 || *c != '0')) {
            number[count++] = *c;
        }
    }
    while (count > 0 && number[count - 1] == '0') {
        count--;
    }
    number[count] = '\0';
    return count;
}

/* Returns whether the type that jansson would choose for a number preserves all its digits. */
static bool is_exact(const char *text, size_t length)
{
    char number[64];
    char printed[G_ASCII_DTOSTR_BUF_SIZE];
    char format[16];

    if (length >= sizeof number) {
        return false;
    }
    memcpy(number, text, length);
    number[length] = '\0';
    if (length <= DBL_DIG && strpbrk(number, "eE") == NULL) {
        return true;
    }
    if (strpbrk(number, ".eE") == NULL) {
        return g_ascii_string_to_signed(number, 10, INT64_MIN, INT64_MAX, NULL, NULL);
    }
    double value = g_ascii_strtod(number, NULL);
    int digits = (int)keep_significant_digits(number);
    g_snprintf(format, sizeof format, "%%.%de", CLAMP(digits, 1, DBL_DECIMAL_DIG) - 1);
    (void)keep_significant_digits(g_ascii_formatd(printed, sizeof printed, format, value));
    return strcmp(number, printed) == 0;
}

static bool starts_number(char c)
{
    return c == '-' || g_ascii_isdigit(c);
}

/* Returns the end of the string, number or other single character at `start`. */
static size_t token_end(const char *text, size_t size, size_t start)
{
    size_t end = start + 1;

    if (text[start] == '"') {
        while (end < size && text[end] != '"') {
            end += text[end] == '\\' ? 2 : 1;
        }
        return MIN(end + 1, size);
    }
    while (starts_number(text[start]) && end < size && text[end] != '\0' &&
           strchr("0123456789+-.eE", text[end]) != NULL) {
        end++;
    }
    return end;
}

/* What must be known before jansson runs. */
struct survey {
    size_t values; /* an upper bound */
    bool has_inexact_number;
};

/* Unless `quoted` is NULL, also copies the text to it, with quotes around inexact numbers. */
static struct survey survey_text(const char *text, size_t size, GString *quoted)
{
    struct survey survey = {.values = 1};

    for (size_t start = 0, end; start < size && survey.values <= MAX_VALUES; start = end) {
        end = token_end(text, size, start);
        bool is_inexact = starts_number(text[start]) && !is_exact(text + start, end - start);
        survey.values += text[start] == ',' || text[start] == '[' || text[start] == '{';
        survey.has_inexact_number |= is_inexact;
        if (quoted != NULL) {
            g_string_append_len(quoted, "\"", is_inexact);
            g_string_append_len(quoted, text + start, (gssize)(end - start));
            g_string_append_len(quoted, "\"", is_inexact);
        }
    }
    return survey;
}

static enum kafka_value_status fail(struct kafka_value_walk *walk, enum kafka_value_status status, const char *message)
{
    g_strlcpy(walk->error, message, sizeof walk->error);
    return status;
}

static bool spend(struct kafka_value_walk *walk, size_t units)
{
    bool is_enough = units <= walk->budget;

    walk->budget -= MIN(units, walk->budget);
    return is_enough;
}

/* Sets `document` on success. */
static enum kafka_value_status parse(const char *text, size_t size, struct kafka_value_walk *walk)
{
    struct survey survey = {.values = SIZE_MAX};
    json_error_t error;

    if (spend(walk, size / BYTES_PER_UNIT)) {
        survey = survey_text(text, size, NULL);
    }
    if (survey.values > MAX_VALUES || !spend(walk, survey.values)) {
        return fail(walk, KAFKA_VALUE_LIMIT, "too much JSON to decode");
    }
    /* Always parse the original first, because quoting could make invalid text valid. */
    document = json_loadb(text, size, PARSE_FLAGS | (survey.has_inexact_number ? JSON_DECODE_INT_AS_REAL : 0), &error);
    if (document != NULL && survey.has_inexact_number) {
        GString *quoted = g_string_sized_new(size);
        (void)survey_text(text, size, quoted);
        json_decref(document);
        document = json_loadb(quoted->str, quoted->len, PARSE_FLAGS, &error);
        g_string_free(quoted, TRUE);
    }
    if (document != NULL) {
        return KAFKA_VALUE_OK;
    }
    walk->error_offset = MIN((size_t)MAX(error.position, 1) - 1, size);
    switch (json_error_code(&error)) {
    case json_error_stack_overflow:
        return fail(walk, KAFKA_VALUE_LIMIT, "JSON is nested too deeply");
    case json_error_numeric_overflow:
        return fail(walk, KAFKA_VALUE_LIMIT, "a JSON number is too large");
    case json_error_null_byte_in_key:
        return fail(walk, KAFKA_VALUE_LIMIT, "a JSON name contains a null character");
    default:
        return fail(walk, KAFKA_VALUE_MISMATCH, "invalid JSON");
    }
}

static void describe(const json_t *value, struct kafka_value_event *event)
{
    static const enum kafka_value_kind kinds[] = {
        [JSON_OBJECT] = KAFKA_VALUE_OBJECT,   [JSON_ARRAY] = KAFKA_VALUE_ARRAY, [JSON_STRING] = KAFKA_VALUE_STRING,
        [JSON_INTEGER] = KAFKA_VALUE_INTEGER, [JSON_REAL] = KAFKA_VALUE_DOUBLE, [JSON_TRUE] = KAFKA_VALUE_BOOLEAN,
        [JSON_FALSE] = KAFKA_VALUE_BOOLEAN,   [JSON_NULL] = KAFKA_VALUE_NULL,
    };

    event->kind = kinds[json_typeof(value)];
    event->integer = json_is_true(value) ? 1 : json_integer_value(value);
    event->real = json_real_value(value);
    event->bytes = (const uint8_t *)json_string_value(value);
    event->size = json_string_length(value);
}

static void emit(const struct kafka_value_walk *walk, const struct kafka_value_event *event)
{
    if (walk->callback != NULL) {
        walk->callback(walk->context, event);
    }
}

/* Returns false if the value is nested too deeply. parse() has already charged the budget. */
static bool walk_value(const struct kafka_value_walk *walk, const char *name, json_t *value, json_t *schema,
                       unsigned depth)
{
    struct kafka_value_event event = {.name = name, .name_length = name != NULL ? strlen(name) : 0};
    uint8_t buffer[KAFKA_CONNECT_DECIMAL_SIZE];

    if (!kafka_connect_convert(schema, value, &event, buffer)) {
        describe(value, &event);
    }
    if (event.kind != KAFKA_VALUE_OBJECT && event.kind != KAFKA_VALUE_ARRAY) {
        emit(walk, &event);
        return true;
    }
    if (depth == KAFKA_VALUE_MAX_DEPTH) {
        return false;
    }
    emit(walk, &event);
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (!walk_value(walk, NULL, json_array_get(value, i), kafka_connect_element_schema(schema, i), depth + 1)) {
            return false;
        }
    }
    for (void *member = json_object_iter(value); member != NULL; member = json_object_iter_next(value, member)) {
        const char *key = json_object_iter_key(member);
        if (!walk_value(walk, key, json_object_iter_value(member), kafka_connect_member_schema(schema, key),
                        depth + 1)) {
            return false;
        }
    }
    emit(walk, &(struct kafka_value_event){.kind = KAFKA_VALUE_END});
    return true;
}

enum kafka_value_status kafka_json_decode(json_t *schema, const uint8_t *bytes, size_t size,
                                          struct kafka_value_walk *walk, bool *is_envelope)
{
    g_clear_pointer(&document, json_decref);
    walk->error_offset = 0;
    enum kafka_value_status status = parse((const char *)bytes, size, walk);
    json_t *own_schema = kafka_connect_is_envelope(document) ? json_object_get(document, "schema") : NULL;
    json_t *root = own_schema != NULL ? json_object_get(document, "payload") : document;

    if (is_envelope != NULL) {
        *is_envelope = own_schema != NULL;
    }
    if (root != NULL && !walk_value(walk, NULL, root, own_schema != NULL ? own_schema : schema, 0)) {
        status = fail(walk, KAFKA_VALUE_LIMIT, "JSON is nested too deeply");
    }
    g_clear_pointer(&document, json_decref);
    return status;
}
