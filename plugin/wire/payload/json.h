/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decodes JSON text, including the envelopes of Kafka Connect's JsonConverter, which Debezium also uses. */
#ifndef KAFKA_WIRE_PAYLOAD_JSON_H
#define KAFKA_WIRE_PAYLOAD_JSON_H

#include <jansson.h>

#include "wire/payload/event.h"

/* Returns whether the bytes are enclosed in braces or brackets, ignoring white space. Does not validate them. */
bool kafka_json_is_likely(const uint8_t *bytes, size_t size);

/*
 * Decodes one JSON value. The events have no byte ranges. If a name is repeated, its last value is used. Without a
 * callback, no document is built.
 *
 * An envelope, {"schema": ..., "payload": ...}, yields only its payload, with Connect's and Debezium's logical types
 * converted. `is_envelope` (may be NULL) is set before the first event. `schema` (may be NULL) is the Connect schema
 * of a value without an envelope; see kafka_connect_from_json_schema().
 *
 * Numbers are never rounded: one that neither a 64-bit integer nor a double preserves becomes a string of its digits.
 * The callback may longjmp, but must not call this function. Not thread-safe.
 */
enum kafka_value_status kafka_json_decode(json_t *schema, const uint8_t *bytes, size_t size,
                                          struct kafka_value_walk *walk, bool *is_envelope);

#endif
