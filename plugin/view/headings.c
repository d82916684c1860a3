/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/headings.h"

#include "wire/text/uuid.h"
#include "view/item/fields.h"
#include "view/item/string_fields.h"
#include "host/value_names.h"
#include "view/item/field_group.h"
#include "view/analysis/topic_ids.h"

static struct kafka_field_group fields;

/* Reads the first non-null key of the structure at the cursor into *leaf. Returns false if there is none. */
static bool find_key(const struct kafka_cursor *cursor, const struct kafka_decode_info *decoded,
                     const struct kafka_struct *layout, struct kafka_leaf *leaf)
{
    for (size_t i = 0; i < layout->key_count; i++) {
        const struct kafka_field *field = &layout->fields[layout->keys[i]];
        if (!kafka_is_untagged(field, decoded->version)) {
            continue;
        }
        /* If the preferred key is truncated, give up: falling back to another key would be misleading. */
        bool found = kafka_peek_field(cursor, decoded->message, decoded->version, layout, field, leaf);
        if (!found || !leaf->value.is_null) {
            return found;
        }
    }
    return false;
}

static const char *format_uuid(const struct kafka_show *show, const struct kafka_leaf *leaf)
{
    const uint8_t *uuid = show->data + leaf->value.offset;

    if (leaf->field->meaning == KAFKA_MEANING_TOPIC_ID) {
        const struct kafka_topic_ref topic = {uuid, leaf->value.length, true};
        return kafka_topic_text(show->pinfo->pool, &topic);
    }
    const char *reserved = kafka_uuid_reserved_name(uuid, leaf->field->meaning);
    if (reserved != NULL) {
        return reserved;
    }
    char *text = wmem_alloc(show->pinfo->pool, KAFKA_UUID_TEXT_SIZE);
    kafka_uuid_to_text(uuid, text);
    return text;
}

/* Formats the length of the array in `leaf` as "3 Topics", or as "Topics (3)" if its label has no singular form. */
static const char *format_count(const struct kafka_show *show, const struct kafka_leaf *leaf)
{
    const struct kafka_field *field = leaf->field;
    int count = (int)leaf->integer;

    if (field->element_label == NULL) {
        return wmem_strdup_printf(show->pinfo->pool, "%s (%d)", field->label, count);
    }
    return wmem_strdup_printf(show->pinfo->pool, "%d %s", count, count == 1 ? field->element_label : field->label);
}

static const char *format_key(struct kafka_show *show, const struct kafka_leaf *leaf)
{
    if (leaf->field->is_array) {
        return format_count(show, leaf);
    }
    if (leaf->field->type == KAFKA_TYPE_STRING || leaf->field->type == KAFKA_TYPE_BYTES) {
        return kafka_get_display_text(show, leaf->value);
    }
    if (leaf->field->type == KAFKA_TYPE_UUID) {
        return format_uuid(show, leaf);
    }
    const char *name = kafka_value_name(leaf->field->meaning, leaf->integer);
    return name != NULL ? name : wmem_strdup_printf(show->pinfo->pool, "%" PRId64, leaf->integer);
}

static bool is_plain_number(const struct kafka_leaf *leaf)
{
    return !leaf->field->is_array && leaf->field->type < KAFKA_TYPE_FLOAT64 &&
           kafka_value_name(leaf->field->meaning, leaf->integer) == NULL;
}

proto_item *kafka_add_heading(struct kafka_show *show, proto_tree *tree, const struct kafka_field *field, size_t offset,
                              bool is_null, struct kafka_heading *heading)
{
    size_t captured = tvb_captured_length(show->tvb);
    /* A nullable structure starts with a presence byte. */
    bool may_be_null = !field->is_array && kafka_versions_has(field->nullable, show->decoded.version);
    struct kafka_cursor cursor = {show->data, offset + (may_be_null ? 1 : 0), captured, captured};
    int hf = hf_kafka_displays[field->display];
    bool is_text = kafka_displays[field->display].type == KAFKA_DISPLAY_STRING;
    struct kafka_leaf leaf;

    heading->key = NULL;
    if (!kafka_is_visible_or_referenced(show, hf)) {
        return NULL;
    }
    if (is_null) {
        return is_text ? proto_tree_add_string(tree, hf, show->tvb, (int)offset, 0, KAFKA_NULL_TEXT) : NULL;
    }
    if (!find_key(&cursor, &show->decoded, field->members, &leaf)) {
        return NULL;
    }
    heading->key = leaf.field;
    show->heading_hf = hf;
    show->heading_key_offset = leaf.offset;
    heading->label = is_plain_number(&leaf) ? leaf.field->label : NULL;
    heading->text = format_key(show, &leaf);
    return is_text ? proto_tree_add_string(tree, hf, show->tvb, (int)offset, 0, heading->text)
                   : proto_tree_add_int(tree, hf, show->tvb, (int)offset, 0, (int32_t)leaf.integer);
}

bool kafka_wants_headings(void)
{
    return kafka_any_referenced(&fields);
}

void kafka_headings_register(void)
{
    for (size_t i = 0; i < kafka_display_count; i++) {
        if (kafka_displays[i].is_heading) {
            kafka_field_group_add(&fields, hf_kafka_displays[i]);
        }
    }
}
