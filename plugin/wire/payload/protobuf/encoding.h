/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The Protobuf wire format, without a schema (https://protobuf.dev/programming-guides/encoding/). */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_ENCODING_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_ENCODING_H

#include "wire/payload/event.h"

#define KAFKA_PB_MAX_NUMBER 0x1fffffff

enum kafka_pb_wire { KAFKA_PB_VARINT, KAFKA_PB_I64, KAFKA_PB_LEN, KAFKA_PB_SGROUP, KAFKA_PB_EGROUP, KAFKA_PB_I32 };

/* Bytes that remain to be read. */
struct kafka_pb_bytes {
    const uint8_t *at;
    const uint8_t *end;
};

/* One occurrence of a field. */
struct kafka_pb_item {
    int32_t number;
    enum kafka_pb_wire wire;
    uint64_t value;              /* of a numeric item */
    struct kafka_pb_bytes body;  /* of a length-delimited item or a group */
    struct kafka_pb_bytes whole; /* including the tag */
};

static inline size_t kafka_pb_size(struct kafka_pb_bytes bytes)
{
    return (size_t)(bytes.end - bytes.at);
}

/* Reads a number without a tag. Returns false if it is malformed or truncated. */
bool kafka_pb_read_number(struct kafka_pb_bytes *input, enum kafka_pb_wire wire, uint64_t *value);

/* Reads a tag and its value. Returns KAFKA_VALUE_LIMIT if groups are nested too deeply. */
enum kafka_value_status kafka_pb_read_item(struct kafka_pb_bytes *input, struct kafka_pb_item *item);

#endif
