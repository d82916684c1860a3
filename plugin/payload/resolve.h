/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides how a key, value or header is decoded, and what is wrong with it. The tree and the tables both ask here. */
#ifndef KAFKA_PAYLOAD_RESOLVE_H
#define KAFKA_PAYLOAD_RESOLVE_H

#include "payload/payload.h"

/*
 * Applies the first of: a rule, a schema ID in a header, a prefix, JSON, text. Also adds the record to its topic's
 * baseline (baseline.h), which is harmless to repeat. Call it only if the result is wanted.
 */
void kafka_payload_resolve(const struct kafka_payload_input *input, struct kafka_payload *payload);

/*
 * Passes the events of a decodable payload to `callback`, which may longjmp. A windowed key is an object with the
 * members "key", "window_start" and possibly "window_end" or "sequence". On failure, sets the payload's problem and
 * returns false; containers may then remain open.
 */
bool kafka_payload_walk(const struct kafka_payload_input *input, struct kafka_payload *payload,
                        kafka_value_cb *callback, void *context);

/* Returns whether the problem would make a consumer's deserializer fail. */
static inline bool kafka_payload_is_poison(enum kafka_payload_problem problem)
{
    return problem >= KAFKA_PAYLOAD_UNFRAMED;
}

/* Counts a resolved payload if a limit, an unusable schema or a failure to load schemas kept it from being checked. */
void kafka_payload_count_unchecked(const struct kafka_payload_input *input, const struct kafka_payload *payload,
                                   struct kafka_unchecked *unchecked);

/* Returns the apparent framing, from the headers or the first bytes. This is cheap, and checks no schema. */
struct kafka_framing kafka_payload_find_framing(const struct kafka_payload_input *input);

#endif
