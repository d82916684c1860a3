/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/produce/request.h"

#include "payload/store/registry.h"
#include "history/produce/producers.h"
#include "history/produce/transactions.h"
#include "wire/partitions.h"
#include "wire/record/record_set.h"
#include "history/produce/outcome.h"
#include "history/fetch/topic_inference.h"

struct walk_context {
    const struct kafka_tracking *tracking;
    struct kafka_span transactional_id; /* cleared once the transaction is tracked */
    wmem_array_t *anomalies;
    struct kafka_transaction_refs transactions;
    struct kafka_sent_sets sent;
    unsigned sent_count;
};

/* Tracks the transaction once per request, with the producer ID and epoch of the first batch. */
static void track_transaction(struct walk_context *ctx, int64_t producer_id, int16_t epoch)
{
    const struct kafka_message_info *info = &ctx->tracking->info;
    struct kafka_span *id = &ctx->transactional_id;

    if (id->length > 0) {
        kafka_transactions_track_produce(ctx->tracking->history->transactions, info,
                                         (const char *)info->body.cursor.data + id->offset, id->length, producer_id,
                                         epoch, &ctx->transactions);
        id->length = 0;
    }
}

static void track_batch(struct walk_context *ctx, const struct kafka_partition_ref *ref,
                        const struct kafka_batch *batch)
{
    const struct kafka_message_info *info = &ctx->tracking->info;

    if (!kafka_batch_has_header(batch) || batch->producer_id < 0 || batch->base_sequence < 0 ||
        batch->last_offset_delta < 0 || ref->topic.bytes == NULL) {
        return;
    }
    track_transaction(ctx, batch->producer_id, batch->producer_epoch);
    struct kafka_exchange *original =
        kafka_producers_track_batch(ctx->tracking->history->producers, ref, batch, ctx->tracking->exchange,
                                    batch->offset - info->start, &ctx->anomalies);
    if (original != NULL) {
        kafka_outcome_track_retry(ctx->tracking->history, original, ctx->tracking->exchange, ref);
    }
}

static void store_offset_count(struct walk_context *ctx, const struct kafka_partition_ref *ref, int64_t offsets)
{
    if (offsets > 1 && ctx->sent_count < KAFKA_MAX_SENT_SETS && ref->topic.bytes != NULL) {
        ctx->sent.sets[ctx->sent_count++] = (struct kafka_sent_set){
            .topic_partition = {kafka_topic_intern(ctx->tracking->history->topics, &ref->topic), ref->partition},
            .offset_count = offsets,
        };
    }
}

static void on_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;
    struct kafka_record_set_entry entry;

    if (leaf->field->meaning == KAFKA_MEANING_TRANSACTIONAL_ID && leaf->value.length > 0) {
        ctx->transactional_id = leaf->value;
    }
    if (leaf->field->type != KAFKA_TYPE_RECORDS || leaf->value.is_null) {
        return;
    }
    struct kafka_cursor cursor = kafka_enter_span(&ctx->tracking->info.body.cursor, &leaf->value);
    kafka_registry_track_write(ctx->tracking, ref, &cursor);
    int64_t offsets = 0;
    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        kafka_topic_inference_track_entry(ctx->tracking, ref, &entry);
        int64_t entry_offsets = kafka_entry_offset_count(&entry);
        offsets = offsets >= 0 && entry_offsets > 0 ? offsets + entry_offsets : -1;
        if (entry.kind == KAFKA_ENTRY_BATCH) {
            track_batch(ctx, ref, &entry.batch);
        }
    }
    store_offset_count(ctx, ref, offsets);
}

void kafka_track_produce_request(const struct kafka_tracking *tracking)
{
    struct walk_context ctx = {.tracking = tracking};

    (void)kafka_walk_partitions(&tracking->info.body, on_leaf, &ctx);
    track_transaction(&ctx, -1, -1);
    if (ctx.anomalies != NULL || ctx.transactions.all != NULL || ctx.transactions.fenced_frame != 0) {
        struct kafka_exchange_state *state = kafka_exchange_state_ensure(tracking->history, tracking->exchange);
        state->anomalies = ctx.anomalies;
        state->transactions = ctx.transactions;
    }
    if (ctx.sent_count > 0) {
        tracking->exchange->sent = wmem_memdup(tracking->history->scope, &ctx.sent, sizeof ctx.sent);
    }
}

int64_t kafka_sent_offsets(const struct kafka_history *history, const struct kafka_sent_sets *sent,
                           const struct kafka_partition_ref *ref)
{
    const struct kafka_topic_partition at = {kafka_topic_find(history->topics, &ref->topic), ref->partition};

    for (const struct kafka_sent_set *set = sent != NULL ? sent->sets : NULL;
         set != NULL && set->topic_partition.topic != NULL; set++) {
        if (kafka_topic_partitions_equal(&set->topic_partition, &at)) {
            return set->offset_count;
        }
    }
    return 0;
}
