/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "payload/store/files.h"

#include <string.h>

#include "payload/store/avro_names.h"
#include "payload/store/registry.h"
#include "payload/store/store.h"
#include "wire/platform.h"

/* The broker's default for segment.bytes. */
#define MAX_FILE_SIZE ((size_t)1 << 30)

struct file {
    const char *path; /* absolute */
    char *data;       /* NULL if unreadable */
    size_t size;
    char *name; /* without the directory, in valid UTF-8 */
    char *stem; /* `name` without its extension */
};

static struct file open_file(struct kafka_schemas *schemas, const char *path, size_t limit)
{
    struct file file = {.path = path, .name = g_filename_display_basename(path)};
    const char *dot = strrchr(file.name, '.');
    int64_t size = kafka_file_size(path);

    file.stem = dot != NULL ? g_strndup(file.name, (size_t)(dot - file.name)) : g_strdup(file.name);
    if (size >= 0 && (uint64_t)size <= limit) {
        (void)g_file_get_contents(path, &file.data, &file.size, NULL);
    }
    schemas->account.captured += file.size;
    /* Windows tools write a byte order mark. */
    if (file.data != NULL && strncmp(file.data, "\xef\xbb\xbf", 3) == 0) {
        memset(file.data, ' ', 3);
    }
    return file;
}

static void close_file(const struct file *file)
{
    g_free(file->data);
    g_free(file->name);
    g_free(file->stem);
}

/* Stores the file under `key`, or if that is NULL, under the ID in its name and the Avro type that it defines. */
static void add_schema(struct kafka_schemas *schemas, const struct file *file, enum kafka_schema_format format,
                       const char *key)
{
    GPtrArray *references = g_ptr_array_new_with_free_func(g_free);
    char *type = format == KAFKA_SCHEMA_AVRO ? kafka_avro_names_find(file->data, file->size, references) : NULL;
    char *directory = g_path_get_dirname(file->path);
    const struct kafka_definition draft = {
        .format = format,
        .text = file->data,
        .size = file->size,
        .directory = format == KAFKA_SCHEMA_PROTOBUF ? directory : NULL,
        .references = (const char **)references->pdata,
        .reference_count = references->len / 2,
    };
    struct kafka_definition *definition = kafka_store_define(schemas, &draft);
    struct kafka_payload_schema schema = {.id = -1, .source.name = file->name};

    if (key == NULL) {
        schema.id = kafka_store_parse_id(file->stem);
        kafka_store_add_ids(schemas, file->stem, &schema, definition);
        /* A schema without a name, such as a union, can still be found by its fingerprint. */
        key = type == NULL && format == KAFKA_SCHEMA_AVRO ? file->path : type;
    }
    if (key != NULL) {
        kafka_store_add(schemas, key, &schema, definition);
    }
    g_free(directory);
    g_free(type);
    g_ptr_array_unref(references);
}

const struct kafka_payload_schema *kafka_schemas_find_file(struct kafka_schemas *schemas, const char *path,
                                                           enum kafka_schema_format format)
{
    if (schemas == NULL) {
        return NULL;
    }
    char *key = g_strconcat(format == KAFKA_SCHEMA_AVRO ? "Avro file " : "file ", path, NULL);
    if (!wmem_map_contains(schemas->by_key, key)) {
        char *folder = g_canonicalize_filename(schemas->folder, NULL);
        char *absolute = g_canonicalize_filename(path, folder);
        struct file file = open_file(schemas, absolute, KAFKA_MAX_SCHEMA_SIZE);
        add_schema(schemas, &file, format, key);
        close_file(&file);
        g_free(absolute);
        g_free(folder);
    }
    const struct kafka_payload_schema *schema = wmem_map_lookup(schemas->by_key, key);
    g_free(key);
    return schema;
}

/* Reads a saved registry response, or a bare schema. */
static void add_json(struct kafka_schemas *schemas, const struct file *file)
{
    const struct kafka_schema_source source = {file->name, 0, KAFKA_ID_ANY};
    json_t *document = json_loadb(file->data, file->size, 0, NULL);

    if (document == NULL) {
        kafka_store_set_problem(schemas, file->name, "not valid JSON");
    } else if (json_object_get(document, "error_code") != NULL) {
        kafka_store_set_problem(schemas, file->name, "contains a registry error instead of schemas");
    } else if (!kafka_registry_add(schemas, document, file->stem, &source)) {
        json_t *wrapped = json_pack("{ss}", "schema", file->data);
        (void)kafka_registry_add(schemas, wrapped, file->stem, &source);
        json_decref(wrapped);
    }
    json_decref(document);
}

static void add_segment(struct kafka_schemas *schemas, const struct file *file)
{
    const struct kafka_cursor records =
        kafka_open_span((const uint8_t *)file->data, &(struct kafka_span){.length = file->size});

    kafka_registry_add_records(schemas, &records, &(struct kafka_schema_source){file->name, 0, KAFKA_ID_ANY}, NULL);
}

static void read_file(struct kafka_schemas *schemas, const char *path)
{
    bool is_avro = g_str_has_suffix(path, ".avsc");
    bool is_schema = is_avro || g_str_has_suffix(path, ".proto") || g_str_has_suffix(path, ".desc");
    bool is_segment = g_regex_match_simple("[0-9]{20}\\.log$", path, G_REGEX_RAW, 0);

    if (!is_schema && !is_segment && !g_str_has_suffix(path, ".json")) {
        return;
    }
    struct file file = open_file(schemas, path, is_schema ? KAFKA_MAX_SCHEMA_SIZE : MAX_FILE_SIZE);
    if (file.data == NULL) {
        kafka_store_set_problem(schemas, file.name, "missing, unreadable or too large");
    } else if (is_schema) {
        add_schema(schemas, &file, is_avro ? KAFKA_SCHEMA_AVRO : KAFKA_SCHEMA_PROTOBUF, NULL);
    } else if (is_segment) {
        add_segment(schemas, &file);
    } else {
        add_json(schemas, &file);
    }
    close_file(&file);
}

static int compare_paths(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Reads the files in the order of their names, so that results do not depend on the file system. */
static void read_directory(struct kafka_schemas *schemas, const char *path)
{
    GDir *directory = g_dir_open(path, 0, NULL);
    GSList *paths = NULL;
    const char *name;

    if (directory == NULL) {
        return;
    }
    while ((name = g_dir_read_name(directory)) != NULL) {
        if (name[0] != '.') {
            paths = g_slist_prepend(paths, g_build_filename(path, name, NULL));
        }
    }
    g_dir_close(directory);
    paths = g_slist_sort(paths, compare_paths);
    for (const GSList *entry = paths; entry != NULL; entry = entry->next) {
        read_file(schemas, entry->data);
    }
    g_slist_free_full(paths, g_free);
}

void kafka_store_read_folder(struct kafka_schemas *schemas)
{
    if (schemas->folder[0] == '\0') {
        return;
    }
    char *path = g_canonicalize_filename(schemas->folder, NULL);
    char *partition = g_build_filename(path, "_schemas-0", NULL);
    GDir *directory = g_dir_open(path, 0, NULL);
    if (directory != NULL) {
        g_dir_close(directory);
        read_directory(schemas, path);
        read_directory(schemas, partition);
    } else {
        read_file(schemas, path);
        if (wmem_map_size(schemas->by_key) == 0) {
            char *name = g_filename_display_name(path);
            kafka_store_set_problem(schemas, name, "not a readable folder or a file with schema IDs");
            g_free(name);
        }
    }
    g_free(partition);
    g_free(path);
}
