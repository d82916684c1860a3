/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/text.h"

#include <float.h>
#include <math.h>
#include <string.h>

#include "wire/text/escape.h"

#define BILLION         1000000000
#define SECONDS_PER_DAY 86400
#define MAX_PLAIN_SCALE 100

static uint64_t magnitude(int64_t number)
{
    return number < 0 ? 0 - (uint64_t)number : (uint64_t)number;
}

/* Divides, rounding down, so that `rest` is never negative. */
static int64_t divide(int64_t number, int64_t divisor, int64_t *rest)
{
    bool borrows = number % divisor < 0;

    *rest = number % divisor + (borrows ? divisor : 0);
    return number / divisor - borrows;
}

/* Appends the character `prefix` unless it is 0, then a number padded with zeros to `width` digits (1 to 20). */
static void append_digits(GString *out, int prefix, uint64_t number, int width)
{
    char digits[21];
    size_t start = sizeof digits;

    for (; number > 0 || width > 0; number /= 10, width--) {
        digits[--start] = (char)('0' + number % 10);
    }
    if (prefix != 0) {
        digits[--start] = (char)prefix;
    }
    g_string_append_len(out, digits + start, (gssize)(sizeof digits - start));
}

static bool is_same_real(double a, double b, bool is_single)
{
    return is_single ? (float)a == (float)b : a == b;
}

/*
 * Avoids printf for nonnegative numbers with few digits, such as prices. Both operands of the division are exact, so
 * it rounds as a parser would. Returns false for other numbers.
 */
static bool append_short_real(GString *out, double real, bool is_single)
{
    uint64_t power = 10;

    for (int places = 1; places <= DBL_DIG && real * (double)power < (is_single ? 1e8 : 1e15); places++, power *= 10) {
        uint64_t scaled = ((uint64_t)(real * (double)power * 2) + 1) / 2;
        if (is_same_real((double)scaled / (double)power, real, is_single)) {
            append_digits(out, 0, scaled / power, 1);
            append_digits(out, '.', scaled % power, places);
            return true;
        }
    }
    return false;
}

/*
 * Appends a finite, nonnegative number, adding digits until the text parses back to the same value. `is_single` means
 * that the value is a float rather than a double.
 */
static void append_long_real(GString *out, double real, bool is_single)
{
    char text[G_ASCII_DTOSTR_BUF_SIZE];
    bool is_subnormal = real < (is_single ? FLT_MIN : DBL_MIN);
    int exact_digits = is_single ? FLT_DIG : DBL_DIG;
    int digits = is_subnormal ? 1 : exact_digits;

    do {
        const char format[] = {'%', '.', (char)('0' + digits / 10), (char)('0' + digits % 10), 'g', '\0'};
        g_ascii_formatd(text, sizeof text, format, real);
    } while (digits++ < DBL_DECIMAL_DIG && !is_same_real(g_ascii_strtod(text, NULL), real, is_single));
    g_string_append(out, text);
    if (strpbrk(text, ".e") == NULL) {
        g_string_append(out, ".0");
    }
}

static void append_real(GString *out, double real, bool is_single)
{
    if (signbit(real) && !isnan(real)) {
        g_string_append_c(out, '-');
        real = -real;
    }
    if (!isfinite(real)) {
        g_string_append(out, isnan(real) ? "NaN" : "Infinity");
    } else if (!append_short_real(out, real, is_single)) {
        append_long_real(out, real, is_single);
    }
}

/* Appends the absolute value of a two's complement number of at most KAFKA_DECIMAL_MAX_BYTES. */
static void append_big_integer(GString *out, const uint8_t *bytes, size_t size, bool is_negative)
{
    uint32_t groups[KAFKA_DECIMAL_MAX_BYTES / 3]; /* nine digits each, least significant first */
    size_t count = 1;

    groups[0] = 0;
    for (size_t i = 0; i < size; i++) {
        uint64_t carry = is_negative ? (bytes[i] ^ 0xffU) + (i == size - 1) : bytes[i];
        for (size_t group = 0; group < count; group++) {
            carry += (uint64_t)groups[group] << 8;
            groups[group] = (uint32_t)(carry % BILLION);
            carry /= BILLION;
        }
        if (carry > 0) {
            groups[count++] = (uint32_t)carry;
        }
    }
    for (size_t group = count; group > 0; group--) {
        append_digits(out, 0, groups[group - 1], group == count ? 1 : 9);
    }
}

static void append_decimal(GString *out, const uint8_t *bytes, size_t size, int32_t scale)
{
    bool is_negative = size > 0 && bytes[0] >= 0x80;

    if (size > KAFKA_DECIMAL_MAX_BYTES) {
        kafka_append_base64(out, (const char *)bytes, size);
        return;
    }
    if (is_negative) {
        g_string_append_c(out, '-');
    }
    size_t start = out->len;
    append_big_integer(out, bytes, size, is_negative);
    if (scale < 0 || scale > MAX_PLAIN_SCALE) {
        g_string_append_c(out, 'E');
        append_digits(out, scale < 0 ? '+' : '-', magnitude(scale), 1);
    } else if (scale > 0) {
        while (out->len - start <= (size_t)scale) {
            g_string_insert_c(out, (gssize)start, '0');
        }
        g_string_insert_c(out, (gssize)out->len - scale, '.');
    }
}

static void append_uuid(GString *out, const uint8_t *bytes)
{
    static const char hex[] = "0123456789abcdef";

    for (size_t i = 0; i < 16; i++) {
        if (i == 4 || i == 6 || i == 8 || i == 10) {
            g_string_append_c(out, '-');
        }
        g_string_append_c(out, hex[bytes[i] >> 4]);
        g_string_append_c(out, hex[bytes[i] & 15]);
    }
}

/* Returns the sign that ISO 8601 requires for a year outside 0 to 9999, or 0 for none. */
static char year_sign(int64_t year)
{
    if (year < 0) {
        return '-';
    }
    if (year > 9999) {
        return '+';
    }
    return 0;
}

/*
 * Appends the date `days` after 1970-01-01 as YYYY-MM-DD. GDate has a limited range, but the Gregorian calendar repeats
 * every 400 years, so whole cycles are split off and added to the year.
 */
static void append_date(GString *out, int64_t days)
{
    enum { DAYS_PER_CYCLE = 146097, GDATE_OF_EPOCH = 719163 };
    int64_t cycles = divide(days, DAYS_PER_CYCLE, &days);
    GDate date;

    g_date_clear(&date, 1);
    g_date_set_julian(&date, (uint32_t)(GDATE_OF_EPOCH + days));
    int64_t year = g_date_get_year(&date) + 400 * cycles;
    append_digits(out, year_sign(year), magnitude(year), 4);
    append_digits(out, '-', g_date_get_month(&date), 2);
    append_digits(out, '-', g_date_get_day(&date), 2);
}

/* Also accepts times outside of a day, which MySQL's TIME type allows. */
static void append_time(GString *out, int64_t time, int32_t nanoseconds)
{
    bool borrows = time < 0 && nanoseconds > 0;
    uint64_t seconds = magnitude(time) - borrows;
    uint64_t fraction = (uint64_t)(borrows ? BILLION - nanoseconds : nanoseconds);
    int width = 9;

    append_digits(out, time < 0 ? '-' : 0, seconds / 3600, 2);
    append_digits(out, ':', seconds / 60 % 60, 2);
    append_digits(out, ':', seconds % 60, 2);
    if (fraction > 0) {
        for (; fraction % 1000 == 0; fraction /= 1000) {
            width -= 3;
        }
        append_digits(out, '.', fraction, width);
    }
}

static void append_timestamp(GString *out, const struct kafka_value_event *event)
{
    int64_t seconds;

    append_date(out, divide(event->integer, SECONDS_PER_DAY, &seconds));
    g_string_append_c(out, 'T');
    append_time(out, seconds, event->nanoseconds);
    if (event->kind == KAFKA_VALUE_TIMESTAMP) {
        g_string_append_c(out, 'Z');
    }
}

void kafka_value_append_text(GString *out, const struct kafka_value_event *event)
{
    switch (event->kind) {
    case KAFKA_VALUE_OBJECT:
    case KAFKA_VALUE_ARRAY:
    case KAFKA_VALUE_END:
        break;
    case KAFKA_VALUE_NULL:
        g_string_append(out, "null");
        break;
    case KAFKA_VALUE_BOOLEAN:
        g_string_append(out, event->integer != 0 ? "true" : "false");
        break;
    case KAFKA_VALUE_INTEGER:
        append_digits(out, event->integer < 0 ? '-' : 0, magnitude(event->integer), 1);
        break;
    case KAFKA_VALUE_UNSIGNED:
        append_digits(out, 0, (uint64_t)event->integer, 1);
        break;
    case KAFKA_VALUE_FLOAT:
    case KAFKA_VALUE_DOUBLE:
        append_real(out, event->real, event->kind == KAFKA_VALUE_FLOAT);
        break;
    case KAFKA_VALUE_STRING:
        g_string_append_len(out, (const char *)event->bytes, (gssize)event->size);
        break;
    case KAFKA_VALUE_BYTES:
        kafka_append_base64(out, (const char *)event->bytes, event->size);
        break;
    case KAFKA_VALUE_UUID:
        append_uuid(out, event->bytes);
        break;
    case KAFKA_VALUE_DECIMAL:
        append_decimal(out, event->bytes, event->size, event->scale);
        break;
    case KAFKA_VALUE_DATE:
        append_date(out, event->integer);
        break;
    case KAFKA_VALUE_TIME:
        append_time(out, event->integer, event->nanoseconds);
        break;
    case KAFKA_VALUE_TIMESTAMP:
    case KAFKA_VALUE_LOCAL_TIMESTAMP:
        append_timestamp(out, event);
        break;
    }
}

void kafka_value_set_time(struct kafka_value_event *event, int64_t count, int32_t per_second)
{
    int64_t rest;

    event->integer = divide(count, per_second, &rest);
    event->nanoseconds = (int32_t)rest * (BILLION / per_second);
}

bool kafka_value_is_utf8(const uint8_t *bytes, size_t size)
{
    const char *text = (const char *)bytes;
    const char *stop;

    while (size > 0 && !g_utf8_validate(text, (gssize)size, &stop)) {
        if (*stop != '\0') {
            return false;
        }
        size -= (size_t)(stop + 1 - text);
        text = stop + 1;
    }
    return true;
}
