/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/json.h"

#include <float.h>
#include <glib.h>
#include <string.h>

#include "wire/payload/connect.h"
#include "wire/payload/json_scan.h"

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
    if (start == size) {
        return false;
    }
    bool is_object = bytes[start] == '{' && bytes[size - 1] == '}';
    bool is_array = bytes[start] == '[' && bytes[size - 1] == ']';
    return is_object || is_array;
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

/* A copy of the text with quotes around the inexact numbers. */
struct quoting {
    GString *text;      /* NULL as long as there is no such number */
    const char *copied; /* end of the part of the input that is in `text` */
};

/*
 * Puts quotes around a JSON number whose digits jansson would not preserve, so that it is parsed as a string. The input
 * is copied to `quoting->text` up to the end of that number.
 */
static void quote_if_inexact(void *context, const char *number, size_t length)
{
    struct quoting *quoting = context;

    if (!is_exact(number, length)) {
        if (quoting->text == NULL) {
            quoting->text = g_string_new(NULL);
        }
        g_string_append_c(g_string_append_len(quoting->text, quoting->copied, number - quoting->copied), '"');
        g_string_append_c(g_string_append_len(quoting->text, number, (gssize)length), '"');
        quoting->copied = number + length;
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

static void walk_value(const struct kafka_value_walk *walk, const char *name, json_t *value, json_t *schema)
{
    struct kafka_value_event event = {.name = name, .name_length = name != NULL ? strlen(name) : 0};
    uint8_t buffer[KAFKA_CONNECT_DECIMAL_SIZE];

    if (!kafka_connect_convert(schema, value, &event, buffer)) {
        describe(value, &event);
    }
    walk->callback(walk->context, &event);
    if (event.kind != KAFKA_VALUE_OBJECT && event.kind != KAFKA_VALUE_ARRAY) {
        return;
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        walk_value(walk, NULL, json_array_get(value, i), kafka_connect_element_schema(schema, i));
    }
    for (void *member = json_object_iter(value); member != NULL; member = json_object_iter_next(value, member)) {
        const char *key = json_object_iter_key(member);
        walk_value(walk, key, json_object_iter_value(member), kafka_connect_member_schema(schema, key));
    }
    walk->callback(walk->context, &(struct kafka_value_event){.kind = KAFKA_VALUE_END});
}

/* Sets `document` from valid text that ends at `end`, and emits its events. */
static enum kafka_value_status walk_document(struct kafka_value_walk *walk, struct quoting *quoting, const char *end,
                                             json_t *schema, bool is_envelope)
{
    const char *text = quoting->copied;

    if (quoting->text != NULL) {
        text = g_string_append_len(quoting->text, text, end - text)->str;
        end = text + quoting->text->len;
    }
    g_clear_pointer(&document, json_decref);
    document = json_loadb(text, (size_t)(end - text), JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    if (quoting->text != NULL) {
        g_string_free(quoting->text, TRUE);
    }
    if (document == NULL) {
        g_strlcpy(walk->error, "out of memory", sizeof walk->error);
        return KAFKA_VALUE_LIMIT;
    }
    walk_value(walk, NULL, is_envelope ? json_object_get(document, "payload") : document,
               is_envelope ? json_object_get(document, "schema") : schema);
    g_clear_pointer(&document, json_decref);
    return KAFKA_VALUE_OK;
}

enum kafka_value_status kafka_json_decode(json_t *schema, const uint8_t *bytes, size_t size,
                                          struct kafka_value_walk *walk, bool *is_envelope)
{
    struct quoting quoting = {.copied = (const char *)bytes};
    struct kafka_json_scan scan = {.on_number = walk->callback != NULL ? quote_if_inexact : NULL, .context = &quoting};
    enum kafka_value_status status = kafka_json_scan(bytes, size, walk, &scan);

    if (is_envelope != NULL) {
        *is_envelope = scan.is_envelope;
    }
    if (status == KAFKA_VALUE_OK && walk->callback != NULL) {
        return walk_document(walk, &quoting, (const char *)bytes + size, schema, scan.is_envelope);
    }
    if (quoting.text != NULL) {
        g_string_free(quoting.text, TRUE);
    }
    return status;
}
