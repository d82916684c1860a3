/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The offsets of one partition that a client has received. An offset and a leader epoch identify a record (KIP-101), so
 * an offset that returns with another epoch was truncated from the log in between.
 */
#ifndef KAFKA_HISTORY_RECORDS_OFFSET_SET_H
#define KAFKA_HISTORY_RECORDS_OFFSET_SET_H

#include <stdint.h>

#include <glib.h>

/* Must be zero-initialized, and freed with kafka_offset_set_clear(). */
struct kafka_offset_set {
    GTree *ranges; /* disjoint, in offset order; NULL while empty */
};

/*
 * Adds the offsets from `first` to `last`, inclusive, and returns how many were present with the same epoch. Returns -1
 * if the offsets are invalid or the set has reached its limit of disjoint ranges.
 */
int64_t kafka_offset_set_add(struct kafka_offset_set *set, int64_t first, int64_t last, int32_t epoch);

/* Removes all offsets from `end` (at least 0) onward. */
void kafka_offset_set_truncate(struct kafka_offset_set *set, int64_t end);

/* Moves all offsets of `source` to `set`. The result is as for kafka_offset_set_add(). */
int64_t kafka_offset_set_merge(struct kafka_offset_set *set, struct kafka_offset_set *source);

void kafka_offset_set_clear(struct kafka_offset_set *set);

#endif
