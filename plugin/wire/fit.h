/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Grades how well bytes fit the schema. Used to distinguish Kafka messages from other data and to choose among the
 * layout variants of a message.
 *
 * In all functions, `bytes` runs from just after the length prefix to the declared end of the message.
 */
#ifndef KAFKA_WIRE_FIT_H
#define KAFKA_WIRE_FIT_H

#include "wire/cursor.h"
#include "wire/schema/schema.h"

/* Ordered by increasing confidence, so values can be compared. */
enum kafka_fit {
    KAFKA_FIT_NONE,
    KAFKA_FIT_HEADER_PREFIX, /* truncated within the header, and valid up to there */
    KAFKA_FIT_HEADER,        /* valid header, but no schema for this version of the body */
    KAFKA_FIT_BODY_PREFIX,   /* truncated within the body, and valid up to there */
    KAFKA_FIT_COMPLETE,      /* valid to the last byte */
};

/* Grades the bytes as a request. The client ID must be plausible: see kafka_is_plausible_request(). */
enum kafka_fit kafka_fit_request(const struct kafka_cursor *bytes);

/* Grades the bytes at a known message boundary as a request. The client ID may contain anything. */
enum kafka_fit kafka_fit_known_request(const struct kafka_cursor *bytes);

/* Returns whether the payload of an Envelope is a request: it has a plausible header, or else a valid body. */
bool kafka_is_forwarded_request(const struct kafka_cursor *bytes);

/* Grades the bytes as a response of the given API and request version. The correlation ID is ignored. */
enum kafka_fit kafka_fit_response(const struct kafka_cursor *bytes, const struct kafka_api *api, int16_t version);

/*
 * Variants of kafka_fit_request() and kafka_fit_response() that also require plausible field values (plausible.h). Use
 * them when there is no other evidence that the bytes are a message.
 */
enum kafka_fit kafka_fit_request_strict(const struct kafka_cursor *bytes);
enum kafka_fit kafka_fit_response_strict(const struct kafka_cursor *bytes, const struct kafka_api *api,
                                         int16_t version);

/* Returns whether the request has a non-empty, textual client ID, which is unlikely to occur by chance. */
bool kafka_request_has_client_id(const struct kafka_cursor *bytes);

/*
 * Returns the layout variant of `message` that fits `body`, or `message` itself if it fits or no variant does. Early
 * Kafka releases used different layouts for the same version, which only trial parsing can distinguish.
 */
const struct kafka_message *kafka_fit_layout(const struct kafka_cursor *body, const struct kafka_message *message,
                                             int16_t version);

#endif
