/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/mistakes/mistake.h"

#include <stdarg.h>
#include <string.h>

#define POSSIBLY  "possibly "
#define SEPARATOR ", or "

void kafka_clause_append(struct kafka_clause *clause, const char *format, ...)
{
    size_t used = strlen(clause->text);
    va_list arguments;

    va_start(arguments, format);
    (void)g_vsnprintf(clause->text + used, (gulong)(sizeof clause->text - used), format, arguments);
    va_end(arguments);
}

bool kafka_clause_add_possibility(struct kafka_clause *clause, const char *mistake)
{
    const struct kafka_clause earlier = *clause;

    if (!kafka_clause_is_empty(&earlier)) {
        *clause = (struct kafka_clause){""};
        kafka_clause_append(clause, "%s%s" SEPARATOR, g_str_has_prefix(earlier.text, POSSIBLY) ? "" : POSSIBLY,
                            earlier.text);
    }
    return g_strlcat(clause->text, mistake, sizeof clause->text) < sizeof clause->text;
}

char **kafka_split_possibilities(const char *text)
{
    return g_str_has_prefix(text, POSSIBLY) ? g_strsplit(text + strlen(POSSIBLY), SEPARATOR, -1) : NULL;
}
