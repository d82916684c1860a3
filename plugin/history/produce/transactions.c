/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/produce/transactions.h"

#include <string.h>

#include "containers/hash.h"
#include "model/strings.h"
#include "containers/list.h"
#include "model/clusters.h"
#include "model/identity.h"
#include "wire/partitions.h"

/* From this EndTxn version on, every transaction bumps the epoch, and its markers carry the new one (KIP-890). */
#define END_TXN_BUMPS_EPOCH 5

struct kafka_transactions {
    wmem_allocator_t *scope;
    struct kafka_strings *strings;
    wmem_map_t *histories; /* transactional ID → struct kafka_transaction_history */
    wmem_map_t *producers; /* producer ID → struct kafka_transaction_history */
};

struct walk_context {
    struct kafka_transactions *transactions;
    const struct kafka_message_info *info;
    struct kafka_transaction_refs *refs;
    const char *id; /* transactional ID, not NUL-terminated; NULL if absent */
    size_t id_length;
    int64_t producer_id;
    int16_t epoch;
    bool has_producer;
    bool has_outcome; /* is_committed is present and was captured */
    bool is_committed;
    bool has_error;
    int16_t error;
};

struct kafka_transactions *kafka_transactions_new(wmem_allocator_t *scope, struct kafka_strings *strings)
{
    struct kafka_transactions *transactions = wmem_new0(scope, struct kafka_transactions);

    transactions->scope = scope;
    transactions->strings = strings;
    transactions->histories = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    transactions->producers = wmem_map_new(scope, kafka_int64_hash, g_int64_equal);
    return transactions;
}

/* If another cluster has used the ID first, the key also has the cluster. */
static struct kafka_transaction_history *ensure_history(struct kafka_transactions *transactions, const char *id,
                                                        size_t length, const char *cluster)
{
    char *key = g_strndup(id, length);
    struct kafka_transaction_history *history = wmem_map_lookup(transactions->histories, key);

    if (history != NULL && kafka_clusters_differ(history->cluster, cluster)) {
        g_free(key);
        key = g_strdup_printf("%s\n%.*s", cluster, (int)length, id);
        history = wmem_map_lookup(transactions->histories, key);
    }
    if (history == NULL) {
        history = wmem_new0(transactions->scope, struct kafka_transaction_history);
        const char *text = (const char *)kafka_name_copy(transactions->scope, id, length).bytes;
        history->id = kafka_strings_intern(transactions->strings, text, true)->text;
        wmem_map_insert(transactions->histories, wmem_strdup(transactions->scope, key), history);
    }
    history->cluster = kafka_clusters_join(history->cluster, cluster);
    g_free(key);
    return history;
}

static struct kafka_transaction *new_transaction(const struct walk_context *ctx,
                                                 struct kafka_transaction_history *history)
{
    struct kafka_transaction *transaction = wmem_new0(ctx->transactions->scope, struct kafka_transaction);

    transaction->producer_id = -1;
    transaction->epoch = -1;
    transaction->marker_epoch = -1;
    transaction->history = history;
    nstime_set_unset(&transaction->duration);
    history->last = transaction;
    return transaction;
}

static void add_ref(const struct walk_context *ctx, struct kafka_transaction *transaction)
{
    uint32_t count = kafka_list_count(ctx->refs->all);

    if (count == 0 || *(struct kafka_transaction **)wmem_array_index(ctx->refs->all, count - 1) != transaction) {
        kafka_list_add(&ctx->refs->all, ctx->transactions->scope, &transaction, sizeof(struct kafka_transaction *));
    }
}

struct kafka_transaction_history *kafka_transactions_find(const struct kafka_transactions *transactions,
                                                          int64_t producer_id, const char *cluster)
{
    struct kafka_transaction_history *history = wmem_map_lookup(transactions->producers, &producer_id);

    return history != NULL && !kafka_clusters_differ(history->cluster, cluster) ? history : NULL;
}

bool kafka_transactions_has_producers(const struct kafka_transactions *transactions)
{
    return wmem_map_size(transactions->producers) > 0;
}

struct kafka_transaction *kafka_transactions_first(wmem_array_t *all)
{
    return *(struct kafka_transaction **)wmem_array_index(all, 0);
}

/* Returns the ongoing transaction, starting one if needed. */
static struct kafka_transaction *ensure_ongoing(const struct walk_context *ctx,
                                                struct kafka_transaction_history *history)
{
    const struct kafka_transaction *previous = history->last;
    struct kafka_transaction *transaction = history->last;

    if (transaction == NULL || kafka_transaction_has_ended(transaction)) {
        transaction = new_transaction(ctx, history);
        transaction->is_partial = previous == NULL;
        if (previous != NULL) {
            transaction->init_frame = previous->init_frame;
            transaction->producer_id = previous->producer_id;
            transaction->epoch = previous->epoch;
        }
    }
    if (transaction->state == KAFKA_TRANSACTION_EMPTY) {
        transaction->state = KAFKA_TRANSACTION_ONGOING;
        transaction->first_frame = ctx->info->at.frame;
        transaction->first_time = ctx->info->at.time;
    }
    return transaction;
}

static void map_producer(struct kafka_transactions *transactions, struct kafka_transaction_history *history,
                         int64_t producer_id)
{
    if (kafka_transactions_find(transactions, producer_id, NULL) != history) {
        wmem_map_insert(transactions->producers, wmem_memdup(transactions->scope, &producer_id, sizeof producer_id),
                        history);
    }
}

void kafka_transactions_add_producer(struct kafka_transactions *transactions, const char *id, size_t length,
                                     int64_t producer_id)
{
    map_producer(transactions, ensure_history(transactions, id, length, NULL), producer_id);
}

/* Copies the message's producer ID and epoch, if it has them, to the transaction. */
static void set_producer(const struct walk_context *ctx, struct kafka_transaction *transaction)
{
    if (!ctx->has_producer) {
        return;
    }
    map_producer(ctx->transactions, transaction->history, ctx->producer_id);
    transaction->producer_id = ctx->producer_id;
    transaction->epoch = ctx->epoch;
}

void kafka_transaction_end(struct kafka_transaction *transaction, enum kafka_transaction_state state,
                           const struct kafka_frame_time *at)
{
    if (transaction->end_frame == 0) {
        transaction->end_frame = at->frame;
        transaction->end_time = at->time;
    }
    transaction->state = state;
    if (kafka_transaction_is_complete(transaction)) {
        transaction->complete_frame = at->frame;
    }
    transaction->history->ended = transaction;
}

bool kafka_transaction_match_marker(struct kafka_transaction *transaction, int16_t epoch, bool is_committed)
{
    if (!kafka_transaction_has_ended(transaction) || transaction->marker_epoch != epoch) {
        return false;
    }
    if (transaction->is_outcome_unknown && kafka_transaction_is_complete(transaction)) {
        transaction->state = is_committed ? KAFKA_TRANSACTION_COMPLETE_COMMIT : KAFKA_TRANSACTION_COMPLETE_ABORT;
    } else if (transaction->is_outcome_unknown) {
        transaction->state = is_committed ? KAFKA_TRANSACTION_PREPARE_COMMIT : KAFKA_TRANSACTION_PREPARE_ABORT;
    }
    transaction->is_outcome_unknown = false;
    return kafka_transaction_commits(transaction) == is_committed;
}

/* Marks the transaction as complete and computes its duration. */
static void complete(struct kafka_transaction *transaction, bool is_committed, const struct kafka_message_info *info)
{
    kafka_transaction_end(
        transaction, is_committed ? KAFKA_TRANSACTION_COMPLETE_COMMIT : KAFKA_TRANSACTION_COMPLETE_ABORT, &info->at);
    transaction->is_rejected = false;
    if (transaction->first_frame != 0) {
        nstime_delta(&transaction->duration, &info->at.time, &transaction->first_time);
    }
}

static void track_end_request(const struct walk_context *ctx, struct kafka_transaction_history *history)
{
    struct kafka_transaction *last = history->last;
    bool is_complete = last != NULL && kafka_transaction_is_complete(last);

    /* The coordinator ended the transaction before this EndTxn arrived. */
    if (is_complete && last->complete_frame == last->end_frame) {
        add_ref(ctx, last);
        return;
    }
    /* EndTxn is retried after a missing response or a retriable error. */
    bool is_retry = last != NULL && kafka_transaction_has_ended(last) && !is_complete;
    struct kafka_transaction *transaction = is_retry ? last : ensure_ongoing(ctx, history);
    add_ref(ctx, transaction);
    if (ctx->has_producer) {
        bool is_bumped = ctx->info->body.version >= END_TXN_BUMPS_EPOCH;
        set_producer(ctx, transaction);
        transaction->marker_epoch = (int16_t)(ctx->epoch + is_bumped);
        transaction->has_unique_epoch = is_bumped;
    }
    if (ctx->has_outcome || !kafka_transaction_has_ended(transaction)) {
        kafka_transaction_end(transaction,
                              ctx->is_committed ? KAFKA_TRANSACTION_PREPARE_COMMIT : KAFKA_TRANSACTION_PREPARE_ABORT,
                              &ctx->info->at);
        transaction->is_outcome_unknown = !ctx->has_outcome;
    }
}

/* InitProducerId aborts the ongoing transaction once the coordinator accepts it. */
static void track_init_request(const struct walk_context *ctx, struct kafka_transaction_history *history)
{
    struct kafka_transaction *previous = history->last;
    bool is_retry = previous != NULL && previous->state == KAFKA_TRANSACTION_EMPTY && previous->is_rejected;

    if (!is_retry) {
        if (previous != NULL && previous->state == KAFKA_TRANSACTION_ONGOING) {
            history->to_abort = previous;
        }
        new_transaction(ctx, history)->init_frame = ctx->info->at.frame;
    }
    add_ref(ctx, history->last);
}

/* Records an abort that the producer did not request. Its markers have a unique epoch. */
static void abort_by_coordinator(struct kafka_transaction *transaction, const struct kafka_message_info *info,
                                 int16_t marker_epoch)
{
    complete(transaction, false, info);
    transaction->marker_epoch = marker_epoch;
    transaction->has_unique_epoch = true;
    transaction->history->aborted = transaction;
}

/* Detects the marker of an abort initiated by the coordinator, as after a transaction timeout. */
static bool is_coordinator_abort(const struct kafka_transaction_history *history, int16_t epoch, bool is_committed)
{
    const struct kafka_transaction *last = history->last;

    return !is_committed && last != NULL && last->state == KAFKA_TRANSACTION_ONGOING && epoch > last->epoch;
}

static void track_marker(const struct walk_context *ctx, bool is_committed)
{
    struct kafka_transaction_history *history =
        ctx->has_producer ? kafka_transactions_find(ctx->transactions, ctx->producer_id, ctx->info->cluster) : NULL;

    if (history == NULL) {
        return;
    }
    struct kafka_transaction *ended = history->ended;
    if (ended != NULL && ended->producer_id == ctx->producer_id &&
        kafka_transaction_match_marker(ended, ctx->epoch, is_committed)) {
        add_ref(ctx, ended);
    } else if (is_coordinator_abort(history, ctx->epoch, is_committed)) {
        struct kafka_transaction *last = history->last;
        abort_by_coordinator(last, ctx->info, ctx->epoch);
        add_ref(ctx, last);
    }
}

/* Returns whether a producer with a newer epoch now owns the transactional ID. */
static bool is_fenced(const struct kafka_transaction_history *history, const struct walk_context *ctx)
{
    const struct kafka_transaction *last = history->last;

    return ctx->has_producer && last != NULL && last->producer_id == ctx->producer_id && ctx->epoch < last->epoch;
}

/* Tracks the transaction identified by the fields collected in `ctx`. */
static void track_request(const struct walk_context *ctx)
{
    struct kafka_transaction_history *history =
        ensure_history(ctx->transactions, ctx->id, ctx->id_length, ctx->info->cluster);

    if (is_fenced(history, ctx)) {
        ctx->refs->fenced_frame = history->last->init_frame;
        if (history->aborted != NULL && history->aborted->epoch == ctx->epoch) {
            add_ref(ctx, history->aborted);
        }
        return;
    }
    /* A producer that has not noticed the coordinator's abort continues with the old epoch. */
    if (ctx->info->api_key != KAFKA_API_INIT_PRODUCER_ID && history->aborted != NULL &&
        history->aborted == history->last && ctx->has_producer && ctx->producer_id == history->last->producer_id &&
        ctx->epoch < history->last->marker_epoch) {
        add_ref(ctx, history->aborted);
        return;
    }
    switch (ctx->info->api_key) {
    case KAFKA_API_INIT_PRODUCER_ID:
        track_init_request(ctx, history);
        break;
    case KAFKA_API_END_TXN:
        track_end_request(ctx, history);
        break;
    default: {
        struct kafka_transaction *transaction = ensure_ongoing(ctx, history);
        set_producer(ctx, transaction);
        add_ref(ctx, transaction);
        break;
    }
    }
}

void kafka_transactions_track_produce(struct kafka_transactions *transactions, const struct kafka_message_info *info,
                                      const char *id, size_t length, int64_t producer_id, int16_t epoch,
                                      struct kafka_transaction_refs *refs)
{
    struct walk_context ctx = {
        .transactions = transactions,
        .info = info,
        .refs = refs,
        .id = id,
        .id_length = length,
        .producer_id = producer_id,
        .epoch = epoch,
        .has_producer = producer_id >= 0,
    };

    track_request(&ctx);
}

static void on_leaf(void *context, const struct kafka_partition_ref *ref _U_, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;

    switch (leaf->field->meaning) {
    case KAFKA_MEANING_TRANSACTIONAL_ID:
        /* A request may contain several transactions; finish the previous one. */
        if (ctx->id != NULL) {
            track_request(ctx);
        }
        ctx->id = leaf->value.length > 0 ? (const char *)ctx->info->body.cursor.data + leaf->value.offset : NULL;
        ctx->id_length = leaf->value.length;
        ctx->has_producer = false;
        break;
    case KAFKA_MEANING_PRODUCER_ID:
        ctx->producer_id = leaf->integer;
        ctx->has_producer = false;
        break;
    case KAFKA_MEANING_PRODUCER_EPOCH:
        /* The epoch follows the producer ID, and both are required. */
        ctx->epoch = (int16_t)leaf->integer;
        ctx->has_producer = ctx->producer_id >= 0;
        break;
    case KAFKA_MEANING_TRANSACTION_RESULT:
        ctx->has_outcome = true;
        ctx->is_committed = leaf->integer != 0;
        if (ctx->info->api_key == KAFKA_API_WRITE_TXN_MARKERS) {
            track_marker(ctx, ctx->is_committed);
        }
        break;
    case KAFKA_MEANING_ERROR_CODE:
        ctx->has_error = true;
        ctx->error = (int16_t)leaf->integer;
        break;
    default:
        break;
    }
}

void kafka_transactions_track_request(struct kafka_transactions *transactions, const struct kafka_message_info *info,
                                      struct kafka_transaction_refs *refs)
{
    struct walk_context ctx = {.transactions = transactions, .info = info, .refs = refs};

    (void)kafka_walk_partitions(&info->body, on_leaf, &ctx);
    if (ctx.id != NULL) {
        track_request(&ctx);
    }
}

void kafka_transactions_track_init(struct kafka_transactions *transactions, const struct kafka_message_info *info,
                                   struct kafka_transaction *transaction)
{
    struct walk_context ctx = {.transactions = transactions, .info = info};

    if (kafka_walk_partitions(&info->body, on_leaf, &ctx) == KAFKA_WALK_MALFORMED || !ctx.has_error) {
        return;
    }
    struct kafka_transaction_history *history = transaction->history;
    struct kafka_transaction *aborted = history->to_abort;
    transaction->is_rejected = ctx.error != 0;
    if (ctx.error != 0) {
        return;
    }
    history->to_abort = NULL;
    if (aborted != NULL && aborted->state == KAFKA_TRANSACTION_ONGOING) {
        /* The coordinator wrote the abort markers before responding. */
        abort_by_coordinator(aborted, info, (int16_t)(aborted->epoch + 1));
    }
    set_producer(&ctx, transaction);
}

void kafka_transactions_track_end(struct kafka_transactions *transactions, const struct kafka_message_info *info,
                                  struct kafka_transaction *transaction)
{
    struct walk_context ctx = {.transactions = transactions, .info = info};

    if (kafka_walk_partitions(&info->body, on_leaf, &ctx) == KAFKA_WALK_MALFORMED || !ctx.has_error) {
        return;
    }
    if (kafka_transaction_is_complete(transaction)) {
        return;
    }
    if (ctx.error != 0) {
        transaction->is_rejected = true;
    } else {
        complete(transaction, kafka_transaction_commits(transaction), info);
    }
}
