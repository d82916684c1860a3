/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Avro's logical types (Apache Avro specification 1.12, "Logical Types"). */
#ifndef KAFKA_WIRE_PAYLOAD_AVRO_LOGICAL_H
#define KAFKA_WIRE_PAYLOAD_AVRO_LOGICAL_H

#include <jansson.h>

#include "wire/payload/avro/type.h"

/* Reads a whole number from 0 to INT32_MAX. Returns -1 for anything else, including NULL. */
int32_t kafka_avro_natural(const json_t *json);

/* Applies the logical type in a type's declaration. Unknown and invalid ones are ignored, as the specification says. */
void kafka_avro_apply_logical_type(struct kafka_avro_type *type, const json_t *declaration);

#endif
