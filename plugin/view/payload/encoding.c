/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view/payload/encoding.h"

#include "host/live.h"
#include "payload/schemas.h"
#include "view/item/expert.h"

static bool reserve(const struct kafka_payload_view *view, int hf)
{
    return kafka_is_visible_or_referenced(view->records->show, hf) && kafka_payload_reserve_items(view, 1);
}

/* Adds a generated string unless it is NULL or not wanted. Returns the item or NULL. */
static proto_item *add_string(const struct kafka_payload_view *view, proto_tree *tree, int hf, const char *text)
{
    if (text == NULL || !kafka_is_visible_or_referenced(view->records->show, hf) ||
        !kafka_payload_reserve_items(view, 1 + strlen(text) / KAFKA_BYTES_PER_ITEM)) {
        return NULL;
    }
    proto_item *item = proto_tree_add_string(tree, hf, view->records->tvb, (int)view->offset, 0, text);
    proto_item_set_generated(item);
    return item;
}

/* Returns the parent for the details of the schema. */
static proto_tree *show_framing(const struct kafka_payload_view *view)
{
    const struct kafka_records_view *records = view->records;
    const struct kafka_framing *framing = &view->payload.framing;
    int offset = (int)(framing->id_bytes - records->data);
    int size = (int)framing->id_size;
    proto_item *item = NULL;
    proto_tree *tree = view->tree;

    if (framing->guid != NULL && reserve(view, hf_kafka_schema_guid)) {
        item = proto_tree_add_item(tree, hf_kafka_schema_guid, records->tvb, offset, size, ENC_BIG_ENDIAN);
    } else if (framing->kind == KAFKA_FRAMING_AVRO_SINGLE && reserve(view, hf_kafka_schema_fingerprint)) {
        item = proto_tree_add_item(tree, hf_kafka_schema_fingerprint, records->tvb, offset, size, ENC_NA);
    } else if (framing->id >= 0 && reserve(view, hf_kafka_schema_id)) {
        item = proto_tree_add_int64(tree, hf_kafka_schema_id, records->tvb, offset, size, framing->id);
    }
    if (item != NULL && records->wants.visible) {
        tree = proto_item_add_subtree(item, kafka_subtree_type(&ett_kafka_decoded, records->budget->decoded_items));
        if (view->payload.schema == NULL) {
            const char *absence =
                kafka_capture_is_growing() ? "not known yet" : "not in the capture or in kafka.schema_path";
            proto_item_append_text(item, " (%sschema %s)", view->payload.is_id_inferred ? "inferred; " : "", absence);
        }
    }
    add_string(view, tree, hf_kafka_payload_framing, kafka_framing_name(framing->kind));
    if (view->payload.is_id_inferred && reserve(view, hf_kafka_schema_inferred)) {
        proto_item_set_generated(
            proto_tree_add_boolean(tree, hf_kafka_schema_inferred, records->tvb, offset, size, true));
    }
    return tree;
}

static void show_schema(const struct kafka_payload_view *view, proto_tree *tree,
                        const struct kafka_payload_schema *schema)
{
    proto_item *subject = add_string(view, tree, hf_kafka_schema_subject, schema->subject);

    if (schema->version > 0) {
        proto_item_append_text(subject, ", version %d", schema->version);
    }
    add_string(view, tree, hf_kafka_schema_source, schema->source.name);
    if (schema->source.frame != 0 && reserve(view, hf_kafka_schema_frame)) {
        proto_item_set_generated(proto_tree_add_uint(tree, hf_kafka_schema_frame, view->records->tvb, (int)view->offset,
                                                     0, schema->source.frame));
    }
}

void kafka_show_encoding(const struct kafka_payload_view *view)
{
    const struct kafka_payload *payload = &view->payload;
    proto_tree *details = payload->framing.kind != KAFKA_FRAMING_NONE ? show_framing(view) : view->tree;

    if (payload->schema != NULL) {
        show_schema(view, details, payload->schema);
    }
    if (payload->format != KAFKA_PAYLOAD_BYTES && payload->format != KAFKA_PAYLOAD_STRING) {
        proto_item *item =
            add_string(view, view->tree, hf_kafka_payload_format, kafka_payload_format_name(payload->format));
        if (payload->is_from_rule) {
            proto_item_append_text(item, " (from a rule)");
        }
    }
    add_string(view, view->tree, hf_kafka_payload_type, payload->type_name);
    add_string(view, view->tree, hf_kafka_payload_guess, payload->guess);
}

static expert_field *expert_of(enum kafka_payload_problem problem)
{
    switch (problem) {
    case KAFKA_PAYLOAD_BAD_SCHEMA:
        return &ei_kafka_payload_bad_schema;
    case KAFKA_PAYLOAD_LIMIT:
        return &ei_kafka_payload_limit;
    case KAFKA_PAYLOAD_UNFRAMED:
        return &ei_kafka_payload_unframed;
    case KAFKA_PAYLOAD_UNKNOWN_ID:
        return &ei_kafka_payload_unknown_id;
    case KAFKA_PAYLOAD_MISMATCH:
        return &ei_kafka_payload_mismatch;
    default:
        return NULL;
    }
}

static bool wants_expert(const struct kafka_show *show, const expert_field *ei)
{
    return show->wants_expert || kafka_is_visible_or_referenced(show, ei->hf);
}

void kafka_show_payload_problems(const struct kafka_payload_view *view, const char *label)
{
    const struct kafka_show *show = view->records->show;
    const struct kafka_payload *payload = &view->payload;
    expert_field *ei = expert_of(payload->problem);

    if (ei != NULL && wants_expert(show, ei)) {
        kafka_expert_add_format(show->pinfo, view->item, ei, "%s in %s: %s", label, kafka_entry_text(view->records),
                                payload->error);
    }
    if (payload->unknown_fields > 0 && wants_expert(show, &ei_kafka_payload_unknown_fields)) {
        kafka_expert_add_format(show->pinfo, view->item, &ei_kafka_payload_unknown_fields,
                                "%s has fields that its message type lacks (%u): the schema may be outdated or wrong",
                                label, payload->unknown_fields);
    }
}
