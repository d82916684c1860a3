/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compiles Avro schemas (Apache Avro specification 1.12, "Schema Declaration"). */
#ifndef KAFKA_WIRE_PAYLOAD_AVRO_SCHEMA_H
#define KAFKA_WIRE_PAYLOAD_AVRO_SCHEMA_H

#include <jansson.h>

#include "wire/payload/event.h"

struct kafka_avro_schema;

/* The JSON text of a schema. It need not be NUL-terminated. */
struct kafka_avro_source {
    const char *text;
    size_t length;
};

/*
 * Parses the JSON of a schema, which may contain line and block comments, as in Avro's Java library. Returns a new
 * reference, or NULL after filling in `error`, which may be NULL.
 */
json_t *kafka_avro_load_json(const char *text, size_t length, json_error_t *error);

/*
 * Compiles sources[0]. The other `count` - 1 sources are its direct and indirect references, in any order. The sources
 * are not retained. Returns a schema to be freed with kafka_avro_schema_free(), or NULL with a message in `error`.
 */
struct kafka_avro_schema *kafka_avro_schema_parse(const struct kafka_avro_source *sources, size_t count,
                                                  char error[KAFKA_VALUE_ERROR_SIZE]);

/* Accepts NULL. */
void kafka_avro_schema_free(struct kafka_avro_schema *schema);

/* Returns the full name of the root type, or a word such as "string" or "union". The schema owns the string. */
const char *kafka_avro_schema_name(const struct kafka_avro_schema *schema);

/* Returns the approximate memory use in bytes. */
size_t kafka_avro_schema_size(const struct kafka_avro_schema *schema);

#endif
