/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Extracts the few fields needed to decode later messages, such as a group's protocol, a connection's SASL mechanism
 * and the payload of an Envelope.
 */
#ifndef KAFKA_WIRE_KEY_FIELDS_H
#define KAFKA_WIRE_KEY_FIELDS_H

#include "wire/body.h"
#include "wire/cursor.h"

/* A span is null if the field is absent or null. */
struct kafka_key_fields {
    struct kafka_span group_id;
    struct kafka_span protocol_type;
    struct kafka_span protocol_name;
    struct kafka_span sasl_mechanism;
    struct kafka_span sasl_bytes;       /* may extend past the captured bytes */
    struct kafka_span envelope_request; /* may extend past the captured bytes */
    struct kafka_span envelope_response;
    int8_t coordinator_type; /* KeyType of FindCoordinator; 0, a group, if absent */
    bool has_error;          /* the message has a top-level error code */
    int16_t error;
    int64_t throttle_time; /* milliseconds; 0 if absent */
    uint32_t elements;     /* total element count of the top-level arrays */
};

/* Extracts the key fields of a body. Fields inside arrays are ignored; truncated or malformed ones count as absent. */
void kafka_key_fields_read(const struct kafka_body *body, struct kafka_key_fields *fields);

/*
 * Returns the throttle time of a response in milliseconds, or 0. `bytes` starts after the length prefix; `api` and
 * `version` are those of the request. Usually reads only a few bytes.
 */
int64_t kafka_throttle_time(const struct kafka_api *api, int16_t version, const struct kafka_cursor *bytes);

/* Returns the maximum version that an ApiVersions response advertises for an API, or -1 if it is not listed. */
int16_t kafka_advertised_max_version(const struct kafka_body *body, int16_t api_key);

#endif
