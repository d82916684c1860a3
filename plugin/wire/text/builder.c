/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/text/builder.h"

#include <inttypes.h>
#include <stdio.h>

static void append(struct kafka_text *text, const char *bytes, size_t length)
{
    memcpy(text->bytes + text->used, bytes, length);
    text->used += length;
    text->bytes[text->used] = '\0';
}

bool kafka_text_suffix(struct kafka_text *text, const char *string)
{
    size_t length = strlen(string);

    if (text->used + length >= text->size + text->reserve) {
        return false;
    }
    append(text, string, length);
    return true;
}

void kafka_text_drop(struct kafka_text *text)
{
    if (text->is_dropped) {
        return;
    }
    text->used = text->piece_start;
    text->bytes[text->used] = '\0';
    text->is_truncated = true;
    text->is_dropped = true;
    if (text->reserve > 0) {
        (void)kafka_text_suffix(text, ", " KAFKA_ELLIPSIS);
    }
}

void kafka_text_put(struct kafka_text *text, const char *bytes, size_t length)
{
    if (text->is_dropped || text->used + length >= text->size) {
        kafka_text_drop(text);
    } else {
        append(text, bytes, length);
    }
}

void kafka_text_number(struct kafka_text *text, int64_t number)
{
    char digits[KAFKA_DIGITS_SIZE];
    char *start = digits + sizeof digits;
    uint64_t rest = number < 0 ? 0 - (uint64_t)number : (uint64_t)number;

    do {
        *--start = (char)('0' + rest % 10);
        rest /= 10;
    } while (rest > 0);
    if (number < 0) {
        *--start = '-';
    }
    kafka_text_put(text, start, (size_t)(digits + sizeof digits - start));
}

void kafka_text_labeled(struct kafka_text *text, const char *label, int64_t number)
{
    kafka_text_begin(text);
    kafka_text_string(text, label);
    kafka_text_number(text, number);
}

const char *kafka_format_duration(char out[KAFKA_DURATION_SIZE], int64_t microseconds)
{
    static const char *const units[] = {"s", "min", "h", "days"};
    static const uint64_t unit_ms[] = {1000, 60000, 3600000, 86400000};
    const char *sign = microseconds < 0 ? "-" : "";
    uint64_t value = microseconds < 0 ? 0 - (uint64_t)microseconds : (uint64_t)microseconds;
    uint64_t ms = value / 1000;

    if (ms >= 1000) {
        int unit = (ms >= 10 * unit_ms[1]) + (ms >= 2 * unit_ms[2]) + (ms >= 2 * unit_ms[3]);
        uint64_t tenths = (ms * 10 + unit_ms[unit] / 2) / unit_ms[unit];
        snprintf(out, KAFKA_DURATION_SIZE, "%s%" PRIu64 ".%d %s", sign, tenths / 10, (int)(tenths % 10), units[unit]);
    } else if (ms >= 10 || value % 1000 == 0) {
        snprintf(out, KAFKA_DURATION_SIZE, "%s%d ms", sign, (int)ms);
    } else if (ms > 0) {
        snprintf(out, KAFKA_DURATION_SIZE, "%s%d.%d ms", sign, (int)ms, (int)(value / 100 % 10));
    } else {
        snprintf(out, KAFKA_DURATION_SIZE, "%s0.%03d ms", sign, (int)value);
    }
    return out;
}

size_t kafka_utf8_prefix(const char *bytes, size_t length, size_t max)
{
    if (length <= max) {
        return length;
    }
    while (max > 0 && ((unsigned char)bytes[max] & 0xc0U) == 0x80U) {
        max--;
    }
    return max;
}
