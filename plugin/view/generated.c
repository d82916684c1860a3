/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/generated.h"

#include "host/value_items.h"

void kafka_generate_uint(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                         uint32_t value)
{
    if (kafka_is_wanted(show, hf)) {
        proto_item_set_generated(kafka_add_uint(tree, hf, show->tvb, offset, length, value));
    }
}

void kafka_generate_int64(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                          int64_t value)
{
    if (kafka_is_wanted(show, hf)) {
        proto_item_set_generated(kafka_add_int64(tree, hf, show->tvb, offset, length, value));
    }
}

void kafka_generate_string(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                           const char *value)
{
    if (kafka_is_wanted(show, hf)) {
        proto_item_set_generated(proto_tree_add_string(tree, hf, show->tvb, (int)offset, (int)length, value));
    }
}

void kafka_generate_time(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                         const nstime_t *value)
{
    if (kafka_is_wanted(show, hf)) {
        proto_item_set_generated(kafka_add_time(tree, hf, show->tvb, offset, length, value));
    }
}
