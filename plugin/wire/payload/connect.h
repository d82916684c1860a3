/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The logical types of Kafka Connect and Debezium, for all formats, and the schemas that Connect's JsonConverter embeds
 * in each value. All `schema` arguments may be NULL.
 */
#ifndef KAFKA_WIRE_PAYLOAD_CONNECT_H
#define KAFKA_WIRE_PAYLOAD_CONNECT_H

#include <jansson.h>

#include "wire/payload/text.h"

/* Allows for the padding of base64. */
#define KAFKA_CONNECT_DECIMAL_SIZE (KAFKA_DECIMAL_MAX_BYTES + 2)

#define KAFKA_CONNECT_VARIABLE_DECIMAL "io.debezium.data.VariableScaleDecimal"

struct kafka_connect_type {
    const char *name;
    enum kafka_value_kind kind;
    int32_t per_second; /* of the integer that holds a time; 1 for dates, which count days; 0 for decimals */
    bool is_struct;     /* a decimal with the fields "scale" and "value"; others are bytes with a scale parameter */
};

/* Looks up a logical type by its name, which may be NULL. Returns a static type or NULL. */
const struct kafka_connect_type *kafka_connect_find_type(const char *name);

/* Reads the scale of a decimal from the parameters of its schema, which may be NULL. Returns false if it is invalid. */
bool kafka_connect_scale(const json_t *parameters, int32_t *scale);

/*
 * Translates a JSON Schema written by Confluent's JsonSchemaConverter, which names logical types in "title", to a
 * Connect schema. Does not follow "$ref". Returns a new reference, or NULL if there are no logical types.
 */
json_t *kafka_connect_from_json_schema(const json_t *schema);

/* These return the schema of an object member or array element, or NULL. They may add an index to `schema`. */
json_t *kafka_connect_member_schema(json_t *schema, const char *name);
json_t *kafka_connect_element_schema(json_t *schema, size_t index);

/*
 * Stores a value of a logical type in `event`, which may then point to `buffer`. Returns false, leaving the event
 * unchanged, if the schema names no such type or the value is not valid for it.
 */
bool kafka_connect_convert(const json_t *schema, const json_t *value, struct kafka_value_event *event,
                           uint8_t buffer[KAFKA_CONNECT_DECIMAL_SIZE]);

#endif
