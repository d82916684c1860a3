/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Walks a message and reports each leaf together with the topic and partition it belongs to. */
#ifndef KAFKA_WIRE_PARTITIONS_H
#define KAFKA_WIRE_PARTITIONS_H

#include "wire/body.h"
#include "wire/walk.h"

/* A topic name or ID. Points into the message. */
struct kafka_topic_ref {
    const uint8_t *bytes; /* NULL if there is no topic */
    size_t length;
    bool is_id;
};

struct kafka_partition_ref {
    struct kafka_topic_ref topic;
    int32_t partition; /* -1 if there is no partition */
};

/*
 * Sets `topic` from a leaf that holds a topic name or, if `is_id`, a topic ID. The leaf's offsets are relative to
 * `data`. Names are truncated to KAFKA_TOPIC_NAME_MAX, and an empty name does not replace an ID. A zero ID does
 * not replace the name that directly precedes it.
 */
void kafka_partition_ref_set_topic(struct kafka_topic_ref *topic, const uint8_t *data, const struct kafka_leaf *leaf,
                                   bool is_id);

/* Called for each leaf. If the leaf itself is a topic or partition field, `partition` already reflects it. */
typedef void kafka_partition_leaf_cb(void *context, const struct kafka_partition_ref *partition,
                                     const struct kafka_leaf *leaf);

/*
 * Invokes `leaf` for each fully captured leaf of the body, and for truncated records fields. If the result is
 * KAFKA_WALK_MALFORMED, the reported values are unreliable.
 */
enum kafka_walk_result kafka_walk_partitions(const struct kafka_body *body, kafka_partition_leaf_cb *leaf,
                                             void *context);

#endif
