/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mistakes in the length prefix of a message. In all functions, `bytes` is positioned after that prefix. */
#ifndef KAFKA_WIRE_MISTAKES_LENGTH_H
#define KAFKA_WIRE_MISTAKES_LENGTH_H

#include "wire/cursor.h"
#include "wire/mistakes/mistake.h"
#include "wire/schema/schema.h"

/*
 * These return the length of a message according to its schema, whatever the prefix and bytes->limit are. They return 0
 * unless the captured bytes start with a complete, valid message of a known version.
 */
size_t kafka_measure_request(const struct kafka_cursor *bytes);
size_t kafka_measure_response(const struct kafka_cursor *bytes, int16_t api_key, int16_t version);

/*
 * Explains why the prefix of a valid message differs from its real length, which ends at bytes->limit. `header_size` is
 * in bytes. The result is never empty.
 */
struct kafka_clause kafka_name_length_mistake(const struct kafka_cursor *bytes, size_t header_size, bool is_request);

#endif
