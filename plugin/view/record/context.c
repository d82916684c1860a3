/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view/record/context.h"

#include "host/preferences.h"
#include "host/work_counts.h"
#include "view/analysis/topic_ids.h"
#include "view/item/expert.h"
#include "view/secrets.h"

struct kafka_produce_request kafka_produce_request_of(const struct kafka_show *show)
{
    if (show->api_key != KAFKA_API_PRODUCE || !show->is_request || show->has_failed) {
        return (struct kafka_produce_request){0};
    }
    return (struct kafka_produce_request){show->decoded.version,
                                          show->identity != NULL &&
                                              show->identity->names[KAFKA_IDENTITY_TRANSACTIONAL_ID].length == 0};
}

void kafka_mark_rejection(const struct kafka_show *show, proto_item *item, const struct kafka_rejection *rejection)
{
    if (rejection != NULL) {
        kafka_expert_add_format(show->pinfo, item, &ei_kafka_invalid_batch, "Kafka rejects these records: %s",
                                rejection->rule);
    }
}

void kafka_view_apply_item_limit(struct kafka_records_view *view)
{
    if (view->tree != NULL && !kafka_show_can_add_item(view->show)) {
        view->tree = NULL;
        view->item = NULL;
    }
}

bool kafka_may_read_record(const struct kafka_records_view *view)
{
    return view->budget->read.records <
           kafka_parser_max_records(kafka_max_items(), tvb_captured_length(view->show->tvb));
}

void kafka_count_read_record(const struct kafka_records_view *view)
{
    view->budget->read.records++;
    kafka_work.records++;
}

bool kafka_reserve_record(const struct kafka_records_view *view)
{
    struct kafka_frame_budget *budget = view->budget;

    /* max_records applies only to a visible tree: filters must be able to match every record. */
    if ((view->wants.visible && budget->records_shown >= kafka_options().max_records) ||
        (view->show->tree != NULL && !kafka_show_can_add_item(view->show))) {
        budget->records_omitted++;
        return false;
    }
    budget->records_shown++;
    return true;
}

proto_item *kafka_add_raw_records(const struct kafka_records_view *view, int hf, size_t offset, size_t length)
{
    return kafka_add_raw_record_data(view->show->pinfo, view->tree, hf, view->tvb, offset, length, view->internal);
}

const char *kafka_entry_text(const struct kafka_records_view *view)
{
    wmem_allocator_t *scope = view->show->pinfo->pool;
    const struct kafka_topic_ref *topic = &view->topic_partition->topic;
    const char *name = topic->bytes != NULL ? kafka_topic_text(scope, topic) : "partition";

    if (!kafka_view_has_offsets(view)) {
        return wmem_strdup_printf(scope, "%s [%d]", name, view->topic_partition->partition);
    }
    return wmem_strdup_printf(scope, "%s [%d] at %" PRId64, name, view->topic_partition->partition, view->log_offset);
}
