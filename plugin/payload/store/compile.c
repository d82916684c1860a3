/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resolves the references of stored schemas and parses them on demand. */
#include <string.h>

#include "containers/hash.h"
#include "payload/store/store.h"
#include "wire/payload/avro/schema.h"
#include "wire/payload/connect.h"
#include "wire/payload/json_scan.h"
#include "wire/payload/protobuf/schema.h"

#define MAX_COMPILED_BYTES ((size_t)256 << 20)

/* An upper estimate of the bytes that jansson allocates for each byte of a schema. */
#define JSON_EXPANSION 32

/* Units of the budget for looking for a file. */
#define IMPORT_COST 256

/* The latest result of compiling a definition, and what it was based on. */
struct kafka_compilation {
    struct kafka_compiled_schema compiled;
    uint64_t generation; /* of the store when the references were last looked up */
    uint64_t visit;      /* the last traversal that reached the definition */
    uint64_t sources;    /* identifies the definitions that went into `compiled`, excluding imported files */
};

/* A definition followed by those it refers to, each once. */
struct closure {
    struct kafka_schemas *schemas;
    struct kafka_definition *definitions[KAFKA_MAX_SCHEMA_REFERENCES + 1];
    unsigned count;
    const char *missing; /* key of a reference that is unknown, or NULL */
    bool is_by_name;     /* see struct kafka_compiled_schema */
    bool is_unconfirmed;
    bool is_limit; /* the error is a resource limit */
    char error[KAFKA_VALUE_ERROR_SIZE];
};

static struct kafka_definition *definition_of(const struct kafka_payload_schema *schema)
{
    return ((const struct kafka_stored_schema *)schema)->definition;
}

static bool fail_by_limit(struct closure *closure, const char *error)
{
    g_strlcpy(closure->error, error, sizeof closure->error);
    closure->is_limit = true;
    return false;
}

static bool spend(struct closure *closure, size_t units)
{
    return kafka_budget_spend(&closure->schemas->budget, &closure->schemas->account, units) ||
           fail_by_limit(closure, KAFKA_BUDGET_ERROR);
}

static struct kafka_compilation *ensure_compilation(const struct kafka_schemas *schemas,
                                                    struct kafka_definition *definition)
{
    if (definition->compilation == NULL) {
        definition->compilation = wmem_new0(schemas->scope, struct kafka_compilation);
    }
    return definition->compilation;
}

static void include(struct closure *closure, struct kafka_definition *definition)
{
    struct kafka_compilation *compilation = ensure_compilation(closure->schemas, definition);

    if (compilation->visit != closure->schemas->visits && closure->count < G_N_ELEMENTS(closure->definitions)) {
        compilation->visit = closure->schemas->visits;
        closure->definitions[closure->count++] = definition;
    }
}

static void include_stored(struct closure *closure, const struct kafka_stored_schema *stored)
{
    closure->is_unconfirmed |= stored->schema.is_unconfirmed;
    include(closure, stored->definition);
}

/* A registry serves a Protobuf schema as text or as a descriptor in base64, whichever the client asks for. */
static bool is_ambiguous(const struct kafka_stored_schema *stored)
{
    const struct kafka_stored_schema *other = stored->next;

    return other != NULL && (other->next != NULL || other->schema.id != stored->schema.id ||
                             other->definition->is_descriptor == stored->definition->is_descriptor);
}

/* A name with several versions is of no use. */
static bool include_fallback(struct closure *closure, const char *key)
{
    const struct kafka_stored_schema *stored = wmem_map_lookup(closure->schemas->by_key, key);

    if (stored == NULL || is_ambiguous(stored) || stored->definition->format != closure->definitions[0]->format) {
        return false;
    }
    closure->is_by_name = true;
    include_stored(closure, stored);
    return true;
}

/*
 * Adds every schema that the closure's definitions refer to, directly or not: the list grows during the loop. An
 * unknown reference only sets `closure->missing`. Returns false for a conflict or an exceeded limit.
 */
static bool include_references(struct closure *closure)
{
    unsigned total = 0;

    for (unsigned i = 0; i < closure->count; i++) {
        const struct kafka_definition *definition = closure->definitions[i];
        total += definition->reference_count;
        if (total > KAFKA_MAX_SCHEMA_REFERENCES) {
            return fail_by_limit(closure, "too many references");
        }
        for (unsigned j = 0; j < definition->reference_count; j++) {
            /* Each reference is a pair of keys. The second is tried if the first is unknown. */
            const char *key = definition->references[2 * (size_t)j];
            const char *fallback = definition->references[2 * (size_t)j + 1];
            if (!spend(closure, 1 + (strlen(key) + strlen(fallback)) / KAFKA_BYTES_PER_UNIT)) {
                return false;
            }
            const struct kafka_stored_schema *stored = wmem_map_lookup(closure->schemas->by_key, key);
            if (stored == NULL) {
                if (!include_fallback(closure, fallback)) {
                    closure->missing = key;
                }
            } else if (is_ambiguous(stored)) {
                g_snprintf(closure->error, sizeof closure->error, "conflicting definitions of %s", key);
                return false;
            } else {
                include_stored(closure, stored);
            }
        }
    }
    return true;
}

static bool include_file(struct closure *closure, const char *directory, const char *name)
{
    char *path = g_canonicalize_filename(name, directory);
    const struct kafka_payload_schema *file = kafka_schemas_find_file(closure->schemas, path, KAFKA_SCHEMA_PROTOBUF);

    g_free(path);
    if (file == NULL || definition_of(file)->text == NULL) {
        return false;
    }
    include(closure, definition_of(file));
    return true;
}

/* Import paths start at an unknown root, so this tries a directory and its parents. */
static bool include_nearby_file(struct closure *closure, const char *start, const char *name)
{
    char *directory = g_strdup(start);
    bool may_exist = true;

    while (may_exist && !include_file(closure, directory, name)) {
        char *parent = g_path_get_dirname(directory);
        may_exist = strlen(parent) < strlen(directory);
        g_free(directory);
        directory = parent;
    }
    g_free(directory);
    return may_exist;
}

/* `name` may come from the capture, so it must not lead out of the schema folder. */
static bool include_folder_file(struct closure *closure, const char *name)
{
    if (closure->schemas->folder[0] == '\0' || name[0] == '/' || strstr(name, "..") != NULL ||
        name[strspn(name, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "_-./")] != '\0') {
        return false;
    }
    char *folder = g_canonicalize_filename(closure->schemas->folder, NULL);
    bool is_found = include_file(closure, folder, name);
    g_free(folder);
    return is_found;
}

/* Makes an import of a file a reference to a registry's schema, which may also become known later. */
static void refer_to_registry(struct closure *closure, struct kafka_definition *file, const char *name)
{
    wmem_allocator_t *scope = closure->schemas->scope;
    size_t count = 2 * (size_t)file->reference_count;

    for (size_t i = 1; i < count; i += 2) {
        if (strcmp(file->references[i] + strlen(KAFKA_REGISTERED), name) == 0) {
            return;
        }
    }
    file->references = (const char **)wmem_realloc(scope, (void *)file->references, (count + 2) * sizeof(char *));
    file->references[count] = wmem_strdup_printf(scope, "import %s", name);
    file->references[count + 1] = wmem_strdup_printf(scope, KAFKA_REGISTERED "%s", name);
    file->reference_count++;
}

/*
 * Only the imports of files are looked for outside the schema folder. A file and a registry's schema replace each
 * other only if a type is missing. Returns whether it found new definitions or failed.
 */
static bool include_imports(struct closure *closure, const struct kafka_protobuf_schema *schema)
{
    bool is_incomplete = kafka_protobuf_schema_missing_type(schema) != NULL;
    unsigned count = closure->count;
    const struct kafka_protobuf_import *import;

    for (size_t i = 0; i < KAFKA_MAX_SCHEMA_REFERENCES && (import = kafka_protobuf_schema_import(schema, i)) != NULL;
         i++) {
        struct kafka_definition *importer = closure->definitions[import->source];
        const char *start = closure->definitions[0]->directory;
        if (!g_str_has_suffix(import->path, ".proto") || (importer->directory == NULL && !is_incomplete)) {
            continue;
        }
        if (!spend(closure, IMPORT_COST)) {
            return true;
        }
        if (importer->directory == NULL) {
            closure->is_by_name |= include_folder_file(closure, import->path);
        } else if (!include_nearby_file(closure, start != NULL ? start : importer->directory, import->path) &&
                   !include_folder_file(closure, import->path) && is_incomplete) {
            refer_to_registry(closure, importer, import->path);
        }
    }
    return !include_references(closure) || closure->count > count;
}

static bool charge_input(struct closure *closure)
{
    size_t size = 0;
    size_t values = 0;

    for (unsigned i = 0; i < closure->count; i++) {
        size += closure->definitions[i]->size;
        values += closure->definitions[i]->values;
    }
    if (values > KAFKA_JSON_MAX_VALUES) {
        return fail_by_limit(closure, "the schema is too large");
    }
    if (closure->schemas->compiled_bytes > MAX_COMPILED_BYTES) {
        return fail_by_limit(closure, "the memory limit for parsed schemas was reached");
    }
    return spend(closure, kafka_store_parse_cost(size, values));
}

/* The result can be far larger than the sources, because of full names and built-in types. */
static void charge_output(struct closure *closure, size_t size)
{
    kafka_budget_charge(&closure->schemas->budget, &closure->schemas->account, size / KAFKA_BYTES_PER_UNIT);
}

static struct kafka_avro_schema *parse_avro(struct closure *closure)
{
    struct kafka_avro_source sources[G_N_ELEMENTS(closure->definitions)] = {0};

    for (unsigned i = 0; i < closure->count; i++) {
        sources[i] = (struct kafka_avro_source){closure->definitions[i]->text, closure->definitions[i]->size};
    }
    struct kafka_avro_schema *schema =
        charge_input(closure) ? kafka_avro_schema_parse(sources, closure->count, closure->error) : NULL;
    if (schema != NULL) {
        charge_output(closure, kafka_avro_schema_size(schema));
        closure->schemas->compiled_bytes += kafka_avro_schema_size(schema);
        g_ptr_array_add(closure->schemas->avro, schema);
    }
    return schema;
}

static struct kafka_protobuf_schema *parse_protobuf(struct closure *closure)
{
    struct kafka_protobuf_source sources[G_N_ELEMENTS(closure->definitions)] = {0};
    struct kafka_protobuf_schema *schema = NULL;

    do {
        kafka_protobuf_schema_free(schema);
        for (unsigned i = 0; i < closure->count; i++) {
            sources[i] = (struct kafka_protobuf_source){closure->definitions[i]->text, closure->definitions[i]->size};
        }
        schema = closure->error[0] == '\0' && charge_input(closure)
                     ? kafka_protobuf_schema_new(sources, closure->count, closure->error)
                     : NULL;
        charge_output(closure, schema != NULL ? kafka_protobuf_schema_size(schema) : 0);
    } while (schema != NULL && include_imports(closure, schema));
    if (schema != NULL) {
        closure->schemas->compiled_bytes += kafka_protobuf_schema_size(schema);
        g_ptr_array_add(closure->schemas->protobuf, schema);
    }
    return schema;
}

/* Returns NULL without an error if the JSON Schema is invalid or has no logical types: decoding works without it. */
static json_t *parse_json_schema(struct closure *closure, const struct kafka_definition *definition)
{
    json_t *document = charge_input(closure) ? json_loadb(definition->text, definition->size,
                                                          JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL)
                                             : NULL;
    json_t *schema = kafka_connect_from_json_schema(document);

    json_decref(document);
    if (schema != NULL) {
        closure->schemas->compiled_bytes += definition->size * JSON_EXPANSION;
        g_ptr_array_add(closure->schemas->connect, schema);
    }
    return schema;
}

/* Reuses the `previous` text, which may be NULL, because a schema that reached a limit is retried. */
static const char *describe_failure(struct closure *closure, const char *previous)
{
    if (closure->missing != NULL && !closure->is_limit) {
        g_strlcat(closure->error, "; missing reference: ", sizeof closure->error);
        g_strlcat(closure->error, closure->missing, sizeof closure->error);
    }
    char *valid = g_utf8_make_valid(closure->error, -1);
    const char *text = g_strcmp0(valid, previous) == 0 ? previous : wmem_strdup(closure->schemas->scope, valid);
    g_free(valid);
    return text;
}

/* Returns a nonzero number that differs, except by chance, for other definitions. */
static uint64_t identify_sources(const struct closure *closure)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < closure->count; i++) {
        sum += kafka_direct_hash(closure->definitions[i]);
    }
    return sum << 16 | closure->count;
}

/* Earlier results stay allocated, because callers may still point into them. */
static void update(struct kafka_schemas *schemas, struct kafka_definition *definition)
{
    struct kafka_compilation *compilation = ensure_compilation(schemas, definition);
    struct closure closure = {.schemas = schemas};
    struct kafka_compiled_schema compiled = {0};

    schemas->visits++;
    include(&closure, definition);
    bool is_resolved = definition->format == KAFKA_SCHEMA_JSON || include_references(&closure);
    uint64_t sources = is_resolved ? identify_sources(&closure) : 0;
    if (is_resolved && sources == compilation->sources && !compilation->compiled.is_limit) {
        compilation->compiled.is_unconfirmed = closure.is_unconfirmed;
        return;
    }
    if (definition->format == KAFKA_SCHEMA_JSON) {
        compiled.connect = parse_json_schema(&closure, definition);
    } else if (is_resolved && definition->format == KAFKA_SCHEMA_AVRO) {
        compiled.avro = parse_avro(&closure);
    } else if (is_resolved) {
        compiled.protobuf = parse_protobuf(&closure);
    }
    if (compiled.avro == NULL && compiled.protobuf == NULL && closure.error[0] != '\0') {
        compiled.error = describe_failure(&closure, compilation->compiled.error);
        compiled.is_limit = closure.is_limit;
    }
    compiled.is_by_name = closure.is_by_name;
    compiled.is_unconfirmed = closure.is_unconfirmed;
    compilation->sources = sources;
    compilation->compiled = compiled;
}

struct kafka_compiled_schema kafka_schemas_compile(struct kafka_schemas *schemas,
                                                   const struct kafka_payload_schema *schema)
{
    struct kafka_definition *definition = definition_of(schema);

    if (definition->text == NULL) {
        return (struct kafka_compiled_schema){.error = "the file is missing, unreadable or too large"};
    }
    struct kafka_compilation *compilation = ensure_compilation(schemas, definition);
    if (compilation->generation != schemas->generation) {
        update(schemas, definition);
        compilation->generation = schemas->generation;
    }
    return compilation->compiled;
}
