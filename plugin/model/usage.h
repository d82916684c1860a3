/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The clusters in which each topic and group is used. The model has one state for each name, so that state is
 * meaningless if the name is "shared": used in several clusters. Whatever depends on it is then unknown.
 */
#ifndef KAFKA_MODEL_USAGE_H
#define KAFKA_MODEL_USAGE_H

#include "model/brokers.h"
#include "model/groups.h"

enum kafka_use {
    KAFKA_USE_READ = 1, /* fetches and committed offsets; for a group, a response to a member or a commit */
    KAFKA_USE_WRITE = 2,
    KAFKA_USE_LEADERS = 4, /* a response has named a leader; for a group, any lookup */
    KAFKA_USE_OFFSETS = KAFKA_USE_READ | KAFKA_USE_WRITE,
};

/* Returns the cluster label (clusters.h) of a connection: that of its broker, or else of its client (may be NULL). */
const char *kafka_usage_cluster(const struct kafka_model *model, const struct kafka_broker_peer *peer,
                                const struct kafka_client *client);

/* One kind of use on a connection, whose cluster may become known later. */
struct kafka_usage {
    enum kafka_use use;
    struct kafka_model *model;
    const struct kafka_broker_peer *peer;
    const struct kafka_client *client;
    const char *cluster; /* ID when it was added, or NULL; private */
};

/* Adds a copy of `usage` to the `usages` of a topic or group, unless it is redundant. First pass only. */
void kafka_usage_add(wmem_array_t **usages, struct kafka_usage *usage);

/* These use what is known so far, and return false for NULL. `uses` is a set of enum kafka_use. */
bool kafka_topic_is_shared(const struct kafka_topic *topic, unsigned uses);
bool kafka_group_is_shared(const struct kafka_group *group);

#endif
