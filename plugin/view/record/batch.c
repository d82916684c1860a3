/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Record batches (magic 2, KIP-98). */
#include "compat.h"

#include "wire/mistakes/batch.h"
#include "wire/record/batch_check.h"
#include "view/generated.h"
#include "view/item/expert.h"
#include "view/packet.h"
#include "view/item/fields.h"
#include "host/label.h"
#include "host/preferences.h"
#include "view/analysis/producers.h"
#include "view/analysis/transactions.h"
#include "view/record/context.h"
#include "wire/text/builder.h"
#include "host/value_items.h"
#include "host/work_counts.h"
#include "view/record/siblings.h"
#include "view/record/batch.h"
#include "view/record/record.h"
#include "view/record/decompress.h"
#include "view/record/checksum.h"

/* Number of control record types listed in a batch label. A snapshot's control batch has two records. */
#define MAX_LABELED_CONTROL_RECORDS 4

/* Items to attach expert infos to. A field that is not in the tree falls back to the batch item. */
struct batch_items {
    proto_item *batch;
    proto_item *base_offset;
    proto_item *length;
    proto_item *magic;
    proto_item *attributes;
    proto_item *last_offset_delta;
    proto_item *max_timestamp;
    proto_item *producer_id;
    proto_item *producer_epoch;
    proto_item *base_sequence;
    proto_item *count;
    proto_item *records; /* spans the compressed data or the trailing bytes */
};

static void mark_rejection(const struct kafka_records_view *view, const struct batch_items *items,
                           const struct kafka_rejection *rejection)
{
    if (rejection == NULL) {
        return;
    }
    proto_item *const by_field[] = {
        [KAFKA_BATCH_BASE_OFFSET] = items->base_offset,
        [KAFKA_BATCH_LENGTH] = items->length,
        [KAFKA_BATCH_ATTRIBUTES] = items->attributes,
        [KAFKA_BATCH_LAST_OFFSET_DELTA] = items->last_offset_delta,
        [KAFKA_BATCH_PRODUCER_EPOCH] = items->producer_epoch,
        [KAFKA_BATCH_BASE_SEQUENCE] = items->base_sequence,
        [KAFKA_BATCH_RECORD_COUNT] = items->count,
        [KAFKA_BATCH_RECORDS] = items->records,
    };
    proto_item *item = by_field[rejection->field];
    kafka_mark_rejection(view->show, item != NULL ? item : items->batch, rejection);
}

/* Appends the header summary for the batch label. */
static void format_batch(const struct kafka_records_view *view, struct kafka_text *text,
                         const struct kafka_batch *batch)
{
    enum kafka_codec codec = kafka_attributes_codec(batch->attributes);

    kafka_text_string(text, ": ");
    kafka_text_number(text, batch->record_count);
    kafka_text_string(text, batch->record_count == 1 ? " record" : " records");
    if (batch->record_count > 0 && kafka_view_has_offsets(view)) {
        kafka_text_string(text, batch->last_offset_delta == 0 ? ", offset " : ", offsets ");
        kafka_text_number(text, batch->base_offset);
        if (batch->last_offset_delta != 0) {
            kafka_text_string(text, " to ");
            kafka_text_number(text, kafka_batch_last_offset(batch));
        }
    }
    kafka_text_string(text, ", ");
    kafka_text_number(text, (int64_t)batch->size);
    kafka_text_string(text, " bytes");
    if (codec != KAFKA_CODEC_NONE) {
        kafka_text_string(text, ", ");
        kafka_text_string(text, kafka_codec_name(codec));
    }
    if (batch->producer_id >= 0) {
        kafka_text_string(text, ", producer ID ");
        kafka_text_number(text, batch->producer_id);
        kafka_text_string(text, " epoch ");
        kafka_text_number(text, batch->producer_epoch);
    }
    if (batch->producer_id >= 0 && batch->base_sequence >= 0) {
        kafka_text_string(text, " sequence ");
        kafka_text_number(text, batch->base_sequence);
        if (batch->last_offset_delta != 0) {
            kafka_text_string(text, " to ");
            kafka_text_number(text, kafka_batch_last_sequence(batch));
        }
    }
    if ((batch->attributes & KAFKA_ATTRIBUTE_TRANSACTIONAL) != 0) {
        kafka_text_string(text, ", transactional");
    }
    if ((batch->attributes & KAFKA_ATTRIBUTE_CONTROL) != 0) {
        kafka_text_string(text, ", control");
    }
}

/* Adds the field that spans the batch. Returns NULL if it is not wanted or the header is incomplete. */
static proto_item *add_heading(const struct kafka_records_view *view, const struct kafka_batch *batch)
{
    bool has_offsets = kafka_view_has_offsets(view);
    int hf = has_offsets ? hf_kafka_batch : hf_kafka_sent_batch;
    int offset = (int)batch->offset;
    int length = (int)batch->captured;

    if (!kafka_batch_has_header(batch) || !kafka_is_wanted(view->show, hf)) {
        return NULL;
    }
    return has_offsets ? proto_tree_add_int64(view->tree, hf, view->tvb, offset, length, batch->base_offset)
                       : proto_tree_add_int(view->tree, hf, view->tvb, offset, length, batch->record_count);
}

/* Adds the labeled batch item to a visible tree and points view->tree at its subtree. */
static proto_item *add_batch(struct kafka_records_view *view, const struct kafka_batch *batch)
{
    proto_item *heading = add_heading(view, batch);
    proto_item *item =
        heading != NULL ? heading : kafka_add_label(view->tree, view->tvb, batch->offset, batch->captured);
    struct kafka_text text;

    view->tree = proto_item_add_subtree(item, kafka_record_subtree(view, &ett_kafka_batch));
    if (kafka_label_begin(&text, item)) {
        kafka_text_string(&text, "Record batch");
        if (kafka_batch_has_header(batch)) {
            format_batch(view, &text, batch);
        }
    }
    return item;
}

/* add_int() and add_uint() return the new item, or `fallback` if the field is not wanted. */
static proto_item *add_int(const struct kafka_records_view *view, int hf, size_t offset, size_t length, int32_t value,
                           proto_item *fallback)
{
    if (!kafka_is_wanted(view->show, hf)) {
        return fallback;
    }
    return kafka_add_int(view->tree, hf, view->tvb, offset, length, value);
}

static proto_item *add_uint(const struct kafka_records_view *view, int hf, size_t offset, size_t length, uint32_t value,
                            proto_item *fallback)
{
    if (!kafka_is_wanted(view->show, hf)) {
        return fallback;
    }
    return kafka_add_uint(view->tree, hf, view->tvb, offset, length, value);
}

static proto_item *add_int64(const struct kafka_records_view *view, int hf, size_t offset, size_t length, int64_t value)
{
    if (!kafka_is_wanted(view->show, hf)) {
        return NULL;
    }
    return kafka_add_int64(view->tree, hf, view->tvb, offset, length, value);
}

static proto_item *add_time(const struct kafka_records_view *view, int hf, size_t offset, int64_t milliseconds)
{
    return kafka_is_wanted(view->show, hf) ? kafka_add_milliseconds(view->tree, hf, view->tvb, offset, 8, milliseconds)
                                           : NULL;
}

/* Records with a bad checksum have no status, so this clears view->set on a mismatch. */
static void show_crc(struct kafka_records_view *view, const struct kafka_batch *batch)
{
    bool verify = view->wants.checksums && batch->status == KAFKA_ITEM_COMPLETE && kafka_options().verify_checksums;
    uint32_t computed = batch->crc;

    if (verify && !(view->show->checksum_verified && batch->offset == 0)) {
        kafka_work.checksums++;
        computed = kafka_batch_compute_crc(batch, view->data);
    }
    struct kafka_checksum checksum = {hf_kafka_batch_crc,
                                      hf_kafka_batch_crc_status,
                                      &ei_kafka_bad_batch_crc,
                                      batch->offset + KAFKA_BATCH_CRC,
                                      batch->crc,
                                      computed,
                                      kafka_checksum_status(verify, batch->crc, computed),
                                      {batch->offset, batch->size, false}};
    kafka_add_checksum(view, &checksum);
    if (checksum.status == PROTO_CHECKSUM_E_BAD) {
        view->set = NULL;
    }
}

static proto_item *show_attributes(const struct kafka_records_view *view, const struct kafka_batch *batch,
                                   proto_item *fallback)
{
    int *const bits[] = {
        &hf_kafka_batch_codec,         &hf_kafka_batch_timestamp_type, &hf_kafka_batch_transactional,
        &hf_kafka_batch_control_batch, &hf_kafka_batch_delete_horizon, &hf_kafka_batch_unused,
    };
    size_t offset = batch->offset + KAFKA_BATCH_ATTRIBUTES;
    proto_tree *tree = view->tree;
    proto_item *item = fallback;

    if (kafka_is_wanted(view->show, hf_kafka_batch_attributes)) {
        item = kafka_add_uint(tree, hf_kafka_batch_attributes, view->tvb, offset, 2, (uint16_t)batch->attributes);
        tree = proto_item_add_subtree(item, kafka_record_subtree(view, &ett_kafka_attributes));
    }
    /* Show the unused bits only if any are set. */
    size_t bit_count = (batch->attributes & KAFKA_ATTRIBUTE_UNUSED) != 0 ? array_length(bits) : array_length(bits) - 1;
    for (size_t i = 0; i < bit_count; i++) {
        if (kafka_is_wanted(view->show, *bits[i])) {
            kafka_add_uint(tree, *bits[i], view->tvb, offset, 2, (uint16_t)batch->attributes);
        }
    }
    return item;
}

/* In a Produce request, the broker-assigned offset replaces the producer's when it is known. */
static proto_item *show_base_offset(const struct kafka_records_view *view, const struct kafka_batch *batch)
{
    size_t at = batch->offset + KAFKA_BATCH_BASE_OFFSET;
    proto_item *item = NULL;

    int hf = kafka_view_has_offsets(view) ? hf_kafka_offset : hf_kafka_sent_offset;

    if (kafka_is_wanted(view->show, hf)) {
        item = proto_tree_add_int64(view->tree, hf, view->tvb, (int)at, 8, batch->base_offset);
    }
    if (kafka_view_has_offsets(view) && view->show->is_request) {
        proto_item_set_generated(item);
    }
    if (view->wants.visible) {
        /* The field is shared with records and registered as "Offset". */
        kafka_item_label_number(item, "Base Offset: ", batch->base_offset,
                                kafka_view_has_offsets(view) ? "" : " (as sent)");
    }
    return item;
}

static void show_fields(struct kafka_records_view *view, const struct kafka_batch *batch, struct batch_items *items)
{
    size_t at = batch->offset;
    proto_item *parent = items->batch;
    proto_tree *tree = view->tree;
    proto_item *item;

    if (kafka_is_wanted(view->show, hf_kafka_batch_header)) {
        item = proto_tree_add_item(tree, hf_kafka_batch_header, view->tvb, (int)at, KAFKA_BATCH_RECORDS, ENC_NA);
        view->tree = proto_item_add_subtree(item, kafka_record_subtree(view, &ett_kafka_batch_header));
    }
    items->base_offset = show_base_offset(view, batch);
    items->length = add_int(view, hf_kafka_message_size, at + KAFKA_BATCH_LENGTH, 4, batch->length, NULL);
    add_int(view, hf_kafka_partition_leader_epoch, at + KAFKA_BATCH_LEADER_EPOCH, 4, batch->leader_epoch, NULL);
    items->magic = add_int(view, hf_kafka_message_magic, at + KAFKA_BATCH_MAGIC, 1, batch->magic, parent);
    show_crc(view, batch);
    items->attributes = show_attributes(view, batch, parent);
    items->last_offset_delta = add_uint(view, hf_kafka_batch_last_offset_delta, at + KAFKA_BATCH_LAST_OFFSET_DELTA, 4,
                                        (uint32_t)batch->last_offset_delta, parent);
    if (kafka_view_has_offsets(view)) {
        kafka_generate_int64(view->show, view->tree, hf_kafka_batch_last_offset, at + KAFKA_BATCH_LAST_OFFSET_DELTA, 4,
                             kafka_batch_last_offset(batch));
    }
    item = add_time(view, hf_kafka_batch_first_timestamp, at + KAFKA_BATCH_BASE_TIMESTAMP, batch->base_timestamp);
    if (item != NULL && (batch->attributes & KAFKA_ATTRIBUTE_DELETE_HORIZON) != 0) {
        proto_item_append_text(item, " (delete horizon)");
    }
    item = add_time(view, hf_kafka_batch_last_timestamp, at + KAFKA_BATCH_MAX_TIMESTAMP, batch->max_timestamp);
    items->max_timestamp = item != NULL ? item : parent;
    kafka_frame_set_producer(view->show->pinfo, batch->producer_id);
    item = add_int64(view, hf_kafka_batch_producer_id, at + KAFKA_BATCH_PRODUCER_ID, 8, batch->producer_id);
    items->producer_id = item != NULL ? item : parent;
    items->producer_epoch =
        add_int(view, hf_kafka_batch_producer_epoch, at + KAFKA_BATCH_PRODUCER_EPOCH, 2, batch->producer_epoch, NULL);
    items->base_sequence =
        add_int(view, hf_kafka_batch_base_sequence, at + KAFKA_BATCH_BASE_SEQUENCE, 4, batch->base_sequence, parent);
    if (batch->base_sequence >= 0) {
        item = add_int(view, hf_kafka_batch_last_sequence, at + KAFKA_BATCH_BASE_SEQUENCE, 4,
                       kafka_batch_last_sequence(batch), NULL);
        if (item != NULL) {
            proto_item_set_generated(item);
        }
    }
    items->count =
        add_uint(view, hf_kafka_batch_size, at + KAFKA_BATCH_RECORD_COUNT, 4, (uint32_t)batch->record_count, parent);
    view->tree = tree;
    if (kafka_attributes_codec(batch->attributes) != KAFKA_CODEC_NONE && batch->size > 0) {
        items->records = kafka_add_compressed_size(
            view, at + KAFKA_BATCH_RECORDS, batch->captured - KAFKA_BATCH_RECORDS, batch->size - KAFKA_BATCH_RECORDS);
    }
}

static bool has_negative_count_or_delta(unsigned problems)
{
    return (problems & (KAFKA_BATCH_NEGATIVE_COUNT | KAFKA_BATCH_NEGATIVE_LAST_DELTA)) != 0;
}

/* Returns whether the batch spans more offsets than it has records. */
static bool has_gaps(const struct kafka_batch *batch, unsigned problems)
{
    return !has_negative_count_or_delta(problems) && batch->last_offset_delta > batch->record_count - 1;
}

static void check_count(const struct kafka_records_view *view, const struct kafka_batch *batch, unsigned problems,
                        const struct batch_items *items)
{
    packet_info *pinfo = view->show->pinfo;
    int64_t offsets = (int64_t)batch->last_offset_delta + 1;

    if (has_negative_count_or_delta(problems)) {
        kafka_expert_add_format(pinfo, items->count, &ei_kafka_record_count,
                                "Invalid record count %d or last offset delta %d", batch->record_count,
                                batch->last_offset_delta);
    } else if ((problems & KAFKA_BATCH_COUNT_LAST_DELTA_MISMATCH) == 0) {
        return;
    } else if (!has_gaps(batch, problems)) {
        kafka_expert_add_format(pinfo, items->last_offset_delta, &ei_kafka_last_offset_delta,
                                "%d records do not fit in %" PRId64 " offsets", batch->record_count, offsets);
    } else if (view->show->is_request) {
        kafka_expert_add_format(pinfo, items->last_offset_delta, &ei_kafka_last_offset_delta,
                                "%d records span %" PRId64 " offsets: a produced batch must not have gaps",
                                batch->record_count, offsets);
    } else {
        kafka_expert_add_format(pinfo, items->last_offset_delta, &ei_kafka_compacted,
                                "%d records span %" PRId64 " offsets: compaction leaves gaps", batch->record_count,
                                offsets);
    }
}

static void check_length(const struct kafka_records_view *view, const struct kafka_batch *batch,
                         const struct batch_items *items)
{
    if (!kafka_batch_has_wrong_length(batch)) {
        return;
    }
    const struct kafka_clause mistake = kafka_name_batch_length_mistake(batch);
    kafka_expert_add_format(view->show->pinfo, items->length != NULL ? items->length : items->batch,
                            &ei_kafka_bad_batch, "%s", kafka_clause_capitalize(mistake).text);
    kafka_expert_add_format(view->show->pinfo, items->batch, &ei_kafka_assumed_batch_length,
                            "Assuming a batch length of %zu bytes", batch->size - KAFKA_BATCH_LEADER_EPOCH);
}

/* Checks the header against Kafka's validation rules and the restrictions of this API version. */
static void check_header(const struct kafka_records_view *view, const struct kafka_batch *batch,
                         const struct batch_items *items)
{
    packet_info *pinfo = view->show->pinfo;
    unsigned problems = kafka_batch_check_header(batch);
    enum kafka_codec codec = kafka_attributes_codec(batch->attributes);

    mark_rejection(view, items, view->rejection);
    check_length(view, batch, items);
    check_count(view, batch, problems, items);
    if ((problems & KAFKA_BATCH_UNUSED_ATTRIBUTES) != 0) {
        kafka_expert_add_format(pinfo, items->attributes, &ei_kafka_batch_attributes,
                                "Attributes 0x%04x have unused bits set", batch->attributes);
    }
    if ((problems & KAFKA_BATCH_TRANSACTIONAL_WITHOUT_PRODUCER) != 0) {
        kafka_expert_add_format(pinfo, items->producer_id, &ei_kafka_producer,
                                "Transactional batch without a producer ID");
    }
    if ((problems & KAFKA_BATCH_PRODUCER_WITHOUT_SEQUENCE) != 0 && view->show->is_request) {
        kafka_expert_add_format(pinfo, items->base_sequence, &ei_kafka_producer,
                                "Batch has a producer ID but no sequence number");
    }
    if ((problems & KAFKA_BATCH_MULTIPLE_MARKERS) != 0) {
        kafka_expert_add_format(pinfo, items->count, &ei_kafka_control_batch,
                                "Transaction control batch has %d records, expected 1", batch->record_count);
    }
    if ((problems & KAFKA_BATCH_CONTROL_COMPRESSED) != 0) {
        kafka_expert_add_format(pinfo, items->attributes, &ei_kafka_control_batch, "Control batch is compressed");
    }
    if (view->rules != NULL && view->rules->max_magic < 2) {
        kafka_expert_add_format(pinfo, items->magic, &ei_kafka_magic_not_allowed,
                                "Magic 2 is not allowed in API version %d (maximum %d)", view->show->decoded.version,
                                view->rules->max_magic);
    }
    if (view->rules != NULL && codec == KAFKA_CODEC_ZSTD && !view->rules->may_have_zstd) {
        kafka_expert_add_format(pinfo, items->attributes, &ei_kafka_codec_not_allowed,
                                "zstd is not allowed in API version %d", view->show->decoded.version);
    }
}

/* Shows the header fields, their expert infos, and the producer and transaction analysis. */
static void show_header(struct kafka_records_view *view, const struct kafka_batch *batch, struct batch_items *items)
{
    if (view->tree != NULL) {
        show_fields(view, batch, items);
    } else if (view->wants.checksums) {
        show_crc(view, batch);
    }
    if (view->wants.headers) {
        check_header(view, batch, items);
        kafka_producers_show(view->show, view->tree, items->base_sequence, batch, view->topic_partition);
        kafka_transactions_show_batch(view->show, view->tree, batch);
    }
}

/* Reports mismatches between the header and the records, except those that check_header() already reports. */
static void check_records(const struct kafka_records_view *view, const struct kafka_batch *batch,
                          const struct kafka_record_stats *seen, const struct batch_items *items)
{
    packet_info *pinfo = view->show->pinfo;
    unsigned header_problems = kafka_batch_check_header(batch);
    unsigned problems = kafka_batch_check_records(batch, seen);
    bool is_delta_reported =
        has_negative_count_or_delta(header_problems) || (header_problems & KAFKA_BATCH_COUNT_LAST_DELTA_MISMATCH) != 0;

    if ((problems & KAFKA_BATCH_COUNT_MISMATCH) != 0 && !has_negative_count_or_delta(header_problems)) {
        kafka_expert_add_format(pinfo, items->count, &ei_kafka_record_count,
                                "Batch declares %d records but contains %d", batch->record_count, seen->count);
    }
    if ((problems & KAFKA_BATCH_LAST_DELTA_TOO_LOW) != 0) {
        if (!is_delta_reported || (has_gaps(batch, header_problems) && !view->show->is_request)) {
            kafka_expert_add_format(pinfo, items->last_offset_delta, &ei_kafka_last_offset_delta,
                                    "Last offset delta %d is below the last record's, %d", batch->last_offset_delta,
                                    seen->last_offset_delta);
        }
    } else if ((problems & KAFKA_BATCH_LAST_DELTA_TOO_HIGH) != 0 && !is_delta_reported) {
        expert_field *expert = &ei_kafka_last_offset_delta;
        const char *explanation = "";
        if (!view->show->is_request) {
            expert = &ei_kafka_compacted;
            explanation = ": compaction removes records";
        }
        kafka_expert_add_format(pinfo, items->last_offset_delta, expert,
                                "Last offset delta %d is above the last record's, %d%s", batch->last_offset_delta,
                                seen->last_offset_delta, explanation);
    }
    if ((problems & KAFKA_BATCH_MAX_TIMESTAMP_TOO_LOW) != 0) {
        kafka_expert_add_format(pinfo, items->max_timestamp, &ei_kafka_max_timestamp,
                                "Max timestamp %" PRId64 " is below a record's, %" PRId64, batch->max_timestamp,
                                seen->max_create_timestamp);
    }
}

/* Returns the item for the bytes, or `item` if they are not wanted. */
static proto_item *show_trailing_bytes(const struct kafka_records_view *view, const struct kafka_record_stats *seen,
                                       proto_item *item)
{
    if (view->tree != NULL && kafka_is_wanted(view->show, hf_kafka_undecoded)) {
        item = kafka_add_raw_records(view, hf_kafka_undecoded, seen->trailing_offset, seen->trailing_bytes);
    }
    kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_records_trailing_bytes,
                            "%zu trailing byte%s after the last record", seen->trailing_bytes,
                            seen->trailing_bytes == 1 ? "" : "s");
    return item;
}

/* Appends the type of a control record to the batch label. */
static void append_control_type(proto_item *item, const struct kafka_records_view *view,
                                const struct kafka_record *record, bool is_first)
{
    struct kafka_control_key key;

    if (record->parts > KAFKA_RECORD_KEY && kafka_control_key_read(view->data, &record->key, &key) == KAFKA_OK) {
        proto_item_append_text(item, "%s%s", is_first ? ": " : ", ",
                               key.definition != NULL ? key.definition->name : "unknown type");
    }
}

/* Decompresses the batch and points `view` and `records` at the result. Returns false if there is nothing to read. */
static bool init_decompressed_records(struct kafka_records_view *view, const struct kafka_batch *batch,
                                      enum kafka_codec codec, struct kafka_record_iterator *records,
                                      struct kafka_decompress_result *result)
{
    size_t compressed = batch->captured - KAFKA_BATCH_RECORDS;

    if (compressed == 0 && batch->record_count == 0) {
        /* Compaction may leave a compressed batch without records. */
        return false;
    }
    tvbuff_t *decompressed = kafka_decompress_records(view, view->item, codec, batch->offset + KAFKA_BATCH_RECORDS,
                                                      compressed, batch->status == KAFKA_ITEM_TRUNCATED, result);
    if (decompressed == NULL) {
        return false;
    }
    bool is_complete = result->error == KAFKA_DECOMPRESS_NONE && batch->status == KAFKA_ITEM_COMPLETE;
    kafka_add_data_source(view, decompressed);
    if (view->wants.visible && is_complete) {
        unsigned size = tvb_captured_length(decompressed);
        proto_item_append_text(view->item, ", uncompressed %u bytes (ratio %.3g)", size, (double)compressed / size);
    }
    view->tvb = decompressed;
    view->data = tvb_get_ptr(decompressed, 0, (int)tvb_captured_length(decompressed));
    kafka_records_init_decompressed(records, batch, view->data, tvb_captured_length(decompressed), is_complete);
    return true;
}

/* Names the encoder's mistake in records that cannot be read. See kafka_name_records_mistake() for the arguments. */
static void explain_records(const struct kafka_records_view *view, const struct kafka_batch *batch,
                            struct kafka_cursor records, bool is_compressed)
{
    const char *mistake = kafka_name_records_mistake(batch, records, is_compressed);

    if (mistake != NULL) {
        kafka_expert_add_format(view->show->pinfo, view->item, &ei_kafka_bad_record, "Malformed records: %s", mistake);
    }
}

/*
 * Shows the records of a batch, and fills in `contents` as far as they are read. Modifies `view`, which must be the
 * batch's private copy.
 */
static void walk_records(struct kafka_records_view *view, const struct kafka_batch *batch, struct batch_items *items,
                         struct kafka_batch_contents *contents)
{
    enum kafka_codec codec = kafka_attributes_codec(batch->attributes);
    bool is_control = (batch->attributes & KAFKA_ATTRIBUTE_CONTROL) != 0;
    uint32_t count = batch->record_count > 0 ? (uint32_t)batch->record_count : 0;
    const proto_tree *tree = view->tree;
    proto_item *item = items->batch;
    struct kafka_siblings siblings = {NULL, NULL, 0};
    struct kafka_record_iterator records;
    struct kafka_record record;

    view->item = item;
    if (!kafka_may_read_record(view)) {
        view->budget->records_omitted += count;
        return;
    }
    if (codec != KAFKA_CODEC_NONE) {
        struct kafka_decompress_result result = {0};
        const struct kafka_cursor compressed = kafka_batch_data(batch, view->data);
        bool has_data = init_decompressed_records(view, batch, codec, &records, &result);
        *contents = (struct kafka_batch_contents){.error = result.error, .notes = result.notes};
        if (result.error != KAFKA_DECOMPRESS_NONE) {
            explain_records(view, batch, compressed, true);
        }
        if (!has_data) {
            return;
        }
    } else {
        size_t end = batch->offset + batch->size;
        struct kafka_cursor cursor = {view->data, batch->offset, end, batch->offset + batch->captured};
        kafka_records_init(&records, batch, &cursor);
    }
    const struct kafka_cursor all_records = records.cursor;
    kafka_work.record_walks++;
    bool was_ascending = true;
    while (kafka_records_next(&records, &record) != KAFKA_ITEM_END) {
        if (!kafka_may_read_record(view)) {
            uint32_t read = (uint32_t)records.stats.count - 1;
            view->budget->records_omitted += count > read ? count - read : 1;
            return;
        }
        kafka_count_read_record(view);
        /* The item limit holds for the rest of the packet, so the tree never needs restoring. */
        kafka_view_apply_item_limit(view);
        proto_item *record_item = view->item;
        if (is_control && view->wants.visible && records.stats.count <= MAX_LABELED_CONTROL_RECORDS) {
            append_control_type(item, view, &record, records.stats.count == 1);
        }
        /* A malformed record is exempt from the record limit, and gets an expert info even past the item limit. */
        bool is_malformed = record.status == KAFKA_ITEM_MALFORMED;
        bool is_shown = (is_malformed && view->tree == tree) || kafka_reserve_record(view);
        if (is_shown || is_malformed) {
            proto_tree *parent = view->tree;
            view->tree =
                kafka_siblings_next(&siblings, view, record.bounds[KAFKA_RECORD_LENGTH], record.end, record.offset);
            record_item = kafka_show_record(view, batch, &record);
            view->tree = parent;
        }
        if (was_ascending && !records.stats.is_ascending) {
            kafka_expert_add_format(view->show->pinfo, record_item, &ei_kafka_offsets_not_ascending,
                                    "Offset delta %d is not greater than the previous record's", record.offset_delta);
            was_ascending = false;
        }
    }
    contents->stats = records.stats;
    if (records.stats.malformed > 0 || records.stats.count != batch->record_count) {
        explain_records(view, batch, all_records, false);
    }
    check_records(view, batch, &records.stats, items);
    if (records.stats.trailing_bytes > 0) {
        items->records = show_trailing_bytes(view, &records.stats, item);
    }
}

void kafka_show_batch(const struct kafka_records_view *outer, const struct kafka_batch *batch)
{
    struct kafka_records_view view = *outer;
    packet_info *pinfo = view.show->pinfo;
    proto_item *item = view.item;

    view.log_offset = batch->base_offset;
    /* The receiver cannot read a batch with a wrong length, so its records have no status. */
    if (kafka_batch_has_wrong_length(batch)) {
        view.set = NULL;
    }
    if ((batch->attributes & KAFKA_ATTRIBUTE_CONTROL) != 0) {
        /* Control records have the same format in every topic. */
        view.internal = NULL;
        view.wants.internal = false;
    }
    if (view.tree != NULL && view.wants.visible) {
        item = add_batch(&view, batch);
    } else if (view.tree != NULL) {
        add_heading(&view, batch);
    }
    if (batch->status == KAFKA_ITEM_MALFORMED) {
        kafka_expert_add_format(pinfo, item, &ei_kafka_bad_batch, "Malformed batch: %s",
                                kafka_record_error_text(batch->error));
    } else if (batch->status == KAFKA_ITEM_TRUNCATED) {
        kafka_expert_add_format(pinfo, item, &ei_kafka_truncated_batch, "Truncated batch: %zu of %zu bytes captured",
                                batch->captured, batch->size);
    }
    if (!kafka_batch_has_header(batch)) {
        if (view.tree != NULL && kafka_is_wanted(view.show, hf_kafka_undecoded)) {
            kafka_add_raw_records(&view, hf_kafka_undecoded, batch->offset, batch->captured);
        }
        return;
    }
    struct batch_items items = {item, item, item, item, item, item, item, item, item, item, item, item};
    bool is_control = (batch->attributes & KAFKA_ATTRIBUTE_CONTROL) != 0;
    if (view.wants.headers || view.wants.checksums) {
        show_header(&view, batch, &items);
    }
    if (is_control) {
        view.payloads = (struct kafka_payload_wants){0};
    }
    if ((view.wants.records || (view.wants.control && is_control)) && batch->status != KAFKA_ITEM_MALFORMED) {
        struct kafka_batch_contents contents = {0};
        walk_records(&view, batch, &items, &contents);
        if (view.wants.headers && view.rejection == NULL) {
            mark_rejection(&view, &items,
                           kafka_rejection_of_contents(kafka_produce_request_of(view.show), batch, &contents));
        }
    }
}
