/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/payload/store/registry.h"

#include <string.h>

#include "history/payload/store/store.h"
#include "history/topic_ids.h"
#include "wire/payload/avro/schema.h"
#include "wire/record/reader.h"

#define TOPIC "_schemas"

#define MAX_CONTEXT_LENGTH 256

static const char *get_string(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

static const char *first_of(const char *preferred, const char *fallback)
{
    return preferred != NULL ? preferred : fallback;
}

static int32_t get_version(const json_t *object)
{
    json_int_t version = json_integer_value(json_object_get(object, "version"));

    return version > 0 && version <= INT32_MAX ? (int32_t)version : 0;
}

/* A subject may start with a context, as in ":.staging:orders". References inherit that of the `referrer`. */
static char *make_subject_key(const char *subject, int32_t version, const char *referrer)
{
    int context = 0;

    if (strncmp(subject, ":.", 2) != 0 && strncmp(referrer, ":.", 2) == 0 && strncmp(referrer, ":.:", 3) != 0) {
        size_t length = strcspn(referrer + 1, ":") + 2;
        context = (int)MIN(length, MAX_CONTEXT_LENGTH);
    }
    return g_strdup_printf("subject %.*s%s version %d", context, referrer,
                           strncmp(subject, ":.:", 3) == 0 ? subject + 3 : subject, version);
}

/* No type means Avro, but Apicurio also omits it for other formats. */
static enum kafka_schema_format find_format(const char *type, const char *text)
{
    if (type != NULL) {
        if (strcmp(type, "PROTOBUF") == 0) {
            return KAFKA_SCHEMA_PROTOBUF;
        }
        return strcmp(type, "JSON") == 0 ? KAFKA_SCHEMA_JSON : KAFKA_SCHEMA_AVRO;
    }
    json_t *root = kafka_avro_load_json(text, strlen(text), NULL);
    if (root == NULL && strchr("{[\"", text[strspn(text, " \t\r\n")]) == NULL) {
        return KAFKA_SCHEMA_PROTOBUF;
    }
    const char *root_type = get_string(root, "type");
    bool is_json =
        json_is_object(root) && (json_object_get(root, "type") == NULL || g_strcmp0(root_type, "object") == 0);
    json_decref(root);
    return is_json ? KAFKA_SCHEMA_JSON : KAFKA_SCHEMA_AVRO;
}

static struct kafka_definition *define(struct kafka_schemas *schemas, const json_t *document, const char *text)
{
    const json_t *references = json_object_get(document, "references");
    const char *referrer = first_of(get_string(document, "subject"), "");
    GPtrArray *keys = g_ptr_array_new_with_free_func(g_free);

    for (size_t i = 0; i < json_array_size(references) && i <= KAFKA_MAX_SCHEMA_REFERENCES; i++) {
        const json_t *reference = json_array_get(references, i);
        g_ptr_array_add(
            keys, make_subject_key(first_of(get_string(reference, "subject"), ""), get_version(reference), referrer));
    }
    const struct kafka_definition draft = {
        .format = find_format(first_of(get_string(document, "schemaType"), get_string(document, "DataFormat")), text),
        .text = text,
        .size = strlen(text),
        .references = (const char **)keys->pdata,
        .reference_count = keys->len,
    };
    struct kafka_definition *definition = kafka_store_define(schemas, &draft);
    g_ptr_array_unref(keys);
    return definition;
}

/* Deleted schemas are kept, since records that use them remain. */
static bool add_document(struct kafka_schemas *schemas, const json_t *document, const char *id,
                         const struct kafka_schema_source *source)
{
    const char *text = first_of(get_string(document, "schema"), get_string(document, "SchemaDefinition"));
    const char *guid = first_of(get_string(document, "guid"), get_string(document, "SchemaVersionId"));
    const json_t *own_id = json_object_get(document, "id");
    const struct kafka_payload_schema schema = {
        .id = json_is_integer(own_id) ? MAX(json_integer_value(own_id), -1) : kafka_store_parse_id(first_of(id, "")),
        .subject = get_string(document, "subject"),
        .version = get_version(document),
        .source = *source,
    };

    if (text == NULL) {
        return false;
    }
    struct kafka_definition *definition = define(schemas, document, text);
    kafka_store_add_ids(schemas, first_of(guid, id), &schema, definition);
    if (schema.subject != NULL && schema.version > 0) {
        char *key = make_subject_key(schema.subject, schema.version, "");
        kafka_store_add(schemas, key, &schema, definition);
        g_free(key);
    }
    return true;
}

bool kafka_registry_add(struct kafka_schemas *schemas, const json_t *document, const char *id,
                        const struct kafka_schema_source *source)
{
    bool is_found = add_document(schemas, document, id, source);

    for (size_t i = 0; i < json_array_size(document); i++) {
        is_found = add_document(schemas, json_array_get(document, i), NULL, source) || is_found;
    }
    return is_found;
}

struct record_context {
    struct kafka_schemas *schemas;
    const struct kafka_schema_source *source;
};

static void on_record(void *context, const struct kafka_data_record *record)
{
    const struct record_context *ctx = context;

    if (record->value.length > KAFKA_MAX_SCHEMA_SIZE) {
        kafka_store_set_problem(ctx->schemas, ctx->source->name, "a record is too large");
    } else if (record->value.length > 0) {
        json_t *document = json_loadb((const char *)record->value_bytes, record->value.length, 0, NULL);
        (void)add_document(ctx->schemas, document, NULL, ctx->source);
        json_decref(document);
    }
}

void kafka_registry_add_records(struct kafka_schemas *schemas, const struct kafka_cursor *records, size_t *budget,
                                const struct kafka_schema_source *source)
{
    struct record_context ctx = {schemas, source};
    struct kafka_cursor cursor = *records;
    struct kafka_record_set_entry entry;
    struct kafka_reader reader = {
        .options = {.verify_checksums = true,
                    .show_passwords = true,
                    .max_decompressed_batch = KAFKA_FIND_MAX_BYTES,
                    .max_decompressed_packet = (uint32_t)MIN(*budget, INT32_MAX)},
        .max_records = UINT32_MAX,
    };

    while (*budget > 0 && kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        (void)kafka_reader_resynchronize(&reader.budget, &cursor, &entry);
        enum kafka_read_result result = kafka_reader_check(&reader.options, &entry, cursor.data);
        if (result == KAFKA_READ_OK) {
            result = kafka_reader_read(&reader, &entry, cursor.data, NULL, on_record, &ctx);
        }
        if (result != KAFKA_READ_OK && result != KAFKA_READ_PARTIAL) {
            kafka_store_set_problem(schemas, source->name, "some records are corrupt, truncated or too large");
        }
    }
    *budget -= MIN(*budget, reader.budget.decompressed + reader.budget.searched);
    kafka_buffer_free(&reader.buffer);
}

static bool is_registry_topic(const struct kafka_history *history, const struct kafka_topic_ref *topic)
{
    if (!topic->is_id) {
        return topic->length == strlen(TOPIC) && memcmp(topic->bytes, TOPIC, topic->length) == 0;
    }
    const struct kafka_topic_name *name = kafka_topic_ids_find(history->topic_ids, topic->bytes);
    return name != NULL && strcmp(name->name, TOPIC) == 0;
}

void kafka_registry_track_records(const struct kafka_history *history, const struct kafka_topic_ref *topic,
                                  const struct kafka_cursor *records, size_t *budget, uint32_t frame)
{
    if (history->schemas != NULL && records->offset < records->limit && topic->bytes != NULL &&
        is_registry_topic(history, topic)) {
        kafka_registry_add_records(history->schemas, records, budget,
                                   &(struct kafka_schema_source){TOPIC " topic", frame, KAFKA_ID_ANY});
    }
}

bool kafka_registry_is_uri(const char *uri)
{
    return strstr(uri, "/schemas") != NULL || strstr(uri, "/subjects/") != NULL ||
           strstr(uri, "/ids/globalIds/") != NULL || strstr(uri, "/ids/contentIds/") != NULL;
}

/* Returns the rest of `path` after `marker` if that is a single segment, otherwise NULL. */
static const char *last_segment(const char *path, const char *marker)
{
    const char *found = strstr(path, marker);

    return found != NULL && strchr(found + strlen(marker), '/') == NULL ? found + strlen(marker) : NULL;
}

/* The response to a registration may have only the ID. Takes ownership of `response`. */
static json_t *merge_request(json_t *response, const char *request)
{
    if (request == NULL || get_string(response, "schema") != NULL || json_object_get(response, "id") == NULL) {
        return response;
    }
    json_t *merged = json_loads(request, 0, NULL);
    (void)json_object_update(merged, response);
    json_decref(response);
    return merged;
}

void kafka_registry_track_http(struct kafka_schemas *schemas, const char *uri, const char *request,
                               const char *response, uint32_t frame)
{
    char *path = uri != NULL ? g_strndup(uri, strcspn(uri, "?")) : g_strdup("");
    json_t *document;

    if (g_str_has_suffix(path, "/")) {
        path[strlen(path) - 1] = '\0';
    }
    const char *global_id = last_segment(path, "/ids/globalIds/");
    const char *id = first_of(global_id, last_segment(path, "/ids/contentIds/"));
    if (id != NULL) {
        document = json_pack("{ss}", "schema", response);
    } else {
        id = first_of(last_segment(path, "/schemas/ids/"), last_segment(path, "/schemas/guids/"));
        document = merge_request(json_loads(response, 0, NULL), request);
    }
    (void)kafka_registry_add(schemas, document, id,
                             &(struct kafka_schema_source){"registry response", frame,
                                                           global_id != NULL ? KAFKA_ID_GLOBAL : KAFKA_ID_CONTENT});
    json_decref(document);
    g_free(path);
}
