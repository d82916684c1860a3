/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/partitions.h"

#include <string.h>

#include "wire/topic_names.h"

struct walk {
    const struct kafka_cursor *cursor;
    kafka_partition_leaf_cb *leaf;
    void *context;
    struct kafka_partition_ref current;
};

void kafka_partition_ref_set_topic(struct kafka_topic_ref *topic, const uint8_t *data, const struct kafka_leaf *leaf,
                                   bool is_id)
{
    /* If a struct has both an ID and a name, the later one wins, but a null or empty name never does. */
    if (!is_id && leaf->value.length == 0 && topic->is_id) {
        return;
    }
    /* A zero ID next to a name means that the ID is unknown, as in the Metadata response for a missing topic. */
    if (is_id && !topic->is_id && topic->bytes != NULL && topic->bytes + topic->length == data + leaf->offset &&
        kafka_load64(data + leaf->offset) == 0 && kafka_load64(data + leaf->offset + 8) == 0) {
        return;
    }
    topic->bytes = leaf->value.length > 0 ? data + leaf->value.offset : NULL;
    /* Bound the length, because callers may process the name for each of thousands of partitions. */
    topic->length = leaf->value.length < KAFKA_TOPIC_NAME_MAX ? leaf->value.length : KAFKA_TOPIC_NAME_MAX;
    topic->is_id = is_id;
}

static void set_topic(struct walk *walk, const struct kafka_leaf *leaf, bool is_id)
{
    kafka_partition_ref_set_topic(&walk->current.topic, walk->cursor->data, leaf, is_id);
    walk->current.partition = -1;
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct walk *walk = context;

    if (leaf->value.offset + leaf->value.length > walk->cursor->captured && leaf->field->type != KAFKA_TYPE_RECORDS) {
        return;
    }
    switch (leaf->field->meaning) {
    case KAFKA_MEANING_TOPIC_NAME:
        set_topic(walk, leaf, false);
        break;
    case KAFKA_MEANING_TOPIC_ID:
        set_topic(walk, leaf, true);
        break;
    case KAFKA_MEANING_PARTITION:
        walk->current.partition = (int32_t)leaf->integer;
        break;
    default:
        break;
    }
    walk->leaf(walk->context, &walk->current, leaf);
}

enum kafka_walk_result kafka_walk_partitions(const struct kafka_body *body, kafka_partition_leaf_cb *leaf,
                                             void *context)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;
    struct walk walk = {.cursor = &body->cursor, .leaf = leaf, .context = context, .current.partition = -1};

    visitor.leaf = on_leaf;
    return kafka_walk(&cursor, body->message, body->version, &visitor, &walk);
}
