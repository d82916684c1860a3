/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/avro/schema.h"

#include <string.h>

#include "wire/payload/avro/logical.h"

#define MAX_NESTING         (3 * KAFKA_VALUE_MAX_DEPTH)
#define MAX_NAME_LENGTH     1024
#define MAX_TEXT_SIZE       ((size_t)8 << 20) /* of all sources */
#define MAX_COMPILED_SIZE   ((size_t)32 << 20)
#define ALLOCATION_OVERHEAD 24

/* Default values, which only schema resolution needs, may contain NUL and integers of any size. */
#define JSON_FLAGS (JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL)

struct definition {
    const struct kafka_avro_type *type;
    json_t *json;
    size_t source;
    bool is_ambiguous; /* another source defines the name differently */
};

/* A use of a name that can only be resolved after all sources have been read. */
struct reference {
    const struct kafka_avro_type **slot;
    const char *name;
    const char *full_name;
};

struct parser {
    struct kafka_avro_schema *schema;
    GTree *definitions; /* full name to its latest struct definition */
    GArray *references;
    GPtrArray *unions;
    size_t source; /* index of the current source */
    unsigned depth;
    char *error;
};

#define BUILTIN(NAME, ENCODING, KIND)                                                                                  \
    {                                                                                                                  \
        .name = (NAME), .encoding = KAFKA_AVRO_##ENCODING, .kind = KAFKA_VALUE_##KIND                                  \
    }

static const struct kafka_avro_type builtins[] = {
    BUILTIN("null", NULL, NULL),      BUILTIN("boolean", BOOLEAN, BOOLEAN), BUILTIN("int", INT, INTEGER),
    BUILTIN("long", LONG, INTEGER),   BUILTIN("float", FLOAT, FLOAT),       BUILTIN("double", DOUBLE, DOUBLE),
    BUILTIN("bytes", BYTES, BYTES),   BUILTIN("string", STRING, STRING),    BUILTIN("record", RECORD, OBJECT),
    BUILTIN("error", RECORD, OBJECT), BUILTIN("enum", ENUM, STRING),        BUILTIN("fixed", FIXED, BYTES),
    BUILTIN("array", ARRAY, ARRAY),   BUILTIN("map", MAP, OBJECT),
};

static bool parse_type(struct parser *parser, json_t *json, const char *space, const struct kafka_avro_type **slot);

/* Sets the error in printable ASCII and returns false. */
static bool fail(struct parser *parser, const char *message, const char *detail)
{
    g_snprintf(parser->error, KAFKA_VALUE_ERROR_SIZE, "%s%s", message, detail);
    for (char *c = parser->error; *c != '\0'; c++) {
        if (!g_ascii_isprint(*c)) {
            *c = '?';
        }
    }
    return false;
}

/* Returns zeroed memory that the schema owns. */
static void *allocate(struct parser *parser, size_t size)
{
    void *memory = g_malloc0(size);

    g_ptr_array_add(parser->schema->allocations, memory);
    parser->schema->size += size + ALLOCATION_OVERHEAD;
    return memory;
}

static const char *copy_text(struct parser *parser, const char *text, size_t length)
{
    return memcpy(allocate(parser, length + 1), text, length);
}

static struct kafka_avro_member *add_members(struct parser *parser, struct kafka_avro_type *type, size_t count)
{
    struct kafka_avro_member *members = allocate(parser, count * sizeof *members);

    type->members = members;
    type->count = count;
    return members;
}

/* Returns NULL unless `json` is usable as a name. Many writers ignore the specification's character set. */
static const char *as_name(const json_t *json)
{
    const char *name = json_string_value(json);
    size_t length = json_string_length(json);

    return name != NULL && length <= MAX_NAME_LENGTH && strlen(name) == length ? name : NULL;
}

static const char *qualify(struct parser *parser, const char *space, const char *name)
{
    char full[2 * MAX_NAME_LENGTH + 2];

    g_snprintf(full, sizeof full, "%s.%s", space, name);
    const char *result = strchr(name, '.') != NULL ? name : full;
    result += result[0] == '.';
    return copy_text(parser, result, strlen(result));
}

/* Names and registers a type, and changes `space` to the type's namespace. */
static bool define(struct parser *parser, json_t *json, const char **space, struct kafka_avro_type *type)
{
    const char *name = as_name(json_object_get(json, "name"));
    const char *own_space = as_name(json_object_get(json, "namespace"));

    if (name == NULL) {
        return fail(parser, "missing or invalid name of ", type->name);
    }
    type->name = qualify(parser, own_space != NULL ? own_space : *space, name);
    const char *dot = strrchr(type->name, '.');
    *space = dot != NULL ? copy_text(parser, type->name, (size_t)(dot - type->name)) : "";

    const struct definition *old = g_tree_lookup(parser->definitions, type->name);
    bool differs = old != NULL && !json_equal(json, old->json);
    if (differs && old->source == parser->source) {
        return fail(parser, "conflicting definitions of ", type->name);
    }
    struct definition *definition = g_new(struct definition, 1);
    *definition = (struct definition){type, json, parser->source, differs || (old != NULL && old->is_ambiguous)};
    g_tree_insert(parser->definitions, (void *)type->name, definition);
    return true;
}

static void refer(struct parser *parser, const char *name, const char *space, const struct kafka_avro_type **slot)
{
    struct reference reference = {slot, name, qualify(parser, space, name)};
    const struct definition *definition = g_tree_lookup(parser->definitions, reference.full_name);

    if (definition != NULL && definition->source == parser->source) {
        *slot = definition->type;
    } else {
        g_array_append_val(parser->references, reference);
    }
}

static bool resolve_references(struct parser *parser)
{
    for (unsigned i = 0; i < parser->references->len; i++) {
        const struct reference *reference = &g_array_index(parser->references, struct reference, i);
        const struct definition *definition = g_tree_lookup(parser->definitions, reference->full_name);
        if (definition == NULL) {
            /* Avro's Java library falls back to the null namespace. */
            definition = g_tree_lookup(parser->definitions, reference->name);
        }
        if (definition == NULL || definition->is_ambiguous) {
            return fail(parser, definition == NULL ? "undefined type " : "conflicting definitions of ",
                        reference->full_name);
        }
        *reference->slot = definition->type;
    }
    return true;
}

/* Parses the fields of a record or the symbols of an enum. */
static bool parse_members(struct parser *parser, json_t *json, const char *space, struct kafka_avro_type *type)
{
    bool is_record = type->encoding == KAFKA_AVRO_RECORD;
    const char *problem = is_record ? "invalid fields in " : "invalid symbols in ";
    const json_t *list = json_object_get(json, is_record ? "fields" : "symbols");
    struct kafka_avro_member *members = add_members(parser, type, json_array_size(list));

    for (size_t i = 0; i < type->count; i++) {
        const json_t *item = json_array_get(list, i);
        const char *name = as_name(is_record ? json_object_get(item, "name") : item);
        if (name == NULL) {
            return fail(parser, problem, type->name);
        }
        members[i].name_length = strlen(name);
        members[i].name = copy_text(parser, name, members[i].name_length);
        if (is_record && !parse_type(parser, json_object_get(item, "type"), space, &members[i].type)) {
            return false;
        }
    }
    return json_is_array(list) || fail(parser, problem, type->name);
}

static bool parse_attributes(struct parser *parser, json_t *json, const char *space, struct kafka_avro_type *type)
{
    switch (type->encoding) {
    case KAFKA_AVRO_RECORD:
    case KAFKA_AVRO_ENUM:
        return define(parser, json, &space, type) && parse_members(parser, json, space, type);
    case KAFKA_AVRO_FIXED:
        type->size = kafka_avro_natural(json_object_get(json, "size"));
        return define(parser, json, &space, type) && (type->size >= 0 || fail(parser, "invalid size of ", type->name));
    case KAFKA_AVRO_ARRAY:
        return parse_type(parser, json_object_get(json, "items"), space, &add_members(parser, type, 1)->type);
    case KAFKA_AVRO_MAP:
        return parse_type(parser, json_object_get(json, "values"), space, &add_members(parser, type, 1)->type);
    default:
        return true;
    }
}

static bool parse_union(struct parser *parser, json_t *json, const char *space, const struct kafka_avro_type **slot)
{
    struct kafka_avro_type *type = allocate(parser, sizeof *type);
    struct kafka_avro_member *members = add_members(parser, type, json_array_size(json));

    type->name = "union";
    type->encoding = KAFKA_AVRO_UNION;
    g_ptr_array_add(parser->unions, type);
    *slot = type;
    for (size_t i = 0; i < type->count; i++) {
        json_t *branch = json_array_get(json, i);
        if (json_is_array(branch)) {
            return fail(parser, "a union contains a union", "");
        }
        if (!parse_type(parser, branch, space, &members[i].type)) {
            return false;
        }
    }
    return true;
}

/* Returns one representative of all kinds that have the same type in JSON. */
static enum kafka_value_kind json_kind(const struct kafka_avro_type *type)
{
    if (type->kind >= KAFKA_VALUE_INTEGER && type->kind <= KAFKA_VALUE_DOUBLE) {
        return KAFKA_VALUE_INTEGER;
    }
    return MIN(type->kind, KAFKA_VALUE_STRING);
}

static void name_ambiguous_branches(void *union_type, void *unused)
{
    const struct kafka_avro_type *type = union_type;
    struct kafka_avro_member *branches = (struct kafka_avro_member *)type->members;
    size_t counts[KAFKA_VALUE_STRING + 1] = {0};

    (void)unused;
    for (size_t i = 0; i < type->count; i++) {
        counts[json_kind(branches[i].type)]++;
    }
    for (size_t i = 0; i < type->count; i++) {
        if (counts[json_kind(branches[i].type)] > 1) {
            branches[i].name = branches[i].type->name;
            branches[i].name_length = strlen(branches[i].name);
        }
    }
}

static const struct kafka_avro_type *find_builtin(const char *name)
{
    for (size_t i = 0; i < G_N_ELEMENTS(builtins); i++) {
        if (strcmp(name, builtins[i].name) == 0) {
            return &builtins[i];
        }
    }
    return NULL;
}

/* Stores the type in `slot`, either now or in resolve_references(). `space` is the enclosing namespace. */
static bool parse_type(struct parser *parser, json_t *json, const char *space, const struct kafka_avro_type **slot)
{
    if (parser->depth > MAX_NESTING || parser->schema->size > MAX_COMPILED_SIZE) {
        return fail(parser, "the schema is too ", parser->depth > MAX_NESTING ? "deep" : "large");
    }
    if (json_is_array(json)) {
        return parse_union(parser, json, space, slot);
    }
    const char *name = as_name(json_is_object(json) ? json_object_get(json, "type") : json);
    if (name == NULL) {
        return fail(parser, "missing or invalid type", "");
    }
    const struct kafka_avro_type *builtin = find_builtin(name);
    /* Only the names of primitive types are reserved. */
    if (builtin == NULL || (json_is_string(json) && builtin->encoding > KAFKA_AVRO_STRING)) {
        refer(parser, name, space, slot);
        return true;
    }
    if (json_is_string(json)) {
        *slot = builtin;
        return true;
    }
    struct kafka_avro_type *type = allocate(parser, sizeof *type);
    *type = *builtin;
    *slot = type;
    parser->depth++;
    bool is_valid = parse_attributes(parser, json, space, type);
    parser->depth--;
    kafka_avro_apply_logical_type(type, json);
    return is_valid;
}

/* Returns the length of the comment at the start of the text, or 0 if there is none or it is not closed. */
static size_t comment_length(const char *text, size_t length)
{
    if (length < 2 || text[0] != '/') {
        return 0;
    }
    if (text[1] == '/') {
        for (size_t i = 2; i < length; i++) {
            if (text[i] == '\n' || text[i] == '\r') {
                return i + 1;
            }
        }
        return length;
    }
    if (text[1] == '*') {
        for (size_t i = 3; i < length; i++) {
            if (text[i - 1] == '*' && text[i] == '/') {
                return i + 1;
            }
        }
    }
    return 0;
}

json_t *kafka_avro_load_json(const char *text, size_t length, json_error_t *error)
{
    GString *copy = g_string_new_len(text, (gssize)length);
    bool in_string = false;

    for (size_t i = 0; i < length; i++) {
        if (!in_string && text[i] == '/') {
            size_t count = comment_length(text + i, length - i);
            if (count == 0) {
                break;
            }
            memset(copy->str + i, ' ', count);
            i += count - 1;
        } else if (text[i] == '"') {
            in_string = !in_string;
        } else if (text[i] == '\\') {
            i++;
        }
    }
    json_t *json = json_loadb(copy->str, length, JSON_FLAGS, error);
    g_string_free(copy, TRUE);
    return json;
}

/* The array `documents` keeps the JSON alive for definitions and references. */
static bool parse_sources(struct parser *parser, const struct kafka_avro_source *sources, size_t count,
                          json_t *documents)
{
    const struct kafka_avro_type *unused;
    size_t room = MAX_TEXT_SIZE;

    for (size_t i = 0; i < count; i++) {
        json_error_t error;
        if (sources[i].length > room) {
            return fail(parser, "the schema is too large", "");
        }
        room -= sources[i].length;
        json_t *json = kafka_avro_load_json(sources[i].text, sources[i].length, &error);
        if (json_array_append_new(documents, json) != 0) {
            return fail(parser, i == 0 ? "invalid JSON: " : "invalid JSON in a reference: ", error.text);
        }
        parser->source = i;
        if (!parse_type(parser, json, "", i == 0 ? &parser->schema->root : &unused)) {
            return false;
        }
    }
    return count > 0 ? resolve_references(parser) : fail(parser, "no schema", "");
}

static int compare_names(const void *a, const void *b, void *unused)
{
    (void)unused;
    return strcmp(a, b);
}

struct kafka_avro_schema *kafka_avro_schema_parse(const struct kafka_avro_source *sources, size_t count,
                                                  char error[KAFKA_VALUE_ERROR_SIZE])
{
    json_t *documents = json_array();
    struct parser parser = {
        .schema = g_new0(struct kafka_avro_schema, 1),
        .definitions = g_tree_new_full(compare_names, NULL, NULL, g_free),
        .references = g_array_new(false, false, sizeof(struct reference)),
        .unions = g_ptr_array_new(),
        .error = error,
    };

    parser.schema->allocations = g_ptr_array_new_with_free_func(g_free);
    if (parse_sources(&parser, sources, count, documents)) {
        g_ptr_array_foreach(parser.unions, name_ambiguous_branches, NULL);
    } else {
        kafka_avro_schema_free(parser.schema);
        parser.schema = NULL;
    }
    g_tree_destroy(parser.definitions);
    g_array_unref(parser.references);
    g_ptr_array_unref(parser.unions);
    json_decref(documents);
    return parser.schema;
}

void kafka_avro_schema_free(struct kafka_avro_schema *schema)
{
    if (schema != NULL) {
        g_ptr_array_unref(schema->allocations);
        g_free(schema);
    }
}

const char *kafka_avro_schema_name(const struct kafka_avro_schema *schema)
{
    return schema->root->name;
}

size_t kafka_avro_schema_size(const struct kafka_avro_schema *schema)
{
    return sizeof *schema + schema->size;
}
