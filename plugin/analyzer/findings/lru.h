/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Bounded detector state: a map that evicts its least recently used entry when it is full.
 *
 * It follows topic links: once the name of an ID is known, a key with either form finds the value of the other. Values
 * that both forms already have are not merged, so a detector that combines them needs a backlog (backlog.h).
 */
#ifndef KAFKA_ANALYZER_FINDINGS_LRU_H
#define KAFKA_ANALYZER_FINDINGS_LRU_H

#include "analyzer/findings/key.h"
#include "history/history.h"

/* The usual bound: partitions, groups or clients per detector. */
#define KAFKA_LRU_LIMIT 65536

struct kafka_lru;

/* Allocates a map of at most `limit` values. Evictions are counted in history->findings_dropped. */
struct kafka_lru *kafka_lru_new(struct kafka_history *history, size_t value_size, uint32_t limit);

/* Like kafka_lru_new(), for a documented window of recent items: evictions are routine and not counted. */
struct kafka_lru *kafka_lru_new_window(struct kafka_history *history, size_t value_size, uint32_t limit);

/* Allocates a map for the totals of a report in `scope`. It has no bound, and iterates in order of insertion. */
struct kafka_lru *kafka_lru_new_totals(wmem_allocator_t *scope, size_t value_size);

/* Returns the scope in which to allocate what a value of the map owns. It differs during a preview. */
wmem_allocator_t *kafka_lru_scope(const struct kafka_lru *map);

/* Frees what a value owns in `scope` when the value is evicted or removed. */
typedef void kafka_lru_destructor(wmem_allocator_t *scope, void *value);
void kafka_lru_set_destructor(struct kafka_lru *map, kafka_lru_destructor *destroy);

/* Duplicates in `scope` the memory that a shallow copy of a value points to. Needed if a backlog uses such a map. */
typedef void kafka_lru_copier(wmem_allocator_t *scope, void *value);
void kafka_lru_set_copier(struct kafka_lru *map, kafka_lru_copier *copy);

/* Returns the value for a key, or NULL. Does not count as a use. */
void *kafka_lru_find(const struct kafka_lru *map, const struct kafka_key *key);

/* Returns the value for a key, adding a zeroed one if needed; never NULL. Adding may free the least recently used. */
void *kafka_lru_get(struct kafka_lru *map, const struct kafka_key *key);

/* Treats a map with values of size 0 as a set. Returns whether the key is new. */
bool kafka_lru_add(struct kafka_lru *map, const struct kafka_key *key);

/* Removes and frees a value of the map, unless it is NULL. */
void kafka_lru_remove(struct kafka_lru *map, void *value);

/* Iterates from the least recently used value. Pass NULL for the first; returns NULL after the last. */
void *kafka_lru_next(const struct kafka_lru *map, const void *value);

/* Returns the key of a value in a map. */
const struct kafka_key *kafka_lru_key(const void *value);

/*
 * Changes to the maps of a history that can be undone. While history->findings_preview points to it, the first lookup
 * in a map replaces the map's contents with a copy. Initialize only `scope`.
 */
struct kafka_preview {
    wmem_allocator_t *scope; /* owns the copies, whose values stay readable after the undo */
    wmem_array_t *saved;     /* the original contents, or NULL */
    uint64_t evictions;      /* those that history->findings_dropped would have counted */
};

/* Restores each copied map. */
void kafka_preview_undo(const struct kafka_preview *preview);

#endif
