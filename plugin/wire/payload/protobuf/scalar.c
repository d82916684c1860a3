/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/protobuf/scalar.h"

#include <string.h>

#include "wire/payload/text.h"
#include "wire/text/kind.h"

int64_t kafka_pb_integer(enum kafka_pb_type type, uint64_t value)
{
    switch (type) {
    case KAFKA_PB_BOOL:
        return value != 0;
    case KAFKA_PB_INT32:
    case KAFKA_PB_SFIXED32:
    case KAFKA_PB_ENUM:
        return (int32_t)value;
    case KAFKA_PB_UINT32:
        return (uint32_t)value;
    case KAFKA_PB_SINT32:
        return (int64_t)((uint32_t)value >> 1) ^ -(int64_t)(value & 1);
    case KAFKA_PB_SINT64:
        return (int64_t)(value >> 1) ^ -(int64_t)(value & 1);
    default:
        return (int64_t)value;
    }
}

static enum kafka_pb_type guess_type(const struct kafka_pb_item *item)
{
    switch (item->wire) {
    case KAFKA_PB_VARINT:
        return KAFKA_PB_INT64;
    case KAFKA_PB_LEN:
        return kafka_is_text(item->body.at, kafka_pb_size(item->body)) ? KAFKA_PB_STRING : KAFKA_PB_BYTES;
    case KAFKA_PB_SGROUP:
        return KAFKA_PB_BYTES;
    default:
        return KAFKA_PB_FIXED64;
    }
}

static void name_enum_value(const struct kafka_protobuf_message *type, struct kafka_value_event *event)
{
    const struct kafka_pb_field *symbol = kafka_pb_find_field(type, (int32_t)event->integer);

    if (symbol != NULL && type->form == KAFKA_PB_NULL) {
        event->kind = KAFKA_VALUE_NULL;
    } else if (symbol != NULL) {
        event->kind = KAFKA_VALUE_STRING;
        event->bytes = (const uint8_t *)symbol->name;
        event->size = symbol->name_length;
    }
}

static float to_float(uint32_t bits)
{
    float value;

    memcpy(&value, &bits, sizeof value);
    return value;
}

void kafka_pb_scalar(const struct kafka_pb_field *field, const struct kafka_pb_item *item,
                     struct kafka_value_event *event)
{
    enum kafka_pb_type type = field->type == KAFKA_PB_UNRESOLVED ? guess_type(item) : field->type;

    event->kind = KAFKA_VALUE_INTEGER;
    event->integer = kafka_pb_integer(type, item->value);
    switch (type) {
    case KAFKA_PB_BOOL:
        event->kind = KAFKA_VALUE_BOOLEAN;
        break;
    case KAFKA_PB_UINT64:
    case KAFKA_PB_FIXED64:
        event->kind = KAFKA_VALUE_UNSIGNED;
        break;
    case KAFKA_PB_FLOAT:
        event->kind = KAFKA_VALUE_FLOAT;
        event->real = to_float((uint32_t)item->value);
        break;
    case KAFKA_PB_DOUBLE:
        event->kind = KAFKA_VALUE_DOUBLE;
        memcpy(&event->real, &item->value, sizeof event->real);
        break;
    case KAFKA_PB_STRING:
    case KAFKA_PB_BYTES:
        event->bytes = item->body.at;
        event->size = kafka_pb_size(item->body);
        event->kind = type == KAFKA_PB_STRING && kafka_value_is_utf8(event->bytes, event->size) ? KAFKA_VALUE_STRING
                                                                                                : KAFKA_VALUE_BYTES;
        break;
    case KAFKA_PB_ENUM:
        name_enum_value(field->target, event);
        break;
    default:
        break;
    }
}
