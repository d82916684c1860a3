/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "report/warnings.h"

#include <stdio.h>

#include "report/coverage.h"
#include "wire/text/escape.h"

static unsigned reset_count;

void kafka_warn(struct kafka_warnings *warnings, const char *format, ...)
{
    GString *line = g_string_new(NULL);
    va_list arguments;

    va_start(arguments, format);
    char *text = g_strdup_vprintf(format, arguments);
    va_end(arguments);
    kafka_append_escaped(line, text, strlen(text), KAFKA_QUOTE_NONE);
    g_free(text);
    warnings->lines = g_slist_append(warnings->lines, g_string_free(line, FALSE));
}

void kafka_warn_about_input(struct kafka_warnings *warnings)
{
    char **lines = kafka_coverage_warnings();

    for (char **line = lines; *line != NULL; line++) {
        kafka_warn(warnings, "%s", *line);
    }
    g_strfreev(lines);
    if (reset_count > 0) {
        kafka_warn(warnings,
                   "tshark reset its state %u time%s; messages that span a reset may be missing or unmatched "
                   "(omit -M and -b, or raise their values)",
                   reset_count, reset_count == 1 ? "" : "s");
    }
}

void kafka_warnings_count_reset(void)
{
    reset_count++;
}

void kafka_warnings_print(const struct kafka_warnings *warnings, const char *source)
{
    for (const GSList *line = warnings->lines; line != NULL; line = line->next) {
        fprintf(stderr, "%s: %s\n", source, (const char *)line->data);
    }
}

void kafka_warnings_clear(struct kafka_warnings *warnings)
{
    g_slist_free_full(warnings->lines, g_free);
    warnings->lines = NULL;
}
