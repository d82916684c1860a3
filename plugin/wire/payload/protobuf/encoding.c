/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/protobuf/encoding.h"

bool kafka_pb_read_number(struct kafka_pb_bytes *input, enum kafka_pb_wire wire, uint64_t *value)
{
    *value = 0;
    if (wire == KAFKA_PB_VARINT) {
        for (unsigned shift = 0; shift < 64 && input->at < input->end; shift += 7) {
            uint8_t byte = *input->at++;
            *value |= (uint64_t)(byte & 0x7f) << shift;
            if (byte < 0x80) {
                return true;
            }
        }
        return false;
    }
    size_t size = wire == KAFKA_PB_I32 ? 4 : 8;
    if (kafka_pb_size(*input) < size) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        *value |= (uint64_t)*input->at++ << (8 * i);
    }
    return true;
}

/* Treats the start and the end of a group as items without a value. */
static bool read_flat(struct kafka_pb_bytes *input, struct kafka_pb_item *item)
{
    uint64_t tag;

    *item = (struct kafka_pb_item){.whole.at = input->at};
    if (!kafka_pb_read_number(input, KAFKA_PB_VARINT, &tag) || tag < 8 || tag > UINT32_MAX ||
        (tag & 7) > KAFKA_PB_I32) {
        return false;
    }
    item->number = (int32_t)(tag >> 3);
    item->wire = (enum kafka_pb_wire)(tag & 7);
    item->body = (struct kafka_pb_bytes){input->at, input->at};
    if (item->wire == KAFKA_PB_LEN) {
        uint64_t size;
        if (!kafka_pb_read_number(input, KAFKA_PB_VARINT, &size) || size > kafka_pb_size(*input)) {
            return false;
        }
        item->body = (struct kafka_pb_bytes){input->at, input->at + size};
        input->at += size;
        return true;
    }
    return item->wire == KAFKA_PB_SGROUP || item->wire == KAFKA_PB_EGROUP ||
           kafka_pb_read_number(input, item->wire, &item->value);
}

static enum kafka_value_status read_group(struct kafka_pb_bytes *input, struct kafka_pb_item *group)
{
    int32_t open[KAFKA_VALUE_MAX_DEPTH] = {group->number};

    for (size_t depth = 1; depth > 0;) {
        struct kafka_pb_item item;
        group->body.end = input->at;
        if (!read_flat(input, &item) || (item.wire == KAFKA_PB_EGROUP && item.number != open[--depth])) {
            return KAFKA_VALUE_MISMATCH;
        }
        if (item.wire == KAFKA_PB_SGROUP) {
            if (depth == KAFKA_VALUE_MAX_DEPTH) {
                return KAFKA_VALUE_LIMIT;
            }
            open[depth++] = item.number;
        }
    }
    return KAFKA_VALUE_OK;
}

enum kafka_value_status kafka_pb_read_item(struct kafka_pb_bytes *input, struct kafka_pb_item *item)
{
    if (!read_flat(input, item) || item->wire == KAFKA_PB_EGROUP) {
        return KAFKA_VALUE_MISMATCH;
    }
    enum kafka_value_status status = item->wire == KAFKA_PB_SGROUP ? read_group(input, item) : KAFKA_VALUE_OK;
    item->whole.end = input->at;
    return status;
}
