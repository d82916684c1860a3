/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view/payload/decode.h"

#include "host/escape.h"
#include "host/label.h"
#include "host/subdissectors.h"
#include "host/work_counts.h"
#include "view/capture.h"
#include "view/payload/contents.h"
#include "view/payload/encoding.h"
#include "view/packet.h"

/* Upper estimates of the items that other dissectors add: JSON per member, an unknown one per byte. */
#define ITEMS_PER_JSON_VALUE 7
#define ITEMS_PER_BYTE       4

/* Each data source is a tab in the GUI, and Wireshark searches them linearly. */
#define MAX_DATA_SOURCES 100

/* A line of JSON text that is continued has at least this many bytes. */
#define MIN_LINE_LENGTH (KAFKA_MAX_LABEL_TEXT * 2 / 3)

static bool is_json(const struct kafka_payload *payload)
{
    return payload->is_decodable && payload->format == KAFKA_PAYLOAD_JSON && payload->window == KAFKA_PAYLOAD_BYTES;
}

/* Returns the length of the next line. It ends after a comma if possible, so that a search finds whole members. */
static size_t line_length(const char *text, size_t size)
{
    for (size_t length = KAFKA_MAX_LABEL_TEXT; length < size && length >= MIN_LINE_LENGTH; length--) {
        if (text[length - 1] == ',') {
            return length;
        }
    }
    return kafka_utf8_prefix(text, size, KAFKA_MAX_LABEL_TEXT);
}

/* Writes valid JSON to the label of the payload's item, and continues it in children. Labels have a fixed size. */
static void show_json_text(const struct kafka_payload_view *view, const char *name)
{
    const char *text = (const char *)view->payload.body;
    size_t size = view->payload.body_size;
    tvbuff_t *tvb = view->records->tvb;
    proto_item *item = view->item;
    struct kafka_text label;

    /* Escape first, because a line that grew later would be truncated. */
    if (kafka_printable_length(view->payload.body, size) < size) {
        text = kafka_printable(view->input.scope, wmem_strndup(view->input.scope, text, size));
        size = strlen(text);
    }
    if (size > KAFKA_MAX_LABEL_TEXT && !kafka_payload_reserve_items(view, size / MIN_LINE_LENGTH)) {
        kafka_item_label_number(kafka_add_label(view->tree, tvb, view->offset, 0),
                                "[JSON text omitted: ", (int64_t)view->payload.body_size, " bytes]");
        return;
    }
    while (kafka_label_begin(&label, item)) {
        size_t length = line_length(text, size);
        if (item == view->item) {
            kafka_text_string(&label, name);
            kafka_text_string(&label, ": ");
        }
        kafka_append_text_preview(&label, (const uint8_t *)text, size, length);
        text += length;
        size -= length;
        item = size > 0 ? kafka_add_label(view->tree, tvb, view->offset, 0) : NULL;
    }
}

/* Estimates the cost of valid JSON in items. Wireshark stores the full path of every value. */
static uint64_t json_cost(const uint8_t *bytes, size_t size)
{
    uint64_t values = 1;
    uint64_t depth = 0;
    uint64_t max_depth = 0;
    size_t string_length = 0;
    size_t longest_name = 0;

    for (size_t i = 0; i < size; i++) {
        if (bytes[i] == '"') {
            size_t start = i++;
            while (i < size && bytes[i] != '"') {
                i += bytes[i] == '\\' ? 2 : 1;
            }
            string_length = i - start;
        } else if (bytes[i] == ':') {
            longest_name = MAX(longest_name, string_length);
        } else if (bytes[i] == '{' || bytes[i] == '[') {
            values++;
            depth++;
            max_depth = MAX(max_depth, depth);
        } else if (bytes[i] == '}' || bytes[i] == ']') {
            depth--;
        } else if (bytes[i] == ',') {
            values++;
        }
    }
    return values * (ITEMS_PER_JSON_VALUE + MIN(size, max_depth * longest_name) / KAFKA_BYTES_PER_ITEM);
}

static bool call_json(const struct kafka_payload_view *view)
{
    const struct kafka_records_view *records = view->records;
    proto_tree *tree = view->tree;

    if (records->payloads.json == NULL ||
        !kafka_payload_reserve_items(view, json_cost(view->payload.body, view->payload.body_size))) {
        return false;
    }
    /* Hide the members that only a filter, column or tap needs. */
    if (records->payloads.json_as_text) {
        proto_item *parent = kafka_add_label(tree, view->body, 0, 0);
        proto_item_set_hidden(parent);
        tree = proto_item_add_subtree(parent, kafka_subtree_type(&ett_kafka_decoded, 0));
    }
    return kafka_call_subdissector(records->payloads.json, NULL, view->body, records->show->pinfo, tree);
}

/* Passes the whole value to the topic's dissector. Returns whether that accepted it. */
static bool call_topic_dissector(const struct kafka_payload_view *view)
{
    const struct kafka_records_view *records = view->records;
    uint64_t estimate = (uint64_t)view->input.size * ITEMS_PER_BYTE;

    if (view->tree != NULL && !kafka_payload_reserve_items(view, estimate)) {
        return false;
    }
    unsigned before = view->tree != NULL ? kafka_tree_item_count(view->tree) : 0;
    tvbuff_t *tvb = tvb_new_subset_length(records->tvb, (int)view->offset, (int)view->input.size);
    bool is_accepted = kafka_call_subdissector(records->payloads.dissector, records->payloads.topic, tvb,
                                               records->show->pinfo, view->tree);
    if (view->tree != NULL) {
        records->budget->decoded_items += kafka_tree_item_count(view->tree) - before - (uint32_t)estimate;
    }
    return is_accepted;
}

static tvbuff_t *new_body(const struct kafka_payload_view *view)
{
    const struct kafka_records_view *records = view->records;
    const struct kafka_payload *payload = &view->payload;

    if (!payload->is_decompressed) {
        return tvb_new_subset_length(records->tvb, (int)(view->offset + payload->body_offset), (int)payload->body_size);
    }
    tvbuff_t *tvb =
        tvb_new_child_real_data(records->tvb, payload->body, (unsigned)payload->body_size, (int)payload->body_size);
    if (records->budget->payload_sources++ < MAX_DATA_SOURCES) {
        kafka_frame_add_source(records->show->pinfo, tvb, "Decompressed payload");
    }
    return tvb;
}

/* Returns the preview for the record's label, or NULL if the raw form serves. */
static const char *show_body(struct kafka_payload_view *view)
{
    const struct kafka_payload *payload = &view->payload;
    bool has_window = payload->window != KAFKA_PAYLOAD_BYTES;
    bool is_plain = (payload->format == KAFKA_PAYLOAD_STRING || payload->format == KAFKA_PAYLOAD_BYTES) && !has_window;
    bool is_visible = view->records->payloads.displayed && view->tree != NULL;

    view->body = view->tree != NULL ? new_body(view) : NULL;
    bool shows_json = is_json(payload) && (call_json(view) || view->records->payloads.json_as_text);
    /* Neither the text nor Wireshark's JSON dissector converts logical types. */
    bool is_shown = is_plain || (shows_json && !payload->is_envelope && payload->type == NULL);
    return kafka_show_contents(view, is_visible && !is_shown);
}

/* Returns a copy of the bytes after a schema ID if they are text that begins like JSON, otherwise NULL. */
static const char *framed_text(const struct kafka_records_view *records, const uint8_t *body, size_t size)
{
    if (size == 0) {
        return NULL;
    }
    bool begins_like_json = body[0] == '{' || body[0] == '[' || body[0] == '"';
    if (!begins_like_json || !kafka_is_text(body, size)) {
        return NULL;
    }
    return wmem_strndup(records->show->pinfo->pool, (const char *)body, size);
}

static struct kafka_payload_input input_of(const struct kafka_records_view *records,
                                           const struct kafka_payload_field *field, const struct kafka_raw_payload *raw,
                                           const struct kafka_payload_origin *origin)
{
    struct kafka_payload_input input = {
        .history = kafka_capture,
        .scope = records->show->pinfo->pool,
        .account = &records->budget->payloads,
        .topic = records->topic_partition->topic,
        .part = field == &kafka_key_field ? KAFKA_PART_KEY : KAFKA_PART_VALUE,
        .bytes = raw->bytes,
        .size = raw->value->length,
        .record = origin->record,
        .data = records->data,
    };

    if (origin->header_name != NULL) {
        input.part = KAFKA_PART_HEADER;
        input.header_name = records->data + origin->header_name->offset;
        input.header_name_size = origin->header_name->length;
    }
    return input;
}

/* Adds everything below the item of a resolved payload. Returns the preview for the record's label, or NULL. */
static const char *show_children(struct kafka_payload_view *view, proto_item *item, const char *label)
{
    const struct kafka_records_view *records = view->records;

    if (item != NULL && records->wants.visible) {
        view->item = item;
        view->tree =
            proto_item_add_subtree(item, kafka_subtree_type(&ett_kafka_payload, records->budget->payloads_shown++));
    }
    if (records->payloads.dissector != NULL && view->input.part == KAFKA_PART_VALUE && view->input.size > 0 &&
        call_topic_dissector(view)) {
        return NULL;
    }
    if (item != NULL && records->payloads.json_as_text && is_json(&view->payload)) {
        show_json_text(view, label);
    }
    kafka_show_encoding(view);
    const char *preview = view->payload.is_decodable ? show_body(view) : NULL;
    kafka_show_payload_problems(view, label);
    if (preview == NULL && records->wants.visible && view->payload.body_offset > 0) {
        return framed_text(records, view->payload.body, view->payload.body_size);
    }
    return preview;
}

proto_item *kafka_show_payload(const struct kafka_records_view *records, const struct kafka_payload_field *field,
                               struct kafka_raw_payload *raw, const struct kafka_payload_origin *origin)
{
    bool is_masked = raw->item_length != raw->value->length;

    if (!records->payloads.is_application_data || !origin->is_complete || raw->value->is_null || is_masked) {
        return kafka_add_payload(records, field, raw);
    }
    struct kafka_framing prefix = KAFKA_NO_FRAMING;
    if (raw->kind == KAFKA_NOT_TEXT && kafka_view_wants_hidden(records, field->text_field)) {
        prefix = kafka_framing_of_prefix(raw->bytes, raw->value->length);
        raw->framed_text =
            framed_text(records, raw->bytes + prefix.prefix_size, raw->value->length - prefix.prefix_size);
    }
    if (!records->payloads.any && !prefix.is_compressed) {
        return kafka_add_payload(records, field, raw);
    }
    struct kafka_records_view record = *records;
    record.log_offset = origin->offset;
    kafka_view_apply_item_limit(&record);
    struct kafka_payload_view view = {
        .records = &record,
        .input = input_of(records, field, raw, origin),
        .offset = raw->value->offset,
        .tree = record.tree,
        .item = record.item,
    };
    kafka_work.payloads++;
    kafka_payload_resolve(&view.input, &view.payload);
    if (prefix.is_compressed && view.payload.is_decompressed) {
        raw->framed_text = framed_text(records, view.payload.body, view.payload.body_size);
    }
    proto_item *item = kafka_add_payload(records, field, raw);
    raw->preview = records->payloads.any ? show_children(&view, item, field->label) : NULL;
    return item;
}
