/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/text/uuid.h"

#include <stddef.h>

void kafka_uuid_to_text(const uint8_t uuid[16], char *text)
{
    static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    uint32_t bits = 0;
    unsigned bit_count = 0;

    for (size_t i = 0; i < 16; i++) {
        bits = bits << 8 | uuid[i];
        bit_count += 8;
        while (bit_count >= 6) {
            bit_count -= 6;
            *text++ = alphabet[bits >> bit_count & 0x3f];
        }
    }
    *text++ = alphabet[bits << (6 - bit_count) & 0x3f];
    *text = '\0';
}
