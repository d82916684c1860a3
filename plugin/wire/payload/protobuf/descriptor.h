/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads compiled schemas. The field numbers are those of google/protobuf/descriptor.proto. */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_DESCRIPTOR_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_DESCRIPTOR_H

#include "wire/payload/protobuf/model.h"

/*
 * Adds a binary FileDescriptorProto or FileDescriptorSet to the schema, or sets the schema's error. Returns false
 * without changing the schema if the data is text or not a Protobuf message.
 */
bool kafka_pb_parse_descriptor(struct kafka_protobuf_schema *schema, const uint8_t *data, size_t size);

#endif
