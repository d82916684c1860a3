/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Legacy records (magic 0 and 1) and their compressed wrappers. The tree uses Kafka's original term, "message". */
#include "compat.h"

#include "wire/record/record_set.h"
#include "view/item/expert.h"
#include "view/packet.h"
#include "view/item/fields.h"
#include "host/label.h"
#include "host/preferences.h"
#include "view/record/ages.h"
#include "view/payload/decode.h"
#include "view/record/payload.h"
#include "view/record/context.h"
#include "host/value_items.h"
#include "host/work_counts.h"
#include "view/record/siblings.h"
#include "view/record/legacy.h"
#include "view/record/decompress.h"
#include "view/record/checksum.h"
#include "view/record/internal.h"
#include "view/record/status.h"

/* A legacy record with the wrapper that determines its offset and timestamp. */
struct record_ref {
    const struct kafka_legacy_record *record;
    const struct kafka_wrapper *wrapper; /* NULL for a top-level record */
};

static size_t part_length(const struct kafka_legacy_record *record, enum kafka_legacy_record_part part)
{
    return record->bounds[part + 1] - record->bounds[part];
}

static void add_part_int(const struct kafka_records_view *view, const struct kafka_legacy_record *record,
                         enum kafka_legacy_record_part part, int hf, int32_t value)
{
    if ((unsigned)part < record->parts && kafka_is_wanted(view->show, hf)) {
        kafka_add_int(view->tree, hf, view->tvb, record->bounds[part], part_length(record, part), value);
    }
}

/* Records with a bad checksum have no status, so this clears view->set on a mismatch. */
static void show_crc(struct kafka_records_view *view, const struct kafka_legacy_record *record)
{
    bool verify =
        view->wants.checksums && kafka_legacy_record_can_verify_crc(record) && kafka_options().verify_checksums;
    uint32_t computed = 0;

    if (record->parts <= KAFKA_LEGACY_CRC) {
        return;
    }
    if (verify) {
        kafka_work.checksums++;
        computed = kafka_legacy_record_compute_crc(record, view->data);
    }
    struct kafka_checksum checksum = {hf_kafka_message_crc,
                                      hf_kafka_message_crc_status,
                                      &ei_kafka_bad_message_crc,
                                      record->bounds[KAFKA_LEGACY_CRC],
                                      record->crc,
                                      computed,
                                      kafka_checksum_status(verify, record->crc, computed),
                                      {record->bounds[0], record->total_size, false}};
    kafka_add_checksum(view, &checksum);
    if (checksum.status == PROTO_CHECKSUM_E_BAD) {
        view->set = NULL;
    }
}

static void show_attributes(const struct kafka_records_view *view, const struct kafka_legacy_record *record)
{
    int *const bits[] = {&hf_kafka_message_codec, &hf_kafka_message_timestamp_type};
    proto_tree *tree = view->tree;

    if (record->parts <= KAFKA_LEGACY_ATTRIBUTES) {
        return;
    }
    int offset = (int)record->bounds[KAFKA_LEGACY_ATTRIBUTES];
    if (kafka_is_wanted(view->show, hf_kafka_message_attributes)) {
        proto_item *item = proto_tree_add_item(tree, hf_kafka_message_attributes, view->tvb, offset, 1, ENC_BIG_ENDIAN);
        tree = proto_item_add_subtree(item, kafka_record_subtree(view, &ett_kafka_attributes));
    }
    for (size_t i = 0; i < array_length(bits); i++) {
        if (kafka_is_wanted(view->show, *bits[i])) {
            proto_tree_add_item(tree, *bits[i], view->tvb, offset, 1, ENC_BIG_ENDIAN);
        }
    }
}

/* Returns the absolute offset of the record. */
static int64_t offset_of(const struct record_ref *ref)
{
    return ref->wrapper != NULL ? kafka_wrapper_offset(ref->wrapper, ref->record) : ref->record->offset;
}

/* Returns whether offset_of() is a log offset. In a request, inner records can have one but their wrapper cannot. */
static bool has_offset(const struct kafka_records_view *view, const struct record_ref *ref)
{
    bool is_compressed = kafka_attributes_codec(ref->record->attributes) != KAFKA_CODEC_NONE;

    return kafka_view_has_offsets(view) && (ref->wrapper != NULL || !view->show->is_request || !is_compressed);
}

static void show_offset(const struct kafka_records_view *view, const struct record_ref *ref)
{
    const struct kafka_legacy_record *record = ref->record;
    int64_t offset = offset_of(ref);

    if (record->parts <= KAFKA_LEGACY_OFFSET) {
        return;
    }
    int hf = has_offset(view, ref) ? hf_kafka_offset : hf_kafka_sent_offset;
    if (!kafka_is_wanted(view->show, hf)) {
        return;
    }
    proto_item *item = kafka_add_int64(view->tree, hf, view->tvb, record->bounds[KAFKA_LEGACY_OFFSET],
                                       part_length(record, KAFKA_LEGACY_OFFSET), offset);
    if (offset != record->offset && view->wants.visible) {
        proto_item_append_text(item, " (%" PRId64 " within the compressed message)", record->offset);
    }
}

static struct kafka_raw_payload key_of(const struct kafka_records_view *view, const struct kafka_legacy_record *record)
{
    return kafka_payload_at(view, &kafka_key_field, record->bounds[KAFKA_LEGACY_KEY_LENGTH], &record->key);
}

static struct kafka_raw_payload value_of(const struct kafka_records_view *view,
                                         const struct kafka_legacy_record *record)
{
    return kafka_value_payload_at(view, record->bounds[KAFKA_LEGACY_VALUE_LENGTH], &record->key, &record->value);
}

/* Returns the declared length of a wrapper's value, which may exceed the captured length. */
static size_t wrapped_size(const struct kafka_records_view *view, const struct kafka_legacy_record *record)
{
    return kafka_load32(view->data + record->bounds[KAFKA_LEGACY_VALUE_LENGTH]);
}

static void show_parts(struct kafka_records_view *view, const struct record_ref *ref, bool is_wrapper)
{
    const struct kafka_legacy_record *record = ref->record;

    show_offset(view, ref);
    add_part_int(view, record, KAFKA_LEGACY_SIZE, hf_kafka_message_size, record->size);
    show_crc(view, record);
    add_part_int(view, record, KAFKA_LEGACY_MAGIC, hf_kafka_message_magic, record->magic);
    show_attributes(view, record);
    if (record->parts > KAFKA_LEGACY_TIMESTAMP && part_length(record, KAFKA_LEGACY_TIMESTAMP) > 0) {
        size_t offset = record->bounds[KAFKA_LEGACY_TIMESTAMP];
        size_t length = part_length(record, KAFKA_LEGACY_TIMESTAMP);
        int64_t timestamp = ref->wrapper != NULL ? kafka_wrapper_timestamp(ref->wrapper, record) : record->timestamp;
        if (kafka_view_wants(view, KAFKA_FIELD_TIMESTAMP)) {
            kafka_add_milliseconds(view->tree, hf_kafka_message_timestamp, view->tvb, offset, length, timestamp);
        }
        bool is_append_time = ref->wrapper != NULL && ref->wrapper->has_append_time;
        kafka_show_age(view, is_append_time ? KAFKA_ATTRIBUTE_LOG_APPEND_TIME : record->attributes, timestamp, offset,
                       length);
    }
    if (record->status == KAFKA_ITEM_COMPLETE && !is_wrapper) {
        kafka_status_show(view, offset_of(ref), record->bounds[KAFKA_LEGACY_OFFSET]);
    }
}

/* Shows the key and value, or only reports their problems if there is no tree. Sets those that were parsed. */
static void show_payloads(const struct kafka_records_view *view, const struct record_ref *ref, bool is_wrapper,
                          struct kafka_raw_payload *key, struct kafka_raw_payload *value)
{
    const struct kafka_legacy_record *record = ref->record;
    const struct kafka_payload_origin origin = {.is_complete = record->status == KAFKA_ITEM_COMPLETE && !is_wrapper,
                                                .offset = offset_of(ref)};
    struct kafka_key_value key_value = {.key = &record->key, .value = &record->value};
    if (record->parts > KAFKA_LEGACY_KEY) {
        *key = key_of(view, record);
        key_value.key_item = kafka_show_payload(view, &kafka_key_field, key, &origin);
    }
    if (record->parts > KAFKA_LEGACY_VALUE && !is_wrapper) {
        *value = value_of(view, record);
        key_value.value_item = kafka_show_payload(view, &kafka_value_field, value, &origin);
        if (key_value.value_item != NULL && record->value.is_null && view->wants.visible) {
            proto_item_append_text(key_value.value_item, " (tombstone)");
        }
        if (view->tree != NULL && view->wants.internal && record->status == KAFKA_ITEM_COMPLETE) {
            kafka_show_internal(view, &key_value);
        }
    }
    if (view->tree != NULL && record->parts > KAFKA_LEGACY_VALUE_LENGTH && is_wrapper && !record->value.is_null) {
        kafka_add_compressed_size(view, record->value.offset, record->value.length, wrapped_size(view, record));
    }
}

static void append_label(const struct kafka_records_view *view, proto_item *item, const struct record_ref *ref,
                         const struct kafka_raw_payload *key, const struct kafka_raw_payload *value)
{
    const struct kafka_legacy_record *record = ref->record;
    enum kafka_codec codec = kafka_attributes_codec(record->attributes);

    if (record->parts <= KAFKA_LEGACY_ATTRIBUTES) {
        return;
    }
    proto_item_append_text(item, ": offset %" PRId64 "%s", offset_of(ref), has_offset(view, ref) ? "" : " as sent");
    if (codec != KAFKA_CODEC_NONE) {
        proto_item_append_text(item, ", %s", kafka_codec_name(codec));
    }
    if (record->parts > KAFKA_LEGACY_VALUE && codec != KAFKA_CODEC_NONE) {
        proto_item_append_text(item, ", %zu bytes", record->value.length);
    } else if (record->parts > KAFKA_LEGACY_VALUE) {
        char buffer[KAFKA_PAYLOADS_SIZE];
        struct kafka_text text;
        kafka_text_init(&text, buffer, sizeof buffer);
        if (record->status != KAFKA_ITEM_COMPLETE ||
            !kafka_append_record_summary(&text, view, offset_of(ref), &record->key, &record->value)) {
            kafka_append_payload_previews(&text, key, value);
        }
        proto_item_append_text(item, "%s", buffer);
    }
}

/* Returns whether a produced record has a format that the version of its request does not allow. */
static bool has_forbidden_magic(const struct kafka_records_view *view, const struct kafka_legacy_record *record)
{
    if (view->rules == NULL || !view->show->is_request || record->parts <= KAFKA_LEGACY_MAGIC) {
        return false;
    }
    return record->magic < view->rules->min_magic || record->magic > view->rules->max_magic;
}

/* Adds expert infos for a legacy record that is malformed or truncated, or whose magic the API version forbids. */
static void check_record(const struct kafka_records_view *view, const struct kafka_legacy_record *record,
                         proto_item *item)
{
    packet_info *pinfo = view->show->pinfo;

    if (record->status == KAFKA_ITEM_MALFORMED) {
        kafka_expert_add_format(pinfo, item, &ei_kafka_bad_batch, "Malformed message at byte %zu: %s",
                                record->error_offset, kafka_record_error_text(record->error));
    } else if (record->status == KAFKA_ITEM_TRUNCATED) {
        kafka_expert_add_format(pinfo, item, &ei_kafka_truncated_batch, "Truncated message: %zu of %zu bytes captured",
                                record->captured, record->total_size);
    }
    if (has_forbidden_magic(view, record)) {
        kafka_expert_add_format(pinfo, item, &ei_kafka_magic_not_allowed,
                                "Magic %d is not allowed in API version %d (allowed: %d to %d)", record->magic,
                                view->show->decoded.version, view->rules->min_magic, view->rules->max_magic);
    }
}

/* Adds the item that spans the record or wrapper. Returns NULL if none is wanted. */
static proto_item *add_heading(const struct kafka_records_view *view, const struct record_ref *ref, bool is_wrapper)
{
    const struct kafka_legacy_record *record = ref->record;
    size_t start = record->bounds[KAFKA_LEGACY_OFFSET];
    int hf_record = has_offset(view, ref) ? hf_kafka_record : hf_kafka_sent_record;
    int hf = is_wrapper ? hf_kafka_compressed_message : hf_record;
    proto_item *item = NULL;

    if (record->parts > KAFKA_LEGACY_ATTRIBUTES && kafka_is_wanted(view->show, hf)) {
        item = proto_tree_add_int64(view->tree, hf, view->tvb, (int)start, (int)record->captured, offset_of(ref));
    } else if (view->wants.visible) {
        item = kafka_add_label(view->tree, view->tvb, start, record->captured);
    }
    if (view->wants.visible) {
        proto_item_set_text(item, "Message");
    }
    return item;
}

/*
 * Shows one record without its inner records and returns its item. In a visible tree, view->tree becomes its subtree.
 */
static proto_item *show_record(struct kafka_records_view *view, const struct record_ref *ref, bool is_wrapper)
{
    const struct kafka_legacy_record *record = ref->record;
    proto_item *item = view->item;

    if (view->tree != NULL) {
        proto_item *heading = add_heading(view, ref, is_wrapper);
        if (view->wants.visible) {
            item = heading;
            view->tree = proto_item_add_subtree(item, kafka_record_subtree(view, &ett_kafka_record));
        }
        show_parts(view, ref, is_wrapper);
    } else if (view->wants.checksums) {
        show_crc(view, record);
    }
    struct kafka_raw_payload key = {.value = &record->key};
    struct kafka_raw_payload value = {.value = &record->value};
    if (view->tree != NULL || view->payloads.any) {
        show_payloads(view, ref, is_wrapper, &key, &value);
    }
    if (view->tree != NULL && view->wants.visible) {
        append_label(view, item, ref, &key, &value);
    }
    check_record(view, record, item);
    return item;
}

/* Verifies the checksum of a record that is omitted because of the display limits. */
static void check_omitted(const struct kafka_records_view *view, const struct kafka_legacy_record *record)
{
    if (!view->wants.checksums || !kafka_options().verify_checksums || !kafka_legacy_record_can_verify_crc(record)) {
        return;
    }
    kafka_work.checksums++;
    if (kafka_legacy_record_compute_crc(record, view->data) != record->crc) {
        kafka_expert_add_format(view->show->pinfo, view->item, &ei_kafka_bad_message_crc,
                                "Bad CRC-32 of the omitted message at byte %zu", record->bounds[0]);
    }
}

static void report_wrapper_problems(const struct kafka_records_view *view, const struct kafka_wrapper *wrapper,
                                    proto_item *item)
{
    static const struct {
        enum kafka_wrapper_problem problem;
        const char *text;
    } texts[] = {
        {KAFKA_WRAPPER_NULL_VALUE, "Compressed message has a null value"},
        {KAFKA_WRAPPER_MAGIC_MISMATCH, "Inner message has a different magic than its wrapper"},
        {KAFKA_WRAPPER_NESTED, "Inner message is itself compressed"},
        {KAFKA_WRAPPER_OFFSET_TOO_LOW, "Wrapper offset is below that of the last inner message"},
        {KAFKA_WRAPPER_BAD_CODEC, "Codec not allowed with magic 0 or 1"},
        {KAFKA_WRAPPER_EMPTY, "Compressed message has no inner messages"},
    };

    for (size_t i = 0; i < array_length(texts); i++) {
        if ((wrapper->problems & texts[i].problem) != 0) {
            kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_wrapper, "%s", texts[i].text);
        }
    }
}

/* Shows bytes inside a wrapper that are not a legacy record. `is_complete` refers to the decompression. */
static void show_malformed_inner(struct kafka_records_view *view, const struct kafka_record_set_entry *entry,
                                 bool is_complete)
{
    proto_item *item = view->item;

    if (view->tree != NULL && kafka_is_wanted(view->show, hf_kafka_undecoded)) {
        item = kafka_add_raw_records(view, hf_kafka_undecoded, entry->offset, entry->captured);
    }
    /* After incomplete decompression, an incomplete record is not a separate error. */
    if (!is_complete) {
        return;
    }
    const char *reason = "the data ends within its header";
    if (entry->error != KAFKA_RECORD_ERROR_NONE) {
        reason = kafka_record_error_text(entry->error);
    }
    kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_bad_batch, "Malformed inner message: %s", reason);
}

/* Shows the inner records of a wrapper. Like Kafka, does not descend into nested wrappers. */
static void show_inner(struct kafka_records_view *view, const struct kafka_legacy_record *outer, proto_item *item)
{
    size_t end = outer->bounds[KAFKA_LEGACY_OFFSET] + outer->captured;
    size_t size = outer->value.length;
    bool is_complete = false;
    tvbuff_t *decompressed = NULL;
    struct kafka_decompress_result result;

    if (!kafka_may_read_record(view)) {
        view->budget->records_omitted++;
        return;
    }
    if (outer->value.offset + size > end) {
        size = end - outer->value.offset;
    }
    if (!outer->value.is_null) {
        decompressed =
            kafka_decompress_records(view, item, kafka_attributes_codec(outer->attributes), outer->value.offset, size,
                                     outer->status == KAFKA_ITEM_TRUNCATED, &result);
        is_complete = result.error == KAFKA_DECOMPRESS_NONE && outer->status != KAFKA_ITEM_TRUNCATED;
    }
    struct kafka_wrapper wrapper;
    size_t inner_size = decompressed != NULL ? tvb_captured_length(decompressed) : 0;
    const uint8_t *inner = decompressed != NULL ? tvb_get_ptr(decompressed, 0, (int)inner_size) : NULL;
    kafka_wrapper_read(&wrapper, outer, inner, inner_size, is_complete);
    report_wrapper_problems(view, &wrapper, item);
    if (decompressed == NULL) {
        return;
    }
    struct kafka_records_view first = *view;
    if (view->assigned_offset < 0 && wrapper.count > 0) {
        /* Name the data source after the first inner record; the wrapper carries the offset of the last. */
        first.log_offset = kafka_add64(wrapper.base_offset, (int64_t)kafka_load64(inner));
    }
    kafka_add_data_source(&first, decompressed);
    view->tvb = decompressed;
    view->data = inner;
    view->item = item;
    kafka_work.record_walks++;
    struct kafka_cursor cursor = {inner, 0, inner_size, inner_size};
    struct kafka_record_set_entry entry;
    struct kafka_siblings siblings = {NULL, NULL, 0};
    for (int32_t read = 0; kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END; read++) {
        if (!kafka_may_read_record(view)) {
            view->budget->records_omitted += wrapper.count > read ? (uint32_t)(wrapper.count - read) : 1;
            return;
        }
        kafka_count_read_record(view);
        struct kafka_records_view inner_view = *view;
        kafka_view_apply_item_limit(&inner_view);
        if (view->assigned_offset >= 0) {
            /* The broker assigns consecutive offsets regardless of those the producer wrote. */
            wrapper.base_offset =
                kafka_subtract64(kafka_add64(view->assigned_offset, read), entry.legacy_record.offset);
        }
        if (entry.kind == KAFKA_ENTRY_LEGACY_RECORD) {
            if (kafka_reserve_record(&inner_view)) {
                struct record_ref ref = {&entry.legacy_record, &wrapper};
                inner_view.log_offset = offset_of(&ref);
                inner_view.tree = kafka_siblings_next(&siblings, &inner_view, entry.offset,
                                                      entry.offset + entry.captured, offset_of(&ref));
                show_record(&inner_view, &ref, false);
            } else {
                check_omitted(&inner_view, &entry.legacy_record);
            }
        } else {
            show_malformed_inner(&inner_view, &entry, is_complete);
        }
    }
}

void kafka_show_legacy_record(const struct kafka_records_view *outer, const struct kafka_legacy_record *record)
{
    struct kafka_records_view view = *outer;
    struct record_ref ref = {record, NULL};
    view.log_offset = outer->assigned_offset >= 0 ? outer->assigned_offset : record->offset;
    /* `parts` counts the fields that could be read, so exceeding a field's index means that it is present. */
    bool has_value = record->parts > KAFKA_LEGACY_VALUE_LENGTH;
    bool is_wrapper =
        record->parts > KAFKA_LEGACY_ATTRIBUTES && kafka_attributes_codec(record->attributes) != KAFKA_CODEC_NONE;

    if (!is_wrapper && !kafka_reserve_record(&view)) {
        check_omitted(&view, record);
        return;
    }
    proto_item *item = show_record(&view, &ref, is_wrapper);
    kafka_mark_rejection(view.show, item, view.rejection);
    /* Inner records also have header fields and checksums. */
    bool wants_inner = view.wants.records || view.wants.headers || view.wants.checksums;
    if (is_wrapper && has_value && wants_inner) {
        show_inner(&view, record, item);
    }
}
