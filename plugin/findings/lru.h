/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Bounded detector state: a map that evicts its least recently used entry when it is full. */
#ifndef KAFKA_FINDINGS_LRU_H
#define KAFKA_FINDINGS_LRU_H

#include "history/history.h"

#include <stdbool.h>
#include <stdint.h>

/* The usual bound: partitions, groups or clients per detector. */
#define KAFKA_LRU_LIMIT 65536

/* Interned pointers (topics, subjects, connections) and numbers. Unused parts are zero. */
struct kafka_key {
    const void *refs[3];
    int64_t numbers[2];
};

struct kafka_lru;

/* Allocates a map of at most `limit` values. Evictions are counted in history->findings_dropped. */
struct kafka_lru *kafka_lru_new(struct kafka_history *history, size_t value_size, uint32_t limit);

/* Like kafka_lru_new(), for a documented window of recent items: evictions are routine and not counted. */
struct kafka_lru *kafka_lru_new_window(struct kafka_history *history, size_t value_size, uint32_t limit);

/* Frees what a value owns in `scope`, the history's, when the value is evicted or removed. */
typedef void kafka_lru_destructor(wmem_allocator_t *scope, void *value);
void kafka_lru_set_destructor(struct kafka_lru *map, kafka_lru_destructor *destroy);

/* Returns the value for a key, or NULL. Does not count as a use. */
void *kafka_lru_find(const struct kafka_lru *map, const struct kafka_key *key);

/* Returns the value for a key, adding a zeroed one if needed; never NULL. Adding may free the least recently used. */
void *kafka_lru_get(struct kafka_lru *map, const struct kafka_key *key);

/* Frees the value for a key, if there is one. */
void kafka_lru_remove(struct kafka_lru *map, const struct kafka_key *key);

/* Iterates from the least recently used value. Pass NULL for the first; returns NULL after the last. */
void *kafka_lru_next(const struct kafka_lru *map, const void *value);

/* Returns the key of a value in a map. */
const struct kafka_key *kafka_lru_key(const void *value);

#endif
