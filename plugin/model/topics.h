/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Topics and partitions, interned for the lifetime of a capture.
 *
 * A message refers to a topic by name or by ID (KIP-516). Each of these forms is one immutable object, which is the
 * right key for matching a response to its request. Once a name is learned for an ID, the two forms are linked:
 *
 * - kafka_topic_resolve() gives the object that identifies the topic. That is the ID, so a recreated topic is a new
 *   object, and a name stands for its newest ID. However, an ID stands for its name if the name is inferred, since it
 *   can be withdrawn, or is in use in several clusters, since a message with a name does not say which it means.
 * - kafka_topic_forms() gives all forms under which its state may be stored.
 *
 * The functions that take a topic or a partition accept NULL, and then return NULL, false or nothing.
 */
#ifndef KAFKA_MODEL_TOPICS_H
#define KAFKA_MODEL_TOPICS_H

#include "model/strings.h"
#include "model/topic_ids.h"

struct kafka_topic {
    struct kafka_topic_ref ref;    /* points to an interned copy */
    const char *text;              /* the name as valid UTF-8, or the ID in Kafka's text form */
    wmem_array_t **usages;         /* see usage.h */
    struct kafka_topic_link *link; /* private */
};

/* Value of kafka_leadership.leader if no message has named one. Kafka itself uses -1 for an offline partition. */
#define KAFKA_LEADER_UNKNOWN (-2)

/* Read the state with the functions in partitions.h, which also consider the topic's other forms. */
struct kafka_partition {
    const struct kafka_topic *topic; /* NULL if the message names none */
    int32_t index;                   /* negative if the message names none */
    uint32_t derived_forms;          /* partitions created by kafka_partition_resolve() since a message named it */
    struct kafka_leadership *leadership;
    struct kafka_leadership *elsewhere; /* the leadership in another cluster, or NULL */
    struct kafka_partition_log *log;
    struct kafka_follower *followers; /* NULL if there are none; see history/fetch/followers.c */
};

struct kafka_topics;

/* Allocates empty state that lives as long as `scope`. Borrows `ids` and `strings`. */
struct kafka_topics *kafka_topics_new(wmem_allocator_t *scope, struct kafka_topic_ids *ids,
                                      struct kafka_strings *strings);

/*
 * These update the names in topic_ids.h and link the two forms. `cluster` is an interned cluster ID, or NULL if it is
 * unknown. First pass only.
 */
void kafka_topics_add_name(struct kafka_topics *topics, const struct kafka_topic_mapping *mapping, const char *cluster,
                           uint32_t frame);
void kafka_topics_infer_name(struct kafka_topics *topics, const struct kafka_topic *id,
                             const struct kafka_topic_ref *name, uint32_t frame);

/* Returns the topic in the given form, adding it if needed, or NULL if ref->bytes is NULL. */
const struct kafka_topic *kafka_topic_intern(struct kafka_topics *topics, const struct kafka_topic_ref *ref);

/* Calls `callback` with each form of each topic as its second argument. */
void kafka_topics_for_each(const struct kafka_topics *topics, GHFunc callback, void *context);

/* Returns NULL for the zero ID, and one object for all names that read alike. Otherwise returns `topic`. */
const struct kafka_topic *kafka_topic_normalize(struct kafka_topics *topics, const struct kafka_topic *topic);

/* Returns the topic's identity, given the names known so far. */
const struct kafka_topic *kafka_topic_resolve(const struct kafka_topic *topic);

#define KAFKA_MAX_FORMS 8

struct kafka_topic_forms {
    unsigned count;
    const struct kafka_topic *all[KAFKA_MAX_FORMS];
};

/* Returns `topic` itself, followed by the newest ID of a name in each cluster, or by the name of such an ID. */
struct kafka_topic_forms kafka_topic_forms(const struct kafka_topic *topic);

/* Returns the ID that the name of `topic` had before the topic was recreated, or NULL. */
const struct kafka_topic *kafka_topic_predecessor(const struct kafka_topic *topic);

/* Returns the frame that named a recreated topic, otherwise 0. Older state under the name is its predecessor's. */
uint32_t kafka_topic_first_frame(const struct kafka_topic *topic);

/* Returns the form to show: the name if that is known by now, otherwise `topic`. */
const struct kafka_topic *kafka_topic_named(const struct kafka_topic *topic);

/* Returns the frame that completed the evidence if `topic` is an ID whose name is inferred, otherwise 0. */
uint32_t kafka_topic_inferred_frame(const struct kafka_topic *topic);

/*
 * Returns the IDs (const struct kafka_topic *) that a name has had, oldest first, or NULL. There are several if the
 * topic was recreated or exists in several clusters. The list includes inferred links that were withdrawn.
 */
wmem_array_t *kafka_topic_ids_of(const struct kafka_topic *name);

/* These return a partition, adding it if needed; never NULL. `topic` may be NULL. */
struct kafka_partition *kafka_partition_get(struct kafka_topics *topics, const struct kafka_topic *topic,
                                            int32_t index);
struct kafka_partition *kafka_partition_intern(struct kafka_topics *topics, const struct kafka_partition_ref *ref);

/* Returns the partition with the same index in `topic`, or NULL if there is no such object yet. */
struct kafka_partition *kafka_partition_in(const struct kafka_partition *partition, const struct kafka_topic *topic);

struct kafka_partition_forms {
    unsigned count;
    struct kafka_partition *all[KAFKA_MAX_FORMS];
};

/* Like kafka_topic_resolve() and kafka_topic_forms(). The latter omits the forms that were never interned. */
const struct kafka_partition *kafka_partition_resolve(const struct kafka_partition *partition);
struct kafka_partition_forms kafka_partition_forms(const struct kafka_partition *partition);

static inline bool kafka_partitions_equal(const struct kafka_partition *one, const struct kafka_partition *other)
{
    return one == other || kafka_partition_resolve(one) == kafka_partition_resolve(other);
}

/* Returns a reference that stays valid as long as the partition, which must not be NULL. */
static inline struct kafka_partition_ref kafka_partition_to_ref(const struct kafka_partition *partition)
{
    return (struct kafka_partition_ref){partition->topic != NULL ? partition->topic->ref : (struct kafka_topic_ref){0},
                                        partition->index};
}

/* Map key for the state of one producer in one partition. */
struct kafka_producer_partition {
    int64_t producer_id;
    const struct kafka_partition *partition;
    const char *cluster; /* its ID if another cluster has used the key first, otherwise NULL */
};

/* Hash and equality functions for maps keyed by struct kafka_producer_partition. */
unsigned kafka_producer_partition_hash(const void *key);
gboolean kafka_producer_partitions_equal(const void *a, const void *b);

#endif
