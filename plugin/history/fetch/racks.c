/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/racks.h"

#include "wire/partitions.h"

struct walk {
    const uint8_t *data;
    kafka_rack_cb *callback;
    void *context;
    int32_t broker;
};

static void on_leaf(void *context, const struct kafka_partition_ref *ref G_GNUC_UNUSED, const struct kafka_leaf *leaf)
{
    struct walk *walk = context;

    if (leaf->field->meaning == KAFKA_MEANING_BROKER_ID) {
        walk->broker = (int32_t)leaf->integer;
    } else if (leaf->field->meaning == KAFKA_MEANING_RACK && leaf->value.length > 0) {
        walk->callback(walk->context, walk->broker,
                       (struct kafka_name){walk->data + leaf->value.offset, leaf->value.length});
    }
}

void kafka_each_rack(const struct kafka_body *body, kafka_rack_cb *callback, void *context)
{
    (void)kafka_walk_partitions(body, on_leaf, &(struct walk){body->cursor.data, callback, context, -1});
}
