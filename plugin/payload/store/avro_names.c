/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "payload/store/avro_names.h"

#include <string.h>

#include "payload/store/store.h"
#include "wire/payload/avro/schema.h"

static char *make_key(const char *name, const char *space)
{
    return strchr(name, '.') != NULL || *space == '\0' ? g_strconcat(KAFKA_AVRO_TYPE_KEY, name, NULL)
                                                       : g_strdup_printf(KAFKA_AVRO_TYPE_KEY "%.256s.%s", space, name);
}

/*
 * Returns the schema store's key for the named Avro type that `type` defines, or NULL if it has no name. `space` is the
 * enclosing namespace. The caller frees the key.
 */
static char *make_definition_key(const json_t *type, const char *space)
{
    const char *name = json_string_value(json_object_get(type, "name"));
    const char *own_space = json_string_value(json_object_get(type, "namespace"));

    if (name == NULL) {
        return NULL;
    }
    return make_key(name, own_space != NULL ? own_space : space);
}

static void use_name(const char *name, const char *space, json_t *seen, GPtrArray *references)
{
    static const char *const keywords[] = {"null",   "boolean", "int",  "long",  "float", "double", "bytes", "string",
                                           "record", "error",   "enum", "array", "map",   "fixed",  NULL};
    char *key = make_key(name, space);

    if (!g_strv_contains(keywords, name) && json_object_get(seen, key) == NULL) {
        (void)json_object_set_nocheck(seen, key, json_null());
        g_ptr_array_add(references, g_strdup(key));
        g_ptr_array_add(references, g_strconcat(KAFKA_REGISTERED, key, NULL));
    }
    g_free(key);
}

/* `seen` is a set of keys. Avro defines names before their use, and jansson limits the depth. */
static void visit(const json_t *type, const char *space, json_t *seen, GPtrArray *references)
{
    if (json_is_string(type)) {
        use_name(json_string_value(type), space, seen, references);
    }
    for (size_t i = 0; i < json_array_size(type); i++) {
        visit(json_array_get(type, i), space, seen, references);
    }
    if (!json_is_object(type)) {
        return;
    }
    char *key = make_definition_key(type, space);
    if (key != NULL) {
        (void)json_object_set_nocheck(seen, key, json_null());
        char *name = key + strlen(KAFKA_AVRO_TYPE_KEY);
        char *dot = strrchr(name, '.');
        *(dot != NULL ? dot : name) = '\0';
        space = name;
    }
    visit(json_object_get(type, "type"), space, seen, references);
    visit(json_object_get(type, "items"), space, seen, references);
    visit(json_object_get(type, "values"), space, seen, references);
    const json_t *fields = json_object_get(type, "fields");
    for (size_t i = 0; i < json_array_size(fields); i++) {
        visit(json_object_get(json_array_get(fields, i), "type"), space, seen, references);
    }
    g_free(key);
}

char *kafka_avro_names_find(const char *text, size_t size, GPtrArray *references)
{
    json_t *root = kafka_avro_load_json(text, size, NULL);
    json_t *seen = json_object();
    char *key = make_definition_key(root, "");

    if (references != NULL) {
        visit(root, "", seen, references);
    }
    json_decref(seen);
    json_decref(root);
    return key;
}
