/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Infers the API and version of a response whose request was not captured. A response carries neither, but few layouts
 * consume a given body exactly and yield plausible values.
 *
 * In all functions, `bytes` runs from just after the length prefix to the declared end of the message.
 */
#ifndef KAFKA_WIRE_GUESS_H
#define KAFKA_WIRE_GUESS_H

#include "wire/fit.h"

/* A set of versions of one API that decode the bytes identically: the same fields at the same offsets. */
struct kafka_guess {
    const struct kafka_api *api;
    uint32_t versions; /* bit n is set for version n */
};

/* Return the lowest and the highest version of a guess. */
int16_t kafka_guess_min_version(const struct kafka_guess *guess);
int16_t kafka_guess_max_version(const struct kafka_guess *guess);

/*
 * Finds all guesses that fit the response exactly, ordered by API key. Versions that leave a tag unknown are omitted if
 * another version of the same API knows every tag. Stores up to `capacity` guesses and returns the total number, which
 * may be larger.
 */
size_t kafka_guess_response(const struct kafka_cursor *bytes, struct kafka_guess *guesses, size_t capacity);

/* Identifies a response layout. */
struct kafka_layout {
    const struct kafka_api *api; /* NULL if unset */
    int16_t version;
};

/*
 * Grades the bytes as a response of any API. `*last` caches the most recent match and must initially be zeroed. It is
 * tried first, because consecutive responses usually share a layout.
 */
enum kafka_fit kafka_fit_any_response(const struct kafka_cursor *bytes, struct kafka_layout *last);

/*
 * Returns whether bytes of an unknown protocol are unambiguously a Kafka request.
 *
 * A request with a client ID qualifies if the captured part of its body fits. One without a client ID must be complete
 * and use an API that typically opens a connection, because zeros, small integers and other length-prefixed protocols
 * easily pass for such requests. A Produce request must not also parse as a response, because a small correlation ID
 * looks like API key 0.
 */
bool kafka_request_is_unambiguous(const struct kafka_cursor *bytes);

/* Returns whether `size` bytes start with the length prefix of an unambiguous request that has a client ID. */
bool kafka_starts_with_request(const uint8_t *data, size_t size);

#endif
