/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/produce/transaction_log.h"

#include "containers/list.h"
#include "model/clusters.h"
#include "wire/record/control.h"
#include "wire/record/record_set.h"

struct transaction_start {
    int64_t offset;
    struct kafka_transaction *transaction;
};

/* The start offsets of one producer's transactions in one partition. */
struct start_list {
    struct kafka_producer_partition key;
    struct transaction_start *list; /* sorted by offset */
    uint32_t count;
    uint32_t capacity;
};

struct kafka_transaction_log {
    wmem_allocator_t *scope;

    const struct kafka_transactions *transactions;
    wmem_map_t *partitions; /* struct kafka_producer_partition → struct start_list */
};

struct kafka_transaction_log *kafka_transaction_log_new(wmem_allocator_t *scope,
                                                        const struct kafka_transactions *transactions)
{
    struct kafka_transaction_log *log = wmem_new0(scope, struct kafka_transaction_log);

    log->scope = scope;

    log->transactions = transactions;
    log->partitions = wmem_map_new(scope, kafka_producer_partition_hash, kafka_producer_partitions_equal);
    return log;
}

static struct start_list *find_starts(const struct kafka_transaction_log *log, int64_t producer_id,
                                      const struct kafka_partition *partition)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    struct start_list *starts = NULL;

    for (unsigned i = 0; starts == NULL && i < forms.count; i++) {
        starts = wmem_map_lookup(log->partitions, &(struct kafka_producer_partition){producer_id, forms.all[i], NULL});
    }
    return starts;
}

/* Records the base offset of a transaction's first batch in a partition. Later batches are ignored. */
static void add_start(const struct kafka_transaction_log *log, struct kafka_transaction *transaction,
                      const struct kafka_partition *partition, int64_t offset)
{
    struct start_list *starts = find_starts(log, transaction->producer_id, partition);

    if (starts == NULL) {
        starts = wmem_new0(log->scope, struct start_list);
        starts->key = (struct kafka_producer_partition){transaction->producer_id, partition, NULL};
        wmem_map_insert(log->partitions, &starts->key, starts);
    }
    if (starts->count > 0 && starts->list[starts->count - 1].transaction == transaction) {
        return;
    }
    if (starts->count > 0 && starts->list[starts->count - 1].offset >= offset) {
        /* The log was truncated or replaced. */
        starts->count = 0;
    }
    if (starts->count == starts->capacity) {
        starts->capacity = starts->capacity == 0 ? 2 : 2 * starts->capacity;
        starts->list = wmem_realloc(log->scope, starts->list, starts->capacity * sizeof *starts->list);
    }
    starts->list[starts->count++] = (struct transaction_start){offset, transaction};
}

void kafka_transaction_log_track_produce(const struct kafka_decoded *response, struct kafka_transaction *transaction)
{
    KAFKA_FOR_EACH_ITEM (item, response) {
        if (item->error == 0 && item->offset >= 0 && item->partition->topic != NULL) {
            add_start(response->history->transaction_log, transaction, item->partition, item->offset);
        }
    }
}

void kafka_transaction_log_for_each(const struct kafka_transaction_log *log, kafka_transaction_start_cb *callback,
                                    void *context)
{
    wmem_list_t *keys = wmem_map_get_keys(NULL, log->partitions);

    for (wmem_list_frame_t *key = wmem_list_head(keys); key != NULL; key = wmem_list_frame_next(key)) {
        const struct start_list *starts = wmem_list_frame_data(key);
        for (uint32_t i = 0; i < starts->count; i++) {
            callback(context, starts->key.partition, starts->list[i].offset, starts->list[i].transaction);
        }
    }
    wmem_destroy_list(keys);
}

/* Returns the producer's last transaction that starts before `offset` in the partition, or NULL. */
static struct kafka_transaction *find_started_before(const struct kafka_transaction_log *log, int64_t producer_id,
                                                     const struct kafka_partition *partition, int64_t offset)
{
    const struct start_list *starts = find_starts(log, producer_id, partition);
    uint32_t next;

    KAFKA_LOWER_BOUND(next, starts != NULL ? starts->count : 0, starts->list[next].offset < offset);
    return next > 0 ? starts->list[next - 1].transaction : NULL;
}

/* Returns the transaction that a marker ends, or NULL. Completes the transaction if it is still ongoing. */
static struct kafka_transaction *match_marker(const struct kafka_transaction_log *log,
                                              const struct kafka_message_info *info,
                                              const struct kafka_partition *partition, const struct kafka_batch *batch,
                                              bool is_committed)
{
    struct kafka_transaction_history *history =
        kafka_transactions_find(log->transactions, batch->producer_id, info->cluster);

    if (history == NULL) {
        return NULL;
    }
    struct kafka_transaction *transaction = find_started_before(log, batch->producer_id, partition, batch->base_offset);
    if (transaction == NULL || kafka_clusters_differ(transaction->history->cluster, info->cluster)) {
        /* Without the transaction's records, only the producer's epoch can identify it. */
        transaction = history->ended;
        if (transaction == NULL || !transaction->has_unique_epoch || transaction->producer_id != batch->producer_id) {
            return NULL;
        }
    } else if (transaction->state == KAFKA_TRANSACTION_ONGOING && transaction == history->last &&
               batch->producer_epoch >= transaction->epoch) {
        /* No EndTxn exchange has ended the transaction, so the marker does. */
        kafka_transaction_end(transaction,
                              is_committed ? KAFKA_TRANSACTION_COMPLETE_COMMIT : KAFKA_TRANSACTION_COMPLETE_ABORT,
                              &info->at);
        transaction->marker_epoch = batch->producer_epoch;
        if (!is_committed) {
            history->aborted = transaction;
        }
    }
    return kafka_transaction_match_marker(transaction, batch->producer_epoch, is_committed) ? transaction : NULL;
}

/* Reads the outcome from a commit or abort marker. Returns false for any other batch. */
static bool read_marker(const uint8_t *data, const struct kafka_batch *batch, bool *is_committed)
{
    const uint16_t flags = KAFKA_ATTRIBUTE_CONTROL | KAFKA_ATTRIBUTE_TRANSACTIONAL;

    if (!kafka_batch_has_header(batch) || (batch->attributes & flags) != flags) {
        return false;
    }
    int16_t type = kafka_control_batch_type(data, batch);
    *is_committed = type == KAFKA_CONTROL_COMMIT;
    return type == KAFKA_CONTROL_COMMIT || type == KAFKA_CONTROL_ABORT;
}

void kafka_transaction_log_track_fetch(const struct kafka_decoded *response, const struct kafka_item *item,
                                       wmem_array_t **markers)
{
    const struct kafka_transaction_log *log = response->history->transaction_log;
    const struct kafka_message_info *info = &response->info;
    struct kafka_cursor cursor = kafka_item_records(response, item);
    struct kafka_record_set_entry entry;
    bool is_committed;

    if (item->records.length == 0 || !kafka_transactions_has_producers(log->transactions)) {
        return;
    }
    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        if (entry.kind != KAFKA_ENTRY_BATCH || !read_marker(cursor.data, &entry.batch, &is_committed)) {
            continue;
        }
        struct kafka_transaction_marker marker = {entry.offset - info->start,
                                                  match_marker(log, info, item->partition, &entry.batch, is_committed)};
        if (marker.transaction != NULL) {
            kafka_list_add(markers, log->scope, &marker, sizeof marker);
        }
    }
}
