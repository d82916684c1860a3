/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/read_cache.h"

#include <string.h>

/* An entry's own size, plus an allowance for its tree node and the allocator. */
#define ENTRY_BYTES (sizeof(struct kafka_cached_read) + 10 * sizeof(void *))

static int compare_keys(const void *one, const void *other, void *context G_GNUC_UNUSED)
{
    const struct kafka_read_key *a = one;
    const struct kafka_read_key *b = other;

    if (a->input != b->input) {
        return (uintptr_t)a->input < (uintptr_t)b->input ? -1 : 1;
    }
    if (a->size != b->size) {
        return a->size < b->size ? -1 : 1;
    }
    return (int)a->codec - (int)b->codec;
}

const struct kafka_cached_read *kafka_read_cache_find(const struct kafka_read_cache *cache,
                                                      const struct kafka_read_key *key)
{
    return cache != NULL && cache->entries != NULL ? g_tree_lookup(cache->entries, key) : NULL;
}

void kafka_read_cache_add(struct kafka_read_cache *cache, const struct kafka_cached_read *read)
{
    if (cache == NULL || cache->parsers < 2 || ENTRY_BYTES + read->output_size > cache->max_bytes - cache->bytes ||
        kafka_read_cache_find(cache, &read->key) != NULL) {
        return;
    }
    struct kafka_cached_read *copy = g_try_malloc(sizeof *copy + read->output_size);
    if (copy == NULL) {
        return;
    }
    *copy = *read;
    copy->output = read->output_size > 0 ? memcpy(copy + 1, read->output, read->output_size) : NULL;
    if (cache->entries == NULL) {
        cache->entries = g_tree_new_full(compare_keys, NULL, NULL, g_free);
    }
    g_tree_insert(cache->entries, &copy->key, copy);
    cache->bytes += ENTRY_BYTES + read->output_size;
}

void kafka_read_cache_clear(struct kafka_read_cache *cache)
{
    if (cache->entries != NULL) {
        g_tree_destroy(cache->entries);
    }
    *cache = (struct kafka_read_cache){0};
}
