/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decodes Avro values (Apache Avro specification 1.12, "Binary Encoding" and "Logical Types"). */
#ifndef KAFKA_WIRE_PAYLOAD_AVRO_DECODE_H
#define KAFKA_WIRE_PAYLOAD_AVRO_DECODE_H

#include "wire/payload/avro/schema.h"
#include "wire/payload/event.h"

/*
 * Decodes one value that must fill all `size` bytes, using the writer's schema. An event's range includes its union
 * index, length prefix and map key. Allocates nothing, so the callback may longjmp.
 *
 * A union yields the value of its branch. If another branch has the same type in JSON, the value is wrapped in an
 * object whose only member is named after the branch, as in the specification's "JSON Encoding". The root is never
 * wrapped; see kafka_avro_value_type().
 */
enum kafka_value_status kafka_avro_decode(const struct kafka_avro_schema *schema, const uint8_t *data, size_t size,
                                          struct kafka_value_walk *walk);

/* Like kafka_avro_decode(), for Confluent's serializers, which omit the length prefix if the schema is "bytes". */
enum kafka_value_status kafka_avro_decode_confluent(const struct kafka_avro_schema *schema, const uint8_t *data,
                                                    size_t size, struct kafka_value_walk *walk);

/* Like kafka_avro_decode(), for the `count` consecutive values of a container, which it reports as an array. */
enum kafka_value_status kafka_avro_decode_values(const struct kafka_avro_schema *schema, uint64_t count,
                                                 const uint8_t *data, size_t size, struct kafka_value_walk *walk);

/* Like kafka_avro_schema_name(), but if the root is a union, names the branch that the value selects. */
const char *kafka_avro_value_type(const struct kafka_avro_schema *schema, const uint8_t *data, size_t size);

#endif
