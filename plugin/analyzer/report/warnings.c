/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/warnings.h"

#include <stdio.h>

#include "wire/text/escape.h"

/* Limits the lines about single periods, which can differ in the names that they contain. */
#define MAX_PERIOD_LINES 30

/* Skips a number unless it is part of a name, such as "orders-2". */
static const char *skip_number(const char *start, const char *text)
{
    return text == start || text[-1] == ' ' ? text + strspn(text, G_CSET_DIGITS ".") : text;
}

static int compare_without_numbers(const void *warning, const void *message)
{
    const char *own = ((const struct kafka_warning *)warning)->message;

    for (const char *a = own, *b = message;; a++, b++) {
        a = skip_number(own, a);
        b = skip_number(message, b);
        if (*a != *b || *a == '\0') {
            return *a - *b;
        }
    }
}

static int compare_message(const void *warning, const void *message)
{
    return strcmp(((const struct kafka_warning *)warning)->message, message);
}

/* Appends the value of a placeholder, given without its braces. */
static void append_placeholder(wmem_strbuf_t *out, const struct kafka_warning *warning, const char *name,
                               bool is_template)
{
    const char *bar = strchr(name, '|');

    if (bar != NULL && warning->count == 1 && !is_template) {
        wmem_strbuf_append_len(out, name, (size_t)(bar - name));
    } else if (bar != NULL) {
        wmem_strbuf_append(out, bar + 1);
    } else if (strcmp(name, "count") == 0 && !is_template) {
        wmem_strbuf_append_printf(out, "%s%" PRIu64, warning->is_minimum ? "at least " : "", warning->count);
    } else if (strcmp(name, "port") == 0) {
        wmem_strbuf_append_printf(out, "%u", warning->port);
    } else if (strcmp(name, "option") == 0) {
        wmem_strbuf_append(out, warning->option);
    } else if (strcmp(name, "filter") == 0) {
        wmem_strbuf_append(out, warning->filter);
    } else {
        wmem_strbuf_append_printf(out, "{%s}", name);
    }
}

const char *kafka_warning_expand(wmem_allocator_t *scope, const struct kafka_warning *warning, const char *text,
                                 bool is_template)
{
    if (text == NULL) {
        return NULL;
    }
    wmem_strbuf_t *out = wmem_strbuf_new(scope, "");
    char **pieces = g_strsplit_set(text, "{}", -1); /* Literal text and placeholders alternate. */
    for (size_t i = 0; pieces[i] != NULL; i++) {
        if (i % 2 == 0) {
            wmem_strbuf_append(out, pieces[i]);
        } else {
            append_placeholder(out, warning, pieces[i], is_template);
        }
    }
    g_strfreev(pieces);
    return wmem_strbuf_finalize(out);
}

/* Release the result with g_free(). */
static char *format_message(const struct kafka_warning *warning, const char *period)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    GString *line = g_string_new(kafka_warning_expand(scope, warning, warning->problem, false));

    if (warning->frame != 0) {
        g_string_append_printf(line, " (first in frame %u)", warning->frame);
    }
    if (warning->detail != NULL) {
        g_string_append(line, ": ");
        kafka_append_escaped(line, warning->detail, strlen(warning->detail), KAFKA_QUOTE_NONE);
    }
    if (warning->remedy != NULL) {
        g_string_append_printf(line, "; %s", kafka_warning_expand(scope, warning, warning->remedy, false));
    }
    if (period != NULL) {
        g_string_append_printf(line, " (in %s)", period);
    }
    wmem_destroy_allocator(scope);
    return g_string_free(line, FALSE);
}

static void store(struct kafka_warnings *warnings, const struct kafka_warning *warning, const char *message)
{
    if (warnings->scope == NULL) {
        warnings->scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    }
    struct kafka_warning *copy = wmem_memdup(warnings->scope, warning, sizeof *warning);
    const char **strings[] = {&copy->problem, &copy->remedy, &copy->detail, &copy->option, &copy->filter};
    for (size_t i = 0; i < array_length(strings); i++) {
        *strings[i] = *strings[i] != NULL ? wmem_strdup(warnings->scope, *strings[i]) : NULL;
    }
    copy->message = wmem_strdup(warnings->scope, message);
    warnings->items = g_slist_append(warnings->items, copy);
}

void kafka_warnings_add(struct kafka_warnings *warnings, const struct kafka_warning *warning)
{
    if (warning->unit != NULL && warning->count == 0) {
        return;
    }
    char *message = format_message(warning, warnings->period);
    if (warnings->period != NULL && (g_slist_length(warnings->items) >= MAX_PERIOD_LINES ||
                                     g_slist_find_custom(warnings->items, message, compare_without_numbers) != NULL)) {
        warnings->omitted++;
    } else {
        store(warnings, warning, message);
    }
    g_free(message);
}

void kafka_warnings_merge(struct kafka_warnings *warnings, const struct kafka_warnings *other)
{
    for (const GSList *item = other->items; item != NULL; item = item->next) {
        const struct kafka_warning *warning = item->data;
        if (g_slist_find_custom(warnings->items, warning->message, compare_message) == NULL) {
            kafka_warnings_add(warnings, warning);
        }
    }
}

void kafka_warnings_print(struct kafka_warnings *warnings, const char *source)
{
    for (const GSList *item = g_slist_nth(warnings->items, warnings->printed); item != NULL; item = item->next) {
        const struct kafka_warning *warning = item->data;
        fprintf(stderr, "%s: %s%s\n", source, warning->is_note ? "note: " : "", warning->message);
        warnings->printed++;
    }
}

void kafka_warnings_clear(struct kafka_warnings *warnings)
{
    g_slist_free(warnings->items);
    g_clear_pointer(&warnings->scope, wmem_destroy_allocator);
    *warnings = (struct kafka_warnings){0};
}
