/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/protobuf/scan.h"

#include <stdlib.h>
#include <string.h>

#define MAX_ITEMS ((size_t)1 << 20)

bool kafka_pb_stop(struct kafka_pb_decoder *decoder, enum kafka_value_status status, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    g_vsnprintf(decoder->walk->error, sizeof decoder->walk->error, format, arguments);
    va_end(arguments);
    decoder->status = status;
    return false;
}

bool kafka_pb_spend(struct kafka_pb_decoder *decoder, size_t units)
{
    if (units > decoder->walk->budget) {
        decoder->walk->budget = 0;
        return kafka_pb_stop(decoder, KAFKA_VALUE_LIMIT, "too much data to decode");
    }
    decoder->walk->budget -= units;
    return true;
}

bool kafka_pb_push(struct kafka_pb_decoder *decoder, const struct kafka_pb_item *item)
{
    if (decoder->count == MAX_ITEMS) {
        return kafka_pb_stop(decoder, KAFKA_VALUE_LIMIT, "too many fields");
    }
    if (decoder->count == decoder->capacity) {
        decoder->capacity = MAX(2 * decoder->capacity, 16);
        decoder->items = g_renew(struct kafka_pb_item, decoder->items, decoder->capacity);
    }
    decoder->items[decoder->count++] = *item;
    return true;
}

enum kafka_pb_wire kafka_pb_wire_type(enum kafka_pb_type type)
{
    switch (type) {
    case KAFKA_PB_DOUBLE:
    case KAFKA_PB_FIXED64:
    case KAFKA_PB_SFIXED64:
        return KAFKA_PB_I64;
    case KAFKA_PB_FLOAT:
    case KAFKA_PB_FIXED32:
    case KAFKA_PB_SFIXED32:
        return KAFKA_PB_I32;
    case KAFKA_PB_STRING:
    case KAFKA_PB_BYTES:
    case KAFKA_PB_MESSAGE:
    case KAFKA_PB_UNRESOLVED:
        return KAFKA_PB_LEN;
    default:
        return KAFKA_PB_VARINT;
    }
}

/* Returns whether `wire` is a valid wire type for the field. A field of an unresolved type accepts any. */
static bool fits(const struct kafka_pb_field *field, enum kafka_pb_wire wire)
{
    if (wire == kafka_pb_wire_type(field->type) || field->type == KAFKA_PB_UNRESOLVED) {
        return true;
    }
    bool is_packed = wire == KAFKA_PB_LEN && field->is_repeated;
    bool is_group = wire == KAFKA_PB_SGROUP && field->type == KAFKA_PB_MESSAGE;
    return is_packed || is_group;
}

/*
 * Splits `input` into encoded fields, checks their wire types and pushes them onto the decoder's items. It is one part
 * of `message`, because Protobuf merges repeated occurrences of a message. Returns false on failure.
 */
static bool scan_part(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *message,
                      struct kafka_pb_bytes input)
{
    while (input.at < input.end) {
        struct kafka_pb_item item;
        enum kafka_value_status status = kafka_pb_read_item(&input, &item);
        const uint8_t *at = item.whole.at;
        /* Finding the end of a group reads all of it. */
        if (!kafka_pb_spend(decoder, item.wire == KAFKA_PB_SGROUP ? 1 + (size_t)(input.at - at) / 16 : 1)) {
            return false;
        }
        if (status != KAFKA_VALUE_OK) {
            const char *problem =
                status == KAFKA_VALUE_LIMIT ? "groups nested too deeply" : "malformed or truncated field";
            return kafka_pb_stop(decoder, status, "%s in %s", problem, message->full_name);
        }
        const struct kafka_pb_field *field = kafka_pb_find_field(message, item.number);
        /* Unknown fields are allowed, except in a map entry. */
        bool is_mismatch = field != NULL ? !fits(field, item.wire) : message->is_map_entry;
        if (is_mismatch) {
            const char *name = field != NULL ? field->name : "in a map entry";
            return kafka_pb_stop(decoder, KAFKA_VALUE_MISMATCH, "field %d (%s) has unexpected wire type %d",
                                 item.number, name, (int)item.wire);
        }
        if (!kafka_pb_push(decoder, &item)) {
            return false;
        }
    }
    return true;
}

/* Moves the remaining items to the end of the range. */
static void drop_replaced(struct kafka_pb_item *items, const struct kafka_protobuf_message *message,
                          struct kafka_pb_range *range)
{
    int32_t winners[KAFKA_PB_MAX_ONEOFS]; /* field number; 0 until a member is seen, -1 after a second member */
    size_t kept = range->end;

    memset(winners, 0, message->oneof_count * sizeof winners[0]);
    for (size_t i = range->end; i-- > range->first;) {
        const struct kafka_pb_field *field = kafka_pb_find_field(message, items[i].number);
        if (field != NULL && field->oneof > 0) {
            int32_t *winner = &winners[field->oneof - 1];
            *winner = *winner == 0 || *winner == field->number ? field->number : -1;
            if (*winner < 0) {
                continue;
            }
        }
        items[--kept] = items[i];
    }
    range->first = kept;
}

static int compare_items(const void *left, const void *right)
{
    const struct kafka_pb_item *a = left;
    const struct kafka_pb_item *b = right;

    return a->number != b->number ? a->number - b->number : (a->whole.at > b->whole.at) - (a->whole.at < b->whole.at);
}

bool kafka_pb_scan(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *message,
                   struct kafka_pb_range parts, struct kafka_pb_range *result)
{
    result->first = decoder->count;
    for (size_t i = parts.first; i < parts.end; i++) {
        if (!scan_part(decoder, message, decoder->items[i].body)) {
            return false;
        }
    }
    result->end = decoder->count;
    if (message->oneof_count > 0) {
        drop_replaced(decoder->items, message, result);
    }
    for (size_t i = result->first + 1; i < result->end; i++) {
        if (decoder->items[i - 1].number > decoder->items[i].number) {
            qsort(decoder->items + result->first, result->end - result->first, sizeof decoder->items[0], compare_items);
            break;
        }
    }
    return true;
}

struct kafka_pb_range kafka_pb_take(const struct kafka_pb_decoder *decoder, struct kafka_pb_range *items,
                                    int32_t number)
{
    size_t first = items->first;

    while (items->first < items->end && decoder->items[items->first].number == number) {
        items->first++;
    }
    return (struct kafka_pb_range){first, items->first};
}
