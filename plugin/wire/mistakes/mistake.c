/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/mistakes/mistake.h"

#include <stdarg.h>
#include <string.h>

void kafka_clause_append(struct kafka_clause *clause, const char *format, ...)
{
    size_t used = strlen(clause->text);
    va_list arguments;

    va_start(arguments, format);
    (void)g_vsnprintf(clause->text + used, (gulong)(sizeof clause->text - used), format, arguments);
    va_end(arguments);
}
