/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Request and response headers. The header version follows from the API key and version (KIP-482), except for a few
 * APIs that are special-cased here. A cursor "at" a message points just after its length prefix.
 */
#ifndef KAFKA_WIRE_HEADER_H
#define KAFKA_WIRE_HEADER_H

#include "wire/cursor.h"
#include "wire/schema/schema.h"
#include "wire/walk.h"

/* Sizes in bytes of a PDU's length prefix, whose value excludes the prefix itself, and of the fixed header fields. */
#define KAFKA_LENGTH_SIZE         4
#define KAFKA_REQUEST_FIXED_SIZE  8 /* API key, API version, correlation ID */
#define KAFKA_RESPONSE_FIXED_SIZE 4 /* correlation ID */

struct kafka_request_header {
    int16_t api_key;
    int16_t api_version;
    int32_t correlation_id;
    const struct kafka_api *api; /* NULL for an unknown API key */
    int16_t known_version;       /* version to decode with: api_version clamped to the schema's range */
    uint8_t version;             /* header version, 0 to 2; 1 for an unknown API */
    /*
     * Result of reading `client_id`: KAFKA_TRUNCATED if it is not fully captured (the span is empty if its length
     * prefix is missing too), or KAFKA_BAD_LENGTH if it does not fit in the message.
     */
    enum kafka_status client_id_status;
    /* Never compact, even in flexible versions (KIP-482). Null in header version 0. */
    struct kafka_span client_id;
};

/*
 * Reads a request header up to its tagged fields, if any. The cursor ends after the client ID, or before it if it could
 * not be read (see client_id_status). Returns KAFKA_OK if the fixed fields were read; otherwise the cursor does not
 * move.
 */
enum kafka_status kafka_read_request_header(struct kafka_cursor *cursor, struct kafka_request_header *header);

/* Advances to the body after kafka_read_request_header(). Returns false if the header is truncated or malformed. */
bool kafka_skip_request_tags(struct kafka_cursor *cursor, const struct kafka_request_header *header);

/* Skips a response header. The cursor is at the body only if KAFKA_WALK_COMPLETE is returned. */
enum kafka_walk_result kafka_skip_response_header(struct kafka_cursor *cursor, const struct kafka_api *api,
                                                  int16_t version);

/* Clamps `version` to the range that the schema defines for `message`. */
int16_t kafka_clamp_version(const struct kafka_message *message, int16_t version);

/* Return the header version for an API version: 0 to 2 for requests, 0 or 1 for responses. */
uint8_t kafka_request_header_version(const struct kafka_api *api, int16_t version);
uint8_t kafka_response_header_version(const struct kafka_api *api, int16_t version);

/*
 * Returns the version in which the response body at the cursor is encoded. This is normally `version`, the version of
 * the request.
 *
 * A broker rejects an unsupported ApiVersions request with error 35 in a version 0 body (KIP-511). Some brokers and
 * proxies also respond to ApiVersions in a fixed older version, or to version 1 of any API in version 0; the older
 * version is returned if only it fits.
 */
int16_t kafka_response_body_version(const struct kafka_cursor *cursor, const struct kafka_api *api, int16_t version);

/* Returns whether enough was captured to either read the request header through its client ID or reject it. */
bool kafka_has_request_header(const struct kafka_cursor *cursor);

/*
 * Returns whether the cursor is at a request header that a real client could send: a known API key, a version not far
 * above the newest known one (any for ApiVersions), and a client ID that fits in the message and is printable as far as
 * it was captured. The correlation ID may be negative, because the Java client wraps from 2^31 - 8 to -2^31.
 */
bool kafka_is_plausible_request(const struct kafka_cursor *cursor);

/* Like kafka_is_plausible_request(), but also accepts a truncated header whose captured bytes are plausible. */
bool kafka_may_begin_request(const struct kafka_cursor *cursor);

/*
 * Like kafka_may_begin_request(), but for a known message boundary: the client ID may contain anything, provided that
 * it fits in the message.
 */
bool kafka_can_be_request(const struct kafka_cursor *cursor);

/* Returns whether the request at the cursor has an API key and version with a schema, whatever follows its ID. */
bool kafka_has_known_type(const struct kafka_cursor *cursor);

/*
 * Returns whether the cursor is at something that resembles a request header, regardless of its API key: a reasonable
 * version, a non-negative correlation ID, and a non-empty, printable client ID that fits in the message.
 */
bool kafka_has_request_shape(const struct kafka_cursor *cursor);

/* Returns whether the request at the cursor has a complete client ID that contains control characters or is very long.
 */
bool kafka_has_binary_client_id(const struct kafka_cursor *cursor);

/* Returns the acks field of the Produce request body at the cursor, or 1 if it cannot be read. */
int16_t kafka_produce_acks(const struct kafka_cursor *cursor, int16_t version);

/*
 * These read a value from a message whose cursor is positioned after the length prefix: that prefix, the API key of a
 * request, and the correlation ID of a response. They return false if it was not captured.
 */
static inline bool kafka_peek_length(const struct kafka_cursor *message, int32_t *length)
{
    return kafka_peek_int32(message, message->offset - KAFKA_LENGTH_SIZE, length);
}

static inline bool kafka_peek_api_key(const struct kafka_cursor *request, int16_t *api_key)
{
    return kafka_peek_int16(request, request->offset, api_key);
}

static inline bool kafka_peek_correlation_id(const struct kafka_cursor *response, int32_t *id)
{
    return kafka_peek_int32(response, response->offset, id);
}

#endif
