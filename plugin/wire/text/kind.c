/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/text/kind.h"

#include <string.h>

/* A 16-byte SIMD vector. The lanes are signed, so non-ASCII bytes are negative. */
typedef int8_t lanes __attribute__((vector_size(16)));

/* Returns -1 in the lane of each byte that is printable ASCII, 0 in the others. */
static lanes printable_lanes(const uint8_t *bytes)
{
    lanes vector;

    memcpy(&vector, bytes, sizeof vector);
    return (lanes)(vector >= ' ') & (lanes)(vector != 0x7f);
}

/* Returns whether every lane is -1. */
static bool all_lanes_set(lanes vector)
{
    uint64_t halves[2];

    memcpy(halves, &vector, sizeof halves);
    return (halves[0] & halves[1]) == UINT64_MAX;
}

size_t kafka_printable_length(const uint8_t *bytes, size_t length)
{
    size_t i = 0;

    for (; length - i >= 4 * sizeof(lanes); i += 4 * sizeof(lanes)) {
        const uint8_t *block = bytes + i;
        lanes all = printable_lanes(block) & printable_lanes(block + sizeof(lanes)) &
                    printable_lanes(block + 2 * sizeof(lanes)) & printable_lanes(block + 3 * sizeof(lanes));
        if (!all_lanes_set(all)) {
            break;
        }
    }
    for (; length - i >= sizeof(lanes); i += sizeof(lanes)) {
        if (!all_lanes_set(printable_lanes(bytes + i))) {
            break;
        }
    }
    /* Check the tail with one vector that overlaps bytes already known to be printable. */
    if (i > 0 && length - i < sizeof(lanes) && all_lanes_set(printable_lanes(bytes + length - sizeof(lanes)))) {
        return length;
    }
    while (i < length && bytes[i] >= ' ' && bytes[i] < 0x7f) {
        i++;
    }
    return i;
}

/* Returns the length of the multibyte UTF-8 character that starts with `first`, or 0 if none does. */
static size_t declared_length(uint8_t first)
{
    if (first < 0xc2 || first > 0xf4) {
        return 0;
    }
    if (first < 0xe0) {
        return 2;
    }
    return first < 0xf0 ? 3 : 4;
}

static bool is_valid_second_byte(uint8_t first, uint8_t second)
{
    switch (first) {
    case 0xe0: /* lower values are overlong forms */
        return second >= 0xa0 && second <= 0xbf;
    case 0xed: /* higher values are surrogates */
        return second >= 0x80 && second <= 0x9f;
    case 0xf0: /* lower values are overlong forms */
        return second >= 0x90 && second <= 0xbf;
    case 0xf4: /* higher values are above U+10FFFF */
        return second >= 0x80 && second <= 0x8f;
    default:
        return second >= 0x80 && second <= 0xbf;
    }
}

/* Returns the length of the multibyte UTF-8 character at `bytes`, or 0 if it is invalid or incomplete. */
static size_t character_length(const uint8_t *bytes, size_t length)
{
    size_t size = declared_length(bytes[0]);

    if (size == 0 || size > length || !is_valid_second_byte(bytes[0], bytes[1])) {
        return 0;
    }
    for (size_t i = 2; i < size; i++) {
        if ((bytes[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    return size;
}

enum kafka_text_kind kafka_text_kind(const uint8_t *bytes, size_t length)
{
    size_t i = kafka_printable_length(bytes, length);

    if (i == length) {
        return KAFKA_TEXT_PRINTABLE;
    }
    while (i < length) {
        uint8_t byte = bytes[i];
        size_t size = 1;
        if (byte >= 0x80) {
            size = character_length(bytes + i, length - i);
        } else if (byte != '\t' && byte != '\n' && byte != '\r') {
            size = 0;
        }
        if (size == 0) {
            return KAFKA_NOT_TEXT;
        }
        i += size;
        i += kafka_printable_length(bytes + i, length - i);
    }
    return KAFKA_TEXT;
}
