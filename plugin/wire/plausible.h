/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks whether field values are ones that real clients and brokers send. Kafka messages contain many zero bytes, so a
 * layout alone often fits by chance.
 */
#ifndef KAFKA_WIRE_PLAUSIBLE_H
#define KAFKA_WIRE_PLAUSIBLE_H

#include "wire/cursor.h"
#include "wire/schema/schema.h"
#include "wire/walk.h"

/* Result of trial-parsing a body as one version of a message. */
struct kafka_trial_parse {
    enum kafka_walk_result result; /* an implausible value counts as KAFKA_WALK_MALFORMED */
    uint64_t layout;               /* hash of the fields and their offsets */
    bool has_unknown_tags;
};

/* Parses the body at the cursor, without moving it, and checks that its values are plausible. */
struct kafka_trial_parse kafka_check_plausibility(const struct kafka_cursor *cursor,
                                                  const struct kafka_message *message, int16_t version,
                                                  bool is_request);

/*
 * Returns whether a value that was read from `cursor` is plausible. It also rejects some values that are legal,
 * so use it only on a message that is known to be invalid.
 */
bool kafka_is_usual_value(const struct kafka_cursor *cursor, const struct kafka_leaf *leaf, bool is_request);

/* Adds a value to the hash of a layout, with the splitmix64 finalizer. */
static inline uint64_t kafka_mix_layout(uint64_t layout, uint64_t value)
{
    value ^= layout;
    value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9U;
    value = (value ^ value >> 27) * 0x94d049bb133111ebU;
    return value ^ value >> 31;
}

#endif
