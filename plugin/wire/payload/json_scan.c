/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/json_scan.h"

#include <glib.h>
#include <string.h>

#define BYTES_PER_UNIT 16

/* An envelope's schema has two levels for each level of its payload. */
#define MAX_DEPTH (3 * KAFKA_VALUE_MAX_DEPTH)

#define TOO_DEEP "JSON is nested too deeply"

struct scanner {
    const uint8_t *at;
    const uint8_t *end;
    struct kafka_json_scan *scan;
    size_t values;     /* so far */
    size_t max_values; /* that are affordable */
    const char *limit; /* describes the limit that was reached, or NULL */
    unsigned depth;    /* the maximum so far, not counting the member "schema" of the root */
    unsigned schema_depth;
    /* The marks of an envelope. */
    unsigned root_members;
    bool is_in_schema;
    bool has_payload;
    bool has_type;
    bool is_connect_type;
};

static bool scan_value(struct scanner *scanner, unsigned depth);

size_t kafka_json_count_values(const char *text, size_t size)
{
    size_t count = 1;

    for (size_t i = 0; i < size; i++) {
        count += text[i] == ',' || text[i] == '[' || text[i] == '{';
    }
    return count;
}

static bool stop(struct scanner *scanner, const char *limit)
{
    scanner->limit = limit;
    return false;
}

/* Returns 0 at the end. */
static uint8_t peek(const struct scanner *scanner)
{
    return scanner->at < scanner->end ? *scanner->at : 0;
}

static bool consume(struct scanner *scanner, uint8_t c)
{
    bool is_found = peek(scanner) == c;

    scanner->at += is_found;
    return is_found;
}

static bool is_next(const struct scanner *scanner, const char *text)
{
    return (size_t)(scanner->end - scanner->at) >= strlen(text) && memcmp(scanner->at, text, strlen(text)) == 0;
}

static bool consume_text(struct scanner *scanner, const char *text)
{
    bool is_found = is_next(scanner, text);

    scanner->at += is_found ? strlen(text) : 0;
    return is_found;
}

static void skip_space(struct scanner *scanner)
{
    for (uint8_t c; (c = peek(scanner)) == ' ' || c == '\n' || c == '\r' || c == '\t';) {
        scanner->at++;
    }
}

static bool consume_digits(struct scanner *scanner)
{
    const uint8_t *start = scanner->at;

    while (peek(scanner) >= '0' && peek(scanner) <= '9') {
        scanner->at++;
    }
    return scanner->at > start;
}

static bool scan_number(struct scanner *scanner)
{
    const uint8_t *start = scanner->at;

    (void)consume(scanner, '-');
    if ((!consume(scanner, '0') && !consume_digits(scanner)) || (consume(scanner, '.') && !consume_digits(scanner))) {
        return false;
    }
    if (consume(scanner, 'e') || consume(scanner, 'E')) {
        (void)(consume(scanner, '+') || consume(scanner, '-'));
        if (!consume_digits(scanner)) {
            return false;
        }
    }
    if (scanner->scan->on_number != NULL) {
        scanner->scan->on_number(scanner->scan->context, (const char *)start, (size_t)(scanner->at - start));
    }
    return true;
}

/* Reads the four digits after "\u". Returns the UTF-16 code unit, or -1. */
static int read_code_unit(struct scanner *scanner)
{
    int unit = 0;

    for (int i = 0; i < 4; i++, scanner->at++) {
        int digit = g_ascii_xdigit_value((char)peek(scanner));
        if (digit < 0) {
            return -1;
        }
        unit = unit << 4 | digit;
    }
    return unit;
}

/* Starts after the backslash. Surrogates must be paired, because the result has to be UTF-8. */
static bool scan_escape(struct scanner *scanner, bool is_name)
{
    if (!consume(scanner, 'u')) {
        bool is_valid = peek(scanner) != 0 && strchr("\"\\/bfnrt", peek(scanner)) != NULL;
        scanner->at += is_valid;
        return is_valid;
    }
    int unit = read_code_unit(scanner);
    if (unit == 0 && is_name) {
        return stop(scanner, "a JSON name contains a null character");
    }
    if (unit >= 0xd800 && unit < 0xdc00) {
        unit = consume_text(scanner, "\\u") ? read_code_unit(scanner) : -1;
        return unit >= 0xdc00 && unit < 0xe000;
    }
    return unit >= 0 && (unit < 0xdc00 || unit >= 0xe000);
}

/* Starts after the opening quote. */
static bool scan_string(struct scanner *scanner, bool is_name)
{
    for (;;) {
        const uint8_t *start = scanner->at;
        const uint8_t *at = start;
        uint8_t bits = 0;
        for (; at < scanner->end && *at >= ' ' && *at != '"' && *at != '\\'; at++) {
            bits |= *at;
        }
        const char *valid_end = (const char *)at;
        bool is_valid = bits < 0x80 || g_utf8_validate((const char *)start, at - start, &valid_end);
        scanner->at = (const uint8_t *)valid_end;
        if (!is_valid || !consume(scanner, '\\')) {
            return is_valid && consume(scanner, '"');
        }
        if (!scan_escape(scanner, is_name)) {
            return false;
        }
    }
}

/* Applications use the same two names with JSON Schema, which has neither "struct" nor "optional". */
static void note_envelope(struct scanner *scanner, const uint8_t *name, unsigned depth)
{
    const struct scanner at_name = {.at = name, .end = scanner->end};

    if (depth == 1) {
        scanner->root_members++;
        scanner->is_in_schema = is_next(&at_name, "\"schema\"");
        scanner->has_payload |= is_next(&at_name, "\"payload\"");
    } else if (is_next(&at_name, "\"type\"")) {
        scanner->has_type = peek(scanner) == '"';
        scanner->is_connect_type |= is_next(scanner, "\"struct\"");
    } else if (is_next(&at_name, "\"optional\"")) {
        scanner->is_connect_type |= is_next(scanner, "true") || is_next(scanner, "false");
    }
}

/* `depth` includes the member's object. */
static bool scan_name(struct scanner *scanner, unsigned depth)
{
    const uint8_t *name = scanner->at;

    if (!consume(scanner, '"') || !scan_string(scanner, true)) {
        return false;
    }
    skip_space(scanner);
    if (!consume(scanner, ':')) {
        return false;
    }
    skip_space(scanner);
    if (depth == 1 || (depth == 2 && scanner->is_in_schema)) {
        note_envelope(scanner, name, depth);
    }
    return true;
}

/* Starts after the opening bracket or brace. `depth` includes the container. */
static bool scan_container(struct scanner *scanner, uint8_t closing, unsigned depth)
{
    unsigned *maximum = scanner->is_in_schema ? &scanner->schema_depth : &scanner->depth;

    if (depth > MAX_DEPTH) {
        return stop(scanner, TOO_DEEP);
    }
    *maximum = MAX(*maximum, depth);
    skip_space(scanner);
    if (consume(scanner, closing)) {
        return true;
    }
    do {
        skip_space(scanner);
        if ((closing == '}' && !scan_name(scanner, depth)) || !scan_value(scanner, depth)) {
            return false;
        }
        skip_space(scanner);
    } while (consume(scanner, ','));
    return consume(scanner, closing);
}

static bool scan_value(struct scanner *scanner, unsigned depth)
{
    if (scanner->values == scanner->max_values) {
        return stop(scanner, "too much JSON to decode");
    }
    scanner->values++;
    if (consume(scanner, '"')) {
        return scan_string(scanner, false);
    }
    if (consume(scanner, '{')) {
        return scan_container(scanner, '}', depth + 1);
    }
    if (consume(scanner, '[')) {
        return scan_container(scanner, ']', depth + 1);
    }
    return consume_text(scanner, "true") || consume_text(scanner, "false") || consume_text(scanner, "null") ||
           scan_number(scanner);
}

static bool scan_document(struct scanner *scanner)
{
    skip_space(scanner);
    if (!scan_value(scanner, 0)) {
        return false;
    }
    skip_space(scanner);
    if (scanner->at < scanner->end) {
        return false;
    }
    bool is_envelope =
        scanner->root_members == 2 && scanner->has_payload && scanner->has_type && scanner->is_connect_type;
    unsigned depth = is_envelope ? scanner->depth - 1 : MAX(scanner->depth, scanner->schema_depth);
    scanner->scan->is_envelope = is_envelope;
    return depth <= KAFKA_VALUE_MAX_DEPTH || stop(scanner, TOO_DEEP);
}

enum kafka_value_status kafka_json_scan(const uint8_t *bytes, size_t size, struct kafka_value_walk *walk,
                                        struct kafka_json_scan *scan)
{
    struct scanner scanner = {.at = bytes, .end = bytes + size, .scan = scan};

    scan->is_envelope = false;
    walk->budget -= MIN(size / BYTES_PER_UNIT, walk->budget);
    scanner.max_values = MIN(walk->budget, KAFKA_JSON_MAX_VALUES);
    bool is_valid = scan_document(&scanner);
    walk->budget -= scanner.values;
    if (is_valid) {
        return KAFKA_VALUE_OK;
    }
    g_strlcpy(walk->error, scanner.limit != NULL ? scanner.limit : "invalid JSON", sizeof walk->error);
    return scanner.limit != NULL ? KAFKA_VALUE_LIMIT : KAFKA_VALUE_MISMATCH;
}
