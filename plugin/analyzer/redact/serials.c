/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/redact/serials.h"

#include "containers/hash.h"

/* Limits the table to about 150 MB. */
#define MAX_VALUES 4000000

/* A number that is shorter than this needs all byte values. The digits are never the filler or 0. */
#define MIN_TEXT_WIDTH 3
static const char text_digits[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwyz";

static unsigned base_of(size_t width)
{
    return width >= MIN_TEXT_WIDTH ? sizeof text_digits - 1 : UINT8_MAX - 1;
}

static uint8_t digit_of(uint64_t number, size_t width)
{
    unsigned digit = (unsigned)(number % base_of(width));

    return (uint8_t)(width >= MIN_TEXT_WIDTH ? (unsigned)text_digits[digit] : digit + 1 + (digit + 1 >= KAFKA_FILLER));
}

static uint64_t random64(void)
{
    return (uint64_t)g_random_int() << 32 | g_random_int();
}

void kafka_serials_init(struct kafka_serials *serials)
{
    *serials = (struct kafka_serials){
        .known = g_hash_table_new(kafka_direct_hash, g_direct_equal), .key = random64(), .start = random64() >> 1};
}

void kafka_serials_clear(struct kafka_serials *serials)
{
    g_hash_table_destroy(serials->known);
    *serials = (struct kafka_serials){0};
}

/* Returns 0 if the numbers with `width` digits are used up. */
static uint64_t find_number(struct kafka_serials *serials, uint64_t hash, size_t width)
{
    uint64_t number = GPOINTER_TO_SIZE(g_hash_table_lookup(serials->known, GSIZE_TO_POINTER(hash)));
    uint64_t capacity = 1;

    for (size_t i = 0; i < width; i++) {
        capacity *= base_of(width);
    }
    if (number != 0 || serials->counts[width] == capacity) {
        return number;
    }
    if (g_hash_table_size(serials->known) == MAX_VALUES) {
        g_hash_table_remove_all(serials->known);
        serials->restarts++;
    }
    number = ++serials->counts[width];
    g_hash_table_insert(serials->known, GSIZE_TO_POINTER(hash), GSIZE_TO_POINTER(number));
    return number;
}

void kafka_write_serial(struct kafka_serials *serials, const struct kafka_copy *copy, const struct kafka_span *value)
{
    size_t width = MIN(value->length, KAFKA_SERIAL_MAX_DIGITS);

    if (width == 0) {
        return;
    }
    uint64_t number =
        find_number(serials, kafka_fingerprint(serials->key, copy->data + value->offset, value->length), width);
    uint64_t rest = serials->start + number;
    for (size_t i = width; number != 0 && i > 0; i--, rest /= base_of(width)) {
        copy->out[value->offset + i - 1] = digit_of(rest, width);
    }
}
