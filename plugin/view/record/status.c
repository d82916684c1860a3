/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view/record/status.h"

#include "containers/list.h"
#include "history/records/entries.h"
#include "host/preferences.h"
#include "view/capture.h"
#include "view/packet.h"
#include "host/value_names.h"

/* Bytes per packet that Info may decompress to count the records of compacted batches and legacy wrappers. */
#define MAX_DECOMPRESSED (4U << 20)

const struct kafka_record_set *kafka_status_find_set(struct kafka_show *show, size_t position)
{
    if (show->sets == NULL && !show->is_inner && !show->has_failed) {
        /* The tree may show a masked copy of the bytes, or a version that is newer than the schema. */
        struct kafka_decoded *message = kafka_decoded_new(
            show->pinfo->pool, kafka_capture, &(struct kafka_frame_time){show->pinfo->num, show->pinfo->abs_ts});
        message->exchange = show->pdu->exchange;
        message->has_outcome = kafka_knows_outcome(show->pinfo, message->exchange);
        message->info.api_key = show->api_key;
        message->info.is_request = show->is_request;
        message->info.body = (struct kafka_body){
            show->decoded.message,
            show->decoded.version,
            {show->data, show->decoded.start, tvb_reported_length(show->tvb), tvb_captured_length(show->tvb)}};
        show->sets = kafka_record_sets(message);
    }
    return kafka_list_find(show->sets, position, sizeof(struct kafka_record_set));
}

void kafka_status_show(const struct kafka_records_view *view, int64_t offset, size_t position)
{
    if (view->set == NULL) {
        return;
    }
    const struct kafka_status_range range = kafka_record_status(view->set, offset);
    if (range.status != KAFKA_STATUS_UNKNOWN && kafka_view_wants(view, KAFKA_FIELD_STATUS)) {
        proto_item *item = proto_tree_add_string(view->tree, hf_kafka_record_status, view->tvb, (int)position, 0,
                                                 kafka_record_status_names[range.status]);
        proto_item_set_generated(item);
        if (range.status == KAFKA_STATUS_FAILED) {
            const char *error = kafka_value_name(KAFKA_MEANING_ERROR_CODE, view->set->error);
            proto_item_append_text(item, " (%s)", error != NULL ? error : "unknown error");
        }
    }
    if (range.status == KAFKA_STATUS_DELIVERED && view->set->is_inferred &&
        kafka_view_wants(view, KAFKA_FIELD_STATUS_INFERRED)) {
        proto_item_set_generated(
            proto_tree_add_boolean(view->tree, hf_kafka_record_status_inferred, view->tvb, (int)position, 0, true));
    }
    if (range.delivery_count != 0 && kafka_view_wants(view, KAFKA_FIELD_DELIVERY_COUNT)) {
        proto_item_set_generated(proto_tree_add_int(view->tree, hf_kafka_record_delivery_count, view->tvb,
                                                    (int)position, 0, range.delivery_count));
    }
}

static void count_range(void *context, const struct kafka_status_range *range, uint32_t records)
{
    ((int64_t *)context)[range->status] += records;
}

/* Returns whether an entry may have records with another status than the set's, which is rare. */
static bool may_differ(const struct kafka_entries *entries)
{
    const struct kafka_record_set_entry *entry = &entries->entry;

    if (entries->set->origin != KAFKA_SET_FETCH) {
        return true;
    }
    if (entry->kind != KAFKA_ENTRY_BATCH) {
        return entry->offset == entries->set->position && entries->set->fetch_offset > 0;
    }
    return kafka_record_status(entries->set, entry->batch.base_offset).status != KAFKA_STATUS_DELIVERED;
}

/*
 * Appends how many records of the set the consumer skips, by reason, such as ", 3 aborted". The counts are lower bounds
 * ("at least") if an entry could not be read.
 */
static void append_counts(struct kafka_text *text, packet_info *pinfo, const struct kafka_record_set *set)
{
    static const char *const labels[KAFKA_STATUS_COUNT] = {
        [KAFKA_STATUS_ABORTED] = " aborted",
        [KAFKA_STATUS_BEFORE_FETCH_OFFSET] = " before fetch offset",
        [KAFKA_STATUS_NOT_ACQUIRED] = " not acquired",
    };
    struct kafka_read_budget *budget = &kafka_frame_budget(pinfo)->summary;
    struct kafka_batch_parser parser = {
        kafka_options(), kafka_parser_max_records(kafka_max_items(), set->records.captured), .budget = *budget};
    int64_t counts[KAFKA_STATUS_COUNT] = {0};
    struct kafka_entries entries;
    bool is_exact = true;

    parser.options.verify_checksums = false;
    parser.options.max_decompressed_packet = MIN(parser.options.max_decompressed_packet, MAX_DECOMPRESSED);
    for (kafka_entries_init(&entries, set, &parser); kafka_entries_next(&entries);) {
        if (may_differ(&entries)) {
            kafka_entries_count(&entries, false, count_range, counts);
            if (entries.result != KAFKA_READ_OK) {
                is_exact = false;
            }
        }
    }
    kafka_buffer_free(&parser.buffer);
    *budget = parser.budget;
    for (size_t status = 0; status < KAFKA_STATUS_COUNT; status++) {
        if (labels[status] != NULL && counts[status] > 0) {
            kafka_text_string(text, is_exact ? ", " : ", at least ");
            kafka_text_number(text, counts[status]);
            kafka_text_string(text, labels[status]);
        }
    }
}

/* Names the acquired range with the highest delivery count, if it is a redelivery. */
static void append_redelivery(struct kafka_text *text, const struct kafka_record_set *set)
{
    const struct kafka_status_range *max = NULL;

    for (uint32_t i = 0; i < kafka_list_count(set->ranges); i++) {
        const struct kafka_status_range *range = wmem_array_index(set->ranges, i);
        bool is_redelivery = range->delivery_count > 1;
        if (is_redelivery && (max == NULL || range->delivery_count > max->delivery_count)) {
            max = range;
        }
    }
    if (max == NULL) {
        return;
    }
    kafka_text_string(text, max->first == max->last ? ", acquired offset " : ", acquired offsets ");
    kafka_text_number(text, max->first);
    if (max->first != max->last) {
        kafka_text_string(text, "\xe2\x80\x93");
        kafka_text_number(text, max->last);
    }
    kafka_text_string(text, ", delivery ");
    kafka_text_number(text, max->delivery_count);
}

void kafka_status_summarize(struct kafka_text *text, packet_info *pinfo, const struct kafka_record_set *set)
{
    if (set->origin == KAFKA_SET_PRODUCE) {
        if (set->status != KAFKA_STATUS_UNKNOWN && set->status != KAFKA_STATUS_ACKNOWLEDGED) {
            kafka_text_string(text, ", ");
            kafka_text_string(text, kafka_record_status_names[set->status]);
        }
    } else if (set->status != KAFKA_STATUS_STORED && set->origin != KAFKA_SET_SNAPSHOT) {
        append_counts(text, pinfo, set);
        append_redelivery(text, set);
    }
}
