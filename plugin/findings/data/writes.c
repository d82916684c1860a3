/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/data/writes.h"

void kafka_writes_init(struct kafka_writes *writes, struct kafka_history *history)
{
    *writes = (struct kafka_writes){.pending = kafka_lru_new(history, sizeof(struct kafka_write), KAFKA_LRU_LIMIT)};
}

void kafka_writes_add(struct kafka_writes *writes, const struct kafka_observation *seen,
                      const struct kafka_record_set *set, const struct kafka_topic *topic)
{
    if (set->origin != KAFKA_SET_PRODUCE || !seen->exchange->expects_response) {
        return;
    }
    struct kafka_write write = {topic, kafka_topic_intern(seen->history->model->topics, &set->ref.topic),
                                .partition = set->ref.partition};
    struct kafka_cursor cursor = set->records;
    struct kafka_record_set_entry entry;

    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        bool is_batch = entry.kind == KAFKA_ENTRY_BATCH && kafka_entry_has_header(&entry);
        int64_t count = is_batch ? entry.batch.record_count : kafka_entry_offset_count(&entry);
        if (count <= 0) {
            return;
        }
        write.end += count;
        write.crc = is_batch ? entry.batch.crc : 0;
    }
    if (writes->exchange != seen->exchange) {
        writes->exchange = seen->exchange;
        writes->count = 0;
    }
    if (write.end > 0 && write.wire_topic != NULL) {
        const struct kafka_key key = {{seen->exchange}, {writes->count++}};
        *(struct kafka_write *)kafka_lru_get(writes->pending, &key) = write;
    }
}

void kafka_writes_complete(struct kafka_writes *writes, const struct kafka_observation *seen, kafka_write_cb *callback,
                           void *context)
{
    struct kafka_write *write;

    if (seen->info.api_key != KAFKA_API_PRODUCE || seen->info.is_request) {
        return;
    }
    for (struct kafka_key key = {{seen->exchange}, {0}}; (write = kafka_lru_find(writes->pending, &key)) != NULL;
         key.numbers[0]++) {
        const struct kafka_partition_ref ref = {write->wire_topic->ref, write->partition};
        const struct kafka_produce_outcome outcome = kafka_outcome_find(
            seen->history, seen->exchange, kafka_partition_intern(seen->history->model->topics, &ref));
        if (outcome.status == KAFKA_STATUS_ACKNOWLEDGED && outcome.base_offset >= 0 &&
            outcome.base_offset < INT64_MAX - write->end) {
            write->first = outcome.base_offset;
            write->end += outcome.base_offset;
            callback(context, seen, write);
        }
        kafka_lru_remove(writes->pending, &key);
    }
}
