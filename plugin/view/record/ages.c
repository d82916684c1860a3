/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/record/ages.h"

#include "view/generated.h"
#include "view/item/expert.h"
#include "wire/record/record_set.h"
#include "host/value_items.h"

static int hf_min_age = -1;
static int hf_max_age = -1;
static expert_field ei_future = EI_INIT;

static bool is_fetch_response(const struct kafka_show *show)
{
    return !show->is_request && (show->api_key == KAFKA_API_FETCH || show->api_key == KAFKA_API_SHARE_FETCH);
}

static nstime_t age_of(const struct kafka_show *show, int64_t timestamp)
{
    nstime_t created = kafka_time_of(timestamp);
    nstime_t age;

    nstime_delta(&age, &show->pinfo->abs_ts, &created);
    return age;
}

void kafka_show_age(const struct kafka_records_view *view, uint16_t attributes, int64_t timestamp, size_t offset,
                    size_t length)
{
    if (is_fetch_response(view->show) && kafka_is_create_time(attributes, timestamp) &&
        kafka_view_wants(view, KAFKA_FIELD_AGE)) {
        nstime_t age = age_of(view->show, timestamp);
        proto_item_set_generated(
            proto_tree_add_time(view->tree, hf_kafka_record_age, view->tvb, (int)offset, (int)length, &age));
    }
}

static struct kafka_create_times find_create_times(struct kafka_cursor cursor)
{
    struct kafka_create_times created = {.last = -1};
    struct kafka_record_set_entry entry;

    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        kafka_create_times_add(&created, &entry);
    }
    return created;
}

void kafka_show_ages(struct kafka_show *show, proto_tree *tree, const struct kafka_leaf *leaf)
{
    const struct kafka_span *records = &leaf->value;

    if (!is_fetch_response(show) || records->length == 0 ||
        !(kafka_is_visible_or_referenced(show, hf_min_age) || kafka_is_visible_or_referenced(show, hf_max_age) ||
          show->wants_expert)) {
        return;
    }
    struct kafka_create_times created = find_create_times((struct kafka_cursor){
        show->data, records->offset, records->offset + records->length, tvb_captured_length(show->tvb)});
    if (created.last < 0) {
        return;
    }
    nstime_t min_age = age_of(show, created.last);
    nstime_t max_age = age_of(show, created.first);
    kafka_generate_time(show, tree, hf_min_age, leaf->offset, 0, &min_age);
    kafka_generate_time(show, tree, hf_max_age, leaf->offset, 0, &max_age);
    if (min_age.secs < 0 || min_age.nsecs < 0) {
        kafka_expert_add_format(show->pinfo, show->item, &ei_future,
                                "Record timestamps are in the future: the producer and capture clocks differ");
    }
}

void kafka_ages_register(int proto)
{
    const struct kafka_field_row fields[] = {
        {&hf_min_age,
         {"Minimum Age", "kafka.record_age.min", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time from the newest CreateTime in the partition's record set to this response", HFILL}},
        {&hf_max_age,
         {"Maximum Age", "kafka.record_age.max", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time from the oldest first timestamp of the partition's batches to this response", HFILL}},
    };
    static ei_register_info infos[] = {
        {&ei_future,
         {"kafka.record_age.negative", PI_SEQUENCE, PI_NOTE, "Record timestamps are in the future", EXPFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
}
