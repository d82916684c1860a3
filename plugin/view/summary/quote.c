/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view/summary/quote.h"

#include <stdio.h>

#include <glib.h>

#include "wire/topic_names.h"
#include "wire/text/builder.h"

/* Returns whether a character is invisible or could be confused with the summary's punctuation. */
static bool is_special(gunichar c)
{
    return c == ',' || c == '[' || c == ']' || c == '|' || c == '"' || g_unichar_isspace(c) || !g_unichar_isprint(c);
}

static bool needs_quoting(const char *name, const char *end)
{
    /* Fast path: most names use only characters that are legal in topic names. */
    if (kafka_is_valid_topic_name(name, (size_t)(end - name))) {
        return false;
    }
    for (; name < end; name = g_utf8_next_char(name)) {
        if (is_special(g_utf8_get_char(name))) {
            return true;
        }
    }
    return false;
}

/* Appends a name, escaping quotes and backslashes and writing unprintable characters in hexadecimal. */
static void append_escaped(struct kafka_text *line, const char *name, const char *end)
{
    char escape[16];

    for (; name < end; name = g_utf8_next_char(name)) {
        gunichar c = g_utf8_get_char(name);
        if (c == '"' || c == '\\') {
            kafka_text_string(line, "\\");
        }
        if (g_unichar_isprint(c)) {
            kafka_text_put(line, name, (size_t)(g_utf8_next_char(name) - name));
        } else {
            (void)snprintf(escape, sizeof escape, c < 0x100 ? "\\x%02x" : "\\u%04x", c);
            kafka_text_string(line, escape);
        }
    }
}

void kafka_text_name(struct kafka_text *line, const char *name, size_t length, bool is_truncated)
{
    bool is_quoted = needs_quoting(name, name + length);

    if (is_quoted) {
        kafka_text_string(line, "\"");
        append_escaped(line, name, name + length);
    } else {
        kafka_text_put(line, name, length);
    }
    kafka_text_string(line, is_truncated ? KAFKA_ELLIPSIS : "");
    kafka_text_string(line, is_quoted ? "\"" : "");
}
