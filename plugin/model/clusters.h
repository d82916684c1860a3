/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The brokers that Metadata responses list. A response omits those that the cluster has fenced, and also those that
 * lack the client's listener, so it is compared only with earlier responses that share an entry with it.
 */
#ifndef KAFKA_MODEL_CLUSTERS_H
#define KAFKA_MODEL_CLUSTERS_H

#include "model/model.h"
#include "net/endpoint.h"
#include "net/time.h"

/* A broker under one advertised address. Strings are interned. */
struct kafka_listing {
    const char *cluster_id; /* NULL before Metadata v2 */
    const char *address;    /* "host:port" or "[::1]:port" */
    int32_t id;
    const char *rack;             /* or NULL */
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
 * Returns the listing of a broker: the latest one with its address (may be NULL) and ID, or else one with its ID if no
 * other cluster has that ID. Otherwise returns NULL.
 */
const struct kafka_listing *kafka_clusters_find(const struct kafka_model *model, int32_t id, const char *address);

/*
 * A cluster label says which cluster something belongs to. It is an interned cluster ID, NULL if that is unknown, or a
 * marker for several clusters. Returns the label that covers both of its arguments.
 */
const char *kafka_clusters_join(const char *one, const char *other);

/* Returns whether each label names a single cluster, and they are not the same. */
bool kafka_clusters_differ(const char *one, const char *other);

/* Records that a cluster has a listener at an endpoint. `cluster_id` is interned or NULL. First pass only. */
void kafka_clusters_add_listener(struct kafka_model *model, const char *cluster_id, const struct kafka_endpoint *at);

/* Returns the cluster label of the listener at an endpoint. */
const char *kafka_cluster_at(const struct kafka_model *model, const struct kafka_endpoint *at);

#endif
