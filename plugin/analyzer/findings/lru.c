/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/lru.h"

#include <stddef.h>
#include <string.h>

#include "containers/hash.h"
#include "containers/list.h"

#define UNBOUNDED UINT32_MAX

struct entry {
    GList link; /* `data` points to the entry */
    struct kafka_key key;
    int64_t value[];
};

struct kafka_lru {
    wmem_allocator_t *scope;
    wmem_map_t *entries;
    GQueue order; /* least recently used first */
    size_t value_size;
    uint32_t limit;
    uint64_t *evictions;                 /* or NULL */
    kafka_lru_destructor *destroy;       /* or NULL */
    kafka_lru_copier *copy;              /* or NULL */
    const struct kafka_history *history; /* NULL if no preview affects the map, as it holds totals or is a copy */
};

/* A map whose contents a preview has replaced with a copy. */
struct saved_map {
    struct kafka_lru *map;
    struct kafka_lru original;
};

/* Hashes only the members that are set, because a key uses few of them. */
static unsigned hash_key(const void *data)
{
    const struct kafka_key *key = data;
    uint64_t small = (uint64_t)key->endpoint.port << 48 | (uint64_t)(uint16_t)key->api_key << 32 |
                     (uint64_t)(uint16_t)key->error << 16 | (uint64_t)key->category << 8 |
                     (uint64_t)key->is_client << 2 | (uint64_t)key->is_transactional << 1 | key->is_earlier;
    uint64_t endpoint = key->endpoint.length > 0 ? kafka_endpoint_hash(&key->endpoint) : 0;
    uint64_t words[] = {(uintptr_t)key->topic,
                        (uintptr_t)key->partition,
                        (uintptr_t)key->client,
                        (uintptr_t)key->group,
                        (uintptr_t)key->connection,
                        (uintptr_t)key->address,
                        (uintptr_t)key->user,
                        (uintptr_t)key->name,
                        (uintptr_t)key->object,
                        (uint64_t)key->number,
                        small,
                        endpoint};
    size_t count = 0;

    for (size_t i = 0; i < G_N_ELEMENTS(words); i++) {
        if (words[i] != 0) {
            words[count++] = words[i];
        }
    }
    return kafka_hash(words, count * sizeof *words);
}

static gboolean keys_equal(const void *one, const void *other)
{
    const struct kafka_key *a = one;
    const struct kafka_key *b = other;

    return a->topic == b->topic && a->partition == b->partition && a->client == b->client && a->group == b->group &&
           a->connection == b->connection && a->address == b->address && a->user == b->user && a->name == b->name &&
           a->object == b->object && a->number == b->number && a->api_key == b->api_key && a->error == b->error &&
           a->category == b->category && a->is_client == b->is_client && a->is_transactional == b->is_transactional &&
           a->is_earlier == b->is_earlier && kafka_endpoints_equal(&a->endpoint, &b->endpoint);
}

static struct entry *entry_of(const void *value)
{
    void *entry = (char *)value - offsetof(struct entry, value);

    return entry;
}

struct kafka_lru *kafka_lru_new_totals(wmem_allocator_t *scope, size_t value_size)
{
    const struct kafka_lru map = {scope, wmem_map_new(scope, hash_key, keys_equal), .value_size = value_size,
                                  .limit = UNBOUNDED};

    return wmem_memdup(scope, &map, sizeof map);
}

struct kafka_lru *kafka_lru_new_window(struct kafka_history *history, size_t value_size, uint32_t limit)
{
    struct kafka_lru *map = kafka_lru_new_totals(history->scope, value_size);

    map->limit = limit;
    map->history = history;
    return map;
}

struct kafka_lru *kafka_lru_new(struct kafka_history *history, size_t value_size, uint32_t limit)
{
    struct kafka_lru *map = kafka_lru_new_window(history, value_size, limit);

    map->evictions = &history->findings_dropped;
    return map;
}

void kafka_lru_set_destructor(struct kafka_lru *map, kafka_lru_destructor *destroy)
{
    map->destroy = destroy;
}

void kafka_lru_set_copier(struct kafka_lru *map, kafka_lru_copier *copy)
{
    map->copy = copy;
}

wmem_allocator_t *kafka_lru_scope(const struct kafka_lru *map)
{
    return map->scope;
}

/* Adds an entry with a zeroed value as the most recently used one. */
static struct entry *append(struct kafka_lru *map, const struct kafka_key *key)
{
    struct entry *entry = wmem_alloc0(map->scope, sizeof *entry + map->value_size);

    entry->key = *key;
    entry->link.data = entry;
    wmem_map_insert(map->entries, &entry->key, entry);
    g_queue_push_tail_link(&map->order, &entry->link);
    return entry;
}

/* At the first use of a map in a preview, sets its contents aside and continues with a copy of them. */
static void copy_if_previewed(struct kafka_lru *map)
{
    struct kafka_preview *preview = map->history != NULL ? map->history->findings_preview : NULL;

    if (preview == NULL) {
        return;
    }
    g_assert(map->destroy == NULL || map->copy != NULL);
    const struct saved_map saved = {map, *map};
    kafka_list_add(&preview->saved, preview->scope, &saved, sizeof saved);
    map->history = NULL;
    map->scope = preview->scope;
    map->entries = wmem_map_new(preview->scope, hash_key, keys_equal);
    map->evictions = map->evictions != NULL ? &preview->evictions : NULL;
    g_queue_init(&map->order);
    for (const GList *link = saved.original.order.head; link != NULL; link = link->next) {
        const struct entry *original = link->data;
        struct entry *entry = append(map, &original->key);
        memcpy(entry->value, original->value, map->value_size);
        if (map->copy != NULL) {
            map->copy(map->scope, entry->value);
        }
    }
}

void kafka_preview_undo(const struct kafka_preview *preview)
{
    for (uint32_t i = 0; i < kafka_list_count(preview->saved); i++) {
        const struct saved_map *saved = wmem_array_index(preview->saved, i);
        *saved->map = saved->original;
    }
}

static struct kafka_key resolve(struct kafka_key key)
{
    key.topic = kafka_topic_resolve(key.topic);
    key.partition = kafka_partition_resolve(key.partition);
    return key;
}

/* Looks under a resolved key, and then under the forms that identified its topic earlier. */
static struct entry *find_entry(const struct kafka_lru *map, const struct kafka_key *key)
{
    /* The caller may modify the value. The copy has the same contents, so it may be made through a constant pointer. */
    copy_if_previewed((struct kafka_lru *)map);
    struct entry *entry = map->order.tail != NULL ? map->order.tail->data : NULL;
    if (entry == NULL || keys_equal(key, &entry->key)) {
        return entry;
    }
    entry = wmem_map_lookup(map->entries, key);
    const struct kafka_topic_forms forms = kafka_topic_forms(entry == NULL ? kafka_key_topic(key) : NULL);
    for (unsigned i = 1; entry == NULL && i < forms.count; i++) {
        struct kafka_key other = *key;
        other.topic = key->topic != NULL ? forms.all[i] : NULL;
        other.partition = kafka_partition_in(key->partition, forms.all[i]);
        entry = kafka_key_topic(&other) != NULL ? wmem_map_lookup(map->entries, &other) : NULL;
    }
    return entry;
}

void *kafka_lru_find(const struct kafka_lru *map, const struct kafka_key *key)
{
    const struct kafka_key resolved = resolve(*key);
    struct entry *entry = find_entry(map, &resolved);

    return entry != NULL ? entry->value : NULL;
}

static struct entry *insert(struct kafka_lru *map, const struct kafka_key *key)
{
    if (map->order.length == map->limit) {
        kafka_lru_remove(map, kafka_lru_next(map, NULL));
        if (map->evictions != NULL) {
            (*map->evictions)++;
        }
    }
    return append(map, key);
}

void *kafka_lru_get(struct kafka_lru *map, const struct kafka_key *key)
{
    const struct kafka_key resolved = resolve(*key);
    const struct kafka_topic *topic = kafka_key_topic(&resolved);
    struct entry *entry = find_entry(map, &resolved);

    if (entry == NULL) {
        return insert(map, &resolved)->value;
    }
    /* Move the value from the topic's name to its ID, so that a recreated topic does not inherit it. */
    if (topic != kafka_key_topic(&entry->key) && topic->ref.is_id) {
        wmem_map_remove(map->entries, &entry->key);
        entry->key = resolved;
        wmem_map_insert(map->entries, &entry->key, entry);
    }
    if (map->limit != UNBOUNDED) {
        g_queue_unlink(&map->order, &entry->link);
        g_queue_push_tail_link(&map->order, &entry->link);
    }
    return entry->value;
}

bool kafka_lru_add(struct kafka_lru *map, const struct kafka_key *key)
{
    bool is_new = kafka_lru_find(map, key) == NULL;

    (void)kafka_lru_get(map, key);
    return is_new;
}

void kafka_lru_remove(struct kafka_lru *map, void *value)
{
    if (value == NULL) {
        return;
    }
    struct entry *entry = entry_of(value);
    wmem_map_remove(map->entries, &entry->key);
    g_queue_unlink(&map->order, &entry->link);
    if (map->destroy != NULL) {
        map->destroy(map->scope, value);
    }
    wmem_free(map->scope, entry);
}

void *kafka_lru_next(const struct kafka_lru *map, const void *value)
{
    const GList *link = value != NULL ? entry_of(value)->link.next : map->order.head;

    return link != NULL ? ((struct entry *)link->data)->value : NULL;
}

const struct kafka_key *kafka_lru_key(const void *value)
{
    return &entry_of(value)->key;
}
