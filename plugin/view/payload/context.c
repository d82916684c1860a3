/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view/payload/context.h"

bool kafka_payload_reserve_items(const struct kafka_payload_view *view, uint64_t count)
{
    const struct kafka_show *show = view->records->show;
    struct kafka_frame_budget *budget = view->records->budget;
    /* In a visible tree, leave room for the records that follow. */
    uint32_t limit = view->records->wants.visible ? show->max_items / 2 : show->max_items;

    if (view->tree == NULL) {
        return false;
    }
    if (budget->decoded_items + count <= limit && kafka_tree_item_count(show->tree) + count <= show->max_items) {
        budget->decoded_items += (uint32_t)count;
        return true;
    }
    if (!budget->decoded_limit_reported) {
        budget->decoded_limit_reported = true;
        /* Exempt from the limit on expert infos, so that the omission is never silent. */
        expert_add_info_format(show->pinfo, view->item, &ei_kafka_payload_limit,
                               "Some decoded fields omitted here and possibly in later records: per-packet limit "
                               "kafka.max_items (%u); kafka,records,decode=yes is not subject to it",
                               show->max_items);
    }
    return false;
}
