/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/records/log_transactions.h"

#include "containers/hash.h"
#include "wire/record/control.h"

struct kafka_log_transactions {
    wmem_map_t *open;     /* struct kafka_producer_partition → struct kafka_log_transaction; NULL if none */
    wmem_map_t *by_frame; /* frame number → struct kafka_log_transaction */
};

static void mark_unknown(void *key _U_, void *transaction, void *context _U_)
{
    ((struct kafka_log_transaction *)transaction)->outcome = KAFKA_LOG_UNKNOWN;
}

static struct kafka_log_transaction *ensure_open(struct kafka_history *history, const struct kafka_partition_ref *ref,
                                                 const struct kafka_batch *batch, uint32_t frame)
{
    struct kafka_log_transactions *log = history->log_transactions;
    const struct kafka_log_transaction started = {
        .key = {batch->producer_id, kafka_partition_intern(history->model->topics, ref)},
        .epoch = batch->producer_epoch,
        .first_frame = frame,
        .first_offset = batch->base_offset,
        .marker_offset = -1,
    };

    if (log->open == NULL) {
        log->open = wmem_map_new(history->scope, kafka_producer_partition_hash, kafka_producer_partitions_equal);
    }
    struct kafka_log_transaction *transaction = wmem_map_lookup(log->open, &started.key);
    if (transaction == NULL) {
        transaction = wmem_memdup(history->scope, &started, sizeof started);
        wmem_map_insert(log->open, &transaction->key, transaction);
    }
    return transaction;
}

static enum kafka_log_outcome read_marker(const struct kafka_record_set_entry *entry, const uint8_t *data)
{
    bool is_valid;

    if (!kafka_entry_verify_crc(entry, data, &is_valid) || !is_valid) {
        return KAFKA_LOG_UNKNOWN;
    }
    switch (kafka_control_batch_type(data, &entry->batch)) {
    case KAFKA_CONTROL_COMMIT:
        return KAFKA_LOG_COMMITTED;
    case KAFKA_CONTROL_ABORT:
        return KAFKA_LOG_ABORTED;
    default:
        return KAFKA_LOG_UNKNOWN;
    }
}

void kafka_log_transactions_track(struct kafka_history *history, const struct kafka_partition_ref *ref,
                                  const struct kafka_cursor *bytes, uint32_t frame, bool is_indexed_as_aborted)
{
    if (history->log_transactions == NULL) {
        history->log_transactions = wmem_new0(history->scope, struct kafka_log_transactions);
        history->log_transactions->by_frame = wmem_map_new(history->scope, kafka_direct_hash, g_direct_equal);
    }
    struct kafka_log_transactions *log = history->log_transactions;
    if (bytes == NULL) {
        if (log->open != NULL) {
            wmem_map_foreach(log->open, mark_unknown, NULL);
            log->open = NULL;
        }
        return;
    }
    struct kafka_cursor cursor = *bytes;
    struct kafka_record_set_entry entry;
    if (kafka_record_set_next(&cursor, &entry) == KAFKA_ITEM_END || entry.kind != KAFKA_ENTRY_BATCH ||
        !kafka_entry_has_header(&entry) || (entry.batch.attributes & KAFKA_ATTRIBUTE_TRANSACTIONAL) == 0) {
        return;
    }
    struct kafka_log_transaction *transaction = ensure_open(history, ref, &entry.batch, frame);
    wmem_map_insert(log->by_frame, GUINT_TO_POINTER(frame), transaction);
    if (!kafka_entry_is_control(&entry)) {
        if (!is_indexed_as_aborted) {
            transaction->has_unindexed_data = true;
        }
        return;
    }
    transaction->outcome = read_marker(&entry, cursor.data);
    transaction->end_frame = frame;
    transaction->marker_offset = entry.batch.base_offset;
    wmem_map_remove(log->open, &transaction->key);
}

const struct kafka_log_transaction *kafka_log_transactions_find(const struct kafka_history *history, uint32_t frame)
{
    const struct kafka_log_transactions *log = history->log_transactions;

    return log != NULL ? wmem_map_lookup(log->by_frame, GUINT_TO_POINTER(frame)) : NULL;
}
