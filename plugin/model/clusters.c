/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/clusters.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "model/contents.h"
#include "model/events.h"

struct kafka_clusters {
    wmem_map_t *all;   /* set of struct kafka_listing */
    const char *label; /* of all listings */
    struct kafka_listing *newest;
};

static unsigned hash_listing(const void *key)
{
    const struct kafka_listing *listing = key;

    return KAFKA_HASH_WORDS((uintptr_t)listing->cluster_id, (uintptr_t)listing->address, (uint64_t)listing->id);
}

static gboolean listings_equal(const void *one, const void *other)
{
    const struct kafka_listing *a = one;
    const struct kafka_listing *b = other;

    return a->cluster_id == b->cluster_id && a->address == b->address && a->id == b->id;
}

static struct kafka_clusters *new_clusters(wmem_allocator_t *scope)
{
    struct kafka_clusters *clusters = wmem_new0(scope, struct kafka_clusters);

    clusters->all = wmem_map_new(scope, hash_listing, listings_equal);
    return clusters;
}

static struct kafka_listing *intern(const struct kafka_model *model, const struct kafka_listing *key)
{
    struct kafka_listing *listing = wmem_map_lookup(model->clusters->all, key);

    if (listing == NULL) {
        listing = wmem_memdup(model->scope, key, sizeof *key);
        wmem_map_insert(model->clusters->all, listing, listing);
    }
    return listing;
}

/* Returns NULL if the entry is invalid. */
static struct kafka_listing *intern_listing(const struct kafka_model *model, const char *cluster_id,
                                            const struct kafka_advertised_broker *broker)
{
    struct kafka_clusters *clusters = model->clusters;
    const char *host = broker->id >= 0 ? kafka_model_intern(model, broker->host) : NULL;

    if (host == NULL) {
        return NULL;
    }
    char *address = g_strdup_printf(strchr(host, ':') != NULL ? "[%s]:%d" : "%s:%d", host, broker->port);
    struct kafka_listing *listing =
        intern(model, &(struct kafka_listing){cluster_id, kafka_model_intern(model, kafka_name_of(address)),
                                              .id = broker->id});
    g_free(address);
    if (listing->broker == NULL) {
        listing->broker = intern(model, &(struct kafka_listing){cluster_id, .id = broker->id});
        listing->older = clusters->newest;
        clusters->newest = listing;
        clusters->label = kafka_clusters_join(clusters->label, cluster_id);
    }
    listing->broker->is_missing = false;
    return listing;
}

/* Dissolves the circular list that contains `listing`, and adds its members to `members`. */
static void unlink_all(struct kafka_listing *listing, GPtrArray *members)
{
    while (listing->next != NULL) {
        g_ptr_array_add(members, listing);
        listing = g_steal_pointer(&listing->next);
    }
}

static void publish(const struct kafka_model *model, const struct kafka_listing *listing,
                    const struct kafka_frame_time *now)
{
    const struct kafka_event event = {listing->next != NULL ? KAFKA_EVENT_BROKER_LISTED : KAFKA_EVENT_BROKER_UNLISTED,
                                      *now, .listing = listing};

    kafka_events_publish(model, &event);
}

void kafka_clusters_update(struct kafka_model *model, const char *cluster_id, wmem_array_t *brokers,
                           const struct kafka_frame_time *now)
{
    GPtrArray *current = g_ptr_array_new();
    GPtrArray *previous = g_ptr_array_new();
    GHashTable *ids = g_hash_table_new(kafka_direct_hash, g_direct_equal);

    if (model->clusters == NULL) {
        model->clusters = new_clusters(model->scope);
    }
    for (uint32_t i = 0; i < kafka_list_count(brokers); i++) {
        struct kafka_listing *listing = intern_listing(model, cluster_id, wmem_array_index(brokers, i));
        if (listing != NULL && g_hash_table_add(ids, GINT_TO_POINTER(listing->id))) {
            g_ptr_array_add(current, listing);
            unlink_all(listing, previous);
        }
    }
    /* Link the brokers of this response in a ring, so that a later response finds them all through any one. */
    for (unsigned i = 0; i < current->len; i++) {
        struct kafka_listing *listing = current->pdata[i];
        listing->next = current->pdata[(i + 1) % current->len];
    }
    /* Only IDs are compared: a broker that has moved to another address is still there. */
    for (unsigned i = 0; i < previous->len; i++) {
        const struct kafka_listing *listing = previous->pdata[i];
        if (!g_hash_table_remove(ids, GINT_TO_POINTER(listing->id)) && listing->next == NULL) {
            listing->broker->is_missing = true;
            publish(model, listing, now);
        }
    }
    for (unsigned i = 0; previous->len > 0 && i < current->len; i++) {
        const struct kafka_listing *listing = current->pdata[i];
        if (g_hash_table_contains(ids, GINT_TO_POINTER(listing->id))) {
            publish(model, listing, now);
        }
    }
    g_hash_table_unref(ids);
    g_ptr_array_unref(previous);
    g_ptr_array_unref(current);
}

const struct kafka_listing *kafka_clusters_listings(const struct kafka_model *model)
{
    return model->clusters != NULL ? model->clusters->newest : NULL;
}

static const char several_clusters[] = "several";

const char *kafka_clusters_join(const char *one, const char *other)
{
    if (one == NULL) {
        return other;
    }
    if (other == NULL || other == one) {
        return one;
    }
    return several_clusters;
}

bool kafka_clusters_differ(const char *one, const char *other)
{
    return one != other && one != NULL && other != NULL && one != several_clusters && other != several_clusters;
}

const char *kafka_cluster_id(const char *label)
{
    return label != several_clusters ? label : NULL;
}

bool kafka_has_several_clusters(const struct kafka_model *model)
{
    return model->clusters != NULL && model->clusters->label == several_clusters;
}

const char *kafka_cluster_to_show(const struct kafka_model *model, const char *label)
{
    return kafka_has_several_clusters(model) ? kafka_cluster_id(label) : NULL;
}
