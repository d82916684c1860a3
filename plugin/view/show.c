/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/show.h"

#include "view/item/expert.h"
#include "view/item/fields.h"
#include "view/item/field_group.h"
#include "host/subdissectors.h"
#include "host/tree.h"

static const header_field_info *kafka_protocol;
static struct kafka_field_group text_errors;
static struct kafka_field_group header;

void kafka_show_handoff(void)
{
    const int header_fields[] = {
        hf_kafka_len,           hf_kafka_request_key,    hf_kafka_api_key,        hf_kafka_request_version,
        hf_kafka_api_version,   hf_kafka_correlation_id, hf_kafka_response_key,   hf_kafka_response_version,
        hf_kafka_request_frame, hf_kafka_header_version, hf_kafka_response_frame, hf_kafka_time,
        hf_kafka_time_ms,
    };

    kafka_protocol = proto_registrar_get_nth((unsigned)proto_kafka);
    kafka_field_group_add(&text_errors, ei_kafka_bad_utf8.hf);
    kafka_field_group_add(&text_errors, ei_kafka_nul_in_string.hf);
    for (size_t i = 0; i < array_length(header_fields); i++) {
        kafka_field_group_add(&header, header_fields[i]);
    }
}

bool kafka_is_visible_or_referenced(const struct kafka_show *show, int hf)
{
    return show->tree != NULL && (kafka_tree_is_visible(show->tree) || proto_field_is_referenced(show->tree, hf));
}

bool kafka_is_wanted(const struct kafka_show *show, int hf)
{
    return kafka_is_visible_or_referenced(show, hf) && kafka_show_can_add_item(show);
}

/* Returns whether the tree is displayed, or may be searched for fields of Kafka or of a dissector for its payloads. */
static bool is_tree_used(proto_tree *tree)
{
    return kafka_tree_is_visible(tree) || kafka_field_is_referenced(kafka_protocol) ||
           kafka_json_dissector(tree, false) != NULL || kafka_has_topic_dissectors();
}

bool kafka_wants_fields(const packet_info *pinfo, proto_tree *tree)
{
    if (tree != NULL && is_tree_used(tree)) {
        return true;
    }
    return kafka_wants_expert(pinfo, tree);
}

bool kafka_wants_header(proto_tree *tree)
{
    return tree != NULL && (kafka_tree_is_visible(tree) || kafka_any_referenced(&header));
}

bool kafka_wants_text_errors(proto_tree *tree, bool wants_expert)
{
    return wants_expert || (tree != NULL && kafka_any_referenced(&text_errors));
}
