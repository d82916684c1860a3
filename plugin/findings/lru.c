/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/lru.h"

#include <stddef.h>
#include <string.h>

#include "containers/hash.h"

struct entry {
    GList link; /* `data` points to `value` */
    struct kafka_key key;
    int64_t value[];
};

struct kafka_lru {
    struct kafka_history *history;
    wmem_map_t *entries;
    GQueue order; /* least recently used first */
    size_t value_size;
    uint32_t limit;
    bool is_window;
    kafka_lru_destructor *destroy; /* or NULL */
};

static unsigned hash_key(const void *data)
{
    const struct kafka_key *key = data;

    return KAFKA_HASH_WORDS((uintptr_t)key->refs[0], (uintptr_t)key->refs[1], (uintptr_t)key->refs[2], key->numbers[0],
                            key->numbers[1]);
}

static gboolean keys_equal(const void *one, const void *other)
{
    const struct kafka_key *a = one;
    const struct kafka_key *b = other;

    return a->refs[0] == b->refs[0] && a->refs[1] == b->refs[1] && a->refs[2] == b->refs[2] &&
           a->numbers[0] == b->numbers[0] && a->numbers[1] == b->numbers[1];
}

static const struct entry *entry_of(const void *value)
{
    const void *entry = (const char *)value - offsetof(struct entry, value);

    return entry;
}

struct kafka_lru *kafka_lru_new(struct kafka_history *history, size_t value_size, uint32_t limit)
{
    struct kafka_lru *map = wmem_new(history->scope, struct kafka_lru);

    *map = (struct kafka_lru){.history = history,
                              .entries = wmem_map_new(history->scope, hash_key, keys_equal),
                              .value_size = value_size,
                              .limit = limit};
    return map;
}

struct kafka_lru *kafka_lru_new_window(struct kafka_history *history, size_t value_size, uint32_t limit)
{
    struct kafka_lru *map = kafka_lru_new(history, value_size, limit);

    map->is_window = true;
    return map;
}

void kafka_lru_set_destructor(struct kafka_lru *map, kafka_lru_destructor *destroy)
{
    map->destroy = destroy;
}

void *kafka_lru_find(const struct kafka_lru *map, const struct kafka_key *key)
{
    struct entry *entry = wmem_map_lookup(map->entries, key);

    return entry != NULL ? entry->value : NULL;
}

void *kafka_lru_get(struct kafka_lru *map, const struct kafka_key *key)
{
    if (map->order.tail != NULL && keys_equal(key, kafka_lru_key(map->order.tail->data))) {
        return map->order.tail->data;
    }
    struct entry *entry = wmem_map_lookup(map->entries, key);
    if (entry != NULL) {
        g_queue_unlink(&map->order, &entry->link);
    } else {
        entry = wmem_alloc0(map->history->scope, sizeof *entry + map->value_size);
        entry->key = *key;
        entry->link.data = entry->value;
        wmem_map_insert(map->entries, &entry->key, entry);
    }
    g_queue_push_tail_link(&map->order, &entry->link);
    if (map->order.length > map->limit) {
        kafka_lru_remove(map, kafka_lru_key(map->order.head->data));
        if (!map->is_window) {
            map->history->findings_dropped++;
        }
    }
    return entry->value;
}

void kafka_lru_remove(struct kafka_lru *map, const struct kafka_key *key)
{
    struct entry *entry = wmem_map_remove(map->entries, key);

    if (entry != NULL) {
        g_queue_unlink(&map->order, &entry->link);
        if (map->destroy != NULL) {
            map->destroy(map->history->scope, entry->value);
        }
        wmem_free(map->history->scope, entry);
    }
}

void *kafka_lru_next(const struct kafka_lru *map, const void *value)
{
    const GList *link = value != NULL ? entry_of(value)->link.next : map->order.head;

    return link != NULL ? link->data : NULL;
}

const struct kafka_key *kafka_lru_key(const void *value)
{
    return &entry_of(value)->key;
}
