/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Apache Avro specification 1.12, "Parsing Canonical Form for Schemas" and "Schema Fingerprints". */
#ifndef KAFKA_WIRE_PAYLOAD_AVRO_FINGERPRINT_H
#define KAFKA_WIRE_PAYLOAD_AVRO_FINGERPRINT_H

#include "wire/payload/avro/schema.h"

/*
 * Computes the CRC-64-AVRO of the schema's canonical form, in time proportional to kafka_avro_schema_size(). Returns
 * false if the types, with their references expanded, are nested too deeply.
 */
bool kafka_avro_fingerprint(const struct kafka_avro_schema *schema, uint64_t *fingerprint);

#endif
