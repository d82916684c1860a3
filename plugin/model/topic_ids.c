/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/topic_ids.h"

#include <string.h>

#include "containers/hash.h"
#include "wire/text/uuid.h"

/* No API has a version that exceeds the mask. */
#define VERSION_MASK_BITS 64

/* The versions of an API that pair topic IDs with names. Bit n is set for version n. */
struct naming_versions {
    uint64_t requests;
    uint64_t responses;
};

struct kafka_topic_ids {
    wmem_allocator_t *scope;
    wmem_map_t *tracked;              /* ID → struct kafka_topic_name, from messages */
    wmem_map_t *fallbacks;            /* ID → struct kafka_topic_name, from preferences or earlier captures */
    wmem_map_t *inferred;             /* ID → struct kafka_topic_name, from fetch/topic_inference.c */
    wmem_map_t *known_names;          /* set of the names in `tracked` and `fallbacks` */
    bool has_conflicts;               /* some ID has more than one name */
    struct naming_versions *versions; /* indexed by API key */
    uint64_t generation;
};

static unsigned hash_id(const void *id)
{
    return kafka_hash(id, KAFKA_UUID_SIZE);
}

static gboolean ids_equal(const void *a, const void *b)
{
    return memcmp(a, b, KAFKA_UUID_SIZE) == 0;
}

static uint64_t find_naming_versions(const struct kafka_message *message)
{
    uint64_t versions = 0;

    for (int version = message->versions.first; version <= message->versions.last && version < VERSION_MASK_BITS;
         version++) {
        if (kafka_message_has_topic_mappings(message, (int16_t)version)) {
            versions |= UINT64_C(1) << version;
        }
    }
    return versions;
}

struct kafka_topic_ids *kafka_topic_ids_new(wmem_allocator_t *scope)
{
    struct kafka_topic_ids *ids = wmem_new0(scope, struct kafka_topic_ids);

    ids->scope = scope;
    ids->tracked = wmem_map_new(scope, hash_id, ids_equal);
    ids->fallbacks = wmem_map_new(scope, hash_id, ids_equal);
    ids->inferred = wmem_map_new(scope, hash_id, ids_equal);
    ids->known_names = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    ids->versions = wmem_alloc_array(scope, struct naming_versions, kafka_api_count);
    for (size_t i = 0; i < kafka_api_count; i++) {
        ids->versions[i].requests = find_naming_versions(kafka_apis[i].request);
        ids->versions[i].responses = find_naming_versions(kafka_apis[i].response);
    }
    return ids;
}

bool kafka_topic_ids_api_has_names(const struct kafka_topic_ids *ids, int16_t api_key, bool is_request, int16_t version)
{
    const struct naming_versions *versions = &ids->versions[api_key];

    return version >= 0 && version < VERSION_MASK_BITS &&
           ((is_request ? versions->requests : versions->responses) >> version & 1) != 0;
}

static bool is_named(const struct kafka_topic_name *topic, const char *name, size_t length)
{
    return strlen(topic->name) == length && memcmp(topic->name, name, length) == 0;
}

static struct kafka_topic_name *add_name(struct kafka_topic_ids *ids, wmem_map_t *names, const uint8_t *id,
                                         const char *name, size_t length)
{
    struct kafka_topic_name *topic = wmem_new0(ids->scope, struct kafka_topic_name);

    topic->name = wmem_strndup(ids->scope, name, length);
    wmem_map_insert(names, wmem_memdup(ids->scope, id, KAFKA_UUID_SIZE), topic);
    topic->is_inferred = names == ids->inferred;
    ids->generation++;
    if (!topic->is_inferred) {
        wmem_map_insert(ids->known_names, topic->name, topic);
    }
    return topic;
}

void kafka_topic_ids_add_fallback(struct kafka_topic_ids *ids, const uint8_t id[KAFKA_UUID_SIZE], const char *name)
{
    if (!wmem_map_contains(ids->fallbacks, id)) {
        add_name(ids, ids->fallbacks, id, name, strlen(name));
    }
}

void kafka_topic_ids_set_inferred(struct kafka_topic_ids *ids, const uint8_t id[KAFKA_UUID_SIZE],
                                  const struct kafka_topic_ref *name, uint32_t frame)
{
    const struct kafka_topic_name *current = wmem_map_lookup(ids->inferred, id);

    if (name == NULL || !kafka_is_valid_topic_name((const char *)name->bytes, name->length)) {
        wmem_map_remove(ids->inferred, id);
        ids->generation++;
    } else if (current == NULL || !is_named(current, (const char *)name->bytes, name->length)) {
        add_name(ids, ids->inferred, id, (const char *)name->bytes, name->length)->frame = frame;
    }
}

/* Bounds the cache, since a capture can contain any number of names. */
#define MAX_CACHED_NAMES 100000

static void on_copy_name(void *id, void *topic, void *ids)
{
    struct kafka_topic_ids *to = ids;

    if (wmem_map_size(to->fallbacks) < MAX_CACHED_NAMES) {
        kafka_topic_ids_add_fallback(to, id, ((const struct kafka_topic_name *)topic)->name);
    }
}

void kafka_topic_ids_save(struct kafka_topic_ids *cache, const struct kafka_topic_ids *ids)
{
    wmem_map_foreach(ids->tracked, on_copy_name, cache);
}

void kafka_topic_ids_restore(struct kafka_topic_ids *ids, const struct kafka_topic_ids *cache)
{
    wmem_map_foreach(cache->fallbacks, on_copy_name, ids);
}

const struct kafka_topic_name *kafka_topic_ids_find(const struct kafka_topic_ids *ids,
                                                    const uint8_t id[KAFKA_UUID_SIZE])
{
    static const struct kafka_topic_name metadata = {.name = "__cluster_metadata"};

    if (kafka_topic_id_is_reserved(id)) {
        return id[KAFKA_UUID_SIZE - 1] == 1 ? &metadata : NULL;
    }
    const struct kafka_topic_name *found = wmem_map_lookup(ids->tracked, id);
    if (found == NULL) {
        found = wmem_map_lookup(ids->fallbacks, id);
    }
    if (found == NULL) {
        found = wmem_map_lookup(ids->inferred, id);
    }
    if (found != NULL && found->is_inferred && wmem_map_contains(ids->known_names, found->name)) {
        return NULL;
    }
    return found;
}

uint64_t kafka_topic_ids_generation(const struct kafka_topic_ids *ids)
{
    return ids->generation;
}

struct listing {
    const struct kafka_topic_ids *ids;
    GSList *list;
};

static void on_list_id(void *id, void *topic, void *context)
{
    struct listing *listing = context;

    if (kafka_topic_ids_find(listing->ids, id) == topic) {
        listing->list = g_slist_prepend(listing->list, id);
    }
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, KAFKA_UUID_SIZE);
}

GSList *kafka_topic_ids_list(const struct kafka_topic_ids *ids)
{
    struct listing listing = {ids, NULL};

    wmem_map_foreach(ids->tracked, on_list_id, &listing);
    wmem_map_foreach(ids->fallbacks, on_list_id, &listing);
    wmem_map_foreach(ids->inferred, on_list_id, &listing);
    return g_slist_sort(listing.list, compare_ids);
}

bool kafka_topic_ids_is_inferred(const struct kafka_topic_ids *ids, const struct kafka_topic_ref *topic)
{
    const struct kafka_topic_name *named =
        topic->is_id && topic->bytes != NULL ? kafka_topic_ids_find(ids, topic->bytes) : NULL;

    return named != NULL && named->is_inferred;
}

const char *kafka_topic_ids_text(const struct kafka_topic_ids *ids, wmem_allocator_t *scope,
                                 const struct kafka_topic_ref *topic)
{
    if (!topic->is_id) {
        char *text = wmem_strndup(scope, (const char *)topic->bytes, topic->length);
        return g_utf8_validate(text, -1, NULL) ? text : "(not UTF-8)";
    }
    const struct kafka_topic_name *named = kafka_topic_ids_find(ids, topic->bytes);
    if (named != NULL) {
        return named->name;
    }
    char *text = wmem_alloc_array(scope, char, KAFKA_UUID_TEXT_SIZE);
    kafka_uuid_to_text(topic->bytes, text);
    return text;
}

const struct kafka_topic_name *kafka_topic_ids_find_conflict(const struct kafka_topic_ids *ids,
                                                             const uint8_t id[KAFKA_UUID_SIZE], const char *name,
                                                             size_t length)
{
    const struct kafka_topic_name *topic = ids->has_conflicts ? wmem_map_lookup(ids->tracked, id) : NULL;

    return topic != NULL && topic->conflict_frame != 0 && !is_named(topic, name, length) ? topic : NULL;
}

void kafka_topic_ids_add(struct kafka_topic_ids *ids, const struct kafka_topic_mapping *naming, uint32_t frame)
{
    struct kafka_topic_name *topic = wmem_map_lookup(ids->tracked, naming->id);

    if (topic == NULL) {
        add_name(ids, ids->tracked, naming->id, naming->name, naming->name_length)->frame = frame;
    } else if (topic->conflict_frame == 0 && !is_named(topic, naming->name, naming->name_length)) {
        topic->conflict_frame = frame;
        ids->has_conflicts = true;
    }
}
