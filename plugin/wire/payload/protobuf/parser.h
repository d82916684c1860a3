/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses .proto files: proto2, proto3 and editions. What does not affect decoding is skipped unchecked. */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_PARSER_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_PARSER_H

#include "wire/payload/protobuf/model.h"

/* Adds one file to the schema, or sets the schema's error. */
void kafka_pb_parse_text(struct kafka_protobuf_schema *schema, const char *text, size_t size);

#endif
