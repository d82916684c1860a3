/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corrupt-batch: a batch has a bad checksum or length, or records that cannot be read. */
#include "findings/detector.h"
#include "findings/data/place.h"
#include "wire/schema/errors.h"

/* The corrupt batches of a partition: either those of one producer, or those in the log. */
struct corruption {
    const struct kafka_sender *producer;    /* NULL for the log */
    const struct kafka_broker_peer *broker; /* NULL in a log file */
    int64_t offset;                         /* of the first, or -1 */
    int64_t count;
    struct kafka_evidence evidence;
};

struct state {
    struct kafka_lru *by_source;
    struct kafka_lru *counted; /* bool per batch, because clients fetch or send it again */
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    state->by_source = kafka_lru_new(history, sizeof(struct corruption), KAFKA_LRU_LIMIT);
    state->counted = kafka_lru_new(history, sizeof(bool), KAFKA_LRU_LIMIT);
    return state;
}

static void on_entry_end(void *context, const struct kafka_observation *seen, const struct kafka_entries *entries,
                         const struct kafka_topic *topic)
{
    if (entries->result != KAFKA_READ_CORRUPT) {
        return;
    }
    const struct state *state = context;
    const struct kafka_record_set_entry *entry = &entries->entry;
    bool is_produced = entries->set->origin == KAFKA_SET_PRODUCE;
    bool is_legacy = entry->kind == KAFKA_ENTRY_LEGACY_RECORD;
    int64_t offset = is_legacy ? entry->legacy_record.offset : entry->batch.base_offset;
    uint32_t crc = is_legacy ? entry->legacy_record.crc : entry->batch.crc;
    struct kafka_key key =
        kafka_place_key(is_produced ? seen->sender : &(struct kafka_sender){0}, topic, entries->set->ref.partition);
    key = kafka_place_locate(state->by_source, key, seen, entries->set);
    struct corruption *corruption = kafka_lru_get(state->by_source, &key);

    if (corruption->count == 0) {
        corruption->producer = is_produced ? seen->sender : NULL;
        corruption->broker = seen->connection != NULL ? &seen->connection->broker : NULL;
        corruption->offset = is_produced || !kafka_entry_has_header(entry) ? -1 : MAX(offset, -1);
    }
    key.numbers[1] = is_produced ? crc : offset;
    bool *is_counted = kafka_lru_get(state->counted, &key);
    if (!*is_counted) {
        *is_counted = true;
        corruption->count++;
    }
    kafka_evidence_add(&corruption->evidence, &seen->info.at);
}

static void report_corruption(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct corruption *corruption = NULL;
         (corruption = kafka_lru_next(state->by_source, corruption)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(corruption);
        const char *source = corruption->producer != NULL ? kafka_describe_client(report, corruption->producer)
                             : corruption->broker != NULL ? kafka_describe_broker(report, corruption->broker)
                                                          : "the log file";
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_CORRUPT_BATCH, &corruption->evidence,
            "%" PRId64 " batch%s of %s from %s %s corrupt%s", corruption->count, corruption->count == 1 ? "" : "es",
            kafka_place_name(report, key), source, corruption->count == 1 ? "is" : "are",
            corruption->offset >= 0
                ? wmem_strdup_printf(report->scope, ", starting at offset %" PRId64, corruption->offset)
                : "");
        kafka_place_describe(report, finding, key, corruption->offset, corruption->count);
        finding->broker = kafka_finding_broker_id(report, corruption->broker);
        finding->error = KAFKA_ERROR_CORRUPT_MESSAGE;
    }
}

const struct kafka_detector kafka_corrupt_batch_detector = {
    .create = create, .on_entry_end = on_entry_end, .report = report_corruption, .reads_logs = true};
