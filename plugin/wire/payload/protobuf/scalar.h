/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Interprets Protobuf items as scalar values. */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_SCALAR_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_SCALAR_H

#include "wire/payload/protobuf/model.h"
#include "wire/payload/protobuf/encoding.h"

/* Truncates, sign-extends or zigzag-decodes a raw number. Unsigned results are to be cast to uint64_t. */
int64_t kafka_pb_integer(enum kafka_pb_type type, uint64_t value);

/*
 * Sets the kind and value of `event`, by the wire type alone if the field's type is unresolved. Strings with invalid
 * UTF-8 become bytes.
 */
void kafka_pb_scalar(const struct kafka_pb_field *field, const struct kafka_pb_item *item,
                     struct kafka_value_event *event);

#endif
