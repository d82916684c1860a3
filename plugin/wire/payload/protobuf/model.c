/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/protobuf/model.h"

#include <string.h>

#include "wire/payload/protobuf/encoding.h"

#define MAX_SIZE        ((size_t)8 << 20)
#define MAX_SCOPE_DEPTH 40
/* Estimated bytes per scope in the tree and the arrays. */
#define SCOPE_OVERHEAD 96

void kafka_pb_fail(struct kafka_protobuf_schema *schema, const char *format, ...)
{
    if (kafka_pb_ok(schema)) {
        va_list arguments;
        va_start(arguments, format);
        g_vsnprintf(schema->error, sizeof schema->error, format, arguments);
        va_end(arguments);
    }
}

static int compare_scopes(const void *left, const void *right)
{
    const struct kafka_protobuf_message *a = left;
    const struct kafka_protobuf_message *b = right;

    if (a->parent != b->parent) {
        return a->parent->id < b->parent->id ? -1 : 1;
    }
    if (a->name_length != b->name_length) {
        return a->name_length < b->name_length ? -1 : 1;
    }
    return memcmp(a->name, b->name, a->name_length);
}

void kafka_pb_init(struct kafka_protobuf_schema *schema)
{
    *schema = (struct kafka_protobuf_schema){
        .strings = g_string_chunk_new(512),
        .scopes = g_ptr_array_new(),
        .names = g_tree_new(compare_scopes),
        .fields = g_array_new(false, false, sizeof(struct kafka_pb_field)),
        .imports = g_array_new(false, false, sizeof(struct kafka_protobuf_import)),
        .sorted = g_ptr_array_new(),
        .root.full_name = "",
        .package = &schema->root,
        .size = sizeof *schema + 1024,
    };
    g_ptr_array_add(schema->scopes, &schema->root);
}

void kafka_pb_clear(struct kafka_protobuf_schema *schema)
{
    for (unsigned i = 0; i < schema->scopes->len; i++) {
        struct kafka_protobuf_message *scope = schema->scopes->pdata[i];
        for (size_t j = 0; j < G_N_ELEMENTS(scope->nested); j++) {
            if (scope->nested[j] != NULL) {
                g_ptr_array_unref(scope->nested[j]);
            }
        }
        if (scope != &schema->root) {
            g_free(scope);
        }
    }
    g_ptr_array_unref(schema->scopes);
    g_array_unref(schema->imports);
    g_ptr_array_unref(schema->sorted);
    g_array_unref(schema->fields);
    g_tree_unref(schema->names);
    g_string_chunk_free(schema->strings);
}

static void grow(struct kafka_protobuf_schema *schema, size_t size)
{
    schema->size += size;
    if (schema->size > MAX_SIZE) {
        kafka_pb_fail(schema, "the schema is too large");
    }
}

static char *copy(struct kafka_protobuf_schema *schema, const char *text, size_t length)
{
    if (length > KAFKA_PB_MAX_NAME) {
        kafka_pb_fail(schema, "a name is longer than %d bytes", KAFKA_PB_MAX_NAME);
        length = 0;
    }
    grow(schema, length + 1);
    return g_string_chunk_insert_len(schema->strings, text, (gssize)length);
}

static bool is_name_character(char c)
{
    return g_ascii_isalnum(c) || c == '_' || c == '.' || c == '-';
}

char *kafka_pb_name(struct kafka_protobuf_schema *schema, const char *text, size_t length)
{
    size_t valid = 0;

    while (valid < length && is_name_character(text[valid])) {
        valid++;
    }
    if (length == 0 || valid < length) {
        kafka_pb_fail(schema, "invalid name");
    }
    return copy(schema, text, valid);
}

void kafka_pb_add_import(struct kafka_protobuf_schema *schema, const char *text, size_t length)
{
    const struct kafka_protobuf_import import = {copy(schema, text, length), schema->source};

    grow(schema, sizeof import);
    g_array_append_val(schema->imports, import);
}

/*
 * Returns the full name of `name` in `scope`, owned by the schema. `in_brackets` gives an extension's form: [a.b.name].
 */
static const char *qualify(struct kafka_protobuf_schema *schema, const struct kafka_protobuf_message *scope,
                           const char *name, bool in_brackets)
{
    const char *dot = scope->parent != NULL ? "." : "";
    char *text = in_brackets ? g_strconcat("[", scope->full_name, dot, name, "]", NULL)
                             : g_strconcat(scope->full_name, dot, name, NULL);
    const char *result = copy(schema, text, strlen(text));

    g_free(text);
    return result;
}

static struct kafka_protobuf_message *find_child(const struct kafka_protobuf_schema *schema,
                                                 const struct kafka_protobuf_message *parent, const char *name,
                                                 size_t length)
{
    return g_tree_lookup(schema->names,
                         &(struct kafka_protobuf_message){.parent = parent, .name = name, .name_length = length});
}

struct kafka_protobuf_message *kafka_pb_add_type(struct kafka_protobuf_schema *schema,
                                                 const struct kafka_protobuf_message *parent, const char *name,
                                                 enum kafka_pb_type type)
{
    struct kafka_protobuf_message *scope = g_new(struct kafka_protobuf_message, 1);

    *scope = (struct kafka_protobuf_message){
        .type = type,
        .schema = schema,
        .parent = parent,
        .full_name = qualify(schema, parent, name, false),
        .name = name,
        .name_length = strlen(name),
        .id = schema->scopes->len,
        .file = schema->file,
        .depth = parent->depth + 1,
    };
    g_ptr_array_add(schema->scopes, scope);
    grow(schema, sizeof *scope + SCOPE_OVERHEAD);
    if (scope->depth > MAX_SCOPE_DEPTH) {
        kafka_pb_fail(schema, "types are nested too deeply");
    }
    const struct kafka_protobuf_message *earlier = g_tree_lookup(schema->names, scope);
    if (earlier == NULL) {
        g_tree_insert(schema->names, scope, scope);
    } else if (earlier->file == scope->file) {
        kafka_pb_fail(schema, "%s is defined twice", scope->full_name);
    }
    return scope;
}

struct kafka_protobuf_message *kafka_pb_add_package(struct kafka_protobuf_schema *schema, const char *name)
{
    struct kafka_protobuf_message *scope = &schema->root;

    while (*name != '\0' && kafka_pb_ok(schema)) {
        size_t length = strcspn(name, ".");
        struct kafka_protobuf_message *child = find_child(schema, scope, name, length);
        scope = child != NULL
                    ? child
                    : kafka_pb_add_type(schema, scope, kafka_pb_name(schema, name, length), KAFKA_PB_UNRESOLVED);
        name += length + (name[length] == '.');
    }
    return scope;
}

void kafka_pb_add_field(struct kafka_protobuf_schema *schema, struct kafka_pb_field field)
{
    if (field.owner->type != KAFKA_PB_ENUM &&
        (field.number < 1 || (field.number > KAFKA_PB_MAX_NUMBER && field.extendee == NULL))) {
        kafka_pb_fail(schema, "field %s has an invalid number", field.name);
    }
    if (field.oneof > KAFKA_PB_MAX_ONEOFS) {
        kafka_pb_fail(schema, "%s has too many oneofs", field.owner->full_name);
    }
    if (field.extendee != NULL) {
        field.name = qualify(schema, field.owner, field.name, true);
        field.oneof = 0;
    }
    if (field.extendee != NULL || field.oneof > 0) {
        field.presence = KAFKA_PB_EXPLICIT;
    }
    field.name_length = strlen(field.name);
    field.owner->oneof_count = MAX(field.owner->oneof_count, field.oneof);
    grow(schema, 2 * sizeof field); /* the array grows by doubling */
    g_array_append_val(schema->fields, field);
}

void kafka_pb_end_file(struct kafka_protobuf_schema *schema, const struct kafka_protobuf_message *package,
                       bool is_proto3, enum kafka_pb_presence presence)
{
    for (; schema->first_field < schema->fields->len; schema->first_field++) {
        struct kafka_pb_field *field = &g_array_index(schema->fields, struct kafka_pb_field, schema->first_field);
        field->requires_utf8 = is_proto3;
        if (field->presence == KAFKA_PB_INHERITED) {
            field->presence = is_proto3 || presence == KAFKA_PB_IMPLICIT ? KAFKA_PB_IMPLICIT : KAFKA_PB_EXPLICIT;
        }
    }
    if (schema->file++ == 0) {
        schema->package = package;
    }
}

struct kafka_protobuf_message *kafka_pb_find_type(const struct kafka_protobuf_schema *schema,
                                                  const struct kafka_protobuf_message *scope, const char *name)
{
    struct kafka_protobuf_message *found = NULL;

    if (*name == '.') {
        scope = &schema->root;
        name++;
    }
    /* As in protoc, the first component alone selects the scope. */
    size_t length = strcspn(name, ".");
    for (; scope != NULL; scope = scope->parent) {
        found = find_child(schema, scope, name, length);
        if (found != NULL && (name[length] == '.' || found->type != KAFKA_PB_UNRESOLVED)) {
            break;
        }
    }
    while (found != NULL && name[length] == '.') {
        name += length + 1;
        length = strcspn(name, ".");
        found = find_child(schema, found, name, length);
    }
    return found != NULL && found->type != KAFKA_PB_UNRESOLVED ? found : NULL;
}

const struct kafka_pb_field *kafka_pb_find_field(const struct kafka_protobuf_message *message, int32_t number)
{
    for (size_t low = 0, high = message->field_count; low < high;) {
        size_t middle = (low + high) / 2;
        if (message->fields[middle].number == number) {
            return &message->fields[middle];
        }
        if (message->fields[middle].number < number) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return NULL;
}
