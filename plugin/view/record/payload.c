/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/record/payload.h"

#include <string.h>

#include <wsutil/to_str.h>

#include "wire/record/internal.h"
#include "view/item/fields.h"
#include "host/label.h"
#include "view/item/string_fields.h"
#include "host/preferences.h"
#include "view/record/summary.h"
#include "wire/text/builder.h"

/* Maximum bytes of a binary payload in the record label, at two hex digits each. */
#define MAX_PREVIEW_BYTES 16

/* Buffer size for a payload label, including the field name and an ellipsis. */
#define LABEL_SIZE (KAFKA_MAX_LABEL_TEXT + 40)

/* Shorter strings are NUL-terminated on the stack, since Wireshark copies the value anyway. */
#define STACK_TEXT_SIZE 1024

const struct kafka_payload_field kafka_key_field = {
    &hf_kafka_message_key, &hf_kafka_message_key_text, "Key", KAFKA_FIELD_KEY, KAFKA_FIELD_KEY_TEXT,
};

const struct kafka_payload_field kafka_value_field = {
    &hf_kafka_message_value, &hf_kafka_message_value_text, "Value", KAFKA_FIELD_VALUE, KAFKA_FIELD_VALUE_TEXT,
};

const struct kafka_payload_field kafka_header_value_field = {
    &hf_kafka_header_value,   &hf_kafka_header_value_text,   "Header Value",
    KAFKA_FIELD_HEADER_VALUE, KAFKA_FIELD_HEADER_VALUE_TEXT,
};

void kafka_append_text_preview(struct kafka_text *text, const uint8_t *bytes, size_t length, size_t limit)
{
    const char *start = (const char *)bytes;

    kafka_text_put(text, start, kafka_utf8_prefix(start, length, limit));
    kafka_text_string(text, length > limit ? KAFKA_ELLIPSIS : "");
}

struct kafka_raw_payload kafka_payload_at(const struct kafka_records_view *view,
                                          const struct kafka_payload_field *field, size_t offset,
                                          const struct kafka_span *value)
{
    bool wants_text = (view->wants.fields >> field->text_field & 1) != 0;
    const uint8_t *bytes = view->data + value->offset;

    return (struct kafka_raw_payload){
        .offset = offset,
        .value = value,
        .bytes = bytes,
        .item_length = value->length,
        .kind = wants_text && !value->is_null ? kafka_text_kind(bytes, value->length) : KAFKA_NOT_TEXT,
    };
}

struct kafka_raw_payload kafka_value_payload_at(const struct kafka_records_view *view, size_t offset,
                                                const struct kafka_span *key, const struct kafka_span *value)
{
    struct kafka_raw_payload payload = kafka_payload_at(view, &kafka_value_field, offset, value);
    const struct kafka_options options = kafka_options();
    const struct kafka_record_topic *topic =
        kafka_parser_masking_topic(&options, view->internal, view->data, key, value);

    if (topic != NULL) {
        uint8_t *copy = wmem_memdup(view->show->pinfo->pool, payload.bytes, value->length);
        kafka_internal_mask(topic, view->data, key, value, copy);
        if (memcmp(copy, payload.bytes, value->length) != 0) {
            payload.bytes = copy;
            payload.item_length = 0;
            payload.kind = KAFKA_NOT_TEXT;
        }
    }
    return payload;
}

void kafka_add_payload_length(const struct kafka_records_view *view, const char *label, size_t offset,
                              const struct kafka_span *value)
{
    if (kafka_view_wants(view, KAFKA_FIELD_BYTES_LENGTH)) {
        kafka_add_bytes_length(view->tree, view->tvb, label, offset, value);
    }
}

static proto_item *add_text(const struct kafka_records_view *view, const struct kafka_payload_field *field,
                            const struct kafka_raw_payload *payload)
{
    const struct kafka_span *value = payload->value;
    const uint8_t *bytes = payload->bytes;
    char stack_copy[STACK_TEXT_SIZE];
    const char *text = stack_copy;

    /* The bytes are known to be UTF-8; proto_tree_add_item() would validate them again. */
    if (value->length < sizeof stack_copy) {
        memcpy(stack_copy, bytes, value->length);
        stack_copy[value->length] = '\0';
    } else {
        text = kafka_copy_text(view->show->pinfo->pool, bytes, value->length);
    }
    proto_item *item =
        proto_tree_add_string(view->tree, *field->hf_text, view->tvb, (int)value->offset, (int)value->length, text);
    if (view->wants.visible) {
        char buffer[LABEL_SIZE];
        struct kafka_text label;
        kafka_text_init(&label, buffer, sizeof buffer);
        kafka_text_string(&label, field->label);
        kafka_text_string(&label, value->length > 0 ? ": " : ": (empty)");
        kafka_append_text_preview(&label, bytes, value->length, KAFKA_MAX_LABEL_TEXT);
        kafka_item_set_label(item, label.bytes, label.used);
    }
    return item;
}

static void add_null(const struct kafka_records_view *view, const struct kafka_payload_field *field, proto_item *item,
                     const struct kafka_span *value)
{
    if (item != NULL && view->wants.visible) {
        proto_item_set_text(item, "%s: " KAFKA_NULL_TEXT, field->label);
    }
    if (kafka_view_wants_hidden(view, KAFKA_FIELD_NULL)) {
        proto_tree *tree = item != NULL ? proto_item_add_subtree(item, ett_kafka_null) : view->tree;
        proto_item *mark = proto_tree_add_item(tree, hf_kafka_null, view->tvb, (int)value->offset, 0, ENC_NA);
        proto_item_set_generated(mark);
        proto_item_set_hidden(mark);
    }
}

static proto_item *add_string(const struct kafka_records_view *view, const struct kafka_payload_field *field,
                              const struct kafka_span *value, const char *text)
{
    return proto_tree_add_string(view->tree, *field->hf_text, view->tvb, (int)value->offset, 0, text);
}

proto_item *kafka_add_payload(const struct kafka_records_view *view, const struct kafka_payload_field *field,
                              const struct kafka_raw_payload *payload)
{
    const struct kafka_span *value = payload->value;
    bool is_text = (value->is_null || payload->kind != KAFKA_NOT_TEXT) && kafka_view_wants(view, field->text_field);
    proto_item *item = NULL;

    kafka_add_payload_length(view, field->label, payload->offset, value);
    bool wants_bytes = is_text ? kafka_view_wants_hidden(view, field->field) : kafka_view_wants(view, field->field);
    if (wants_bytes) {
        item = proto_tree_add_bytes_with_length(view->tree, *field->hf, view->tvb, (int)value->offset,
                                                (int)payload->item_length, payload->bytes, (int)value->length);
    }
    if (is_text) {
        /* Display the text, and leave the bytes as a hidden item for filters and scripts. */
        if (item != NULL) {
            proto_item_set_hidden(item);
        }
        item = value->is_null ? add_string(view, field, value, KAFKA_NULL_TEXT) : add_text(view, field, payload);
    } else if (kafka_view_wants_hidden(view, field->text_field)) {
        /* Add a placeholder so that occurrences of the bytes and text fields line up in columns and -T fields. */
        proto_item_set_hidden(add_string(view, field, value, payload->framed_text != NULL ? payload->framed_text : ""));
    }
    if (value->is_null) {
        add_null(view, field, item, value);
    }
    return item;
}

/* Appends `prefix` and the start of the payload, as text or hex. */
static void append_preview(struct kafka_text *text, const char *prefix, const struct kafka_raw_payload *payload)
{
    const uint8_t *bytes = payload->bytes;
    size_t length = payload->value->length;

    kafka_text_string(text, prefix);
    if (payload->preview != NULL) {
        kafka_append_text_preview(text, (const uint8_t *)payload->preview, strlen(payload->preview),
                                  KAFKA_MAX_PREVIEW_TEXT);
        return;
    }
    if (payload->kind != KAFKA_NOT_TEXT) {
        kafka_append_text_preview(text, bytes, length, KAFKA_MAX_PREVIEW_TEXT);
        return;
    }
    char digits[2 * MAX_PREVIEW_BYTES + 1];
    *bytes_to_hexstr(digits, bytes, MIN(length, MAX_PREVIEW_BYTES)) = '\0';
    kafka_text_string(text, digits);
    kafka_text_string(text, length > MAX_PREVIEW_BYTES ? KAFKA_ELLIPSIS : "");
}

void kafka_append_payload_previews(struct kafka_text *text, const struct kafka_raw_payload *key,
                                   const struct kafka_raw_payload *value)
{
    if (key != NULL && key->value->length > 0) {
        append_preview(text, ", key ", key);
    }
    if (value != NULL && value->value->is_null) {
        kafka_text_string(text, ", tombstone");
    } else if (value != NULL) {
        append_preview(text, value->value->length > 0 || value->preview != NULL ? ", value " : ", empty value", value);
    }
}

bool kafka_append_record_summary(struct kafka_text *text, const struct kafka_records_view *view, int64_t offset,
                                 const struct kafka_span *key, const struct kafka_span *value)
{
    const struct kafka_logged_record record = {view->internal,
                                               view->topic_partition->partition,
                                               kafka_carries_log_offsets(view->show) ? offset : -1,
                                               view->data,
                                               key,
                                               value};
    char buffer[KAFKA_PAYLOADS_SIZE - sizeof ", " + KAFKA_TEXT_MIN_RESERVE];
    struct kafka_text summary;

    kafka_text_init_list(&summary, buffer, sizeof buffer, KAFKA_TEXT_MIN_RESERVE);
    if (view->internal == NULL || !kafka_record_summary_format(&summary, &record)) {
        return false;
    }
    kafka_text_string(text, ", ");
    kafka_text_put(text, summary.bytes, summary.used);
    return true;
}
