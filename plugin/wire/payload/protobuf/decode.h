/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decodes Protobuf messages (https://protobuf.dev/programming-guides/encoding/). */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_DECODE_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_DECODE_H

#include "wire/payload/event.h"
#include "wire/payload/protobuf/schema.h"

/*
 * Reports the message as a Protobuf library would see it: each field once, in the order of field numbers, with split
 * messages merged and overwritten values dropped. Absent fields without presence tracking (proto3 scalars, repeated
 * fields and maps) are reported as defaults; other absent fields are omitted. Maps are objects.
 * Enum values are symbols, or integers if the schema lacks them. Well-known types become scalars where possible.
 * The value of an Any is decoded if the schema has its type and it fits; otherwise it stays bytes, with a note.
 *
 * Unlike in a library, a known field with the wrong wire type is a mismatch, since it points to the wrong schema.
 *
 * Reading a field costs one unit of the budget in addition to its event. The bytes of a field include its tag.
 *
 * The callback may leave by longjmp, but must not call this function, which is not reentrant or thread-safe.
 */
enum kafka_value_status kafka_protobuf_decode(const struct kafka_protobuf_message *message, const uint8_t *data,
                                              size_t size, struct kafka_value_walk *walk);

#endif
