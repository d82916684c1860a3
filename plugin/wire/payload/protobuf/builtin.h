/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The types that Confluent's Schema Registry has built in. Serializers do not list their files as references. */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_BUILTIN_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_BUILTIN_H

#include <stddef.h>

/* The first files define the types that are common in data, and refer to no later ones. */
#define KAFKA_PB_COMMON_FILES 3

/* Returns the static text of a .proto file by index from 0, or NULL after the last. */
const char *kafka_pb_builtin_file(size_t index);

#endif
