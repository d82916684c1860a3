/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The redacted copy of a message or of decompressed records. It starts as filler, and only bytes that are known to be
 * safe are copied into it. Whatever the code overlooks is therefore destroyed.
 */
#ifndef KAFKA_ANALYZER_REDACT_COPY_H
#define KAFKA_ANALYZER_REDACT_COPY_H

#include <string.h>

#include <glib.h>

#include "wire/cursor.h"
#include "wire/text/kind.h"

/* Zeros would resemble empty messages and Schema Registry framing. This is valid base64, and too large for a length. */
#define KAFKA_FILLER 'x'

/* A byte has the same offset in `data` and in `out`. */
struct kafka_copy {
    const uint8_t *data;
    uint8_t *out;
    size_t kept;    /* bytes copied */
    GString *hosts; /* receives the brokers' hosts that were copied, each followed by a NUL; may be NULL */
};

/* Copies the captured bytes from offset `start` to `end`, if there are any. */
static inline void kafka_keep(struct kafka_copy *copy, size_t start, size_t end)
{
    if (start < end) {
        memcpy(copy->out + start, copy->data + start, end - start);
        copy->kept += end - start;
    }
}

/* Copies a fully captured name, unless it is binary: a corrupt length may have extended it over other fields. */
static inline void kafka_keep_text(struct kafka_copy *copy, const struct kafka_span *text)
{
    if (kafka_is_text(copy->data + text->offset, text->length)) {
        kafka_keep(copy, text->offset, text->offset + text->length);
    }
}

static inline bool kafka_span_equals(const uint8_t *data, const struct kafka_span *span, const char *text)
{
    return span->length == strlen(text) && memcmp(data + span->offset, text, span->length) == 0;
}

/*
 * Checks bytes that should be big-endian numbers, but may be misaligned. Real ones never have eight consecutive bytes
 * other than 0 and 255, whereas text and random data do. `run` is initially 0 and carries over to adjacent bytes.
 */
static inline bool kafka_looks_like_numbers(const uint8_t *bytes, size_t size, unsigned *run)
{
    for (size_t i = 0; i < size && *run < sizeof(int64_t); i++) {
        *run = bytes[i] == 0 || bytes[i] == UINT8_MAX ? 0 : *run + 1;
    }
    return *run < sizeof(int64_t);
}

#endif
