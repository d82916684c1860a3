/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classifies arbitrary bytes, such as record keys and values, as text or binary. */
#ifndef KAFKA_WIRE_TEXT_KIND_H
#define KAFKA_WIRE_TEXT_KIND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum kafka_text_kind {
    KAFKA_NOT_TEXT,
    KAFKA_TEXT,           /* valid UTF-8 with no ASCII control characters other than tab, CR and LF */
    KAFKA_TEXT_PRINTABLE, /* only printable ASCII, or empty */
};

/* Returns the length of the printable ASCII prefix. */
size_t kafka_printable_length(const uint8_t *bytes, size_t length);

/* Returns the most specific kind that applies to all `length` bytes. */
enum kafka_text_kind kafka_text_kind(const uint8_t *bytes, size_t length);

/* Returns whether the bytes are KAFKA_TEXT or KAFKA_TEXT_PRINTABLE. */
static inline bool kafka_is_text(const uint8_t *bytes, size_t length)
{
    return kafka_text_kind(bytes, length) != KAFKA_NOT_TEXT;
}

#endif
