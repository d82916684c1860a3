/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The brokers that Metadata responses list. A response omits those that the cluster has fenced, and also those that
 * lack the client's listener, so it is compared only with earlier responses that share an entry with it.
 */
#ifndef KAFKA_MODEL_CLUSTERS_H
#define KAFKA_MODEL_CLUSTERS_H

#include "model/model.h"
#include "net/time.h"

/* A broker under one advertised address. Strings are interned. */
struct kafka_listing {
    const char *cluster_id; /* NULL before Metadata v2 */
    const char *address;    /* "host:port" or "[::1]:port" */
    int32_t id;
    struct kafka_listing *broker; /* shared by its addresses; has no address itself */
    bool is_missing;              /* set in `broker`: the latest response that could have listed it did not */
    struct kafka_listing *older;  /* the one that was first listed before it, or NULL */
    /* Circular list of the entries of the latest response that could have listed it; NULL if that one did not. */
    struct kafka_listing *next;
};

/*
 * Applies the struct kafka_advertised_broker of a complete Metadata response, and publishes the changes. `cluster_id`
 * is interned or NULL. First pass only.
 */
void kafka_clusters_update(struct kafka_model *model, const char *cluster_id, wmem_array_t *brokers,
                           const struct kafka_frame_time *now);

/* Returns the newest of all listings, or NULL. */
const struct kafka_listing *kafka_clusters_listings(const struct kafka_model *model);

/*
 * A cluster label says which cluster something belongs to. It is an interned cluster ID, NULL if that is unknown, or a
 * marker for several clusters. Returns the label that covers both of its arguments.
 */
const char *kafka_clusters_join(const char *one, const char *other);

/* Returns whether each label names a single cluster, and they are not the same. */
bool kafka_clusters_differ(const char *one, const char *other);

/* Returns the cluster ID in a label, or NULL if it stands for none or several. */
const char *kafka_cluster_id(const char *label);

/* Returns whether a label is the marker for several clusters. */
static inline bool kafka_clusters_are_several(const char *label)
{
    return kafka_cluster_id(label) != label;
}

/* Returns whether Metadata responses have had different cluster IDs so far. */
bool kafka_has_several_clusters(const struct kafka_model *model);

/* Like kafka_cluster_id(), but returns NULL unless there are several clusters. */
const char *kafka_cluster_to_show(const struct kafka_model *model, const char *label);

#endif
