/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Replaces equal values with the same serial number, and different values with different ones. Values are recognized by
 * a hash with a random key. Neither is ever written, so a number cannot be computed from a guess. Unlike hashes, serial
 * numbers do not collide when they are short, and they compress well enough to fit into the original batch.
 */
#ifndef KAFKA_ANALYZER_REDACT_SERIALS_H
#define KAFKA_ANALYZER_REDACT_SERIALS_H

#include <glib.h>

#include "analyzer/redact/copy.h"

#define KAFKA_SERIAL_MAX_DIGITS 6

struct kafka_serials {
    GHashTable *known; /* hash of a value → its number, from 1 */
    uint64_t key;
    uint64_t start;                               /* random, so that two captures do not seem to share values */
    uint64_t counts[KAFKA_SERIAL_MAX_DIGITS + 1]; /* indexed by the number of digits */
    uint32_t restarts;                            /* times that `known` was full and all values were forgotten */
};

void kafka_serials_init(struct kafka_serials *serials);
void kafka_serials_clear(struct kafka_serials *serials);

/* Writes the number of a fully captured value at its start, unless the numbers of that length are used up. */
void kafka_write_serial(struct kafka_serials *serials, const struct kafka_copy *copy, const struct kafka_span *value);

/* Returns whether a value in a redacted capture lacks a serial number, so that it cannot be compared with others. */
static inline bool kafka_lacks_serial(const uint8_t *data, const struct kafka_span *value)
{
    return value->length > 0 && (data[value->offset] == KAFKA_FILLER || data[value->offset] == 0);
}

#endif
