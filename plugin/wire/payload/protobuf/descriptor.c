/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/protobuf/descriptor.h"

#include <string.h>

#include "wire/payload/protobuf/encoding.h"

enum { NAME = 1, SET_FILE = 1 };
enum { FILE_PACKAGE = 2, FILE_DEPENDENCY, FILE_MESSAGE, FILE_ENUM, FILE_EXTENSION = 7, FILE_OPTIONS, FILE_SYNTAX = 12 };
enum { MESSAGE_FIELD = 2, MESSAGE_NESTED, MESSAGE_ENUM, MESSAGE_EXTENSION = 6, MESSAGE_OPTIONS };
enum {
    FIELD_EXTENDEE = 2,
    FIELD_NUMBER,
    FIELD_LABEL,
    FIELD_TYPE,
    FIELD_TYPE_NAME,
    FIELD_OPTIONS = 8,
    FIELD_ONEOF,
    FIELD_PROTO3_OPTIONAL = 17
};
enum { ENUM_VALUE = 2, ENUM_VALUE_NUMBER = 2 };
enum { OPTION_MAP_ENTRY = 7, OPTION_FIELD_FEATURES = 21, OPTION_FILE_FEATURES = 50, FEATURE_PRESENCE = 1 };
enum { LABEL_REQUIRED = 2, LABEL_REPEATED };

static bool next(struct kafka_protobuf_schema *schema, struct kafka_pb_bytes *input, struct kafka_pb_item *item)
{
    if (input->at == input->end || !kafka_pb_ok(schema)) {
        return false;
    }
    /* Groups occur only in custom options, so they are never followed. */
    if (kafka_pb_read_item(input, item) != KAFKA_VALUE_OK) {
        kafka_pb_fail(schema, "malformed descriptor");
        return false;
    }
    if (item->wire == KAFKA_PB_SGROUP) {
        item->body.end = item->body.at;
    }
    return true;
}

/* Returns the last occurrence of a field, or an empty item with the number 0. */
static struct kafka_pb_item get(struct kafka_protobuf_schema *schema, struct kafka_pb_bytes input, int32_t number)
{
    struct kafka_pb_item found = {.body = {input.at, input.at}};

    for (struct kafka_pb_item item; next(schema, &input, &item);) {
        if (item.number == number) {
            found = item;
        }
    }
    return found;
}

/* Returns NULL if an optional name, which is any but NAME, is empty. */
static const char *get_name(struct kafka_protobuf_schema *schema, struct kafka_pb_bytes input, int32_t number)
{
    struct kafka_pb_bytes text = get(schema, input, number).body;

    return number == NAME || text.at < text.end ? kafka_pb_name(schema, (const char *)text.at, kafka_pb_size(text))
                                                : NULL;
}

static enum kafka_pb_presence get_presence(struct kafka_protobuf_schema *schema, struct kafka_pb_bytes input,
                                           int32_t options, int32_t features)
{
    uint64_t value = get(schema, get(schema, get(schema, input, options).body, features).body, FEATURE_PRESENCE).value;

    return value <= KAFKA_PB_REQUIRED ? (enum kafka_pb_presence)value : KAFKA_PB_INHERITED;
}

static void read_field(struct kafka_protobuf_schema *schema, struct kafka_protobuf_message *scope,
                       struct kafka_pb_bytes input)
{
    uint64_t label = get(schema, input, FIELD_LABEL).value;
    uint64_t type = get(schema, input, FIELD_TYPE).value;
    struct kafka_pb_item oneof = get(schema, input, FIELD_ONEOF);
    struct kafka_pb_field field = {
        .owner = scope,
        .name = get_name(schema, input, NAME),
        .number = (int32_t)get(schema, input, FIELD_NUMBER).value,
        .extendee = get_name(schema, input, FIELD_EXTENDEE),
        .is_repeated = label == LABEL_REPEATED,
        .presence = label == LABEL_REQUIRED ? KAFKA_PB_REQUIRED
                                            : get_presence(schema, input, FIELD_OPTIONS, OPTION_FIELD_FEATURES),
    };

    if (type == KAFKA_PB_UNRESOLVED || type == KAFKA_PB_GROUP || type == KAFKA_PB_MESSAGE || type == KAFKA_PB_ENUM) {
        field.type_name = get_name(schema, input, FIELD_TYPE_NAME);
    } else if (type <= KAFKA_PB_SINT64) {
        field.type = (enum kafka_pb_type)type;
    }
    if (field.type == KAFKA_PB_UNRESOLVED && field.type_name == NULL) {
        kafka_pb_fail(schema, "field %s has no valid type", field.name);
    }
    if (get(schema, input, FIELD_PROTO3_OPTIONAL).value != 0) {
        field.presence = KAFKA_PB_EXPLICIT;
    } else if (oneof.number != 0) {
        field.oneof = (unsigned)MIN(oneof.value, KAFKA_PB_MAX_ONEOFS) + 1;
    }
    kafka_pb_add_field(schema, field);
}

static void read_enum(struct kafka_protobuf_schema *schema, const struct kafka_protobuf_message *scope,
                      struct kafka_pb_bytes input)
{
    struct kafka_pb_field value = {.owner =
                                       kafka_pb_add_type(schema, scope, get_name(schema, input, NAME), KAFKA_PB_ENUM)};

    for (struct kafka_pb_item item; next(schema, &input, &item);) {
        if (item.number == ENUM_VALUE) {
            value.name = get_name(schema, item.body, NAME);
            value.number = (int32_t)get(schema, item.body, ENUM_VALUE_NUMBER).value;
            kafka_pb_add_field(schema, value);
        }
    }
}

/* kafka_pb_add_type() limits the recursion. */
static void read_message(struct kafka_protobuf_schema *schema, const struct kafka_protobuf_message *scope,
                         struct kafka_pb_bytes input)
{
    struct kafka_protobuf_message *message =
        kafka_pb_add_type(schema, scope, get_name(schema, input, NAME), KAFKA_PB_MESSAGE);

    for (struct kafka_pb_item item; next(schema, &input, &item);) {
        if (item.number == MESSAGE_FIELD || item.number == MESSAGE_EXTENSION) {
            read_field(schema, message, item.body);
        } else if (item.number == MESSAGE_NESTED) {
            read_message(schema, message, item.body);
        } else if (item.number == MESSAGE_ENUM) {
            read_enum(schema, message, item.body);
        } else if (item.number == MESSAGE_OPTIONS) {
            message->is_map_entry |= get(schema, item.body, OPTION_MAP_ENTRY).value != 0;
        }
    }
}

static void read_file(struct kafka_protobuf_schema *schema, struct kafka_pb_bytes input)
{
    const char *name = get_name(schema, input, FILE_PACKAGE);
    struct kafka_protobuf_message *package = kafka_pb_add_package(schema, name != NULL ? name : "");
    struct kafka_pb_bytes syntax = get(schema, input, FILE_SYNTAX).body;
    enum kafka_pb_presence presence = get_presence(schema, input, FILE_OPTIONS, OPTION_FILE_FEATURES);

    for (struct kafka_pb_item item; next(schema, &input, &item);) {
        if (item.number == FILE_DEPENDENCY) {
            kafka_pb_add_import(schema, (const char *)item.body.at, kafka_pb_size(item.body));
        } else if (item.number == FILE_MESSAGE) {
            read_message(schema, package, item.body);
        } else if (item.number == FILE_ENUM) {
            read_enum(schema, package, item.body);
        } else if (item.number == FILE_EXTENSION) {
            read_field(schema, package, item.body);
        }
    }
    kafka_pb_end_file(schema, package, kafka_pb_size(syntax) == 6 && memcmp(syntax.at, "proto3", 6) == 0, presence);
}

/* Text can be a well-formed message by chance, but the tags and lengths of a descriptor include control characters. */
static bool is_binary(const uint8_t *data, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (data[i] < ' ' && !g_ascii_isspace(data[i])) {
            return true;
        }
    }
    return false;
}

bool kafka_pb_parse_descriptor(struct kafka_protobuf_schema *schema, const uint8_t *data, size_t size)
{
    struct kafka_pb_bytes input = {data, data + size};
    struct kafka_pb_item item = {0};
    bool is_set = true;

    if (!is_binary(data, size)) {
        return false;
    }
    for (struct kafka_pb_bytes rest = input; rest.at < rest.end;) {
        if (kafka_pb_read_item(&rest, &item) != KAFKA_VALUE_OK) {
            return false;
        }
        is_set &= item.number == SET_FILE;
    }
    if (!is_set) {
        read_file(schema, input);
        return true;
    }
    /* protoc writes the main file after its imports. */
    read_file(schema, item.body);
    for (input.end = item.whole.at; next(schema, &input, &item);) {
        read_file(schema, item.body);
    }
    return true;
}
