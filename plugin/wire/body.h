/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Locates the body of a message and its schema, for callers that do not need the header. */
#ifndef KAFKA_WIRE_BODY_H
#define KAFKA_WIRE_BODY_H

#include "wire/cursor.h"
#include "wire/schema/schema.h"
#include "wire/walk.h"

struct kafka_body {
    const struct kafka_message *message;
    int16_t version;
    struct kafka_cursor cursor; /* positioned at the first byte of the body */
};

/*
 * Locates the body of the request at `bytes` (after the length prefix). Returns false if the API or version is unknown,
 * or the header is truncated or malformed. `body` points into the same data.
 */
bool kafka_find_request_body(const struct kafka_cursor *bytes, struct kafka_body *body);

/*
 * Locates the body of the response at `bytes` (after the length prefix), given the API and version of its request.
 * Returns false if the version is unknown, or the header is truncated or malformed. An ApiVersions rejection is always
 * found, because it has version 0 (KIP-511).
 */
bool kafka_find_response_body(const struct kafka_cursor *bytes, const struct kafka_api *api, int16_t version,
                              struct kafka_body *body);

/*
 * Returns the offset in the body's data up to which its values can be relied on, or SIZE_MAX if the parse does not
 * fail.
 *
 * It fails at a bad length, count or varint, and at the trailing bytes of a response. The cause, such as a wrong
 * version, may lie anywhere before that, so only the error code of ApiVersions remains: it comes first in every version
 * (KIP-511). Truncation is no failure, nor are the trailing bytes of a request, which brokers ignore.
 */
size_t kafka_body_valid_end(const struct kafka_body *body, bool is_request);

/* The parts of kafka_body_valid_end(), for a caller that walks the body itself. */
bool kafka_problem_fails_parse(const struct kafka_problem *problem, bool is_request);
size_t kafka_failed_body_end(const struct kafka_body *body);

#endif
