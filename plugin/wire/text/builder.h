/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Bounded text builder for labels and the Info column. It avoids printf, which would double the cost of a label.
 *
 * Text is appended in pieces, and a piece appears completely or not at all. The result is always NUL-terminated.
 */
#ifndef KAFKA_WIRE_TEXT_BUILDER_H
#define KAFKA_WIRE_TEXT_BUILDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define KAFKA_ELLIPSIS "\xe2\x80\xa6"

/* Maximum length of an int64_t in decimal, including the sign. */
#define KAFKA_DIGITS_SIZE 20

/* Minimum reserve of a list, in bytes: enough for ", …" and a closing bracket. */
#define KAFKA_TEXT_MIN_RESERVE 8

struct kafka_text {
    char *bytes;        /* owned by the caller */
    size_t size;        /* capacity for pieces in bytes, including the NUL */
    size_t reserve;     /* additional capacity of a list, for the ellipsis and suffixes; 0 otherwise */
    size_t used;        /* length of the text in bytes */
    size_t piece_start; /* offset of the current piece */
    bool is_truncated;  /* at least one piece was dropped */
    bool is_dropped;    /* the current piece was dropped */
};

/* Starts an empty text in a buffer of `size` bytes (at least 1). Pieces that do not fit are skipped. */
static inline void kafka_text_init(struct kafka_text *text, char *bytes, size_t size)
{
    *text = (struct kafka_text){.bytes = bytes, .size = size};
    bytes[0] = '\0';
}

/*
 * Starts a list: the first piece that does not fit is replaced by ", …", and all later pieces are dropped. The last
 * `reserve` of the `size` bytes (at least KAFKA_TEXT_MIN_RESERVE) are set aside for that and for kafka_text_suffix().
 */
static inline void kafka_text_init_list(struct kafka_text *text, char *bytes, size_t size, size_t reserve)
{
    kafka_text_init(text, bytes, size - reserve);
    text->reserve = reserve;
}

/* Starts a new piece. */
static inline void kafka_text_begin(struct kafka_text *text)
{
    text->piece_start = text->used;
    text->is_dropped = text->is_truncated && text->reserve > 0;
}

/* Drops the current piece as if it did not fit. */
void kafka_text_drop(struct kafka_text *text);

/* Appends `length` bytes to the current piece. */
void kafka_text_put(struct kafka_text *text, const char *bytes, size_t length);

/* Appends a NUL-terminated string to the current piece. */
static inline void kafka_text_string(struct kafka_text *text, const char *string)
{
    kafka_text_put(text, string, strlen(string));
}

/* Appends a decimal number to the current piece. */
void kafka_text_number(struct kafka_text *text, int64_t number);

/* Starts a new piece that consists of `label` and a decimal number. */
void kafka_text_labeled(struct kafka_text *text, const char *label, int64_t number);

/* Appends a string to a list, using its reserve if necessary. Returns false, appending nothing, if it does not fit. */
bool kafka_text_suffix(struct kafka_text *text, const char *string);

#define KAFKA_DURATION_SIZE 32

/* Formats as "0.206 ms", "3.4 ms", "250 ms", "12.3 s", "22.7 min", "5.0 h" or "2.5 days". Returns `out`. */
const char *kafka_format_duration(char out[KAFKA_DURATION_SIZE], int64_t microseconds);

/* Returns the length of the longest prefix of `length` bytes of UTF-8 that splits no character and fits `max` bytes. */
size_t kafka_utf8_prefix(const char *bytes, size_t length, size_t max);

#endif
