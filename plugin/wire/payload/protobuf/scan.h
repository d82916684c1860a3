/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State of the Protobuf decoder, and its first step for each message: collecting the items by field. */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_SCAN_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_SCAN_H

#include "wire/payload/protobuf/model.h"
#include "wire/payload/protobuf/encoding.h"

struct kafka_pb_decoder {
    struct kafka_value_walk *walk;
    enum kafka_value_status status;
    const uint8_t *data;
    unsigned depth;   /* open containers */
    unsigned nesting; /* open messages, including those that are shown without a container */
    bool is_trial;    /* only checking whether the value of an Any fits its type */
    /* A stack with the items of all open messages. It moves when it grows. */
    struct kafka_pb_item *items;
    size_t count;
    size_t capacity;
};

/* Consecutive items on the stack; `end` is exclusive. */
struct kafka_pb_range {
    size_t first;
    size_t end;
};

/* Records a failure and returns false. The other functions also fail in this way. */
bool kafka_pb_stop(struct kafka_pb_decoder *decoder, enum kafka_value_status status, const char *format, ...)
    G_GNUC_PRINTF(3, 4);

bool kafka_pb_spend(struct kafka_pb_decoder *decoder, size_t units);
bool kafka_pb_push(struct kafka_pb_decoder *decoder, const struct kafka_pb_item *item);

/* The wire type of a single value of the type. */
enum kafka_pb_wire kafka_pb_wire_type(enum kafka_pb_type type);

/*
 * Pushes the items in the bodies of `parts`, which together form one message, and sets `result` to them. They are
 * sorted by number, then by position. Checks the wire types, and drops the members of a oneof that a later one
 * replaces.
 */
bool kafka_pb_scan(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *message,
                   struct kafka_pb_range parts, struct kafka_pb_range *result);

/* Removes the leading items that have the number from `items`, and returns them. */
struct kafka_pb_range kafka_pb_take(const struct kafka_pb_decoder *decoder, struct kafka_pb_range *items,
                                    int32_t number);

#endif
