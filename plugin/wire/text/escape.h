/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes untrusted bytes safe to print. Invalid UTF-8 becomes U+FFFD. Control characters (C0, DEL and C1), bidirectional
 * controls and Unicode line separators become \uXXXX, so that they cannot manipulate a terminal.
 */
#ifndef KAFKA_WIRE_TEXT_ESCAPE_H
#define KAFKA_WIRE_TEXT_ESCAPE_H

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

enum kafka_quoting {
    KAFKA_QUOTE_NONE, /* tabs and line breaks become \t, \n and \r */
    KAFKA_QUOTE_JSON, /* a JSON string */
    KAFKA_QUOTE_CSV,  /* a quoted CSV field, which retains tabs and line breaks */
};

/* Appends escaped text. Returns false if it had to use U+FFFD or \uXXXX. */
bool kafka_append_escaped(GString *out, const char *text, size_t length, enum kafka_quoting quoting);

/* Appends padded standard base64 (RFC 4648), without quotes. */
void kafka_append_base64(GString *out, const char *bytes, size_t length);

#endif
