/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/record/context.h"

#include "host/label.h"
#include "view/record/siblings.h"

#define GROUP_SIZE 1000

proto_tree *kafka_siblings_next(struct kafka_siblings *siblings, const struct kafka_records_view *view, size_t start,
                                size_t end, int64_t offset)
{
    size_t captured = tvb_captured_length(view->tvb);

    if (!KAFKA_HAS_SLOW_SIBLINGS || view->tree == NULL) {
        return view->tree;
    }
    if (siblings->count >= GROUP_SIZE && siblings->count % GROUP_SIZE == 0 &&
        kafka_is_wanted(view->show, hf_kafka_more_records)) {
        siblings->item = proto_tree_add_int64(view->tree, hf_kafka_more_records, view->tvb, (int)start, 0, offset);
        siblings->tree = proto_item_add_subtree(siblings->item, kafka_record_subtree(view, &ett_kafka_more_records));
        if (view->wants.visible) {
            kafka_item_label_number(siblings->item, "More from offset ", offset, "");
        }
    }
    siblings->count++;
    if (siblings->tree == NULL) {
        return view->tree;
    }
    proto_item_set_end(siblings->item, view->tvb, (int)(end < captured ? end : captured));
    return siblings->tree;
}
