/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/measure/totals.h"

#include "containers/list.h"
#include "history/produce/outcome.h"

#include <string.h>

struct kafka_pending_set {
    const struct kafka_exchange *exchange;
    const struct kafka_partition *partition;
    int64_t records;
};

/* State for adding one entry. */
struct entry_context {
    struct kafka_totals *totals;
    const struct kafka_record_set *set;
    kafka_range_cb *callback;
    void *context;
};

void kafka_totals_init(struct kafka_totals *totals, wmem_allocator_t *scope)
{
    *totals = (struct kafka_totals){scope, .first_offset = INT64_MAX, .last_offset = -1};
}

static void add_offsets(struct kafka_totals *totals, int64_t first, int64_t last)
{
    if (first >= 0 && last >= first) {
        totals->first_offset = MIN(totals->first_offset, first);
        totals->last_offset = MAX(totals->last_offset, last);
    }
}

static void add_errors(struct kafka_totals *totals, struct kafka_error_count added)
{
    uint32_t count = kafka_list_count(totals->errors);
    struct kafka_error_count *known = count > 0 ? wmem_array_get_raw(totals->errors) : NULL;
    uint32_t index;

    if (added.code == 0) {
        return;
    }
    KAFKA_LOWER_BOUND(index, count, known[index].code < added.code);
    if (index < count && known[index].code == added.code) {
        known[index].count += added.count;
        return;
    }
    kafka_list_add(&totals->errors, totals->scope, &added, sizeof added);
    known = wmem_array_get_raw(totals->errors);
    memmove(&known[index + 1], &known[index], (count - index) * sizeof added);
    known[index] = added;
}

static void add_outcome(struct kafka_totals *totals, const struct kafka_history *history,
                        const struct kafka_pending_set *set)
{
    if (set->exchange == NULL || !set->exchange->expects_response) {
        totals->without_acks += set->records;
        return;
    }
    const struct kafka_produce_outcome outcome = kafka_outcome_find(history, set->exchange, set->partition);
    totals->records[outcome.status] += set->records;
    totals->retried += outcome.is_retry ? set->records : 0;
    add_offsets(totals, outcome.base_offset, kafka_add64(outcome.base_offset, set->records - 1));
    add_errors(totals, (struct kafka_error_count){outcome.error, 1});
}

/* Counts the sets whose outcome is final, and grows the list only if many still await a response. */
static void compact_pending(struct kafka_totals *totals, const struct kafka_history *history)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < totals->pending_count; i++) {
        const struct kafka_exchange *exchange = totals->pending[i].exchange;
        if (exchange != NULL && exchange->expects_response && exchange->acks == NULL) {
            totals->pending[kept++] = totals->pending[i];
        } else {
            add_outcome(totals, history, &totals->pending[i]);
        }
    }
    totals->pending_count = kept;
    if (kept >= totals->pending_capacity / 2) {
        totals->pending_capacity = 2 * kept + 2;
        totals->pending =
            wmem_realloc(totals->scope, totals->pending, totals->pending_capacity * sizeof *totals->pending);
    }
}

void kafka_totals_add_set(struct kafka_totals *totals, const struct kafka_decoded *message,
                          const struct kafka_record_set *set)
{
    totals->is_incomplete |= kafka_record_set_may_have_more(&set->records);
    if (set->origin != KAFKA_SET_PRODUCE) {
        add_errors(totals, (struct kafka_error_count){set->error, 1});
        return;
    }
    if (totals->pending_count == totals->pending_capacity) {
        compact_pending(totals, message->history);
    }
    totals->pending[totals->pending_count++] = (struct kafka_pending_set){message->exchange, set->partition, 0};
}

static void on_range(void *context, const struct kafka_status_range *range, uint32_t records)
{
    const struct entry_context *ctx = context;
    struct kafka_totals *totals = ctx->totals;

    if (ctx->callback != NULL) {
        ctx->callback(ctx->context, range, records);
    }
    if (ctx->set->origin == KAFKA_SET_PRODUCE) {
        totals->pending[totals->pending_count - 1].records += records;
        return;
    }
    totals->records[range->status] += records;
    if (kafka_status_is_normal(range->status)) {
        add_offsets(totals, range->first, range->last);
    }
    totals->inferred += range->status == KAFKA_STATUS_DELIVERED && ctx->set->is_inferred ? records : 0;
}

/* Returns the size that the current, compressed entry would have without compression, or -1 if that is unknown. */
static int64_t find_uncompressed_size(const struct kafka_entries *entries)
{
    if (entries->parser->decompressed_size == 0 || entries->result != KAFKA_READ_OK) {
        return -1;
    }
    int64_t header_size = entries->entry.kind == KAFKA_ENTRY_BATCH ? KAFKA_BATCH_RECORDS : 0;
    return (int64_t)entries->parser->decompressed_size + header_size;
}

void kafka_totals_add_entry(struct kafka_totals *totals, struct kafka_entries *entries, bool decompress,
                            kafka_range_cb *callback, void *context)
{
    const struct kafka_record_set_entry *entry = &entries->entry;
    struct kafka_batch_parser *parser = entries->parser;
    enum kafka_codec codec =
        kafka_entry_has_header(entry) ? kafka_attributes_codec(kafka_entry_attributes(entry)) : KAFKA_CODEC_NONE;

    parser->decompressed_size = 0;
    kafka_entries_count(entries, decompress && entries->result == KAFKA_READ_OK, on_range,
                        &(struct entry_context){totals, entries->set, callback, context});
    if (entries->result == KAFKA_READ_CORRUPT) {
        totals->corrupt_batches++;
        return;
    }
    if (!kafka_entry_has_header(entry)) {
        return;
    }
    int64_t size = (int64_t)entry->size;
    totals->batches++;
    totals->bytes += size;
    if (codec != KAFKA_CODEC_NONE) {
        size = find_uncompressed_size(entries);
    }
    kafka_add_known(&totals->uncompressed_bytes, size);
    if (!kafka_entry_is_control(entry)) {
        totals->codecs |= 1U << codec;
    }
}

void kafka_totals_merge(struct kafka_totals *sum, const struct kafka_history *history,
                        const struct kafka_totals *source)
{
    for (size_t i = 0; i < KAFKA_STATUS_COUNT; i++) {
        sum->records[i] += source->records[i];
    }
    for (uint32_t i = 0; i < source->pending_count; i++) {
        add_outcome(sum, history, &source->pending[i]);
    }
    for (uint32_t i = 0; i < kafka_list_count(source->errors); i++) {
        add_errors(sum, *(const struct kafka_error_count *)wmem_array_index(source->errors, i));
    }
    sum->without_acks += source->without_acks;
    sum->retried += source->retried;
    sum->inferred += source->inferred;
    sum->batches += source->batches;
    sum->corrupt_batches += source->corrupt_batches;
    sum->bytes += source->bytes;
    sum->codecs |= source->codecs;
    sum->is_incomplete |= source->is_incomplete;
    add_offsets(sum, source->first_offset, source->last_offset);
    kafka_add_known(&sum->uncompressed_bytes, source->uncompressed_bytes);
}

int64_t kafka_totals_records(const struct kafka_totals *totals)
{
    return totals->records[KAFKA_STATUS_DELIVERED] + totals->records[KAFKA_STATUS_ACKNOWLEDGED] +
           totals->records[KAFKA_STATUS_STORED] + totals->without_acks;
}

int64_t kafka_totals_all_records(const struct kafka_totals *totals)
{
    int64_t all = totals->without_acks;

    for (size_t i = 0; i < KAFKA_STATUS_COUNT; i++) {
        all += totals->records[i];
    }
    return all;
}
