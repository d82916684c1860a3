/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/usage.h"

#include "containers/list.h"
#include "model/clients.h"
#include "model/clusters.h"

/* Connections that are kept for one use of a name. */
#define MAX_CONNECTIONS 8

const char *kafka_usage_cluster(const struct kafka_model *model, const struct kafka_broker_peer *peer,
                                const struct kafka_client *client)
{
    const char *label = peer->cluster != NULL ? peer->cluster : kafka_peer_cluster(model, peer);

    return label == NULL && client != NULL ? client->cluster : label;
}

static const char *label_of(const struct kafka_usage *usage)
{
    return kafka_usage_cluster(usage->model, usage->peer, usage->client);
}

void kafka_usage_add(wmem_array_t **usages, struct kafka_usage *usage)
{
    const char *cluster = kafka_cluster_id(label_of(usage));
    unsigned count = 0;

    for (uint32_t i = 0; i < kafka_list_count(*usages); i++) {
        const struct kafka_usage *known = wmem_array_index(*usages, i);
        if (known->use == usage->use &&
            (known->peer == usage->peer || (cluster != NULL && known->cluster == cluster))) {
            return;
        }
        count += known->use == usage->use;
    }
    /* Connections of unknown clusters leave space for two known ones. */
    if (count < (cluster != NULL ? MAX_CONNECTIONS : MAX_CONNECTIONS - 2)) {
        usage->cluster = cluster;
        kafka_list_add(usages, usage->model->scope, usage, sizeof *usage);
    }
}

/* Joins the labels of the connections. `fallback` stands for one that may lead to any of several clusters. */
static const char *join_usages(wmem_array_t *usages, unsigned uses, const char *fallback)
{
    const char *all = NULL;

    for (uint32_t i = 0; i < kafka_list_count(usages); i++) {
        const struct kafka_usage *each = wmem_array_index(usages, i);
        bool counts = (each->use & uses) != 0 && kafka_has_several_clusters(each->model);
        const char *label = counts ? label_of(each) : NULL;
        all = kafka_clusters_join(all, kafka_clusters_are_several(label) ? fallback : label);
    }
    return all;
}

static const char *join_forms(const struct kafka_topic_forms *forms, unsigned uses, const char *fallback)
{
    const char *all = NULL;

    for (unsigned i = 0; i < forms->count; i++) {
        all = kafka_clusters_join(all, join_usages(*forms->all[i]->usages, uses, fallback));
    }
    return all;
}

bool kafka_topic_is_shared(const struct kafka_topic *topic, unsigned uses)
{
    /* Leaders are stored for each topic ID, but offsets are compared under the name. */
    const struct kafka_topic_forms forms =
        kafka_topic_forms(uses == KAFKA_USE_LEADERS ? topic : kafka_topic_named(topic));

    return kafka_clusters_are_several(join_forms(&forms, uses, join_forms(&forms, KAFKA_USE_LEADERS, NULL)));
}

bool kafka_group_is_shared(const struct kafka_group *group)
{
    return group != NULL && kafka_clusters_are_several(join_usages(
                                group->usages, KAFKA_USE_READ, join_usages(group->usages, KAFKA_USE_LEADERS, NULL)));
}
