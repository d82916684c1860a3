/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The schemas that Kafka Connect's JsonConverter embeds in each value. All `schema` arguments may be NULL. */
#ifndef KAFKA_WIRE_PAYLOAD_CONNECT_H
#define KAFKA_WIRE_PAYLOAD_CONNECT_H

#include <jansson.h>

#include "wire/payload/event.h"

#define KAFKA_CONNECT_DECIMAL_SIZE 96

/* Returns whether a document consists of a Connect "schema" and a "payload". */
bool kafka_connect_is_envelope(const json_t *document);

/* These return the schema of an object member or array element, or NULL. They may add an index to `schema`. */
json_t *kafka_connect_member_schema(json_t *schema, const char *name);
json_t *kafka_connect_element_schema(json_t *schema, size_t index);

/*
 * Stores a value of a logical type in `event`, which may then point to `buffer`. Returns false, leaving the event
 * unchanged, if the schema names no such type or the value is not valid for it.
 */
bool kafka_connect_convert(const json_t *schema, const json_t *value, struct kafka_value_event *event,
                           uint8_t buffer[KAFKA_CONNECT_DECIMAL_SIZE]);

/* Looks up a date or time type by name, which may be NULL. Stores nothing if it returns false. Dates have unit 1. */
bool kafka_connect_time_type(const char *name, enum kafka_value_kind *kind, int32_t *per_second);

#endif
