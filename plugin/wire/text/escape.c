/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/text/escape.h"

#define REPLACEMENT_CHARACTER 0xfffd
#define MAX_CODE_POINT        0x10ffff

/*
 * Returns whether `c` is a control character, a line or paragraph separator, or changes the text direction. These are
 * the general categories Cc, Zl and Zp, and the property Bidi_Control (Unicode Standard Annex #9).
 */
static bool is_control(gunichar c)
{
    if (c <= 0x9f) {
        return c < 0x20 || c >= 0x7f;
    }
    bool is_separator = c == 0x2028 || c == 0x2029;
    bool is_direction_mark = c == 0x61c || c == 0x200e || c == 0x200f;
    bool is_embedding_or_override = c >= 0x202a && c <= 0x202e;
    bool is_isolate = c >= 0x2066 && c <= 0x2069;
    return is_separator || is_direction_mark || is_embedding_or_override || is_isolate;
}

/*
 * Appends the printable ASCII at the start of `text` and returns its length. This is the hot path of kafka,records, so
 * it writes to the buffer directly.
 */
static size_t append_ascii(GString *out, const char *text, size_t length, enum kafka_quoting quoting)
{
    const char quote = quoting != KAFKA_QUOTE_NONE ? '"' : '\0';
    const char escape = (char)(quoting == KAFKA_QUOTE_JSON ? '\\' : quote);
    size_t start = out->len;
    char *to = g_string_set_size(out, start + 2 * length)->str + start;
    size_t i = 0;

    for (; i < length && text[i] >= ' ' && text[i] <= '~'; i++) {
        char c = text[i];
        if (c == quote || c == escape) {
            *to++ = escape;
        }
        *to++ = c;
    }
    g_string_truncate(out, (size_t)(to - out->str));
    return i;
}

/* Returns the escape sequence for a tab or a line break, or NULL for any other character. */
static const char *whitespace_escape(gunichar c)
{
    switch (c) {
    case '\t':
        return "\\t";
    case '\n':
        return "\\n";
    case '\r':
        return "\\r";
    default:
        return NULL;
    }
}

/*
 * Appends `c`, escaping control characters; CSV keeps white space as it is. Returns false if `c` was invalid UTF-8 and
 * was replaced, or needed a \u escape.
 */
static bool append_character(GString *out, gunichar c, enum kafka_quoting quoting)
{
    const char *escape = whitespace_escape(c);
    bool is_whitespace = escape != NULL;

    if (c > MAX_CODE_POINT) {
        g_string_append_unichar(out, REPLACEMENT_CHARACTER);
        return false;
    }
    if (is_control(c) && !is_whitespace) {
        g_string_append_printf(out, "\\u%04x", c);
        return false;
    }
    if (is_whitespace && quoting != KAFKA_QUOTE_CSV) {
        g_string_append(out, escape);
    } else {
        g_string_append_unichar(out, c);
    }
    return true;
}

bool kafka_append_escaped(GString *out, const char *text, size_t length, enum kafka_quoting quoting)
{
    bool is_verbatim = true;
    size_t i = 0;

    if (quoting != KAFKA_QUOTE_NONE) {
        g_string_append_c(out, '"');
    }
    while ((i += append_ascii(out, text + i, length - i, quoting)) < length) {
        gunichar c = text[i] != '\0' ? g_utf8_get_char_validated(text + i, (gssize)(length - i)) : 0;
        is_verbatim = append_character(out, c, quoting) && is_verbatim;
        i += c > MAX_CODE_POINT ? 1 : (size_t)g_unichar_to_utf8(c, NULL);
    }
    if (quoting != KAFKA_QUOTE_NONE) {
        g_string_append_c(out, '"');
    }
    return is_verbatim;
}

void kafka_append_base64(GString *out, const char *bytes, size_t length)
{
    char *encoded = g_base64_encode((const uint8_t *)bytes, length);

    g_string_append(out, encoded);
    g_free(encoded);
}
