/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/protobuf/schema.h"

#include <string.h>

#include "wire/payload/protobuf/builtin.h"
#include "wire/payload/protobuf/descriptor.h"
#include "wire/payload/protobuf/model.h"
#include "wire/payload/protobuf/parser.h"
#include "wire/payload/protobuf/well_known.h"

/* Of all sources together, in bytes. */
#define MAX_SOURCE_SIZE ((size_t)8 << 20)

static bool parse_base64(struct kafka_protobuf_schema *schema, const char *text, size_t size)
{
    int state = 0;
    unsigned saved = 0;

    for (size_t i = 0; i < size; i++) {
        if (!g_ascii_isalnum(text[i]) && text[i] != '+' && text[i] != '/' && text[i] != '=' &&
            !g_ascii_isspace(text[i])) {
            return false;
        }
    }
    uint8_t *data = g_malloc(size / 4 * 3 + 3);
    bool is_descriptor =
        kafka_pb_parse_descriptor(schema, data, g_base64_decode_step(text, size, data, &state, &saved));
    g_free(data);
    return is_descriptor;
}

static void parse_source(struct kafka_protobuf_schema *schema, const char *data, size_t size)
{
    if (!parse_base64(schema, data, size) && !kafka_pb_parse_descriptor(schema, (const uint8_t *)data, size)) {
        kafka_pb_parse_text(schema, data, size);
    }
}

static void resolve_types(struct kafka_protobuf_schema *schema)
{
    schema->missing_type = NULL;
    for (unsigned i = 0; i < schema->fields->len; i++) {
        struct kafka_pb_field *field = &g_array_index(schema->fields, struct kafka_pb_field, i);
        if (field->type_name == NULL || field->target != NULL) {
            continue;
        }
        field->target = kafka_pb_find_type(schema, field->owner, field->type_name);
        if (field->target == NULL) {
            /* Unlike protoc, accept confluent.type.Decimal in a package such as io.confluent.examples. */
            field->target = kafka_pb_find_type(schema, &schema->root, field->type_name);
        }
        if (field->target != NULL) {
            field->type = field->target->type;
        } else if (schema->missing_type == NULL && field->extendee == NULL) {
            schema->missing_type = field->type_name + (field->type_name[0] == '.');
        }
    }
}

/* Extensions of unknown types, typically custom options, move to the root scope, which is never decoded. */
static void move_extensions(struct kafka_protobuf_schema *schema)
{
    for (unsigned i = 0; i < schema->fields->len; i++) {
        struct kafka_pb_field *field = &g_array_index(schema->fields, struct kafka_pb_field, i);
        if (field->extendee != NULL) {
            struct kafka_protobuf_message *type = kafka_pb_find_type(schema, field->owner, field->extendee);
            field->owner = type != NULL && type->type == KAFKA_PB_MESSAGE ? type : &schema->root;
        }
    }
}

static int compare_fields(const void *left, const void *right)
{
    const struct kafka_pb_field *a = left;
    const struct kafka_pb_field *b = right;

    if (a->owner != b->owner) {
        return a->owner->id < b->owner->id ? -1 : 1;
    }
    return (a->number > b->number) - (a->number < b->number);
}

/* Gives each type its fields. The sort is stable, so the first of several enum aliases is kept. */
static void assign_fields(struct kafka_protobuf_schema *schema)
{
    g_array_sort(schema->fields, compare_fields);
    struct kafka_pb_field *fields = (void *)schema->fields->data;
    for (unsigned i = 0, kept = 0; i < schema->fields->len; i++) {
        struct kafka_protobuf_message *owner = fields[i].owner;
        if (kept == 0 || compare_fields(&fields[kept - 1], &fields[i]) != 0) {
            if (owner->field_count++ == 0) {
                owner->fields = &fields[kept];
            }
            fields[kept++] = fields[i];
        } else if (owner->type == KAFKA_PB_MESSAGE && fields[i].extendee == NULL) {
            kafka_pb_fail(schema, "field number %d is used twice in %s", fields[i].number, owner->full_name);
        }
    }
}

static bool is_valid_map_entry(const struct kafka_protobuf_message *type)
{
    const struct kafka_pb_field *key = type->fields;

    return type->field_count == 2 && type->fields[1].number == 2 && !type->fields[1].is_repeated && !key->is_repeated &&
           key->type_name == NULL && key->type != KAFKA_PB_DOUBLE && key->type != KAFKA_PB_FLOAT &&
           key->type != KAFKA_PB_BYTES;
}

static void append(GPtrArray **list, struct kafka_protobuf_message *type)
{
    if (*list == NULL) {
        *list = g_ptr_array_new();
    }
    g_ptr_array_add(*list, type);
}

static int compare_names(const void *left, const void *right)
{
    const struct kafka_protobuf_message *const *a = left;
    const struct kafka_protobuf_message *const *b = right;

    return g_strcmp0((*a)->full_name, (*b)->full_name);
}

/*
 * Lists the messages of the main file (file 0), so that they can be found by index: all of them by full name, and each
 * under its parent. `nested[true]` includes map entries and `nested[false]` does not.
 */
static void index_messages(struct kafka_protobuf_schema *schema)
{
    for (unsigned i = 0; i < schema->scopes->len; i++) {
        struct kafka_protobuf_message *type = schema->scopes->pdata[i];
        if (type->is_map_entry && !is_valid_map_entry(type)) {
            type->is_map_entry = false;
        }
        if (type->type == KAFKA_PB_MESSAGE && type->file == 0) {
            struct kafka_protobuf_message *parent = schema->scopes->pdata[type->parent->id];
            append(&parent->nested[true], type);
            g_ptr_array_add(schema->sorted, type);
            if (!type->is_map_entry) {
                append(&parent->nested[false], type);
            }
        }
    }
    g_ptr_array_sort(schema->sorted, compare_names);
}

static void link_schema(struct kafka_protobuf_schema *schema)
{
    resolve_types(schema);
    /* An Any may hold a built-in type that no field has. */
    bool needs_common =
        schema->missing_type != NULL || kafka_pb_find_type(schema, &schema->root, KAFKA_PB_ANY_NAME) != NULL;
    const char *text;
    for (size_t i = 0; (i < KAFKA_PB_COMMON_FILES ? needs_common : schema->missing_type != NULL) &&
                       (text = kafka_pb_builtin_file(i)) != NULL;
         i++) {
        kafka_pb_parse_text(schema, text, strlen(text));
        resolve_types(schema);
    }
    move_extensions(schema);
    assign_fields(schema);
    index_messages(schema);
    kafka_pb_mark_well_known(schema);
}

struct kafka_protobuf_schema *kafka_protobuf_schema_new(const struct kafka_protobuf_source *sources, size_t count,
                                                        char error[KAFKA_VALUE_ERROR_SIZE])
{
    struct kafka_protobuf_schema *schema = g_new(struct kafka_protobuf_schema, 1);
    const char *where = "";

    kafka_pb_init(schema);
    for (size_t i = 0, total = 0; i < count && kafka_pb_ok(schema); i++) {
        total += sources[i].size;
        if (total > MAX_SOURCE_SIZE) {
            kafka_pb_fail(schema, "the schema is too large");
            break;
        }
        schema->source = (unsigned)i;
        parse_source(schema, sources[i].size > 0 ? sources[i].data : "", sources[i].size);
        where = i > 0 && !kafka_pb_ok(schema) ? "in an import: " : "";
    }
    if (kafka_pb_ok(schema)) {
        link_schema(schema);
    }
    if (!kafka_pb_ok(schema)) {
        g_snprintf(error, KAFKA_VALUE_ERROR_SIZE, "%s%s", where, schema->error);
        kafka_protobuf_schema_free(schema);
        return NULL;
    }
    return schema;
}

void kafka_protobuf_schema_free(struct kafka_protobuf_schema *schema)
{
    if (schema != NULL) {
        kafka_pb_clear(schema);
        g_free(schema);
    }
}

size_t kafka_protobuf_schema_size(const struct kafka_protobuf_schema *schema)
{
    return schema->size;
}

const struct kafka_protobuf_import *kafka_protobuf_schema_import(const struct kafka_protobuf_schema *schema,
                                                                 size_t index)
{
    return index < schema->imports->len ? &g_array_index(schema->imports, struct kafka_protobuf_import, index) : NULL;
}

const char *kafka_protobuf_schema_missing_type(const struct kafka_protobuf_schema *schema)
{
    return schema->missing_type;
}

const struct kafka_protobuf_message *kafka_protobuf_find_name(const struct kafka_protobuf_schema *schema,
                                                              const char *name)
{
    const struct kafka_protobuf_message *type = kafka_pb_find_type(schema, &schema->root, name);

    if (type == NULL) {
        type = kafka_pb_find_type(schema, schema->package, name);
    }
    return type != NULL && type->type == KAFKA_PB_MESSAGE && !type->is_map_entry ? type : NULL;
}

const struct kafka_protobuf_message *kafka_protobuf_find_indexes(const struct kafka_protobuf_schema *schema,
                                                                 const int32_t *indexes, size_t count,
                                                                 bool count_map_entries)
{
    const struct kafka_protobuf_message *type = schema->package;

    for (size_t i = 0; i < MAX(count, 1); i++) {
        const GPtrArray *nested = type->nested[count_map_entries];
        int32_t index = count > 0 ? indexes[i] : 0;
        if (nested == NULL || index < 0 || (unsigned)index >= nested->len) {
            return NULL;
        }
        type = nested->pdata[index];
    }
    return type->is_map_entry ? NULL : type;
}

const struct kafka_protobuf_message *kafka_protobuf_find_sorted(const struct kafka_protobuf_schema *schema,
                                                                size_t index)
{
    const struct kafka_protobuf_message *type = index < schema->sorted->len ? schema->sorted->pdata[index] : NULL;

    return type != NULL && !type->is_map_entry ? type : NULL;
}

const char *kafka_protobuf_message_name(const struct kafka_protobuf_message *message)
{
    return message->full_name;
}
