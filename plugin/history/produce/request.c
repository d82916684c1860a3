/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/produce/request.h"

#include "history/produce/producers.h"
#include "history/produce/transactions.h"
#include "wire/record/record_set.h"
#include "history/produce/outcome.h"
#include "history/fetch/topic_inference.h"
#include "containers/list.h"
#include "model/partitions.h"

/* What the record sets of a request show. */
struct request {
    const struct kafka_decoded *message;
    struct kafka_name transactional_id; /* cleared once the transaction is tracked */
    wmem_array_t *anomalies;
    wmem_array_t *writes; /* struct pending_write */
    struct kafka_transaction_refs transactions;
    struct kafka_sent_sets sent;
    unsigned sent_count;
};

/* A record set that awaits its offsets. */
struct pending_write {
    struct kafka_partition *partition;
    struct kafka_written written; /* from offset 0 */
};

/* Tracks the transaction once per request, with the producer ID and epoch of the first batch. */
static void track_transaction(struct request *request, int64_t producer_id, int16_t epoch)
{
    struct kafka_name *id = &request->transactional_id;

    if (id->length > 0) {
        kafka_transactions_track_produce(request->message->history->transactions, &request->message->info,
                                         (const char *)id->bytes, id->length, producer_id, epoch,
                                         &request->transactions);
        id->length = 0;
    }
}

static void track_batch(struct request *request, const struct kafka_partition *partition,
                        const struct kafka_batch *batch)
{
    const struct kafka_decoded *message = request->message;

    if (!kafka_batch_has_header(batch) || batch->producer_id < 0 || batch->base_sequence < 0 ||
        batch->last_offset_delta < 0) {
        return;
    }
    track_transaction(request, batch->producer_id, batch->producer_epoch);
    if (message->connection->is_from_relay) {
        return;
    }
    struct kafka_exchange *original = kafka_producers_track_batch(message, partition, batch, &request->anomalies);
    if (original != NULL) {
        kafka_outcome_track_retry(message->history, original, message->exchange, partition);
    }
}

/* Adds to a sum that becomes -1 once a count is unknown. */
static int64_t add_count(int64_t sum, int64_t count)
{
    return sum >= 0 && count > 0 ? sum + count : -1;
}

static void track_set(struct request *request, const struct kafka_item *item)
{
    const struct kafka_decoded *message = request->message;
    struct kafka_cursor cursor = kafka_item_records(message, item);
    struct kafka_record_set_entry entry;
    struct pending_write write = {.partition = item->partition};
    int64_t offsets = 0;

    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        bool is_batch = entry.kind == KAFKA_ENTRY_BATCH && kafka_entry_has_header(&entry);
        int64_t count = kafka_entry_offset_count(&entry);
        kafka_topic_inference_track_entry(message, item->partition, &entry);
        offsets = add_count(offsets, count);
        write.written = (struct kafka_written){
            .end = add_count(write.written.end, is_batch ? entry.batch.record_count : count),
            .crc = is_batch ? entry.batch.crc : 0,
            .is_legacy = !is_batch,
            .producer_id = is_batch ? MAX(entry.batch.producer_id, -1) : -1,
        };
        if (is_batch) {
            track_batch(request, item->partition, &entry.batch);
        }
    }
    if (offsets > 1 && request->sent_count < KAFKA_MAX_SENT_SETS) {
        request->sent.sets[request->sent_count++] = (struct kafka_sent_set){item->partition, offsets};
    }
    if (write.written.end > 0 && message->exchange->expects_response &&
        kafka_events_are_wanted(message->history->model)) {
        kafka_list_add(&request->writes, message->history->scope, &write, sizeof write);
    }
}

void kafka_track_produce_request(const struct kafka_decoded *message)
{
    struct request request = {message, .transactional_id = message->sender->names[KAFKA_IDENTITY_TRANSACTIONAL_ID]};

    KAFKA_FOR_EACH_ITEM (item, message) {
        if (item->has_records && item->partition->topic != NULL) {
            track_set(&request, item);
        }
    }
    track_transaction(&request, -1, -1);
    message->exchange->pending = request.writes;
    if (request.anomalies != NULL || request.transactions.all != NULL || request.transactions.fenced_frame != 0) {
        struct kafka_exchange_state *state = kafka_exchange_state_ensure(message->history, message->exchange);
        state->anomalies = request.anomalies;
        state->transactions = request.transactions;
    }
    if (request.sent_count > 0) {
        message->exchange->sent = wmem_memdup(message->history->scope, &request.sent, sizeof request.sent);
    }
}

static void publish_write(const struct kafka_decoded *response, struct pending_write write)
{
    struct kafka_model *model = response->history->model;
    const struct kafka_produce_outcome outcome =
        kafka_outcome_find(response->history, response->exchange, write.partition);

    if (outcome.status != KAFKA_STATUS_ACKNOWLEDGED || outcome.base_offset < 0 ||
        outcome.base_offset >= INT64_MAX - write.written.end) {
        return;
    }
    write.written.first = outcome.base_offset;
    write.written.end += outcome.base_offset;
    kafka_partition_set_written(model, write.partition, write.written.end, response->info.at.frame);
    kafka_decoded_publish(response, (struct kafka_event){KAFKA_EVENT_WRITE_ACKNOWLEDGED, .partition = write.partition,
                                                         .write = write.written});
}

void kafka_publish_writes(const struct kafka_decoded *response)
{
    wmem_array_t *writes = g_steal_pointer(&response->exchange->pending);

    for (uint32_t i = 0; i < kafka_list_count(writes); i++) {
        publish_write(response, *(struct pending_write *)wmem_array_index(writes, i));
    }
    if (writes != NULL) {
        wmem_destroy_array(writes);
    }
}

int64_t kafka_sent_offsets(const struct kafka_sent_sets *sent, const struct kafka_partition *partition)
{
    for (const struct kafka_sent_set *set = sent != NULL ? sent->sets : NULL; set != NULL && set->partition != NULL;
         set++) {
        if (set->partition == partition) {
            return set->offset_count;
        }
    }
    return 0;
}
