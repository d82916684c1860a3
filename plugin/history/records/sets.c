/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/records/sets.h"

#include "containers/hash.h"
#include "history/fetch/response.h"
#include "containers/list.h"
#include "history/records/log_transactions.h"
#include "wire/record/control.h"

/* Schema fields that have no meaning of their own. */
static struct {
    const struct kafka_field *log_start_offset;
    const struct kafka_field *aborted_first;
    const struct kafka_field *acknowledge_error;
    const struct kafka_field *acquired_first;
    const struct kafka_field *acquired_last;
    const struct kafka_field *delivery_count;
} fields;

struct walk_context {
    wmem_allocator_t *scope;
    const struct kafka_set_source *source;
    wmem_array_t *sets;
    struct kafka_record_set set; /* the current partition */
    wmem_array_t *aborted;       /* struct kafka_aborted_transaction of the current partition */
    int64_t producer_id;
    struct kafka_status_range acquired;
};

static void find_fields(void)
{
    const struct kafka_message *fetch = kafka_apis[KAFKA_API_FETCH].response;
    const struct kafka_message *share = kafka_apis[KAFKA_API_SHARE_FETCH].response;

    fields.log_start_offset = kafka_field_at(fetch, "Responses.Partitions.LogStartOffset");
    fields.aborted_first = kafka_field_at(fetch, "Responses.Partitions.AbortedTransactions.FirstOffset");
    fields.acknowledge_error = kafka_field_at(share, "Responses.Partitions.AcknowledgeErrorCode");
    fields.acquired_first = kafka_field_at(share, "Responses.Partitions.AcquiredRecords.FirstOffset");
    fields.acquired_last = kafka_field_at(share, "Responses.Partitions.AcquiredRecords.LastOffset");
    fields.delivery_count = kafka_field_at(share, "Responses.Partitions.AcquiredRecords.DeliveryCount");
}

static struct kafka_record_set empty_set(enum kafka_set_origin origin)
{
    return (struct kafka_record_set){
        .origin = origin,
        .fetch_offset = -1,
        .high_watermark = -1,
        .last_stable_offset = -1,
        .log_start_offset = -1,
        .fetch_lag = -1,
        .assigned_offset = -1,
        .append_time = -1,
    };
}

/* Orders structures whose first member is an offset. */
static int compare_first(const void *a, const void *b)
{
    int64_t one = *(const int64_t *)a;
    int64_t other = *(const int64_t *)b;

    return (one > other) - (one < other);
}

/* Compares a marker with what the consumer did. `delivered` is as in find_aborted_ranges(). */
static void check_marker(struct walk_context *ctx, GHashTable *delivered, int64_t producer_id, bool is_abort)
{
    const struct kafka_aborted_transaction *found = g_hash_table_lookup(delivered, &producer_id);

    if (found != NULL && is_abort) {
        kafka_list_add(&ctx->set.unlisted_aborts, ctx->scope, found, sizeof *found);
    }
    g_hash_table_remove(delivered, &producer_id);
}

static void add_delivered(const struct walk_context *ctx, GHashTable *delivered, const struct kafka_batch *batch)
{
    /* Compaction can leave an empty batch of a transaction that is no longer listed. */
    if (batch->record_count > 0 && kafka_batch_last_offset(batch) >= ctx->set.fetch_offset &&
        !g_hash_table_contains(delivered, &batch->producer_id)) {
        struct kafka_aborted_transaction *transaction = wmem_new(ctx->scope, struct kafka_aborted_transaction);
        *transaction = (struct kafka_aborted_transaction){batch->base_offset, batch->producer_id};
        g_hash_table_insert(delivered, &transaction->producer_id, transaction);
    }
}

/* A consumer drops a producer's transactional batches from a listed first offset up to its abort marker (KIP-98). */
static void find_aborted_ranges(struct walk_context *ctx)
{
    GHashTable *aborting = g_hash_table_new(kafka_int64_hash, g_int64_equal);
    /* Producer ID → its current transaction, if the consumer kept records of it. */
    GHashTable *delivered = g_hash_table_new(kafka_int64_hash, g_int64_equal);
    struct kafka_aborted_transaction *listed = NULL;
    uint32_t count = 0;
    uint32_t next = 0;
    struct kafka_cursor cursor = ctx->set.records;
    struct kafka_record_set_entry entry;

    if (ctx->aborted != NULL) {
        wmem_array_sort(ctx->aborted, compare_first);
        listed = wmem_array_get_raw(ctx->aborted);
        count = wmem_array_get_count(ctx->aborted);
    }
    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        const struct kafka_batch *batch = &entry.batch;
        if (entry.kind != KAFKA_ENTRY_BATCH || !kafka_batch_has_header(batch) ||
            (batch->attributes & KAFKA_ATTRIBUTE_TRANSACTIONAL) == 0) {
            continue;
        }
        const struct kafka_status_range range = {batch->base_offset, kafka_batch_last_offset(batch),
                                                 KAFKA_STATUS_ABORTED, 0};
        for (; next < count && listed[next].first_offset <= range.last; next++) {
            g_hash_table_add(aborting, &listed[next].producer_id);
        }
        if (kafka_entry_is_control(&entry)) {
            bool is_abort = kafka_control_batch_type(cursor.data, batch) == KAFKA_CONTROL_ABORT;
            check_marker(ctx, delivered, batch->producer_id, is_abort);
            if (is_abort) {
                g_hash_table_remove(aborting, &batch->producer_id);
            }
        } else if (g_hash_table_contains(aborting, &batch->producer_id)) {
            kafka_list_add(&ctx->set.ranges, ctx->scope, &range, sizeof range);
        } else {
            add_delivered(ctx, delivered, batch);
        }
    }
    g_hash_table_destroy(delivered);
    g_hash_table_destroy(aborting);
}

static void describe_fetch(struct walk_context *ctx, size_t field_offset)
{
    const struct kafka_set_source *source = ctx->source;
    const struct kafka_exchange_state *state = source->exchange != NULL ? source->exchange->state : NULL;
    struct kafka_record_set *set = &ctx->set;

    set->status = KAFKA_STATUS_DELIVERED;
    set->fetch_offset = kafka_fetch_offset_find(state, field_offset);
    set->is_inferred = set->fetch_offset < 0;
    const struct kafka_fetch_lag lag = kafka_fetch_lag_find(state, set->records, field_offset, set->high_watermark);
    set->fetch_lag = lag.lag;
    /* Without the request: only followers receive records beyond the high watermark. */
    set->is_replication =
        state != NULL ? state->fetch.replica >= 0
                      : (source->connection != NULL && source->connection->is_replication) || lag.exceeds_watermark;
    /* Brokers list aborted transactions only for read_committed, so the list suffices without the request. */
    bool reads_committed = state != NULL ? state->fetch.reads_committed : ctx->aborted != NULL;
    if (reads_committed && kafka_remaining(&set->records) > 0) {
        find_aborted_ranges(ctx);
    }
}

static void describe_produce(const struct kafka_set_source *source, struct kafka_record_set *set)
{
    if (source->is_later_pass && source->exchange != NULL) {
        const struct kafka_produce_outcome outcome = kafka_outcome_find(source->history, source->exchange, &set->ref);
        set->status = outcome.status;
        set->error = outcome.error;
        set->assigned_offset = outcome.base_offset;
        set->append_time = outcome.append_time;
    }
}

static void add_set(struct walk_context *ctx, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct kafka_record_set *set = &ctx->set;

    set->ref = *ref;
    set->position = leaf->offset + leaf->length - leaf->value.length;
    set->records = kafka_enter_span(&ctx->source->body.cursor, &leaf->value);
    if (set->origin == KAFKA_SET_PRODUCE) {
        describe_produce(ctx->source, set);
    } else if (set->origin == KAFKA_SET_FETCH) {
        describe_fetch(ctx, leaf->offset - ctx->source->start);
    } else if (set->origin == KAFKA_SET_SHARE_FETCH) {
        set->status = KAFKA_STATUS_NOT_ACQUIRED;
    } else {
        set->status = KAFKA_STATUS_DELIVERED;
        set->is_replication = true;
    }
    kafka_list_add(&ctx->sets, ctx->scope, set, sizeof *set);
    *set = empty_set(set->origin);
    ctx->aborted = NULL;
}

static struct kafka_record_set *last_set(const struct walk_context *ctx)
{
    return wmem_array_index(ctx->sets, wmem_array_get_count(ctx->sets) - 1);
}

static void on_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;
    const struct kafka_history *history = ctx->source->history;
    const struct kafka_field *field = leaf->field;

    if (field->type == KAFKA_TYPE_RECORDS) {
        add_set(ctx, ref, leaf);
    } else if (field->meaning == KAFKA_MEANING_ERROR_CODE && field != fields.acknowledge_error) {
        ctx->set.error = (int16_t)leaf->integer;
    } else if (field == history->fetch_fields.high_watermark) {
        ctx->set.high_watermark = MAX(leaf->integer, -1);
    } else if (field == history->fetch_fields.last_stable_offset) {
        ctx->set.last_stable_offset = MAX(leaf->integer, -1);
    } else if (field == fields.log_start_offset) {
        ctx->set.log_start_offset = MAX(leaf->integer, -1);
    } else if (field->meaning == KAFKA_MEANING_PRODUCER_ID) {
        ctx->producer_id = leaf->integer;
    } else if (field == fields.aborted_first) {
        const struct kafka_aborted_transaction aborted = {leaf->integer, ctx->producer_id};
        kafka_list_add(&ctx->aborted, ctx->scope, &aborted, sizeof aborted);
    } else if (field == fields.acquired_first) {
        ctx->acquired.first = leaf->integer;
    } else if (field == fields.acquired_last) {
        ctx->acquired.last = leaf->integer;
    } else if (field == fields.delivery_count && ctx->sets != NULL) {
        /* AcquiredRecords follows the records that it describes. */
        ctx->acquired.status = KAFKA_STATUS_DELIVERED;
        ctx->acquired.delivery_count = (int16_t)leaf->integer;
        kafka_list_add(&last_set(ctx)->ranges, ctx->scope, &ctx->acquired, sizeof ctx->acquired);
    }
}

wmem_array_t *kafka_record_sets(wmem_allocator_t *scope, const struct kafka_set_source *source)
{
    const struct kafka_message *const messages[] = {
        [KAFKA_SET_PRODUCE] = kafka_apis[KAFKA_API_PRODUCE].request,
        [KAFKA_SET_FETCH] = kafka_apis[KAFKA_API_FETCH].response,
        [KAFKA_SET_SHARE_FETCH] = kafka_apis[KAFKA_API_SHARE_FETCH].response,
        [KAFKA_SET_SNAPSHOT] = kafka_apis[KAFKA_API_FETCH_SNAPSHOT].response,
    };
    enum kafka_set_origin origin = KAFKA_SET_PRODUCE;

    while (messages[origin] != source->body.message) {
        if (++origin == G_N_ELEMENTS(messages)) {
            return NULL;
        }
    }
    if (fields.delivery_count == NULL) {
        find_fields();
    }
    struct walk_context ctx = {.scope = scope, .source = source, .set = empty_set(origin)};
    enum kafka_walk_result walked = kafka_walk_partitions(&source->body, on_leaf, &ctx);
    if (origin == KAFKA_SET_SHARE_FETCH && walked != KAFKA_WALK_COMPLETE && ctx.sets != NULL) {
        last_set(&ctx)->status = KAFKA_STATUS_UNKNOWN; /* acquired ranges may be missing */
    }
    for (uint32_t i = 0; i < kafka_list_count(ctx.sets); i++) {
        const struct kafka_record_set *set = wmem_array_index(ctx.sets, i);
        if (set->ranges != NULL) {
            wmem_array_sort(set->ranges, compare_first);
        }
    }
    return ctx.sets;
}

wmem_array_t *kafka_record_sets_of_log(wmem_allocator_t *scope, const struct kafka_history *history,
                                       const struct kafka_partition_ref *ref, const struct kafka_cursor *records,
                                       uint32_t frame, bool is_indexed_as_aborted)
{
    const struct kafka_log_transaction *transaction = kafka_log_transactions_find(history, frame);
    enum kafka_log_outcome outcome = transaction != NULL ? transaction->outcome : KAFKA_LOG_COMMITTED;
    bool is_aborted = outcome == KAFKA_LOG_ABORTED || (is_indexed_as_aborted && outcome != KAFKA_LOG_COMMITTED);
    struct kafka_record_set set = empty_set(KAFKA_SET_LOG);
    wmem_array_t *sets = NULL;

    set.position = records->offset;
    set.ref = *ref;
    set.records = *records;
    set.status = is_aborted ? KAFKA_STATUS_ABORTED : KAFKA_STATUS_STORED;
    kafka_list_add(&sets, scope, &set, sizeof set);
    return sets;
}

struct kafka_status_range kafka_record_status(const struct kafka_record_set *set, int64_t offset)
{
    if (offset < set->fetch_offset && set->fetch_offset > 0) {
        return offset < 0
                   ? (struct kafka_status_range){offset, -1, KAFKA_STATUS_UNKNOWN, 0}
                   : (struct kafka_status_range){offset, set->fetch_offset - 1, KAFKA_STATUS_BEFORE_FETCH_OFFSET, 0};
    }
    if (set->ranges == NULL) {
        return (struct kafka_status_range){offset, INT64_MAX, set->status, 0};
    }
    const struct kafka_status_range *ranges = wmem_array_get_raw(set->ranges);
    uint32_t count = wmem_array_get_count(set->ranges);
    uint32_t next; /* the first range that starts after `offset` */

    KAFKA_LOWER_BOUND(next, count, ranges[next].first <= offset);
    if (next > 0 && offset <= ranges[next - 1].last) {
        struct kafka_status_range found = ranges[next - 1];
        found.first = offset;
        return found;
    }
    return (struct kafka_status_range){offset, next < count ? ranges[next].first - 1 : INT64_MAX, set->status, 0};
}
