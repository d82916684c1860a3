/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/options.h"

#define NAME_CHARACTERS G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "_-"
#define MAX_DURATION    86400 /* seconds */

void kafka_arguments_declare(struct kafka_arguments *arguments, const struct kafka_option *option)
{
    size_t index = arguments->count++;

    arguments->options = g_renew(struct kafka_option, arguments->options, arguments->count);
    arguments->values = g_renew(struct kafka_option_value, arguments->values, arguments->count);
    arguments->options[index] = *option;
    arguments->values[index] = (struct kafka_option_value){0};
}

void kafka_arguments_clear(struct kafka_arguments *arguments)
{
    for (size_t i = 0; i < arguments->count; i++) {
        g_free(arguments->values[i].text);
    }
    g_free(arguments->values);
    g_free(arguments->options);
}

const char *kafka_option_syntax(const struct kafka_option *option)
{
    static const char *const placeholders[] = {
        [KAFKA_OPTION_STRING] = "TEXT", [KAFKA_OPTION_INTEGER] = "N",         [KAFKA_OPTION_RANGE] = "N[-M]",
        [KAFKA_OPTION_TIME] = "TIME",   [KAFKA_OPTION_DURATION] = "DURATION",
    };

    return option->type == KAFKA_OPTION_CHOICE ? option->choices : placeholders[option->type];
}

/* Returns the value of the option whose name `text` starts with, or NULL. */
static struct kafka_option_value *find_value(const struct kafka_arguments *arguments, const char *text)
{
    size_t length = strspn(text, NAME_CHARACTERS);

    for (size_t i = 0; i < arguments->count; i++) {
        if (strlen(arguments->options[i].name) == length && g_str_has_prefix(text, arguments->options[i].name)) {
            return &arguments->values[i];
        }
    }
    return NULL;
}

const struct kafka_option_value *kafka_arguments_find(const struct kafka_arguments *arguments, const char *name)
{
    static const struct kafka_option_value absent;
    const struct kafka_option_value *value = find_value(arguments, name);

    return value != NULL ? value : &absent;
}

bool kafka_arguments_contain(const struct kafka_arguments *arguments, const char *assignment)
{
    const struct kafka_option_value *value = kafka_arguments_find(arguments, assignment);
    const char *text = strchr(assignment, '=') + 1;

    return value->text != NULL && (*text == '\0' || strcmp(value->text, text) == 0);
}

void kafka_arguments_inherit(struct kafka_arguments *arguments, const struct kafka_arguments *other)
{
    arguments->filter = other->filter;
    for (size_t i = 0; i < arguments->count; i++) {
        for (size_t j = 0; j < other->count; j++) {
            if (strcmp(arguments->options[i].name, other->options[j].name) == 0) {
                g_free(arguments->values[i].text);
                arguments->values[i] = other->values[j];
                arguments->values[i].text = g_strdup(other->values[j].text);
            }
        }
    }
}

static bool parse_integer(const char *text, int64_t min, int64_t max, int64_t *number)
{
    gint64 parsed = 0;
    bool is_valid = g_ascii_string_to_signed(text, 10, min, max, &parsed, NULL);

    *number = parsed;
    return is_valid;
}

static bool parse_choice(const char *choices, struct kafka_option_value *value)
{
    char **names = g_strsplit(choices, "|", -1);

    while (names[value->number] != NULL && strcmp(names[value->number], value->text) != 0) {
        value->number++;
    }
    bool is_valid = names[value->number] != NULL;
    g_strfreev(names);
    return is_valid;
}

/* Parses "N", "N-M", "N-" or "-M". An omitted end leaves the range open. */
static bool parse_range(struct kafka_option_value *value)
{
    const char *dash = strchr(value->text, '-');
    const char *last = dash != NULL ? dash + 1 : value->text;
    char *first = g_strndup(value->text, strcspn(value->text, "-"));

    value->last = INT64_MAX;
    bool has_first = *first != '\0';
    bool has_last = *last != '\0';
    bool is_valid = has_first || has_last;
    if (has_first) {
        is_valid = parse_integer(first, 0, INT64_MAX, &value->number);
    }
    if (is_valid && has_last) {
        is_valid = parse_integer(last, value->number, INT64_MAX, &value->last);
    }
    g_free(first);
    return is_valid;
}

/* A plain date includes the whole local day. */
static bool parse_time(struct kafka_option_value *value, bool is_upper_bound)
{
    /* Fewer digits are probably a year or a date, and more are probably milliseconds. */
    if (g_regex_match_simple("^(0|[0-9]{9,10})(\\.[0-9]+)?$", value->text, G_REGEX_RAW, 0)) {
        char *rest;
        value->number = g_ascii_strtoll(value->text, &rest, 10);
        rest += *rest == '.';
        for (int i = 0; i < 3; i++) {
            value->number = value->number * 10 + (g_ascii_isdigit(*rest) ? *rest++ - '0' : 0);
        }
        return true;
    }
    bool is_date = g_regex_match_simple("^[0-9]{4}-[0-9]{2}-[0-9]{2}$", value->text, G_REGEX_RAW, 0);
    const char *time_of_day = is_upper_bound ? "T23:59:59.9999" : "T00:00:00";
    GString *text = g_string_append(g_string_new(value->text), is_date ? time_of_day : "");
    if (g_str_has_suffix(text->str, " UTC")) { /* as in text output */
        g_string_append_c(g_string_truncate(text, text->len - strlen(" UTC")), 'Z');
    }
    GTimeZone *local = g_time_zone_new_local();
    GDateTime *time = g_date_time_new_from_iso8601(text->str, local);
    g_string_free(text, TRUE);
    g_time_zone_unref(local);
    if (time == NULL) {
        return false;
    }
    value->number = g_date_time_to_unix(time) * 1000 + g_date_time_get_microsecond(time) / 1000;
    g_date_time_unref(time);
    return true;
}

static bool parse_duration(struct kafka_option_value *value)
{
    static const struct {
        const char *name;
        int64_t seconds;
    } units[] = {{"", 1}, {"s", 1}, {"m", 60}, {"min", 60}, {"h", 3600}};
    char *unit;
    uint64_t count = g_ascii_strtoull(value->text, &unit, 10);

    for (size_t i = 0; i < array_length(units) && count > 0; i++) {
        if (strcmp(unit, units[i].name) == 0 && count <= (uint64_t)(MAX_DURATION / units[i].seconds)) {
            value->number = (int64_t)count * units[i].seconds;
            return true;
        }
    }
    return false;
}

/* Converts value->text. Returns an error message, or NULL. */
static char *convert(const struct kafka_option *option, struct kafka_option_value *value)
{
    char limits[64];
    const char *expected = NULL;

    if (option->type == KAFKA_OPTION_CHOICE && !parse_choice(option->choices, value)) {
        expected = option->choices;
    } else if (option->type == KAFKA_OPTION_RANGE && !parse_range(value)) {
        expected = "N, N-, -M or N-M with N <= M";
    } else if (option->type == KAFKA_OPTION_TIME && !parse_time(value, option->not_below != NULL)) {
        expected = "a date or time such as 2026-05-01 or 2026-05-01T10:00:00Z, or seconds since the Unix epoch";
    } else if (option->type == KAFKA_OPTION_DURATION && !parse_duration(value)) {
        expected = "a duration such as 10s or 5m, from 1s to 24h";
    } else if (option->type == KAFKA_OPTION_INTEGER &&
               !parse_integer(value->text, option->min, option->max, &value->number)) {
        snprintf(limits, sizeof limits, "%" PRId64 " to %" PRId64, option->min, option->max);
        expected = limits;
    }
    return expected != NULL ? g_strdup_printf("invalid %s=%s: expected %s", option->name, value->text, expected) : NULL;
}

/* Reads a value and advances to the comma or NUL after it. Returns NULL if it is missing or badly quoted. */
static char *read_value(const char **text)
{
    const char *at = *text;

    if (*at != '"') {
        *text += strcspn(at, ",");
        return *text > at ? g_strndup(at, (size_t)(*text - at)) : NULL;
    }
    GString *value = g_string_new(NULL);
    for (at++; *at != '\0' && *at != '"'; at++) {
        /* Other backslashes are literal, as in Windows paths. */
        at += *at == '\\' && (at[1] == '\\' || at[1] == '"');
        g_string_append_c(value, *at);
    }
    *text = at + (*at == '"');
    return g_string_free(value, *at != '"' || (**text != ',' && **text != '\0'));
}

static char *split(struct kafka_arguments *arguments, const char *text)
{
    while (*text == ',') {
        const char *name = text + 1;
        int length = (int)strspn(name, NAME_CHARACTERS);
        /* Display filters have "==" but no "=". */
        if (name[length] != '=' || name[length + 1] == '=') {
            arguments->filter = *name != '\0' ? name : NULL;
            return NULL;
        }
        struct kafka_option_value *value = find_value(arguments, name);
        if (value == NULL || value->text != NULL) {
            return g_strdup_printf("%s option \"%.*s\"", value == NULL ? "unknown" : "repeated", length, name);
        }
        text = name + length + 1;
        value->text = read_value(&text);
        if (value->text == NULL) {
            return g_strdup_printf("missing or badly quoted value for \"%.*s\"", length, name);
        }
    }
    return *text != '\0' ? g_strdup_printf("expected a comma before \"%s\"", text) : NULL;
}

char *kafka_arguments_parse(struct kafka_arguments *arguments, const char *text)
{
    char *error = split(arguments, text);

    for (size_t i = 0; i < arguments->count && error == NULL; i++) {
        struct kafka_option_value *value = &arguments->values[i];
        if (value->text == NULL) {
            value->text = g_strdup(arguments->options[i].default_value);
        }
        if (value->text != NULL) {
            error = convert(&arguments->options[i], value);
        }
    }
    for (size_t i = 0; i < arguments->count && error == NULL; i++) {
        const struct kafka_option *option = &arguments->options[i];
        const struct kafka_option_value *upper = &arguments->values[i];
        const struct kafka_option_value *lower =
            option->not_below != NULL ? find_value(arguments, option->not_below) : NULL;
        if (lower != NULL && lower->text != NULL && upper->text != NULL && upper->number < lower->number) {
            error =
                g_strdup_printf("%s=%s contradicts %s=%s", option->name, upper->text, option->not_below, lower->text);
        }
    }
    return error;
}
