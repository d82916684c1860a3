/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "report/warnings.h"

#include <stdio.h>

#include "wire/text/escape.h"

/* Limits the lines about single periods, which can differ in the names that they contain. */
#define MAX_PERIOD_LINES 30

/* Skips a number unless it is part of a name, such as "orders-2". */
static const char *skip_number(const char *start, const char *text)
{
    return text == start || text[-1] == ' ' ? text + strspn(text, G_CSET_DIGITS ".") : text;
}

static int compare_without_numbers(const void *one, const void *other)
{
    for (const char *a = one, *b = other;; a++, b++) {
        a = skip_number(one, a);
        b = skip_number(other, b);
        if (*a != *b || *a == '\0') {
            return *a - *b;
        }
    }
}

void kafka_warn(struct kafka_warnings *warnings, const char *format, ...)
{
    GString *line = g_string_new(NULL);
    va_list arguments;

    va_start(arguments, format);
    char *text = g_strdup_vprintf(format, arguments);
    va_end(arguments);
    kafka_append_escaped(line, text, strlen(text), KAFKA_QUOTE_NONE);
    g_free(text);
    if (warnings->period != NULL) {
        g_string_append_printf(line, " (in %s)", warnings->period);
        if (g_slist_length(warnings->lines) >= MAX_PERIOD_LINES ||
            g_slist_find_custom(warnings->lines, line->str, compare_without_numbers) != NULL) {
            warnings->omitted++;
            g_string_free(line, TRUE);
            return;
        }
    }
    warnings->lines = g_slist_append(warnings->lines, g_string_free(line, FALSE));
}

void kafka_warnings_merge(struct kafka_warnings *warnings, const struct kafka_warnings *other)
{
    for (const GSList *line = other->lines; line != NULL; line = line->next) {
        if (g_slist_find_custom(warnings->lines, line->data, (GCompareFunc)strcmp) == NULL) {
            kafka_warn(warnings, "%s", (const char *)line->data);
        }
    }
}

void kafka_warn_about_input(struct kafka_warnings *warnings, enum kafka_extent extent)
{
    char **lines = kafka_coverage_warnings(extent);

    for (char **line = lines; *line != NULL; line++) {
        kafka_warn(warnings, "%s", *line);
    }
    g_strfreev(lines);
}

void kafka_warnings_print(struct kafka_warnings *warnings, const char *source)
{
    for (const GSList *line = g_slist_nth(warnings->lines, warnings->printed); line != NULL; line = line->next) {
        fprintf(stderr, "%s: %s\n", source, (const char *)line->data);
        warnings->printed++;
    }
}

void kafka_warnings_clear(struct kafka_warnings *warnings)
{
    g_slist_free_full(warnings->lines, g_free);
    *warnings = (struct kafka_warnings){0};
}
