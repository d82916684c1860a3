/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/record/context.h"

#include <string.h>

#include "wire/fit.h"
#include "wire/header.h"
#include "wire/record/internal.h"
#include "view/item/expert.h"
#include "host/value_items.h"
#include "host/tree.h"
#include "view/record/internal.h"

static int hf_type = -1;
static int hf_version = -1;
static int hf_frame_version = -1;

static expert_field ei_unknown = EI_INIT;
static expert_field ei_malformed = EI_INIT;

static struct kafka_field_group internal_fields;

void kafka_internal_register(int proto)
{
    const struct kafka_field_row rows[] = {
        {&hf_type,
         {"Type", "kafka.record_type", FT_STRING, BASE_NONE, NULL, 0, "Type of a record in an internal topic", HFILL}},
        {&hf_version,
         {"Version", "kafka.record_version", FT_INT32, BASE_DEC, NULL, 0,
          "Schema version of a record value in an internal topic", HFILL}},
        {&hf_frame_version,
         {"Frame Version", "kafka.record_frame_version", FT_INT32, BASE_DEC, NULL, 0,
          "Version of the framing that precedes a metadata record", HFILL}},
    };
    static ei_register_info infos[] = {
        {&ei_unknown, {"kafka.record_type.unknown", PI_UNDECODED, PI_NOTE, "Unknown record type", EXPFILL}},
        {&ei_malformed,
         {"kafka.record_type.bad", PI_MALFORMED, PI_WARN, "Malformed key or value for this internal topic", EXPFILL}},
    };

    kafka_register_group_rows(&internal_fields, rows, array_length(rows));
    kafka_register_group_experts(&internal_fields, proto, infos, array_length(infos));
}

/* Fields and expert infos outside the schema that any decoded message can produce. */
static const char *const generic_filters[] = {
    "kafka.topic",
    "kafka.group",
    "kafka.partition",
    "kafka.null",
    "kafka.timestamp",
    "kafka.bytes_length",
    "kafka.tagged_fields_count",
    "kafka.tagged_field",
    "kafka.tagged_field_tag",
    "kafka.tagged_field_size",
    "kafka.tagged_field_data",
    "kafka.topic_name_frame",
    "kafka.topic_name_inferred",
    "kafka.nested_version",
    "kafka.nested_undecoded",
    "kafka.undecoded",
    "kafka.problem",
    "kafka.message_short",
    "kafka.pdu_length_mismatch",
    "kafka.unsupported_api_version",
    "kafka.bad_varint",
    "kafka.bad_string_length",
    "kafka.bad_bytes_length",
    "kafka.bad_array_length",
    "kafka.unexpected_null",
    "kafka.bad_tag_size",
};

bool kafka_wants_internal_records(void)
{
    static struct kafka_field_group fields;

    if (fields.infos == NULL) {
        for (size_t i = 0; i < kafka_record_topic_count; i++) {
            for (size_t k = 0; k < kafka_record_topics[i].count; k++) {
                const struct kafka_record_type *type = &kafka_record_topics[i].types[k];
                if (type->key != NULL) {
                    kafka_field_group_add_struct(&fields, type->key->body);
                }
                for (const struct kafka_message *value = type->value; value != NULL; value = value->variant) {
                    kafka_field_group_add_struct(&fields, value->body);
                }
            }
        }
        /* Group records embed messages, such as member subscriptions and assignments. */
        for (size_t i = 0; i < kafka_data_message_count; i++) {
            kafka_field_group_add_struct(&fields, kafka_data_messages[i].body);
        }
        for (size_t i = 0; i < array_length(generic_filters); i++) {
            kafka_field_group_add(&fields, proto_registrar_get_id_byname(generic_filters[i]));
        }
    }
    return kafka_any_referenced(&fields) || kafka_any_referenced(&internal_fields);
}

/* Display state for a record key or value. */
struct part {
    struct kafka_show show;
    const struct kafka_span *bytes;
    const char *label;
    proto_item *item; /* may be NULL */
};

static struct part make_part(const struct kafka_records_view *view, const struct kafka_span *bytes, const char *label,
                             proto_item *item)
{
    struct part part = {.show = *view->show, .bytes = bytes, .label = label, .item = item};

    part.show.tvb = view->tvb;
    part.show.data = view->data;
    part.show.tree = item != NULL ? proto_item_add_subtree(item, ett_kafka_record_value) : view->tree;
    part.show.item = item != NULL ? item : view->item;
    part.show.summary = NULL;
    /* The tracked state of the enclosing message does not apply to record contents. */
    part.show.state = NULL;
    part.show.identity = NULL;
    part.show.api_key = -1;
    part.show.is_inner = true;
    part.show.group = (struct kafka_group_protocol){.type = "consumer", .type_length = strlen("consumer")};
    return part;
}

static void show_number(struct part *part, int hf, const struct kafka_internal_number *number)
{
    if (number->length > 0 && kafka_is_wanted(&part->show, hf)) {
        kafka_add_int(part->show.tree, hf, part->show.tvb, number->offset, number->length, number->value);
    }
}

static void show_type(struct part *part, const struct kafka_record_topic *topic,
                      const struct kafka_internal_record *record)
{
    const struct kafka_internal_number *type = &record->type;
    wmem_allocator_t *scope = part->show.pinfo->pool;
    proto_item *item = part->show.item;

    if (kafka_is_wanted(&part->show, hf_type)) {
        const char *name =
            record->definition != NULL ? record->definition->name : wmem_strdup_printf(scope, "%d", type->value);
        item =
            proto_tree_add_string(part->show.tree, hf_type, part->show.tvb, (int)type->offset, (int)type->length, name);
    }
    if (record->definition == NULL) {
        kafka_expert_add_format(part->show.pinfo, item, &ei_unknown, "Unknown %s record type %d", topic->name,
                                type->value);
    }
}

/* Decodes `message` from the given offset to the end of the key or value. */
static void show_message(struct part *part, const struct kafka_message *message, int32_t version, size_t start)
{
    struct kafka_show *show = &part->show;
    size_t end = part->bytes->offset + part->bytes->length;
    struct kafka_cursor cursor = {show->data, start, end, end};
    int16_t known = kafka_clamp_version(message, (int16_t)version);

    if (known != version) {
        kafka_expert_add_format(show->pinfo, show->item, &ei_kafka_unsupported_api_version,
                                "Unknown %s version %d (known: %d to %d); decoded as version %d", message->name,
                                version, message->versions.first, message->versions.last, known);
    }
    show->decoded = (struct kafka_decode_info){
        .message = kafka_fit_layout(&cursor, message, known),
        .version = known,
        .declared_version = (int16_t)version,
        .start = start,
    };
    (void)show->show_inner(show, &cursor);
}

static bool is_visible(const struct part *part)
{
    return kafka_tree_is_visible(part->item);
}

static void show_key(struct part *part, const struct kafka_record_topic *topic,
                     const struct kafka_internal_record *record)
{
    show_type(part, topic, record);
    if (record->definition == NULL) {
        return;
    }
    if (is_visible(part)) {
        proto_item_set_text(part->item, "%s: %s (%zu bytes)", part->label, record->definition->name,
                            part->bytes->length);
    }
    show_message(part, record->definition->key, record->definition->key->versions.first, record->key_start);
}

static void show_value(struct part *part, const struct kafka_record_topic *topic,
                       const struct kafka_internal_record *record)
{
    const struct kafka_record_type *type = record->definition;

    if (record->frame.length > 0) {
        show_number(part, hf_frame_version, &record->frame);
        show_type(part, topic, record);
    }
    show_number(part, hf_version, &record->version);
    if (type == NULL) {
        return;
    }
    if (is_visible(part)) {
        proto_item_set_text(part->item, "%s: %s v%d (%zu bytes)", part->label, type->name, record->version.value,
                            part->bytes->length);
    }
    show_message(part, type->value, record->version.value, record->value_start);
}

void kafka_show_internal(const struct kafka_records_view *view, const struct kafka_key_value *key_value)
{
    const struct kafka_record_topic *topic = view->internal;
    bool has_key = topic->types[0].key != NULL;
    struct kafka_internal_record record;

    if (!has_key && key_value->value->is_null) {
        return;
    }
    struct part key = make_part(view, key_value->key, "Key", key_value->key_item);
    struct part value = make_part(view, key_value->value, "Value", key_value->value_item);
    if (kafka_internal_read(topic, view->data, key_value->key, key_value->value, &record) != KAFKA_OK) {
        kafka_expert_add_format(view->show->pinfo, has_key && record.type.length == 0 ? key.show.item : value.show.item,
                                &ei_malformed, "Malformed %s record", topic->name);
        return;
    }
    if (has_key) {
        show_key(&key, topic, &record);
    }
    if (!key_value->value->is_null) {
        show_value(&value, topic, &record);
    }
}
