/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Interns topic names and IDs for the lifetime of a capture, so that topics can be compared by pointer. */
#ifndef KAFKA_HISTORY_TOPICS_H
#define KAFKA_HISTORY_TOPICS_H

#include <wsutil/wmem/wmem.h>

#include "wire/partitions.h"

struct kafka_topic_ids;

struct kafka_topic {
    struct kafka_topic_ref ref; /* points to an interned copy */
};

struct kafka_topics;

/* Allocates empty state that lives as long as `scope`. Borrows `ids`. */
struct kafka_topics *kafka_topics_new(wmem_allocator_t *scope, const struct kafka_topic_ids *ids);

/* Returns the interned topic, adding it if needed, or NULL if ref->bytes is NULL. */
const struct kafka_topic *kafka_topic_intern(struct kafka_topics *topics, const struct kafka_topic_ref *ref);

/* Returns the topic if it has been interned, otherwise NULL. */
const struct kafka_topic *kafka_topic_find(const struct kafka_topics *topics, const struct kafka_topic_ref *ref);

/*
 * Like kafka_topic_intern(), but first resolves an ID to its name if that is known, so that both forms yield the same
 * topic. The result depends on the names known so far.
 */
const struct kafka_topic *kafka_topic_intern_name(struct kafka_topics *topics, const struct kafka_topic_ref *ref);

/* Caches the last topic lookup within one message. Must be zero-initialized. */
struct kafka_topic_cache {
    const uint8_t *bytes; /* location of the name or ID in the message */
    const struct kafka_topic *topic;
};

/* Cached kafka_topic_intern_name(). Messages group partitions by topic, so each topic is looked up only once. */
static inline const struct kafka_topic *kafka_topic_intern_cached(struct kafka_topics *topics,
                                                                  struct kafka_topic_cache *cache,
                                                                  const struct kafka_topic_ref *ref)
{
    if (ref->bytes != cache->bytes) {
        *cache = (struct kafka_topic_cache){ref->bytes, kafka_topic_intern_name(topics, ref)};
    }
    return cache->topic;
}

/* Map key for per-partition state. */
struct kafka_topic_partition {
    const struct kafka_topic *topic;
    int32_t partition;
};

/* Hash and equality functions for maps keyed by struct kafka_topic_partition. */
unsigned kafka_topic_partition_hash(const void *key);
gboolean kafka_topic_partitions_equal(const void *a, const void *b);

/* Map key for the state of one producer in one partition. */
struct kafka_producer_partition {
    int64_t producer_id;
    struct kafka_topic_partition topic_partition;
};

/* Hash and equality functions for maps keyed by struct kafka_producer_partition. */
unsigned kafka_producer_partition_hash(const void *key);
gboolean kafka_producer_partitions_equal(const void *a, const void *b);

#endif
