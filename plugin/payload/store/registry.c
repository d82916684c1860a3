/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "payload/store/registry.h"

#include <string.h>

#include "containers/list.h"
#include "payload/store/avro_names.h"
#include "payload/store/store.h"
#include "history/produce/outcome.h"
#include "model/topic_ids.h"
#include "wire/payload/avro/schema.h"
#include "wire/payload/json_scan.h"
#include "wire/record/batch_parser.h"

#define TOPIC "_schemas"

#define MAX_CONTEXT_LENGTH 256

/* Subjects are hashed and displayed for each record. They are usually a topic or type name with a suffix. */
#define MAX_SUBJECT_LENGTH 1024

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
    enum kafka_schema_format format =
        find_format(first_of(get_string(document, "schemaType"), get_string(document, "DataFormat")), text);
    GPtrArray *keys = g_ptr_array_new_with_free_func(g_free);

    for (size_t i = 0; i < json_array_size(references) && i <= KAFKA_MAX_SCHEMA_REFERENCES; i++) {
        const json_t *reference = json_array_get(references, i);
        g_ptr_array_add(
            keys, make_subject_key(first_of(get_string(reference, "subject"), ""), get_version(reference), referrer));
        const char *name = format == KAFKA_SCHEMA_AVRO ? get_string(reference, "name") : NULL;
        g_ptr_array_add(keys, name != NULL ? g_strconcat(KAFKA_AVRO_TYPE_KEY, name, NULL) : g_strdup(""));
    }
    const struct kafka_definition draft = {
        .format = format,
        .text = text,
        .size = strlen(text),
        .references = (const char **)keys->pdata,
        .reference_count = keys->len / 2,
    };
    struct kafka_definition *definition = kafka_store_define(schemas, &draft);
    g_ptr_array_unref(keys);
    return definition;
}

static bool has_long_subject(const json_t *document)
{
    const json_t *references = json_object_get(document, "references");
    size_t longest = json_string_length(json_object_get(document, "subject"));

    for (size_t i = 0; i < json_array_size(references); i++) {
        longest = MAX(longest, json_string_length(json_object_get(json_array_get(references, i), "subject")));
    }
    return longest > MAX_SUBJECT_LENGTH;
}

/* Pays for storing a schema. Returns false after setting the problem. */
static bool is_within_limits(struct kafka_schemas *schemas, const json_t *document, const char *text)
{
    size_t values = kafka_json_count_values(text, strlen(text));

    if (values > KAFKA_JSON_MAX_VALUES || has_long_subject(document)) {
        kafka_store_set_problem(schemas, "schemas were skipped",
                                "the limit is 500,000 values, and 1,024 bytes for a subject");
        return false;
    }
    return kafka_store_spend(schemas, kafka_store_parse_cost(strlen(text), values));
}

/* Lets files refer to the schema. By default, Confluent's serializers use an import path as the subject. */
static void add_name(struct kafka_schemas *schemas, const struct kafka_payload_schema *schema,
                     struct kafka_definition *definition)
{
    char *type = definition->format == KAFKA_SCHEMA_AVRO
                     ? kafka_avro_names_find(definition->text, definition->size, NULL)
                     : NULL;
    const char *name = definition->format == KAFKA_SCHEMA_PROTOBUF ? schema->subject : type;

    if (name != NULL) {
        char *key = g_strconcat(KAFKA_REGISTERED, name, NULL);
        const struct kafka_stored_schema *first = wmem_map_lookup(schemas->by_key, key);
        /* Three definitions already make the name ambiguous. */
        if (first == NULL || first->next == NULL || first->next->next == NULL) {
            kafka_store_add(schemas, key, schema, definition);
        }
        g_free(key);
    }
    g_free(type);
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
    if (!is_within_limits(schemas, document, text)) {
        return true;
    }
    struct kafka_definition *definition = define(schemas, document, text);
    kafka_store_add_ids(schemas, first_of(guid, id), &schema, definition);
    if (schema.subject != NULL && schema.version > 0) {
        char *key = make_subject_key(schema.subject, schema.version, "");
        kafka_store_add(schemas, key, &schema, definition);
        g_free(key);
    }
    if (definition != NULL) {
        add_name(schemas, &schema, definition);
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

/* Parses JSON from the capture within the budget. Returns NULL if it is invalid, or after setting the problem. */
static json_t *load(struct kafka_schemas *schemas, const char *text, size_t size)
{
    size_t available = kafka_budget_available(&schemas->budget, &schemas->account);
    struct kafka_value_walk walk = {.budget = available};
    enum kafka_value_status status = kafka_json_scan((const uint8_t *)text, size, &walk, &(struct kafka_json_scan){0});

    kafka_budget_charge(&schemas->budget, &schemas->account, available - walk.budget);
    if (status == KAFKA_VALUE_LIMIT) {
        kafka_store_set_problem(schemas, "schemas were skipped", walk.budget == 0 ? KAFKA_BUDGET_ERROR : walk.error);
    }
    return status == KAFKA_VALUE_OK ? json_loadb(text, size, 0, NULL) : NULL;
}

struct record_context {
    struct kafka_schemas *schemas;
    const struct kafka_schema_source *source;
    struct kafka_read_cache *cache;
    struct kafka_batch_parser parser;
};

/* Charges what the parser has decompressed and parsed since the last call. */
static void charge_parser(struct record_context *ctx)
{
    struct kafka_account *account = &ctx->schemas->account;
    struct kafka_read_budget *done = &ctx->parser.budget;

    kafka_budget_charge(&ctx->schemas->budget, account,
                        done->records - account->read.records +
                            (done->decompressed - account->read.decompressed) / KAFKA_BYTES_PER_UNIT);
    account->read = *done;
}

static void on_record(void *context, const struct kafka_data_record *record)
{
    struct record_context *ctx = context;

    charge_parser(ctx);
    if (record->value.length > KAFKA_MAX_SCHEMA_SIZE) {
        kafka_store_set_problem(ctx->schemas, ctx->source->name, "a record is too large");
    } else if (record->value.length > 0) {
        json_t *document = load(ctx->schemas, (const char *)record->value_bytes, record->value.length);
        (void)add_document(ctx->schemas, document, NULL, ctx->source);
        json_decref(document);
    }
}

static enum kafka_read_result read_entry(struct record_context *ctx, const struct kafka_record_set_entry *entry,
                                         const uint8_t *data)
{
    const struct kafka_budget *budget = &ctx->schemas->budget;
    const struct kafka_account *account = &ctx->schemas->account;
    struct kafka_batch_parser *parser = &ctx->parser;

    *parser = (struct kafka_batch_parser){
        .options = kafka_budget_options(budget, account),
        .max_records = (uint32_t)MIN(account->read.records + kafka_budget_available(budget, account), UINT32_MAX),
        .budget = account->read,
        .cache = ctx->cache,
    };
    parser->options.verify_checksums = true;
    parser->options.show_passwords = true;
    enum kafka_read_result result = kafka_parser_check(parser, entry, data);
    if (result == KAFKA_READ_OK) {
        result = kafka_parser_read(parser, entry, data, NULL, on_record, ctx);
    }
    charge_parser(ctx);
    kafka_buffer_free(&parser->buffer);
    return result;
}

void kafka_registry_add_records(struct kafka_schemas *schemas, const struct kafka_cursor *records,
                                const struct kafka_schema_source *source, struct kafka_read_cache *cache)
{
    struct record_context ctx = {.schemas = schemas, .source = source, .cache = cache};
    struct kafka_cursor cursor = *records;
    struct kafka_record_set_entry entry;

    schemas->account.captured += kafka_captured_remaining(records);
    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        /* A file has no frames, so the limits for a packet apply to each of its batches. */
        if (source->frame != schemas->read_frame || source->frame == 0) {
            schemas->read_frame = source->frame;
            schemas->account.read = (struct kafka_read_budget){0};
        }
        (void)kafka_parser_resynchronize(&schemas->account.read, &cursor, &entry);
        enum kafka_read_result result = read_entry(&ctx, &entry, cursor.data);
        if (result != KAFKA_READ_OK && result != KAFKA_READ_PARTIAL) {
            kafka_store_set_problem(schemas, source->name, "some records are corrupt, truncated or too large");
        }
    }
}

static bool has_schemas(const struct kafka_history *history, const struct kafka_topic_ref *topic,
                        const struct kafka_cursor *records)
{
    if (history->schemas == NULL || records->offset >= records->limit || topic->bytes == NULL) {
        return false;
    }
    if (!topic->is_id) {
        return topic->length == strlen(TOPIC) && memcmp(topic->bytes, TOPIC, topic->length) == 0;
    }
    const struct kafka_topic_name *name = kafka_topic_ids_find(history->model->topic_ids, topic->bytes);
    return name != NULL && strcmp(name->name, TOPIC) == 0;
}

void kafka_registry_track_records(const struct kafka_history *history, const struct kafka_topic_ref *topic,
                                  const struct kafka_cursor *records, uint32_t frame)
{
    if (has_schemas(history, topic, records)) {
        if (history->read_cache != NULL) {
            history->read_cache->parsers++;
        }
        kafka_registry_add_records(history->schemas, records,
                                   &(struct kafka_schema_source){TOPIC " topic", frame, KAFKA_ID_ANY},
                                   history->read_cache);
    }
}

/* A schema that a Produce request defines. */
struct schema_write {
    const struct kafka_partition *partition;
    struct kafka_stored_schema *stored;
};

/* What a Produce request has added to the store, until its response arrives. */
struct kafka_schema_writes {
    wmem_array_t *all; /* struct schema_write */
};

static void add_write(const struct kafka_decoded *request, const struct schema_write *write)
{
    struct kafka_history *history = request->history;
    struct kafka_exchange_state *state = kafka_exchange_state_ensure(history, request->exchange);

    if (state->schema_writes == NULL) {
        state->schema_writes = wmem_new0(history->scope, struct kafka_schema_writes);
    }
    kafka_list_add(&state->schema_writes->all, history->scope, write, sizeof *write);
}

static void track_write(const struct kafka_decoded *message, const struct kafka_partition *partition,
                        const struct kafka_cursor *records)
{
    struct kafka_history *history = message->history;

    if (!has_schemas(history, &partition->topic->ref, records)) {
        return;
    }
    GPtrArray *written = history->schemas->written = g_ptr_array_new();
    kafka_registry_track_records(history, &partition->topic->ref, records, message->info.at.frame);
    history->schemas->written = NULL;
    for (unsigned i = 0; i < written->len; i++) {
        const struct schema_write write = {partition, written->pdata[i]};
        add_write(message, &write);
    }
    g_ptr_array_unref(written);
}

static void track_outcome(const struct kafka_history *history, const struct kafka_exchange *exchange)
{
    if (exchange->state == NULL || exchange->state->schema_writes == NULL) {
        return;
    }
    wmem_array_t *writes = exchange->state->schema_writes->all;
    exchange->state->schema_writes = NULL;
    for (uint32_t i = 0; i < kafka_list_count(writes); i++) {
        const struct schema_write *write = wmem_array_index(writes, i);
        struct kafka_produce_outcome outcome = kafka_outcome_find(history, exchange, write->partition);
        /* After these errors, the broker may still have stored the record. */
        bool is_open = outcome.status == KAFKA_STATUS_UNACKNOWLEDGED ||
                       outcome.error == KAFKA_ERROR_REQUEST_TIMED_OUT ||
                       outcome.error == KAFKA_ERROR_NOT_ENOUGH_REPLICAS_AFTER_APPEND ||
                       outcome.error == KAFKA_ERROR_NOT_LEADER_OR_FOLLOWER;
        if (!is_open) {
            kafka_store_settle_write(history->schemas, write->stored, outcome.status != KAFKA_STATUS_FAILED);
        }
    }
}

void kafka_registry_track(const struct kafka_decoded *message)
{
    const struct kafka_message_info *info = &message->info;

    if (info->api_key == KAFKA_API_PRODUCE && !info->is_request) {
        track_outcome(message->history, message->exchange);
        return;
    }
    if (info->api_key != (info->is_request ? KAFKA_API_PRODUCE : KAFKA_API_FETCH)) {
        return;
    }
    KAFKA_FOR_EACH_ITEM (item, message) {
        const struct kafka_cursor records = kafka_item_records(message, item);
        if (item->records.length == 0 || item->partition->topic == NULL) {
            continue;
        }
        if (info->is_request) {
            track_write(message, item->partition, &records);
        } else {
            kafka_registry_track_records(message->history, &item->partition->topic->ref, &records, info->at.frame);
        }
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
static json_t *merge_request(struct kafka_schemas *schemas, json_t *response, const char *request)
{
    if (request == NULL || get_string(response, "schema") != NULL || json_object_get(response, "id") == NULL) {
        return response;
    }
    json_t *merged = load(schemas, request, strlen(request));
    (void)json_object_update(merged, response);
    json_decref(response);
    return merged;
}

void kafka_registry_track_http(struct kafka_schemas *schemas, const char *uri, const char *request,
                               const char *response, size_t captured, uint32_t frame)
{
    char *path = uri != NULL ? g_strndup(uri, strcspn(uri, "?")) : g_strdup("");
    json_t *document;

    schemas->account.captured += captured;
    if (g_str_has_suffix(path, "/")) {
        path[strlen(path) - 1] = '\0';
    }
    const char *global_id = last_segment(path, "/ids/globalIds/");
    const char *id = first_of(global_id, last_segment(path, "/ids/contentIds/"));
    if (id != NULL) {
        document = json_pack("{ss}", "schema", response);
    } else {
        id = first_of(last_segment(path, "/schemas/ids/"), last_segment(path, "/schemas/guids/"));
        document = merge_request(schemas, load(schemas, response, strlen(response)), request);
    }
    (void)kafka_registry_add(schemas, document, id,
                             &(struct kafka_schema_source){"registry response", frame,
                                                           global_id != NULL ? KAFKA_ID_GLOBAL : KAFKA_ID_CONTENT});
    json_decref(document);
    g_free(path);
}
