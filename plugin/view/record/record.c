/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records of magic 2, including record headers and control records. */
#include "compat.h"

#include <string.h>

#include "wire/header.h"
#include "wire/nested.h"
#include "view/item/expert.h"
#include "host/label.h"
#include "host/preferences.h"
#include "view/payload/decode.h"
#include "view/record/ages.h"
#include "view/record/payload.h"
#include "view/record/context.h"
#include "view/item/string_fields.h"
#include "wire/text/builder.h"
#include "host/value_items.h"
#include "view/record/record.h"
#include "view/record/internal.h"
#include "view/record/status.h"

/* Maximum bytes of a header key in the header's label. */
#define MAX_LABEL_KEY 160

/* Buffer size for a record label: the offset plus the key and value previews. */
#define RECORD_LABEL_SIZE (KAFKA_PAYLOADS_SIZE + 40)

static size_t part_length(const struct kafka_record *record, enum kafka_record_part part)
{
    return record->bounds[part + 1] - record->bounds[part];
}

static void add_part_int(const struct kafka_records_view *view, const struct kafka_record *record,
                         enum kafka_record_part part, enum kafka_record_field field, int hf, int32_t value)
{
    if ((unsigned)part < record->parts && kafka_view_wants(view, field)) {
        kafka_add_int(view->tree, hf, view->tvb, record->bounds[part], part_length(record, part), value);
    }
}

/* Adds an integer field that is almost always 0, and hides it when it is. */
static void add_part_or_hide(const struct kafka_records_view *view, const struct kafka_record *record,
                             enum kafka_record_part part, enum kafka_record_field field, int hf, int32_t value)
{
    if (value != 0) {
        add_part_int(view, record, part, field, hf, value);
    } else if ((unsigned)part < record->parts && kafka_view_wants_hidden(view, field)) {
        proto_item_set_hidden(proto_tree_add_int(view->tree, hf, view->tvb, (int)record->bounds[part],
                                                 (int)part_length(record, part), 0));
    }
}

/* Returns the declared end of the record, clamped to the captured length. */
static size_t captured_end(const struct kafka_records_view *view, const struct kafka_record *record)
{
    size_t captured = tvb_captured_length(view->tvb);

    return record->end < captured ? record->end : captured;
}

static void label_header(proto_item *item, const uint8_t *key, size_t length)
{
    char storage[sizeof "Header: " + MAX_LABEL_KEY + 3];
    struct kafka_text text;

    kafka_text_init(&text, storage, sizeof storage);
    kafka_text_string(&text, "Header: ");
    if (g_utf8_validate((const char *)key, (gssize)length, NULL)) {
        kafka_append_text_preview(&text, key, length, MAX_LABEL_KEY);
    }
    kafka_item_set_label(item, text.bytes, text.used);
}

static struct kafka_payload_origin origin_of(const struct kafka_record *record, const struct kafka_span *header_name)
{
    return (struct kafka_payload_origin){record->status == KAFKA_ITEM_COMPLETE, record->offset, record, header_name};
}

static void show_header_value(const struct kafka_records_view *view, const struct kafka_record *record,
                              const struct kafka_record_header *header)
{
    const struct kafka_payload_origin origin = origin_of(record, &header->key);
    struct kafka_raw_payload value =
        kafka_payload_at(view, &kafka_header_value_field, header->value_offset, &header->value);

    kafka_show_payload(view, &kafka_header_value_field, &value, &origin);
}

static void show_record_header(const struct kafka_records_view *outer, const struct kafka_record *record,
                               const struct kafka_record_header *header, unsigned number)
{
    struct kafka_records_view view = *outer;
    struct kafka_show show = *view.show;

    show.tvb = view.tvb;
    show.data = view.data;
    if (kafka_view_wants(&view, KAFKA_FIELD_HEADER)) {
        proto_item *item =
            proto_tree_add_string(view.tree, hf_kafka_record_header, view.tvb, (int)header->offset,
                                  (int)(header->end - header->offset), kafka_get_display_text(&show, header->key));
        if (view.wants.visible) {
            int type = kafka_subtree_type(&ett_kafka_record_header, view.budget->records_shown + number);
            view.tree = proto_item_add_subtree(item, type);
            label_header(item, view.data + header->key.offset, header->key.length);
        }
    }
    kafka_add_payload_length(&view, "Header Key", header->offset, &header->key);
    if (kafka_view_wants(&view, KAFKA_FIELD_HEADER_KEY) || kafka_should_report_text(&show, header->key)) {
        kafka_add_string(&show, view.tree, hf_kafka_header_key, header->key.offset, header->key);
    }
    show_header_value(&view, record, header);
}

static void show_record_headers(const struct kafka_records_view *outer, const struct kafka_record *record)
{
    struct kafka_records_view view = *outer;
    struct kafka_record_headers headers;
    struct kafka_record_header header;

    if (record->parts <= KAFKA_RECORD_HEADER_COUNT) {
        return;
    }
    proto_item *item = view.item;
    size_t offset = record->bounds[KAFKA_RECORD_HEADER_COUNT];
    if (record->header_count == 0) {
        add_part_or_hide(&view, record, KAFKA_RECORD_HEADER_COUNT, KAFKA_FIELD_HEADER_COUNT,
                         hf_kafka_record_header_count, 0);
        return;
    }
    if (kafka_view_wants(&view, KAFKA_FIELD_HEADER_COUNT)) {
        item = proto_tree_add_int(view.tree, hf_kafka_record_header_count, view.tvb, (int)offset,
                                  (int)(captured_end(&view, record) - offset), record->header_count);
        kafka_item_label_number(item, "Headers (", record->header_count, ")");
        view.tree = proto_item_add_subtree(item, kafka_record_subtree(&view, &ett_kafka_record_headers));
    }
    if (record->header_count < 0) {
        return;
    }
    kafka_record_headers_init(&headers, record, view.data);
    for (int32_t shown = 0; kafka_record_headers_next(&headers, &header); shown++) {
        if (!kafka_show_can_add_item(view.show)) {
            kafka_expert_add_format(view.show->pinfo, item, &ei_kafka_records_omitted,
                                    "%d headers omitted: per-packet limit kafka.max_items (%u) reached",
                                    record->header_count - shown, kafka_max_items());
            break;
        }
        show_record_header(&view, record, &header, (unsigned)shown);
    }
}

/* Shows the value of a control record: a version and a type-specific message. */
static void show_control_value(const struct kafka_records_view *view, const struct kafka_record *record,
                               const struct kafka_control_type *type)
{
    struct kafka_control_value value;
    const struct kafka_message *message = kafka_data_message_find(type->message);

    if (message == NULL || kafka_control_value_read(view->data, &record->value, type, &value) != KAFKA_OK) {
        return;
    }
    if (!type->has_version_in_message && kafka_is_wanted(view->show, hf_kafka_control_version)) {
        proto_tree_add_int(view->tree, hf_kafka_control_version, view->tvb, (int)record->value.offset, 2,
                           value.version);
    }
    struct kafka_show show = *view->show;
    struct kafka_cursor cursor = {view->data, value.body_start, value.end, value.end};
    show.tvb = view->tvb;
    show.data = view->data;
    show.tree = view->tree;
    show.summary = NULL;
    show.decoded = (struct kafka_decode_info){
        .message = message,
        .version = kafka_clamp_version(message, value.version),
        .declared_version = value.version,
        .start = value.body_start,
    };
    (void)show.show_inner(&show, &cursor);
}

static void show_control(const struct kafka_records_view *outer, const struct kafka_record *record, proto_item *item)
{
    struct kafka_records_view view = *outer;
    struct kafka_control_key key;

    if (record->parts <= KAFKA_RECORD_VALUE || kafka_control_key_read(view.data, &record->key, &key) != KAFKA_OK) {
        return;
    }
    const char *name = key.definition != NULL ? key.definition->name : "Unknown type";
    if (view.wants.visible) {
        proto_item_append_text(item, ", %s", name);
    }
    if (kafka_is_wanted(view.show, hf_kafka_control_record)) {
        size_t start = record->bounds[KAFKA_RECORD_KEY];
        proto_item *heading = proto_tree_add_string(view.tree, hf_kafka_control_record, view.tvb, (int)start,
                                                    (int)(record->bounds[KAFKA_RECORD_VALUE + 1] - start), name);
        view.tree = proto_item_add_subtree(heading, ett_kafka_record_value);
    }
    if (kafka_is_wanted(view.show, hf_kafka_control_version)) {
        proto_tree_add_int(view.tree, hf_kafka_control_version, view.tvb,
                           (int)(record->key.offset + KAFKA_CONTROL_KEY_VERSION), 2, key.version);
    }
    if (kafka_is_wanted(view.show, hf_kafka_control_type)) {
        proto_tree_add_int(view.tree, hf_kafka_control_type, view.tvb,
                           (int)(record->key.offset + KAFKA_CONTROL_KEY_TYPE), 2, key.type);
    }
    if (key.definition != NULL && !record->value.is_null) {
        show_control_value(&view, record, key.definition);
    }
}

/* Masks for kafka_record_wants.fields. kafka.null is part of every mask that has a nullable field. */
#define BIT(field)   (UINT32_C(1) << KAFKA_FIELD_##field)
#define KEY_FIELDS   (BIT(KEY) | BIT(KEY_TEXT) | BIT(NULL) | BIT(BYTES_LENGTH))
#define VALUE_FIELDS (BIT(VALUE) | BIT(VALUE_TEXT) | BIT(NULL) | BIT(BYTES_LENGTH))
#define HEADER_FIELDS                                                                                                  \
    (BIT(HEADER_COUNT) | BIT(HEADER) | BIT(HEADER_KEY) | BIT(HEADER_VALUE) | BIT(HEADER_VALUE_TEXT) | BIT(NULL) |      \
     BIT(BYTES_LENGTH))
#define NUMBER_FIELDS                                                                                                  \
    (BIT(ATTRIBUTES) | BIT(TIMESTAMP_DELTA) | BIT(TIMESTAMP) | BIT(AGE) | BIT(OFFSET_DELTA) | BIT(OFFSET) |            \
     BIT(SEQUENCE))

/* Shows the fields between the length and the key, and those derived from them. */
static void show_numbers(const struct kafka_records_view *view, const struct kafka_batch *batch,
                         const struct kafka_record *record)
{
    add_part_or_hide(view, record, KAFKA_RECORD_ATTRIBUTES, KAFKA_FIELD_ATTRIBUTES, hf_kafka_record_attributes,
                     record->attributes);
    if (record->parts > KAFKA_RECORD_TIMESTAMP_DELTA) {
        size_t offset = record->bounds[KAFKA_RECORD_TIMESTAMP_DELTA];
        size_t length = part_length(record, KAFKA_RECORD_TIMESTAMP_DELTA);
        if (kafka_view_wants(view, KAFKA_FIELD_TIMESTAMP_DELTA)) {
            kafka_add_int64(view->tree, hf_kafka_record_timestamp_delta, view->tvb, offset, length,
                            record->timestamp_delta);
        }
        if (kafka_view_wants(view, KAFKA_FIELD_TIMESTAMP)) {
            proto_item_set_generated(kafka_add_milliseconds(view->tree, hf_kafka_message_timestamp, view->tvb, offset,
                                                            length, record->timestamp));
        }
        kafka_show_age(view, batch->attributes, record->timestamp, offset, length);
    }
    add_part_int(view, record, KAFKA_RECORD_OFFSET_DELTA, KAFKA_FIELD_OFFSET_DELTA, hf_kafka_record_offset_delta,
                 record->offset_delta);
    if (record->parts > KAFKA_RECORD_OFFSET_DELTA) {
        size_t offset = record->bounds[KAFKA_RECORD_OFFSET_DELTA];
        size_t length = part_length(record, KAFKA_RECORD_OFFSET_DELTA);
        if (kafka_view_has_offsets(view) && kafka_view_wants_hidden(view, KAFKA_FIELD_OFFSET)) {
            proto_item *item =
                proto_tree_add_int64(view->tree, hf_kafka_offset, view->tvb, (int)offset, (int)length, record->offset);
            proto_item_set_generated(item);
            /* The record label already includes the offset. */
            proto_item_set_hidden(item);
        }
        if (batch->base_sequence >= 0 && kafka_view_wants(view, KAFKA_FIELD_SEQUENCE)) {
            proto_item_set_generated(
                kafka_add_int(view->tree, hf_kafka_record_sequence, view->tvb, offset, length, record->sequence));
        }
    }
}

/* A record's key and value. Each pointer is NULL if that part was not parsed or is not wanted. */
struct payloads {
    struct kafka_raw_payload storage[2];
    struct kafka_raw_payload *key;
    struct kafka_raw_payload *value;
};

static void find_payloads(const struct kafka_records_view *view, const struct kafka_record *record,
                          struct payloads *payloads)
{
    payloads->key = payloads->value = NULL;
    if (record->parts > KAFKA_RECORD_KEY && ((view->wants.fields & KEY_FIELDS) != 0 || view->payloads.any)) {
        payloads->storage[0] =
            kafka_payload_at(view, &kafka_key_field, record->bounds[KAFKA_RECORD_KEY_LENGTH], &record->key);
        payloads->key = &payloads->storage[0];
    }
    if (record->parts > KAFKA_RECORD_VALUE && ((view->wants.fields & VALUE_FIELDS) != 0 || view->payloads.any)) {
        payloads->storage[1] =
            kafka_value_payload_at(view, record->bounds[KAFKA_RECORD_VALUE_LENGTH], &record->key, &record->value);
        payloads->value = &payloads->storage[1];
    }
}

/* Shows the parts of a record that were parsed and are wanted. */
static void show_parts(const struct kafka_records_view *view, const struct kafka_batch *batch,
                       const struct kafka_record *record, const struct payloads *payloads)
{
    uint32_t fields = view->wants.fields;

    add_part_int(view, record, KAFKA_RECORD_LENGTH, KAFKA_FIELD_LENGTH, hf_kafka_record_length, record->length);
    if ((fields & NUMBER_FIELDS) != 0) {
        show_numbers(view, batch, record);
    }
    if (record->status == KAFKA_ITEM_COMPLETE && (batch->attributes & KAFKA_ATTRIBUTE_CONTROL) == 0) {
        kafka_status_show(view, record->offset, record->bounds[KAFKA_RECORD_LENGTH]);
    }
    const struct kafka_payload_origin origin = origin_of(record, NULL);
    struct kafka_key_value key_value = {.key = &record->key, .value = &record->value};
    if (payloads->key != NULL) {
        key_value.key_item = kafka_show_payload(view, &kafka_key_field, payloads->key, &origin);
    }
    if (payloads->value != NULL) {
        key_value.value_item = kafka_show_payload(view, &kafka_value_field, payloads->value, &origin);
        if (key_value.value_item != NULL && record->value.is_null && view->wants.visible) {
            proto_item_append_text(key_value.value_item, " (tombstone)");
        }
    }
    if (view->wants.internal && record->status == KAFKA_ITEM_COMPLETE) {
        kafka_show_internal(view, &key_value);
    }
    if ((fields & HEADER_FIELDS) != 0 || view->payloads.any || view->show->wants_text_errors) {
        show_record_headers(view, record);
    }
}

/* Adds the field that spans the record. Returns NULL if it is not wanted or the offset delta was not parsed. */
static proto_item *add_record(const struct kafka_records_view *view, const struct kafka_record *record)
{
    bool has_offsets = kafka_view_has_offsets(view);
    size_t start = record->bounds[KAFKA_RECORD_LENGTH];

    if (record->parts <= KAFKA_RECORD_OFFSET_DELTA ||
        !kafka_view_wants(view, has_offsets ? KAFKA_FIELD_RECORD : KAFKA_FIELD_SENT_RECORD)) {
        return NULL;
    }
    return proto_tree_add_int64(view->tree, has_offsets ? hf_kafka_record : hf_kafka_sent_record, view->tvb, (int)start,
                                (int)(captured_end(view, record) - start), record->offset);
}

/* Labels a record with its offset and either a summary or a preview of key and value. */
static void label_record(proto_item *item, const struct kafka_records_view *view, const struct kafka_record *record,
                         const struct payloads *payloads)
{
    char storage[RECORD_LABEL_SIZE];
    struct kafka_text text;

    kafka_text_init(&text, storage, sizeof storage);
    kafka_text_string(&text, "Record: ");
    if (record->parts > KAFKA_RECORD_OFFSET_DELTA) {
        kafka_text_string(&text, kafka_view_has_offsets(view) ? "offset " : "offset delta ");
        kafka_text_number(&text, record->offset);
    }
    if (record->status != KAFKA_ITEM_COMPLETE ||
        !kafka_append_record_summary(&text, view, record->offset, &record->key, &record->value)) {
        kafka_append_payload_previews(&text, payloads->key, payloads->value);
    }
    kafka_item_set_label(item, text.bytes, text.used);
}

static bool is_control_record(const struct kafka_batch *batch, const struct kafka_record *record)
{
    return (batch->attributes & KAFKA_ATTRIBUTE_CONTROL) != 0 && record->status == KAFKA_ITEM_COMPLETE;
}

/* Adds a record to a visible tree and returns its item. */
static proto_item *show_visible(const struct kafka_records_view *outer, const struct kafka_batch *batch,
                                const struct kafka_record *record)
{
    struct kafka_records_view view = *outer;
    proto_item *item = add_record(&view, record);
    struct payloads payloads;

    if (item == NULL) {
        size_t start = record->bounds[KAFKA_RECORD_LENGTH];
        item = kafka_add_label(view.tree, view.tvb, start, captured_end(&view, record) - start);
    }

    find_payloads(&view, record, &payloads);
    view.tree = proto_item_add_subtree(item, kafka_record_subtree(&view, &ett_kafka_record));
    show_parts(&view, batch, record, &payloads);
    label_record(item, &view, record, &payloads);
    if (is_control_record(batch, record)) {
        show_control(&view, record, item);
    }
    return item;
}

/* Adds only the referenced fields of a record to an invisible tree. */
static void show_referenced(const struct kafka_records_view *view, const struct kafka_batch *batch,
                            const struct kafka_record *record)
{
    struct payloads payloads;

    add_record(view, record);
    find_payloads(view, record, &payloads);
    show_parts(view, batch, record, &payloads);
    if (is_control_record(batch, record)) {
        show_control(view, record, view->item);
    }
}

/* Reports the problems of a complete record's key, value and headers when there is no tree. */
static void check_payloads(const struct kafka_records_view *view, const struct kafka_record *record)
{
    const struct kafka_payload_origin origin = origin_of(record, NULL);
    struct payloads payloads;

    find_payloads(view, record, &payloads);
    kafka_show_payload(view, &kafka_key_field, payloads.key, &origin);
    kafka_show_payload(view, &kafka_value_field, payloads.value, &origin);
    struct kafka_record_headers headers;
    struct kafka_record_header header;
    kafka_record_headers_init(&headers, record, view->data);
    while (kafka_record_headers_next(&headers, &header)) {
        show_header_value(view, record, &header);
    }
}

proto_item *kafka_show_record(const struct kafka_records_view *view, const struct kafka_batch *batch,
                              const struct kafka_record *record)
{
    proto_item *item = view->item;

    if (view->tree != NULL && view->wants.visible) {
        item = show_visible(view, batch, record);
    } else if (view->tree != NULL) {
        show_referenced(view, batch, record);
    } else if (view->payloads.any && record->status == KAFKA_ITEM_COMPLETE) {
        check_payloads(view, record);
    }
    if (record->status == KAFKA_ITEM_MALFORMED) {
        kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_bad_record, "Malformed record at byte %zu: %s",
                                record->error_offset, kafka_record_error_text(record->error));
    }
    return item;
}
