/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "payload/store/store.h"

#include <inttypes.h>
#include <string.h>

#include "containers/hash.h"
#include "wire/payload/avro/schema.h"
#include "wire/payload/json_scan.h"
#include "wire/payload/protobuf/schema.h"
#include "wire/text/uuid.h"
#include "wire/topic_names.h"

#define MAX_TEXT_BYTES          ((size_t)256 << 20)
#define MAX_DEFINITIONS_PER_KEY 8

/* Approximate bytes of bookkeeping for a definition or a key. */
#define OVERHEAD 256

static void free_avro(void *schema)
{
    kafka_avro_schema_free(schema);
}

static void free_protobuf(void *schema)
{
    kafka_protobuf_schema_free(schema);
}

static void free_json(void *json)
{
    json_decref(json);
}

struct kafka_schemas *kafka_store_new(const char *folder, const struct kafka_options *options)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    struct kafka_schemas *schemas = wmem_new(scope, struct kafka_schemas);

    *schemas = (struct kafka_schemas){
        .scope = scope,
        .folder = wmem_strdup(scope, folder),
        .by_key = wmem_map_new(scope, kafka_str_hash, g_str_equal),
        .by_id = wmem_map_new(scope, kafka_int64_hash, g_int64_equal),
        .definitions = wmem_map_new(scope, kafka_str_hash, g_str_equal),
        .with_frame = g_ptr_array_new(),
        .generation = 1, /* a definition that was never compiled has 0 */
        .unindexed = g_ptr_array_new(),
        .avro = g_ptr_array_new_with_free_func(free_avro),
        .protobuf = g_ptr_array_new_with_free_func(free_protobuf),
        .connect = g_ptr_array_new_with_free_func(free_json),
    };
    kafka_budget_init(&schemas->budget, options);
    return schemas;
}

void kafka_store_free(struct kafka_schemas *schemas)
{
    if (schemas != NULL) {
        g_ptr_array_unref(schemas->with_frame);
        g_ptr_array_unref(schemas->unindexed);
        g_ptr_array_unref(schemas->avro);
        g_ptr_array_unref(schemas->protobuf);
        g_ptr_array_unref(schemas->connect);
        kafka_budget_clear(&schemas->budget);
        wmem_destroy_allocator(schemas->scope);
    }
}

void kafka_store_forget_frames(struct kafka_schemas *schemas)
{
    for (unsigned i = 0; i < schemas->with_frame->len; i++) {
        struct kafka_stored_schema *stored = schemas->with_frame->pdata[i];
        stored->schema.source.frame = 0;
    }
    g_ptr_array_set_size(schemas->with_frame, 0);
    kafka_budget_forget_frames(&schemas->budget);
    schemas->read_frame = 0;
}

void kafka_store_set_problem(struct kafka_schemas *schemas, const char *source, const char *problem)
{
    if (schemas->problem == NULL) {
        schemas->problem = wmem_strdup_printf(schemas->scope, "%s: %s", source, problem);
    }
}

const char *kafka_schemas_problem(const struct kafka_schemas *schemas)
{
    return schemas != NULL ? schemas->problem : NULL;
}

bool kafka_store_spend(struct kafka_schemas *schemas, size_t units)
{
    bool is_spent = kafka_budget_spend(&schemas->budget, &schemas->account, units);

    if (!is_spent) {
        kafka_store_set_problem(schemas, "schemas were skipped", KAFKA_BUDGET_ERROR);
    }
    return is_spent;
}

static bool reserve(struct kafka_schemas *schemas, size_t size)
{
    if (size > KAFKA_MAX_SCHEMA_SIZE || schemas->text_bytes > MAX_TEXT_BYTES) {
        kafka_store_set_problem(schemas, "schemas were skipped", "the limit is 8 MiB each and 256 MiB in total");
        return false;
    }
    schemas->text_bytes += size + OVERHEAD;
    return true;
}

static struct kafka_definition *copy_definition(wmem_allocator_t *scope, const struct kafka_definition *draft)
{
    struct kafka_definition *copy = wmem_memdup(scope, draft, sizeof *draft);

    if (draft->text != NULL) {
        copy->text = draft->size > 0 ? wmem_memdup(scope, draft->text, draft->size) : "";
        copy->is_descriptor = draft->format == KAFKA_SCHEMA_PROTOBUF && memchr(copy->text, ' ', copy->size) == NULL;
        copy->values = kafka_json_count_values(draft->text, draft->size);
    }
    copy->directory = draft->directory != NULL ? wmem_strdup(scope, draft->directory) : NULL;
    copy->references = (const char **)wmem_alloc(scope, 2 * sizeof(char *) * draft->reference_count);
    for (unsigned i = 0; i < 2 * draft->reference_count; i++) {
        copy->references[i] = wmem_strdup(scope, draft->references[i]);
    }
    return copy;
}

struct kafka_definition *kafka_store_define(struct kafka_schemas *schemas, const struct kafka_definition *draft)
{
    GString *identity = g_string_new(NULL);

    g_string_printf(identity, "%d %d %zu %s\n", (int)draft->format, draft->text != NULL, draft->size,
                    draft->directory != NULL ? draft->directory : "");
    g_string_append_len(identity, draft->text != NULL ? draft->text : "", (gssize)draft->size);
    for (unsigned i = 0; i < 2 * draft->reference_count; i++) {
        g_string_append_len(identity, draft->references[i], (gssize)strlen(draft->references[i]) + 1);
    }
    char *digest = g_compute_checksum_for_data(G_CHECKSUM_SHA256, (const uint8_t *)identity->str, identity->len);
    struct kafka_definition *definition = wmem_map_lookup(schemas->definitions, digest);
    if (definition == NULL && reserve(schemas, identity->len)) {
        definition = copy_definition(schemas->scope, draft);
        wmem_map_insert(schemas->definitions, wmem_strdup(schemas->scope, digest), definition);
    }
    g_free(digest);
    g_string_free(identity, TRUE);
    return definition;
}

static void confirm(struct kafka_schemas *schemas, struct kafka_stored_schema *stored)
{
    struct kafka_definition *definition = stored->definition;

    if (definition->format == KAFKA_SCHEMA_AVRO && !definition->is_confirmed) {
        g_ptr_array_add(schemas->unindexed, stored);
    }
    definition->is_confirmed = true;
    schemas->generation += stored->schema.is_unconfirmed;
    stored->schema.is_unconfirmed = false;
}

/* Any source but a write to _schemas confirms a schema. */
static void note_source(struct kafka_schemas *schemas, struct kafka_stored_schema *stored)
{
    if (schemas->written == NULL) {
        confirm(schemas, stored);
    } else if (stored->schema.is_unconfirmed) {
        stored->pending_writes++;
        g_ptr_array_add(schemas->written, stored);
    }
}

void kafka_store_add(struct kafka_schemas *schemas, const char *key, const struct kafka_payload_schema *schema,
                     struct kafka_definition *definition)
{
    struct kafka_stored_schema *last = NULL;
    unsigned count = 0;

    for (struct kafka_stored_schema *old = wmem_map_lookup(schemas->by_key, key); old != NULL; old = old->next) {
        if (old->definition == definition) {
            /* An ID that has this definition in both sequences is unambiguous. */
            if (old->schema.source.id_kind != schema->source.id_kind) {
                old->schema.source.id_kind = KAFKA_ID_ANY;
            }
            note_source(schemas, old);
            return;
        }
        if (++count == MAX_DEFINITIONS_PER_KEY) {
            old->schema.has_dropped_conflict = true;
            return;
        }
        last = old;
    }
    if (definition == NULL ||
        !reserve(schemas, strlen(key) + (schema->subject != NULL ? strlen(schema->subject) : 0))) {
        return;
    }
    struct kafka_stored_schema *stored = wmem_new(schemas->scope, struct kafka_stored_schema);
    *stored = (struct kafka_stored_schema){
        .schema = *schema, .definition = definition, .key = wmem_strdup(schemas->scope, key)};
    stored->schema.is_unconfirmed = true;
    note_source(schemas, stored);
    stored->schema.format = definition->format;
    stored->schema.subject = schema->subject != NULL ? wmem_strdup(schemas->scope, schema->subject) : NULL;
    stored->schema.source.name = wmem_strdup(schemas->scope, schema->source.name);
    if (schema->source.frame != 0) {
        g_ptr_array_add(schemas->with_frame, stored);
    }
    if (last != NULL) {
        last->next = stored;
        last->schema.conflict = &stored->schema;
    } else {
        wmem_map_insert(schemas->by_key, stored->key, stored);
    }
    schemas->generation++;
}

const struct kafka_payload_schema *kafka_store_embed(struct kafka_schemas *schemas, const char *text, size_t size,
                                                     uint32_t frame)
{
    const struct kafka_definition draft = {.format = KAFKA_SCHEMA_AVRO, .text = text, .size = size};
    struct kafka_definition *definition = schemas != NULL ? kafka_store_define(schemas, &draft) : NULL;

    if (definition != NULL && definition->embedded == NULL) {
        definition->embedded = wmem_new(schemas->scope, struct kafka_stored_schema);
        *definition->embedded = (struct kafka_stored_schema){
            .schema = {.format = KAFKA_SCHEMA_AVRO, .id = -1, .source = {"Avro container", frame, KAFKA_ID_ANY}},
            .definition = definition};
        g_ptr_array_add(schemas->with_frame, definition->embedded);
        schemas->account.captured +=
            1 + kafka_store_parse_cost(size, definition->values) / MAX(schemas->budget.options.max_payload_work, 1);
    }
    return definition != NULL ? &definition->embedded->schema : NULL;
}

/* Replaces `old` by its successor if it is the map's value for `key`. The map keeps its key. */
static void unlink_first(wmem_map_t *map, const void *key, const struct kafka_stored_schema *old)
{
    if (wmem_map_lookup(map, key) != old) {
        return;
    }
    if (old->next != NULL) {
        wmem_map_insert(map, key, old->next);
    } else {
        wmem_map_remove(map, key);
    }
}

void kafka_store_settle_write(struct kafka_schemas *schemas, struct kafka_stored_schema *stored, bool is_accepted)
{
    if (is_accepted) {
        confirm(schemas, stored);
    }
    if (--stored->pending_writes > 0 || !stored->schema.is_unconfirmed) {
        return;
    }
    for (struct kafka_stored_schema *each = wmem_map_lookup(schemas->by_key, stored->key); each != NULL;
         each = each->next) {
        if (each->next == stored) {
            each->next = stored->next;
            each->schema.conflict = stored->schema.conflict;
            each->schema.has_dropped_conflict |= stored->schema.has_dropped_conflict;
        }
    }
    unlink_first(schemas->by_key, stored->key, stored);
    unlink_first(schemas->by_id, &stored->schema.id, stored);
    schemas->generation++;
}

void kafka_store_add_ids(struct kafka_schemas *schemas, const char *guid, const struct kafka_payload_schema *schema,
                         struct kafka_definition *definition)
{
    char key[32];
    uint8_t bytes[KAFKA_UUID_SIZE];

    if (schema->id >= 0) {
        g_snprintf(key, sizeof key, "ID %" PRId64, schema->id);
        kafka_store_add(schemas, key, schema, definition);
        struct kafka_stored_schema *first = wmem_map_lookup(schemas->by_key, key);
        if (first != NULL) {
            wmem_map_insert(schemas->by_id, &first->schema.id, first);
        }
    }
    if (guid != NULL && kafka_uuid_parse(guid, bytes)) {
        kafka_uuid_to_text(bytes, key);
        kafka_store_add(schemas, key, schema, definition);
    }
}

int64_t kafka_store_parse_id(const char *text)
{
    gint64 id;

    return g_ascii_string_to_signed(text, 10, 0, INT64_MAX, &id, NULL) ? id : -1;
}

const struct kafka_payload_schema *kafka_schemas_find_id(struct kafka_schemas *schemas, int64_t id)
{
    return schemas != NULL ? wmem_map_lookup(schemas->by_id, &id) : NULL;
}

const struct kafka_payload_schema *kafka_schemas_find_guid(struct kafka_schemas *schemas, const uint8_t guid[16])
{
    char key[KAFKA_UUID_TEXT_SIZE];

    kafka_uuid_to_text(guid, key);
    return schemas != NULL ? wmem_map_lookup(schemas->by_key, key) : NULL;
}
