/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/record/records.h"

#include "wire/mistakes/batch.h"
#include "wire/record/record_set.h"
#include "view/capture.h"
#include "view/packet.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/label.h"
#include "host/preferences.h"
#include "view/summary/summary.h"
#include "view/record/summary.h"
#include "view/analysis/topic_ids.h"
#include "wire/text/builder.h"
#include "host/value_items.h"
#include "host/tree.h"
#include "view/record/siblings.h"
#include "view/record/batch.h"
#include "view/record/legacy.h"
#include "view/record/internal.h"
#include "view/record/status.h"

/* Shows an entry that is neither a batch nor a legacy record. */
static void show_unrecognized(const struct kafka_records_view *view, const struct kafka_record_set_entry *entry)
{
    size_t length = entry->captured;
    proto_item *item = view->item;

    if (view->tree != NULL && kafka_is_wanted(view->show, hf_kafka_undecoded)) {
        item = kafka_add_raw_records(view, hf_kafka_undecoded, entry->offset, length);
    }
    if (entry->status == KAFKA_ITEM_TRUNCATED) {
        kafka_expert_add(view->show->pinfo, item, &ei_kafka_truncated_batch);
    } else if (entry->error == KAFKA_RECORD_ERROR_UNKNOWN_MAGIC) {
        kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_unknown_magic, "Unknown magic %d (known: 0 to 2)",
                                entry->batch.magic);
    } else {
        kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_bad_batch, "Not a valid batch or message: %s",
                                kafka_record_error_text(entry->error));
    }
}

/*
 * Shows a partial last entry. Size limits make this normal in Fetch and FetchSnapshot responses, but not in requests.
 */
static void show_partial(const struct kafka_records_view *view, const struct kafka_record_set_entry *entry)
{
    proto_item *item = view->item;

    if (view->tree != NULL && kafka_is_wanted(view->show, hf_kafka_truncated_content)) {
        item = kafka_add_raw_records(view, hf_kafka_truncated_content, entry->offset, entry->captured);
        if (view->wants.visible) {
            if (entry->size > 0) {
                proto_item_set_text(item, "Partial batch, %zu of %zu bytes", entry->present, entry->size);
            } else {
                proto_item_set_text(item, "Partial batch, %zu bytes of its header", entry->present);
            }
        }
    }
    if (view->show->is_request) {
        kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_bad_batch,
                                "Last batch extends past the end of the record set (%zu bytes present)",
                                entry->present);
    } else if (entry->size > 0) {
        kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_partial_batch,
                                "Partial batch: %zu of %zu bytes at the end of the record set", entry->present,
                                entry->size);
    } else {
        kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_partial_batch,
                                "Partial batch: %zu bytes of its header at the end of the record set", entry->present);
    }
}

/* Shows the tail of a batch that started in an earlier FetchSnapshot response. */
static void show_batch_tail(const struct kafka_records_view *view, size_t offset, size_t length)
{
    proto_item *item = view->item;

    if (view->tree != NULL && kafka_is_wanted(view->show, hf_kafka_truncated_content)) {
        item = kafka_add_raw_records(view, hf_kafka_truncated_content, offset, length);
        if (view->wants.visible) {
            proto_item_set_text(item, "Rest of a batch that began in an earlier part, %zu bytes", length);
        }
    }
    kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_partial_batch,
                            "%zu bytes of a batch that began in an earlier part of the snapshot", length);
}

/*
 * Returns whether the bytes at `cursor` are empty or start with a batch. `verified` is positioned at the first batch
 * with a valid checksum, or is NULL if there is none. That must be this batch or the one directly after it.
 */
static bool is_at_batch_boundary(struct kafka_cursor cursor, const struct kafka_cursor *verified)
{
    struct kafka_record_set_entry entry;

    if (kafka_record_set_next(&cursor, &entry) == KAFKA_ITEM_END) {
        return true;
    }
    if (entry.kind != KAFKA_ENTRY_BATCH) {
        return false;
    }
    return verified == NULL || verified->offset <= entry.offset || verified->offset == cursor.offset;
}

/*
 * FetchSnapshot splits a snapshot at arbitrary bytes. Advances the cursor to the first batch that starts in this part.
 */
static void skip_batch_tail(const struct kafka_records_view *view, struct kafka_cursor *cursor)
{
    struct kafka_cursor next = *cursor;
    bool is_found = kafka_parser_find_batch(&view->budget->read, &next, cursor->limit);

    if (is_at_batch_boundary(*cursor, is_found ? &next : NULL)) {
        return;
    }
    size_t start = cursor->offset;
    size_t end = MIN(cursor->limit, cursor->captured);
    cursor->offset = is_found ? next.offset : end;
    show_batch_tail(view, start, cursor->offset - start);
}

/* Shows an entry whose declared length overlaps the next valid batch. */
static void show_bad_length(const struct kafka_records_view *view, const struct kafka_record_set_entry *entry)
{
    proto_item *item = view->item;

    if (view->tree != NULL && kafka_is_wanted(view->show, hf_kafka_undecoded)) {
        item = kafka_add_raw_records(view, hf_kafka_undecoded, entry->offset, entry->captured);
    }
    kafka_expert_add_format(view->show->pinfo, item, &ei_kafka_bad_batch,
                            "Declared size is %zu bytes, but the next batch starts after %zu", entry->size,
                            entry->captured);
}

static void show_entry(const struct kafka_records_view *view, const struct kafka_record_set_entry *entry)
{
    if (entry->status == KAFKA_ITEM_PARTIAL) {
        show_partial(view, entry);
        return;
    }
    switch (entry->kind) {
    case KAFKA_ENTRY_BATCH:
        kafka_show_batch(view, &entry->batch);
        break;
    case KAFKA_ENTRY_LEGACY_RECORD:
        kafka_show_legacy_record(view, &entry->legacy_record);
        break;
    case KAFKA_ENTRY_OTHER:
        show_unrecognized(view, entry);
        break;
    }
}

/* Shows a produced entry at its broker-assigned offset, then advances view->assigned_offset past it. */
static void show_acked_entry(struct kafka_records_view *view, struct kafka_record_set_entry *entry)
{
    int64_t count = kafka_entry_offset_count(entry);

    if (entry->kind == KAFKA_ENTRY_BATCH) {
        entry->batch.base_offset = view->assigned_offset;
    } else if (entry->kind == KAFKA_ENTRY_LEGACY_RECORD &&
               kafka_attributes_codec(entry->legacy_record.attributes) == KAFKA_CODEC_NONE) {
        entry->legacy_record.offset = view->assigned_offset;
    }
    show_entry(view, entry);
    view->assigned_offset = count > 0 ? kafka_add64(view->assigned_offset, count) : -1;
}

/* Returns a phrase such as "3 records and 1 batch are". At least one count must be nonzero. */
static const char *omitted_text(wmem_allocator_t *scope, uint32_t records, uint32_t batches)
{
    const char *verb = records + batches == 1 ? "is" : "are";
    const char *record_noun = records == 1 ? "record" : "records";
    const char *batch_noun = batches == 1 ? "batch" : "batches";

    if (records == 0) {
        return wmem_strdup_printf(scope, "%u %s %s", batches, batch_noun, verb);
    }
    if (batches == 0) {
        return wmem_strdup_printf(scope, "%u %s %s", records, record_noun, verb);
    }
    return wmem_strdup_printf(scope, "%u %s and %u %s %s", records, record_noun, batches, batch_noun, verb);
}

/* Totals of a record set for its label and the Info column, and whether it may contain a control batch. */
struct tally {
    struct kafka_record_set_summary summary;
    bool may_have_control;
};

static void tally_batch(struct tally *tally, const uint8_t *data, const struct kafka_batch *batch)
{
    struct kafka_record_set_summary *summary = &tally->summary;
    uint64_t count = batch->record_count > 0 ? (uint64_t)batch->record_count : 0;

    if (summary->entries == 0) {
        summary->first_offset = batch->base_offset;
    }
    summary->last_offset = kafka_batch_last_offset(batch);
    if ((batch->attributes & KAFKA_ATTRIBUTE_CONTROL) != 0) {
        summary->control_type = kafka_control_batch_type(data, batch);
        summary->control_records += count;
        tally->may_have_control = true;
    } else {
        summary->records += count;
    }
    summary->entries++;
    summary->batches++;
}

/* Adds an entry header to the tally. After an invalid entry, resynchronization may still find a control batch. */
static void tally_entry(struct tally *tally, const struct kafka_cursor *cursor,
                        const struct kafka_record_set_entry *entry)
{
    struct kafka_record_set_summary *summary = &tally->summary;

    if (entry->status == KAFKA_ITEM_PARTIAL) {
        summary->has_partial = true;
    } else if (entry->kind == KAFKA_ENTRY_BATCH && kafka_batch_has_header(&entry->batch)) {
        tally_batch(tally, cursor->data, &entry->batch);
    } else if (entry->kind == KAFKA_ENTRY_LEGACY_RECORD && entry->legacy_record.parts > KAFKA_LEGACY_ATTRIBUTES) {
        if (summary->entries == 0) {
            summary->first_offset = entry->legacy_record.offset;
        }
        summary->last_offset = entry->legacy_record.offset;
        summary->entries++;
        if (kafka_attributes_codec(entry->legacy_record.attributes) == KAFKA_CODEC_NONE) {
            summary->records++;
        } else {
            summary->wrappers++;
        }
    }
    if (entry->status != KAFKA_ITEM_PARTIAL && kafka_entry_has_header(entry) && !kafka_entry_is_control(entry)) {
        const char *codec = kafka_codec_name(kafka_attributes_codec(kafka_entry_attributes(entry)));
        bool is_mixed = summary->codec != NULL && summary->codec != codec;
        summary->codec = is_mixed ? "mixed compression" : codec;
    }
    if (entry->status != KAFKA_ITEM_COMPLETE && entry->status != KAFKA_ITEM_TRUNCATED) {
        tally->may_have_control = true;
    }
}

static enum kafka_item_status next_entry(const struct kafka_records_view *view, struct kafka_cursor *cursor,
                                         struct kafka_record_set_entry *entry)
{
    return kafka_record_set_next_corrected(cursor, !view->show->is_request, &view->budget->read.searched, entry);
}

/* Adds all entries from the cursor onward to the tally. */
static void tally_remaining(const struct kafka_records_view *view, struct tally *tally,
                            const struct kafka_cursor *cursor)
{
    struct kafka_cursor probe = *cursor;
    struct kafka_record_set_entry entry;

    while (next_entry(view, &probe, &entry) != KAFKA_ITEM_END) {
        tally_entry(tally, &probe, &entry);
    }
}

static void label_record_set(proto_item *item, const struct kafka_record_set_summary *records)
{
    struct kafka_text text;

    if (!kafka_label_begin(&text, item)) {
        return;
    }
    kafka_text_string(&text, kafka_item_name(item));
    if (records->bytes == 0) {
        kafka_text_string(&text, " (empty)");
        return;
    }
    kafka_text_string(&text, " (");
    if (records->entries > 0) {
        kafka_append_record_counts(&text, records);
        kafka_text_string(&text, ", ");
    }
    kafka_text_number(&text, (int64_t)records->bytes);
    kafka_text_string(&text, " bytes)");
}

static void report_omitted(const struct kafka_records_view *view, uint32_t records, uint32_t batches)
{
    packet_info *pinfo = view->show->pinfo;

    kafka_expert_add_format(pinfo, view->item, &ei_kafka_records_omitted,
                            "%s omitted: per-packet limit kafka.max_records (%u) or kafka.max_items (%u) reached",
                            omitted_text(pinfo->pool, records, batches), kafka_options().max_records,
                            kafka_max_items());
}

static int64_t offset_of(const struct kafka_records_view *view, const struct kafka_record_set_entry *entry)
{
    int64_t declared = entry->kind == KAFKA_ENTRY_BATCH ? entry->batch.base_offset : entry->legacy_record.offset;

    return view->assigned_offset >= 0 ? view->assigned_offset : declared;
}

/*
 * Shows the entries from the cursor onward. Also adds them to `tally` unless it is NULL. At the first incomplete entry
 * the remainder is tallied at once, so that the totals do not depend on resynchronization.
 */
static void show_entries(struct kafka_records_view *view, struct kafka_cursor *cursor, struct tally *tally)
{
    struct kafka_frame_budget *budget = view->budget;
    struct kafka_records_view entry_view = *view;
    struct kafka_record_set_entry entry;
    uint32_t omitted = budget->records_omitted;
    struct kafka_siblings siblings = {NULL, NULL, 0};
    unsigned entries = 0;
    uint32_t entries_omitted = 0;

    while (next_entry(view, cursor, &entry) != KAFKA_ITEM_END) {
        if (tally != NULL) {
            tally_entry(tally, cursor, &entry);
            if (entry.status != KAFKA_ITEM_COMPLETE) {
                tally_remaining(view, tally, cursor);
            }
            if (tally->may_have_control && view->tree != NULL && !view->wants.control) {
                view->wants.control = kafka_wants_control_values();
            }
            if (entry.status != KAFKA_ITEM_COMPLETE) {
                tally = NULL;
            }
        }
        /* The item limit holds for the rest of the packet, so the tree never needs restoring. */
        kafka_view_apply_item_limit(&entry_view);
        entry_view.wants.control = view->wants.control;
        proto_tree *parent = entry_view.tree;
        entry_view.tree = kafka_siblings_next(&siblings, &entry_view, entry.offset, entry.offset + entry.captured,
                                              offset_of(&entry_view, &entry));
        if (view->wants.headers) {
            entry_view.rejection =
                kafka_rejection_of_entry(kafka_produce_request_of(view->show), &entry, view->data, entries == 0);
        }
        if (entry.status != KAFKA_ITEM_COMPLETE && kafka_parser_resynchronize(&view->budget->read, cursor, &entry) &&
            entry.status == KAFKA_ITEM_PARTIAL) {
            show_bad_length(&entry_view, &entry);
        } else if (entry_view.assigned_offset >= 0) {
            show_acked_entry(&entry_view, &entry);
        } else {
            show_entry(&entry_view, &entry);
        }
        if (entry.status == KAFKA_ITEM_PARTIAL && kafka_parser_has_stopped_searching(&budget->read)) {
            kafka_expert_add(view->show->pinfo, view->item, &ei_kafka_trial_limit);
        }
        if (view->wants.visible && !view->show->has_expanded_records) {
            view->show->has_expanded_records = true;
            kafka_tree_expand(kafka_tree_last_item(parent), view->show->item);
        }
        entry_view.tree = parent;
        entries++;
        entries_omitted += view->tree != NULL && entry_view.tree == NULL ? 1 : 0;
    }
    if (budget->records_omitted > omitted || entries_omitted > 0) {
        report_omitted(view, budget->records_omitted - omitted, entries_omitted);
    }
}

static bool is_anything_wanted(const struct kafka_record_wants *wants)
{
    return wants->headers || wants->checksums || wants->records || wants->control;
}

/* Sets view->assigned_offset from the Produce response, if there is one, and adds the log append time. */
static void apply_ack(struct kafka_records_view *view, const struct kafka_span *value)
{
    const struct kafka_record_set *set = view->set;

    view->assigned_offset = set != NULL ? set->assigned_offset : -1;
    if (set != NULL && set->append_time >= 0 && view->tree != NULL &&
        kafka_is_wanted(view->show, hf_kafka_log_append_time)) {
        proto_item_set_generated(kafka_add_milliseconds(view->tree, hf_kafka_log_append_time, view->tvb, value->offset,
                                                        0, set->append_time));
    }
}

/* Determines what is wanted of the contents of the records, which depends on their topic. */
static void find_topic_wants(struct kafka_records_view *view)
{
    const struct kafka_topic_ref *topic = &view->topic_partition->topic;
    const struct kafka_record_topic *internal = kafka_internal_topic_find(kafka_capture->model->topic_ids, topic);

    if (internal == NULL) {
        view->payloads = kafka_payload_wants_find(view->show, topic);
    } else if (view->show->tree != NULL) {
        view->internal = internal;
        view->wants.internal =
            view->tree != NULL && (view->wants.visible || view->show->wants_expert || kafka_wants_internal_records());
    }
    if (view->wants.internal || view->payloads.any) {
        view->wants.records = true;
    }
}

/* Adds a record set to the message's summary: its `totals`, the records of an internal topic, and the statuses. */
static void add_to_summary(const struct kafka_records_view *view, const struct kafka_cursor *record_set,
                           struct kafka_record_set_summary totals)
{
    struct kafka_show *show = view->show;
    char buffer[KAFKA_RECORD_SUMMARY_SIZE - sizeof ": " + KAFKA_TEXT_MIN_RESERVE];
    struct kafka_text record_summary;
    const struct kafka_logged_record first = {
        .topic = kafka_internal_topic_find(kafka_capture->model->topic_ids, &view->topic_partition->topic),
        .partition = view->topic_partition->partition,
        .offset = kafka_carries_log_offsets(show) ? 0 : -1,
    };

    if (first.topic != NULL && !show->summary->has_record_summary) {
        kafka_text_init_list(&record_summary, buffer, sizeof buffer, KAFKA_TEXT_MIN_RESERVE);
        kafka_record_summary_format_set(&record_summary, &first, record_set);
        totals.record_summary = &record_summary;
    }
    char statuses[KAFKA_LINE_SIZE];
    struct kafka_text text;
    kafka_text_init(&text, statuses, sizeof statuses);
    if (view->set != NULL) {
        kafka_status_summarize(&text, show->pinfo, view->set);
    }
    totals.statuses = statuses;
    kafka_summary_add_records(show->summary, &totals);
}

void kafka_show_record_set(struct kafka_show *show, proto_tree *tree, proto_item *item,
                           const struct kafka_partition_ref *partition, const struct kafka_span *value)
{
    struct kafka_records_view view = {
        .show = show,
        .wants = kafka_record_wants_find(show->pinfo, show->tree),
        .rules = kafka_record_rules_find(show->api_key, show->decoded.version),
        .tvb = show->tvb,
        .data = show->data,
        .tree = show->tree != NULL ? tree : NULL,
        .item = item != NULL ? item : show->item,
        .budget = kafka_frame_budget(show->pinfo),
        .topic_partition = partition,
    };
    struct kafka_cursor cursor = {show->data, value->offset, value->offset + value->length,
                                  tvb_captured_length(show->tvb)};
    const struct kafka_cursor record_set = cursor;
    bool may_have_more = kafka_record_set_may_have_more(&cursor);
    struct tally tally = {
        .summary = {.bytes = value->length, .has_offsets = !show->is_request, .is_truncated = may_have_more},
        .may_have_control = show->api_key == KAFKA_API_FETCH_SNAPSHOT || show->summary == NULL};
    bool is_tallied = show->summary == NULL && !view.wants.visible;

    if (show->tree != NULL || show->wants_expert) {
        find_topic_wants(&view);
    }

    /* Tally separately if show_entries() will not run or, for a snapshot, may not start at the first byte. */
    if (!is_tallied && (show->api_key == KAFKA_API_FETCH_SNAPSHOT || !is_anything_wanted(&view.wants))) {
        tally_remaining(&view, &tally, &cursor);
        is_tallied = true;
    }
    if (tally.may_have_control && view.tree != NULL && !view.wants.control) {
        view.wants.control = kafka_wants_control_values();
    }
    /* The first pass knows nothing about produced records. */
    bool is_tracked = !show->is_request || show->pinfo->fd->visited;
    bool wants_statuses = show->summary != NULL || is_anything_wanted(&view.wants);
    if (value->length > 0 && is_tracked && wants_statuses) {
        view.set = kafka_status_find_set(show, value->offset);
    }
    if (is_anything_wanted(&view.wants)) {
        view.budget->payloads.frame = show->pinfo->num;
        view.budget->payloads.captured += kafka_captured_remaining(&cursor);
        apply_ack(&view, value);
        if (show->api_key == KAFKA_API_FETCH_SNAPSHOT) {
            skip_batch_tail(&view, &cursor);
        }
        show_entries(&view, &cursor, is_tallied ? NULL : &tally);
        if (view.wants.visible) {
            label_record_set(item, &tally.summary);
        }
    }
    if (show->summary != NULL) {
        add_to_summary(&view, &record_set, tally.summary);
    }
}
