/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the capture has shown of the cluster and its clients so far. The trackers in history/ update it during the first
 * pass and publish events. Detectors, tables and the tree only read it.
 *
 * All objects are interned: they live as long as the model, and can be compared by pointer.
 */
#ifndef KAFKA_MODEL_MODEL_H
#define KAFKA_MODEL_MODEL_H

#include "model/identity.h"
#include "model/strings.h"
#include "model/topics.h"

struct kafka_model {
    wmem_allocator_t *scope;
    struct kafka_topic_ids *topic_ids;
    struct kafka_topics *topics;
    struct kafka_brokers *brokers;
    struct kafka_dns *dns;
    struct kafka_strings *strings;
    wmem_map_t *clients;   /* set of struct kafka_client, or NULL */
    wmem_map_t *groups;    /* struct kafka_name → struct kafka_group, or NULL */
    wmem_map_t *positions; /* see progress.h */

    /* The state of single modules, which define these structs. Each is NULL until its module needs it. */
    struct kafka_clusters *clusters;       /* clusters.c */
    struct kafka_subscribers *subscribers; /* events.c */
    struct kafka_group_progress *progress; /* progress.c */
};

/* Allocates an empty model that lives as long as `scope`. The caller sets `brokers` and `dns`. */
struct kafka_model *kafka_model_new(wmem_allocator_t *scope);

/* Interns a name as kafka_name_to_text() formats it. Returns NULL if it is empty. */
const char *kafka_model_intern(const struct kafka_model *model, struct kafka_name name);

#endif
