/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corrupt-batch: a batch has a bad checksum or length, or records that cannot be read. */
#include "history/findings/data/detectors.h"
#include "history/findings/data/place.h"
#include "wire/schema/errors.h"

/* The corrupt batches of a partition: either those of one producer, or those in the log. */
struct damage {
    const struct kafka_sender *producer;    /* NULL for the log */
    const struct kafka_broker_peer *broker; /* NULL in a log file */
    int64_t offset;                         /* of the first, or -1 */
    int64_t count;
    struct kafka_evidence evidence;
};

struct state {
    struct kafka_keyed *damages;
    struct kafka_keyed *counted; /* bool per batch, because clients fetch or send it again */
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    state->damages = kafka_keyed_new(history, sizeof(struct damage), KAFKA_KEYED_LIMIT);
    state->counted = kafka_keyed_new(history, sizeof(bool), KAFKA_KEYED_LIMIT);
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
    key = kafka_place_locate(state->damages, key, seen, entries->set);
    struct damage *damage = kafka_keyed_get(state->damages, &key);

    if (damage->count == 0) {
        damage->producer = is_produced ? seen->sender : NULL;
        damage->broker = seen->connection != NULL ? &seen->connection->broker : NULL;
        damage->offset = is_produced || !kafka_entry_has_header(entry) ? -1 : MAX(offset, -1);
    }
    key.numbers[1] = is_produced ? crc : offset;
    bool *is_counted = kafka_keyed_get(state->counted, &key);
    damage->count += !*is_counted;
    *is_counted = true;
    kafka_evidence_add(&damage->evidence, &seen->info.at);
}

static void report_damage(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct damage *damage = NULL; (damage = kafka_keyed_next(state->damages, damage)) != NULL;) {
        const struct kafka_key *key = kafka_keyed_key(damage);
        const char *source = damage->producer != NULL ? kafka_report_client(report, damage->producer)
                             : damage->broker != NULL ? kafka_report_broker(report, damage->broker)
                                                      : "the log file";
        struct kafka_finding *finding = kafka_report_add(
            report, KAFKA_FINDING_CORRUPT_BATCH, &damage->evidence, "%" PRId64 " batch%s of %s from %s %s corrupt%s",
            damage->count, damage->count == 1 ? "" : "es", kafka_place_name(report, key), source,
            damage->count == 1 ? "is" : "are",
            damage->offset >= 0 ? wmem_strdup_printf(report->scope, ", starting at offset %" PRId64, damage->offset)
                                : "");
        kafka_place_describe(report, finding, key, damage->offset, damage->count);
        finding->broker = kafka_report_broker_id(report, damage->broker);
        finding->error = KAFKA_ERROR_CORRUPT_MESSAGE;
    }
}

const struct kafka_detector kafka_corrupt_batch_detector = {
    .create = create, .on_entry_end = on_entry_end, .report = report_damage, .reads_logs = true};
