/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resolves topic IDs to names in the tree, and reports IDs that map to more than one name. */
#ifndef KAFKA_VIEW_ANALYSIS_TOPIC_IDS_H
#define KAFKA_VIEW_ANALYSIS_TOPIC_IDS_H

#include "compat.h"

#include "model/topic_ids.h"
#include "model/topics.h"
#include "wire/walk.h"

/* State for pairing topic IDs with names in the same structure during the walk of one message; zero-initialize it. */
struct kafka_topic_ids_walk {
    const struct kafka_field *pending_name; /* name field expected after an ID, or NULL */
    struct kafka_span pending_id;           /* ID that is waiting for its name */
    proto_tree *pending_tree;               /* tree for items generated for the pending ID */
    const struct kafka_field *last_name;    /* most recently visited name field */
    struct kafka_span last_value;
};

struct kafka_history;
struct kafka_show;

/*
 * Returns the name for the topic ID in `leaf`, owned by the capture history. Returns NULL if the name is unknown or the
 * enclosing structure contains it.
 */
const char *kafka_topic_ids_resolve_unnamed(const struct kafka_topic_ids_walk *walk, const struct kafka_show *show,
                                            const struct kafka_leaf *leaf);

/*
 * Handlers for a topic ID leaf and a topic name leaf. Together they add a generated name if the structure has none, and
 * an expert info if the capture maps the ID to a different name elsewhere. `item` is the leaf's item, or NULL; `tree`
 * receives the generated items.
 */
void kafka_topic_ids_show_id(struct kafka_topic_ids_walk *walk, struct kafka_show *show, proto_tree *tree,
                             proto_item *item, const struct kafka_leaf *leaf);
void kafka_topic_ids_show_name(struct kafka_topic_ids_walk *walk, struct kafka_show *show, proto_item *item,
                               const struct kafka_leaf *leaf);

/* Returns the topic name if known, otherwise the topic ID in Kafka's text form, allocated in `scope`. */
const char *kafka_topic_text(wmem_allocator_t *scope, const struct kafka_topic_ref *topic);

/* Registers fields and expert infos. Call once, after the schema fields are registered. */
void kafka_topic_ids_register(int proto);

/* Seeds the history of a new capture with topic names from the preference table and from earlier captures. */
void kafka_topic_ids_seed_history(struct kafka_history *history);

#endif
