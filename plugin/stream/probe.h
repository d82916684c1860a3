/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests whether a message starts at a given offset in a call. Throughout, `offset` is the position of the length prefix
 * and `length` is its value.
 */
#ifndef KAFKA_STREAM_PROBE_H
#define KAFKA_STREAM_PROBE_H

#include "compat.h"

#include "stream/call.h"

/* Result of a probe. */
enum kafka_match {
    KAFKA_MATCH_NO,
    KAFKA_MATCH_UNSURE, /* too few bytes to decide */
    KAFKA_MATCH_YES,
};

/* Evidence for a message boundary other than the bytes at the offset. */
enum kafka_hint {
    KAFKA_HINT_NONE,
    KAFKA_HINT_SEGMENT, /* a TCP segment starts here, and most segments start with a message */
    KAFKA_HINT_END,     /* the previous message ends here according to its length */
};

/* Returns whether `length` is between 0 and the size limit. Lengths too short for a header are accepted. */
bool kafka_is_possible_length(const struct kafka_call *call, int32_t length);

/*
 * Checks that the length prefix is within the size limit and large enough for a header. `*length` is valid after
 * KAFKA_MATCH_YES. An incomplete prefix that could still be valid yields KAFKA_MATCH_UNSURE.
 */
enum kafka_match kafka_probe_length(const struct kafka_call *call, size_t offset, int32_t *length);

/* Probes for a message using its header, the available part of its body and `hint`. */
enum kafka_match kafka_probe(const struct kafka_call *call, size_t offset, enum kafka_hint hint);

/*
 * Returns whether the complete message at `offset` is an anchor, a match strong enough to resynchronize on: a request
 * that has a client ID and fits its schema exactly, or a response to an in-flight request of a known API.
 */
bool kafka_is_anchor(const struct kafka_call *call, size_t offset, int32_t length);

/* Returns whether the message at `offset` has a client ID or, as a response, a request in flight. */
bool kafka_is_identified(const struct kafka_call *call, size_t offset);

/* Like kafka_is_identified(), whatever the length prefix is. */
bool kafka_has_identified_header(const struct kafka_call *call, size_t offset);

/* Returns whether the message fits its schema exactly if its length is taken to be `length`, whatever the prefix is. */
bool kafka_fits_length(const struct kafka_call *call, size_t offset, int32_t length);

/*
 * Returns the length of the message according to its schema, whatever the prefix is. Returns 0 unless it is valid, and
 * complete within `max_length` bytes.
 */
size_t kafka_length_by_schema(const struct kafka_call *call, size_t offset, int32_t max_length);

/* Returns whether the message is identified (kafka_is_identified()), but of an API or version without a schema. */
bool kafka_has_unknown_schema(const struct kafka_call *call, size_t offset, int32_t length);

/* Returns whether the available bytes cannot be a message of this length according to the schema. */
bool kafka_violates_schema(const struct kafka_call *call, size_t offset, int32_t length);

/*
 * Cheap header check, run for every message at the end of the previous one. A response must match an in-flight request,
 * unless requests are missing and the previous response is confirmed. Also true when there is nothing to check: too few
 * bytes, no sequence numbers, or raw SASL tokens.
 */
bool kafka_has_known_header(const struct kafka_call *call, size_t offset);

/*
 * Returns whether a message ending at `end` is followed by the end of the call or by another header. False if too few
 * bytes follow to decide.
 */
bool kafka_is_confirmed_end(const struct kafka_call *call, size_t end);

/*
 * Returns whether the message at a known boundary is suspect. A complete message with a confirmed end never is. Any
 * other must fit its schema, and an incomplete request must also have a client ID.
 */
bool kafka_is_suspect(const struct kafka_call *call, size_t offset, int32_t length);

#endif
