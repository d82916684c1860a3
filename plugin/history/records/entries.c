/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/records/entries.h"

void kafka_entries_init(struct kafka_entries *entries, const struct kafka_record_set *set,
                        struct kafka_batch_parser *parser)
{
    entries->set = set;
    entries->parser = parser;
    entries->cursor = set->records;
    entries->next_offset = set->assigned_offset;
    entries->listener = (struct kafka_record_listener){0};
}

bool kafka_entries_next(struct kafka_entries *entries)
{
    struct kafka_record_set_entry *entry = &entries->entry;
    enum kafka_set_origin origin = entries->set->origin;
    size_t *searched = &entries->parser->budget.searched;

    if (kafka_record_set_next_corrected(&entries->cursor, origin != KAFKA_SET_PRODUCE, searched, entry) ==
        KAFKA_ITEM_END) {
        return false;
    }
    bool has_bad_length = entry->status != KAFKA_ITEM_COMPLETE &&
                          kafka_parser_resynchronize(&entries->parser->budget, &entries->cursor, entry);
    entries->result =
        has_bad_length ? KAFKA_READ_CORRUPT : kafka_parser_check(entries->parser, entry, entries->cursor.data);
    if (entries->result == KAFKA_READ_PARTIAL) {
        const struct kafka_decoded *message = entries->set->message;
        bool has_connection = message != NULL && message->connection != NULL;
        if (has_connection && kafka_parser_has_stopped_searching(&entries->parser->budget)) {
            kafka_connection_mark_untried(message->connection, message->info.at.frame);
        }
        if (origin == KAFKA_SET_FETCH || origin == KAFKA_SET_SHARE_FETCH) {
            return false;
        }
        entries->result = KAFKA_READ_CORRUPT;
    }
    /* FetchSnapshot splits a snapshot at arbitrary bytes (KIP-630). */
    if (origin == KAFKA_SET_SNAPSHOT && entry->status != KAFKA_ITEM_COMPLETE) {
        entry->kind = KAFKA_ENTRY_OTHER;
        entries->result = KAFKA_READ_TRUNCATED;
    }
    int64_t count = kafka_entry_offset_count(entry);
    entries->is_read = false;
    entries->assigned_offset = entries->next_offset;
    entries->next_offset = entries->next_offset >= 0 && count > 0 ? kafka_add64(entries->next_offset, count) : -1;
    return true;
}

void kafka_entries_set_unreadable(struct kafka_entries *entries)
{
    entries->entry = (struct kafka_record_set_entry){.kind = KAFKA_ENTRY_OTHER, .present = entries->set->records.limit};
    entries->result = KAFKA_READ_CORRUPT;
    entries->assigned_offset = -1;
    entries->is_read = false;
}

void kafka_entries_read(struct kafka_entries *entries, const struct kafka_record_topic *topic,
                        kafka_data_record_cb *callback, void *context)
{
    if (entries->result == KAFKA_READ_OK || entries->result == KAFKA_READ_TRUNCATED) {
        entries->result =
            kafka_parser_read(entries->parser, &entries->entry, entries->cursor.data, topic, callback, context);
        entries->is_read = true;
    }
}

const char *kafka_entries_corruption(const struct kafka_entries *entries)
{
    if (entries->result != KAFKA_READ_CORRUPT) {
        return NULL;
    }
    return entries->is_read ? entries->parser->corruption : kafka_parser_explain_check(&entries->entry);
}

struct kafka_clause kafka_entries_mistake(const struct kafka_entries *entries)
{
    const struct kafka_record_set_entry *entry = &entries->entry;
    struct kafka_batch_parser *parser = entries->parser;
    struct kafka_clause mistake = {""};
    bool is_valid;

    if (entries->is_read) {
        kafka_clause_append(&mistake, "%s", parser->mistake != NULL ? parser->mistake : "");
    } else if (kafka_entry_has_wrong_length(entry)) {
        mistake = kafka_name_batch_length_mistake(&entry->batch);
    } else if (entry->captured == entry->size &&
               kafka_parser_verify_crc(parser, entry, entries->cursor.data, &is_valid) && !is_valid) {
        mistake =
            kafka_name_checksum_mistake(entries->cursor.data + entry->offset, entry->size, &parser->budget.searched);
    }
    return mistake;
}

const struct kafka_rejection *kafka_entries_rejection(const struct kafka_entries *entries)
{
    const struct kafka_record_set *set = entries->set;
    const struct kafka_record_set_entry *entry = &entries->entry;
    const struct kafka_rejection *rejection =
        kafka_rejection_of_entry(set->request, entry, entries->cursor.data, entry->offset == set->records.offset);

    if (rejection == NULL && entries->is_read && entry->kind == KAFKA_ENTRY_BATCH) {
        return kafka_rejection_of_contents(set->request, &entry->batch, &entries->parser->contents);
    }
    return rejection;
}

int64_t kafka_entries_offset(const struct kafka_entries *entries, const struct kafka_data_record *record)
{
    if (entries->set->origin != KAFKA_SET_PRODUCE) {
        return MAX(record->offset, -1);
    }
    int64_t delta = record->v2 != NULL ? record->v2->offset_delta : record->index;
    return entries->assigned_offset >= 0 ? MAX(kafka_add64(entries->assigned_offset, delta), -1) : -1;
}

struct counter {
    const struct kafka_entries *entries;
    kafka_range_cb *callback;
    void *context;
};

static void count_record(void *context, const struct kafka_data_record *record)
{
    const struct counter *counter = context;
    const struct kafka_record_listener *listener = &counter->entries->listener;
    struct kafka_status_range range = kafka_record_status(counter->entries->set, record->offset);

    if (listener->callback != NULL) {
        listener->callback(listener->context, record);
    }
    range.last = range.first;
    counter->callback(counter->context, &range, 1);
}

bool kafka_entries_is_dense(const struct kafka_entries *entries)
{
    const struct kafka_record_set_entry *entry = &entries->entry;
    const struct kafka_batch *batch = &entry->batch;

    return entry->kind == KAFKA_ENTRY_BATCH && batch->record_count == (int64_t)batch->last_offset_delta + 1 &&
           batch->base_offset >= 0 && batch->base_offset < INT64_MAX - INT32_MAX;
}

void kafka_entries_count(struct kafka_entries *entries, bool always_read, kafka_range_cb *callback, void *context)
{
    const struct kafka_record_set_entry *entry = &entries->entry;
    struct kafka_batch_parser *parser = entries->parser;

    if (entries->result == KAFKA_READ_CORRUPT || !kafka_entry_has_header(entry) || kafka_entry_is_control(entry)) {
        return;
    }
    if (always_read || !kafka_entries_is_dense(entries)) {
        kafka_entries_read(entries, entries->listener.topic, count_record,
                           &(struct counter){entries, callback, context});
        return;
    }
    int64_t last = kafka_batch_last_offset(&entry->batch);
    for (int64_t offset = entry->batch.base_offset; offset <= last; parser->budget.records++) {
        /* Crafted batches could each overlap all ranges. */
        if (parser->budget.records >= parser->max_records) {
            entries->result = KAFKA_READ_OVERSIZED;
            return;
        }
        struct kafka_status_range range = kafka_record_status(entries->set, offset);
        range.last = MIN(range.last, last);
        callback(context, &range, (uint32_t)(range.last - offset + 1));
        offset = range.last + 1;
    }
}
