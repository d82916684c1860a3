/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/auto_create.h"

#include "history/cluster/auto_create.h"
#include "view/generated.h"
#include "view/record/fields.h"
#include "view/show.h"
#include "view/summary/summary.h"
#include "view/analysis/topic_ids.h"

static int hf_topic = -1;
static int hf_frame = -1;

void kafka_auto_create_show(struct kafka_show *show, wmem_array_t *topics)
{
    for (uint32_t i = 0; i < wmem_array_get_count(topics); i++) {
        const struct kafka_created_topic *created = wmem_array_index(topics, i);
        const char *name = kafka_topic_text(show->pinfo->pool, &created->topic->ref);
        kafka_generate_string(show, show->tree, hf_topic, 0, 0, name);
        kafka_generate_uint(show, show->tree, hf_frame, 0, 0, created->frame);
        if (show->summary != NULL) {
            kafka_summary_add_name(show->summary, "created ", name);
            kafka_summary_set_cause_frame(show->summary, created->frame);
        }
    }
}

void kafka_auto_create_register(void)
{
    const struct kafka_field_row fields[] = {
        {&hf_topic,
         {"Created Topic", "kafka.created_topic", FT_STRING, BASE_NONE, NULL, 0,
          "Topic that the broker auto-created in response to this client's Metadata request", HFILL}},
        {&hf_frame,
         {"Creation Triggered in Frame", "kafka.created_topic_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "First Metadata request for the auto-created topic", HFILL}},
    };

    kafka_register_group_rows(&kafka_entry_header_fields, fields, array_length(fields));
}
