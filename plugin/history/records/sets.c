/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/records/sets.h"

#include "containers/hash.h"
#include "history/fetch/response.h"
#include "containers/list.h"
#include "history/records/log_transactions.h"
#include "wire/record/control.h"

/* The set that is being described. */
struct description {
    wmem_allocator_t *scope;
    struct kafka_record_set set;
    wmem_array_t *aborted; /* struct kafka_aborted_transaction */
};

static struct kafka_record_set empty_set(enum kafka_set_origin origin, const struct kafka_partition *partition)
{
    return (struct kafka_record_set){
        .origin = origin,
        .partition = partition,
        .ref = kafka_partition_to_ref(partition),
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
static void check_marker(struct description *ctx, GHashTable *delivered, int64_t producer_id, bool is_abort)
{
    const struct kafka_aborted_transaction *found = g_hash_table_lookup(delivered, &producer_id);

    if (found != NULL && is_abort) {
        kafka_list_add(&ctx->set.unlisted_aborts, ctx->scope, found, sizeof *found);
    }
    g_hash_table_remove(delivered, &producer_id);
}

static void add_delivered(const struct description *ctx, GHashTable *delivered, const struct kafka_batch *batch)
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
static void find_aborted_ranges(struct description *ctx)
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

/*
 * Sets a fetched record set's fetch offset (-1 if unknown), lag, aborted ranges, and whether a follower reads it.
 * `field_offset` is the position of the records field in the message, which is the key of the tracked state.
 */
static void describe_fetch(const struct kafka_decoded *message, struct description *ctx, size_t field_offset)
{
    const struct kafka_exchange_state *state = message->exchange != NULL ? message->exchange->state : NULL;
    struct kafka_record_set *set = &ctx->set;

    set->status = KAFKA_STATUS_DELIVERED;
    const struct kafka_fetch_position *position =
        state != NULL ? kafka_list_find(state->positions, field_offset, sizeof *position) : NULL;
    set->fetch_offset = position != NULL ? position->fetch_offset : -1;
    set->jump = position != NULL ? position->jump : NULL;
    set->is_inferred = set->fetch_offset < 0;
    const struct kafka_fetch_lag lag = kafka_fetch_lag_find(state, set->records, field_offset, set->high_watermark);
    set->fetch_lag = lag.lag;
    if (state != NULL) {
        set->is_replication = state->fetch.replica >= 0;
    } else {
        /* Without the request: only followers receive records beyond the high watermark. */
        bool is_follower_connection = message->connection != NULL && message->connection->is_replication;
        set->is_replication = is_follower_connection || lag.exceeds_watermark;
    }
    /* Brokers list aborted transactions only for read_committed, so the list suffices without the request. */
    bool reads_committed = state != NULL ? state->fetch.reads_committed : ctx->aborted != NULL;
    if (reads_committed && kafka_declared_remaining(&set->records) > 0) {
        find_aborted_ranges(ctx);
    }
}

static void describe_produce(const struct kafka_decoded *message, struct kafka_record_set *set)
{
    set->request = (struct kafka_produce_request){
        message->info.body.version, message->sender != message->history->unknown_sender &&
                                        message->sender->names[KAFKA_IDENTITY_TRANSACTIONAL_ID].length == 0};
    if (message->has_outcome && message->exchange != NULL) {
        const struct kafka_produce_outcome outcome =
            kafka_outcome_find(message->history, message->exchange, set->partition);
        set->status = outcome.status;
        set->error = outcome.error;
        set->assigned_offset = outcome.base_offset;
        set->append_time = outcome.append_time;
    }
}

static void describe_share_fetch(struct description *ctx, const struct kafka_item *item)
{
    ctx->set.status = KAFKA_STATUS_NOT_ACQUIRED;
    for (uint32_t i = 0; i < kafka_list_count(item->ranges); i++) {
        const struct kafka_share_range *acquired = wmem_array_index(item->ranges, i);
        const struct kafka_status_range range = {acquired->first, acquired->last, KAFKA_STATUS_DELIVERED,
                                                 acquired->delivery_count};
        kafka_list_add(&ctx->set.ranges, ctx->scope, &range, sizeof range);
    }
}

static struct kafka_record_set describe(const struct kafka_decoded *message, const struct kafka_item *item)
{
    struct description ctx = {message->pool, empty_set(KAFKA_SET_PRODUCE, item->partition), item->aborted};
    struct kafka_record_set *set = &ctx.set;

    set->position = item->records.offset;
    set->records = kafka_item_records(message, item);
    set->error = item->error;
    set->high_watermark = item->high_watermark;
    set->last_stable_offset = item->last_stable_offset;
    set->log_start_offset = item->log_start_offset;
    switch (message->info.api_key) {
    case KAFKA_API_PRODUCE:
        describe_produce(message, set);
        break;
    case KAFKA_API_FETCH:
        set->origin = KAFKA_SET_FETCH;
        describe_fetch(message, &ctx, item->records_field - message->info.start);
        break;
    case KAFKA_API_SHARE_FETCH:
        set->origin = KAFKA_SET_SHARE_FETCH;
        describe_share_fetch(&ctx, item);
        break;
    default:
        set->origin = KAFKA_SET_SNAPSHOT;
        set->status = KAFKA_STATUS_DELIVERED;
        set->is_replication = true;
        break;
    }
    if (set->ranges != NULL) {
        wmem_array_sort(set->ranges, compare_first);
    }
    return *set;
}

static bool has_records(const struct kafka_message_info *info)
{
    if (info->is_request) {
        return info->api_key == KAFKA_API_PRODUCE;
    }
    return info->api_key == KAFKA_API_FETCH || info->api_key == KAFKA_API_SHARE_FETCH ||
           info->api_key == KAFKA_API_FETCH_SNAPSHOT;
}

wmem_array_t *kafka_record_sets(const struct kafka_decoded *message)
{
    struct kafka_decoded_cache *cache = message->cache;

    if (cache->has_sets || !has_records(&message->info)) {
        return cache->sets;
    }
    cache->has_sets = true;
    KAFKA_FOR_EACH_ITEM (item, message) {
        if (item->has_records) {
            struct kafka_record_set set = describe(message, item);
            set.message = message;
            kafka_list_add(&cache->sets, message->pool, &set, sizeof set);
        }
    }
    if (message->info.api_key == KAFKA_API_SHARE_FETCH && cache->sets != NULL &&
        kafka_contents(message)->result != KAFKA_WALK_COMPLETE) {
        struct kafka_record_set *last = wmem_array_index(cache->sets, kafka_list_count(cache->sets) - 1);
        last->status = KAFKA_STATUS_UNKNOWN; /* acquired ranges may be missing */
    }
    return cache->sets;
}

wmem_array_t *kafka_record_sets_of_log(wmem_allocator_t *scope, const struct kafka_history *history,
                                       const struct kafka_partition_ref *ref, const struct kafka_cursor *records,
                                       uint32_t frame, bool is_indexed_as_aborted)
{
    const struct kafka_log_transaction *transaction = kafka_log_transactions_find(history, frame);
    enum kafka_log_outcome outcome = transaction != NULL ? transaction->outcome : KAFKA_LOG_COMMITTED;
    bool is_aborted = outcome == KAFKA_LOG_ABORTED || (is_indexed_as_aborted && outcome != KAFKA_LOG_COMMITTED);
    struct kafka_record_set set = empty_set(KAFKA_SET_LOG, kafka_partition_intern(history->model->topics, ref));
    wmem_array_t *sets = NULL;

    set.position = records->offset;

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
