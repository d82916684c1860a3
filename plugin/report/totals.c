/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "report/totals.h"

#include "report/names.h"

struct pending {
    const struct kafka_exchange *exchange;
    const struct kafka_partition *partition;
    int64_t records;
};

/* State for adding one record set. */
struct set_context {
    struct kafka_totals *totals;
    const struct kafka_record_set *set;
    bool decompress;
    int32_t epoch; /* leader epoch of the current entry */
    int64_t produced;
    struct kafka_create_times created;
};

void kafka_totals_init(struct kafka_totals *totals)
{
    *totals = (struct kafka_totals){.first_offset = INT64_MAX, .last_offset = -1, .max_age = INT64_MIN};
}

void kafka_totals_clear(struct kafka_totals *totals)
{
    kafka_offset_set_clear(&totals->delivered);
    g_clear_pointer(&totals->errors, g_tree_destroy);
    g_clear_pointer(&totals->pending, g_array_unref);
}

/* Adds to a sum in which -1 means unknown. */
static void add_known(int64_t *sum, int64_t value)
{
    *sum = *sum >= 0 && value >= 0 ? *sum + value : -1;
}

static void add_offsets(struct kafka_totals *totals, int64_t first, int64_t last)
{
    if (first >= 0 && last >= first) {
        totals->first_offset = MIN(totals->first_offset, first);
        totals->last_offset = MAX(totals->last_offset, last);
    }
}

static int compare_codes(const void *a, const void *b)
{
    return GPOINTER_TO_INT(a) - GPOINTER_TO_INT(b);
}

/* A GTraverseFunc, so that it also merges. */
static gboolean add_errors(void *code, void *count, void *context)
{
    struct kafka_totals *totals = context;

    if (totals->errors == NULL) {
        totals->errors = g_tree_new(compare_codes);
    }
    size_t sum = GPOINTER_TO_SIZE(g_tree_lookup(totals->errors, code)) + GPOINTER_TO_SIZE(count);
    g_tree_insert(totals->errors, code, GSIZE_TO_POINTER(sum));
    return FALSE;
}

static void add_error(struct kafka_totals *totals, int16_t code)
{
    if (code != 0) {
        (void)add_errors(GINT_TO_POINTER(code), GSIZE_TO_POINTER(1), totals);
    }
}

static void on_range(void *context, const struct kafka_status_range *range, uint32_t records)
{
    struct set_context *ctx = context;
    struct kafka_totals *totals = ctx->totals;

    if (ctx->set->origin == KAFKA_SET_PRODUCE) {
        ctx->produced += records;
        return;
    }
    totals->records[range->status] += records;
    if (kafka_status_is_normal(range->status)) {
        add_offsets(totals, range->first, range->last);
    }
    if (range->status == KAFKA_STATUS_DELIVERED) {
        totals->inferred += ctx->set->is_inferred ? records : 0;
        add_known(&totals->refetched, kafka_offset_set_add(&totals->delivered, range->first, range->last, ctx->epoch));
    }
}

static void on_entry(void *context, struct kafka_entries *entries)
{
    struct set_context *ctx = context;
    struct kafka_totals *totals = ctx->totals;
    const struct kafka_record_set_entry *entry = &entries->entry;
    struct kafka_reader *reader = entries->reader;
    bool is_batch = entry->kind == KAFKA_ENTRY_BATCH;
    enum kafka_codec codec =
        kafka_entry_has_header(entry) ? kafka_attributes_codec(kafka_entry_attributes(entry)) : KAFKA_CODEC_NONE;

    ctx->epoch = is_batch ? entry->batch.leader_epoch : -1;
    reader->decompressed_size = 0;
    kafka_entries_count(entries, ctx->decompress && entries->result == KAFKA_READ_OK, on_range, ctx);
    totals->corrupt_batches += entries->result == KAFKA_READ_CORRUPT;
    if (entries->result == KAFKA_READ_CORRUPT || !kafka_entry_has_header(entry)) {
        return;
    }
    int64_t size = (int64_t)entry->size;
    totals->batches++;
    totals->bytes += size;
    if (codec != KAFKA_CODEC_NONE) {
        size = reader->decompressed_size > 0 && entries->result == KAFKA_READ_OK
                   ? (int64_t)reader->decompressed_size + (is_batch ? KAFKA_BATCH_RECORDS : 0)
                   : -1;
    }
    add_known(&totals->uncompressed_bytes, size);
    if (!kafka_entry_is_control(entry)) {
        totals->codecs |= 1U << codec;
        kafka_create_times_add(&ctx->created, entry);
    }
}

static void add_pending(struct kafka_totals *totals, const struct kafka_tapped *message, const struct set_context *ctx)
{
    const struct pending pending = {message->pdu->exchange, ctx->set->partition, ctx->produced};

    if (pending.exchange == NULL || !pending.exchange->expects_response) {
        totals->without_acks += pending.records;
        return;
    }
    if (totals->pending == NULL) {
        totals->pending = g_array_new(FALSE, FALSE, sizeof pending);
    }
    g_array_append_val(totals->pending, pending);
}

void kafka_totals_add(struct kafka_totals *totals, struct kafka_scan *scan, const struct kafka_tapped *message,
                      const struct kafka_record_set *set, bool decompress)
{
    struct set_context ctx = {totals, set, decompress, .created.last = -1};

    /* Consumers receive nothing beyond the high watermark, so such offsets were removed from the log. */
    if (set->high_watermark >= 0 && set->error == 0 && !set->is_replication) {
        kafka_offset_set_truncate(&totals->delivered, set->high_watermark);
    }
    kafka_scan_entries(scan, message, set, on_entry, &ctx);
    if (set->origin == KAFKA_SET_PRODUCE) {
        add_pending(totals, message, &ctx);
        return;
    }
    add_error(totals, set->error);
    if (set->origin != KAFKA_SET_LOG && ctx.created.last >= 0) {
        const nstime_t *now = &message->pinfo->abs_ts;
        uint64_t now_ms = (uint64_t)now->secs * 1000 + (uint64_t)(now->nsecs / 1000000);
        totals->max_age = MAX(totals->max_age, kafka_subtract64((int64_t)now_ms, ctx.created.first));
    }
}

void kafka_totals_settle(struct kafka_totals *totals)
{
    for (unsigned i = 0; totals->pending != NULL && i < totals->pending->len; i++) {
        const struct pending *pending = &g_array_index(totals->pending, struct pending, i);
        const struct kafka_produce_outcome outcome =
            kafka_outcome_find(kafka_report_history(), pending->exchange, pending->partition);
        totals->records[outcome.status] += pending->records;
        add_offsets(totals, outcome.base_offset, kafka_add64(outcome.base_offset, pending->records - 1));
        add_error(totals, outcome.error);
    }
    g_clear_pointer(&totals->pending, g_array_unref);
}

void kafka_totals_merge(struct kafka_totals *totals, struct kafka_totals *source)
{
    for (size_t i = 0; i < KAFKA_STATUS_COUNT; i++) {
        totals->records[i] += source->records[i];
    }
    totals->without_acks += source->without_acks;
    totals->inferred += source->inferred;
    totals->batches += source->batches;
    totals->corrupt_batches += source->corrupt_batches;
    totals->bytes += source->bytes;
    totals->codecs |= source->codecs;
    totals->max_age = MAX(totals->max_age, source->max_age);
    add_offsets(totals, source->first_offset, source->last_offset);
    add_known(&totals->uncompressed_bytes, source->uncompressed_bytes);
    add_known(&totals->refetched, source->refetched);
    add_known(&totals->refetched, kafka_offset_set_merge(&totals->delivered, &source->delivered));
    if (source->errors != NULL) {
        g_tree_foreach(source->errors, add_errors, totals);
    }
}

int64_t kafka_totals_records(const struct kafka_totals *totals)
{
    return totals->records[KAFKA_STATUS_DELIVERED] + totals->records[KAFKA_STATUS_ACKNOWLEDGED] +
           totals->records[KAFKA_STATUS_STORED] + totals->without_acks;
}
