/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corrupt-batch: a batch has a bad checksum or length or unreadable records, or a log file a bad offset or index. */
#include "analyzer/findings/detector.h"
#include "wire/schema/errors.h"

/* The kinds of defect, which are reported separately. The last two apply only to log files. */
enum defect { BAD_BATCH, BAD_OFFSET, BAD_INDEX };

/* The corrupt batches of a partition: either those of one producer, or those in the log. */
struct corruption {
    const struct kafka_broker_peer *broker; /* NULL in a log file */
    int64_t offset;                         /* of the first batch, or -1 */
    const char *reason;                     /* why the first batch is corrupt */
    struct kafka_clause mistake;            /* of the first batch's encoder */
    int64_t count;
    struct kafka_evidence evidence;
};

struct input {
    struct kafka_accusation accusation; /* without a client, unless it was produced */
    int64_t identity;                   /* the checksum if it was produced, otherwise the offset */
    int64_t offset;                     /* -1 if unknown */
    const char *reason;                 /* from kafka_entries_corruption(); only for BAD_BATCH */
    struct kafka_clause mistake;
    enum defect defect;
};

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *by_source;
    struct kafka_lru *counted; /* set of batches, because clients fetch or send them again */
};

static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;
    const struct kafka_occurrence *batch = &input->accusation.occurrence;
    struct kafka_key key = {.partition = batch->partition, .client = batch->client, .category = input->defect};
    struct corruption *corruption = kafka_lru_get(state->by_source, &key);

    if (corruption->count == 0) {
        corruption->broker = batch->connection != NULL ? &batch->connection->broker : NULL;
        corruption->offset = input->offset;
        corruption->reason = input->reason;
        corruption->mistake = input->mistake;
    }
    key.number = input->identity;
    if (kafka_lru_add(state->counted, &key)) {
        corruption->count++;
    }
    kafka_evidence_add(&corruption->evidence, &batch->at);
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    kafka_backlog_require_proof(state->backlog);
    state->by_source = kafka_lru_new(history, sizeof(struct corruption), KAFKA_LRU_LIMIT);
    state->counted = kafka_lru_new(history, 0, KAFKA_LRU_LIMIT);
    return state;
}

static void on_set(void *context, const struct kafka_decoded *message, const struct kafka_record_set *set)
{
    const struct state *state = context;
    const bool has_defect[] = {[BAD_OFFSET] = set->has_bad_offset, [BAD_INDEX] = set->has_corrupt_index};

    for (enum defect defect = BAD_OFFSET; defect <= BAD_INDEX; defect++) {
        if (has_defect[defect]) {
            struct input input = {{kafka_occurrence_in(message, set->partition), message->pdu, KAFKA_VIOLATION_BATCH},
                                  message->info.at.frame,
                                  -1,
                                  .defect = defect};
            input.accusation.occurrence.client = NULL;
            kafka_backlog_add(state->backlog, &input);
        }
    }
}

static void on_entry_end(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    if (entries->result != KAFKA_READ_CORRUPT) {
        return;
    }
    const struct state *state = context;
    const struct kafka_record_set_entry *entry = &entries->entry;
    bool is_legacy = entry->kind == KAFKA_ENTRY_LEGACY_RECORD;
    struct input input = {{kafka_occurrence_in(message, entries->set->partition), message->pdu, KAFKA_VIOLATION_BATCH},
                          .offset = -1,
                          .reason = kafka_entries_corruption(entries),
                          .mistake = kafka_entries_mistake(entries)};

    if (entries->set->origin == KAFKA_SET_PRODUCE) {
        input.identity = is_legacy ? entry->legacy_record.crc : entry->batch.crc;
    } else {
        input.accusation.occurrence.client = NULL;
        input.identity = is_legacy ? entry->legacy_record.offset : entry->batch.base_offset;
        input.offset = kafka_entry_has_header(entry) ? MAX(input.identity, -1) : -1;
    }
    kafka_backlog_add(state->backlog, &input);
}

static void report_log_defect(struct kafka_finding_report *report, const struct corruption *corruption)
{
    const struct kafka_key *key = kafka_lru_key(corruption);
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_CORRUPT_BATCH, key, &corruption->evidence,
                          "The log file of %s is corrupt", kafka_describe_partition(report, key->partition));

    kafka_finding_observe(report, finding, "It has %s in %s",
                          key->category == BAD_INDEX ? "a bad index"
                                                     : "an offset that is out of order or outside the segment's range",
                          kafka_describe_count(report, corruption->count, "frame"));
    finding->advice = KAFKA_ADVICE_CORRUPT_BATCH_FILE;
    finding->count = corruption->count;
}

/* Returns where the batches came from: their producer, the broker that returned them, or a log file. */
static const char *describe_source(const struct kafka_finding_report *report, const struct corruption *corruption)
{
    const struct kafka_client *producer = kafka_lru_key(corruption)->client;

    if (producer != NULL) {
        return kafka_describe_client(report, producer);
    }
    if (corruption->broker != NULL) {
        return kafka_describe_broker(report, corruption->broker);
    }
    return "the log file";
}

static void report_bad_batches(struct kafka_finding_report *report, const struct corruption *corruption)
{
    const struct kafka_key *key = kafka_lru_key(corruption);
    const char *source = describe_source(report, corruption);
    const char *position = "";
    bool is_single = corruption->count == 1;
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_CORRUPT_BATCH, key, &corruption->evidence,
                          "%" PRId64 " %s of %s %s corrupt", corruption->count, is_single ? "batch" : "batches",
                          kafka_describe_partition(report, key->partition), is_single ? "is" : "are");

    if (corruption->offset >= 0) {
        position = wmem_strdup_printf(report->scope, " at offset %" PRId64, corruption->offset);
    }
    kafka_finding_observe(report, finding, "In the %s from %s%s, %s", is_single ? "batch" : "first batch", source,
                          position, corruption->reason);
    if (!kafka_clause_is_empty(&corruption->mistake)) {
        kafka_finding_explain(report, finding, "%s", kafka_capitalize(report, corruption->mistake.text));
        finding->advice = KAFKA_ADVICE_CORRUPT_BATCH_ENCODER;
    } else if (key->client != NULL) {
        finding->advice = KAFKA_ADVICE_CORRUPT_BATCH_PRODUCED;
    } else if (corruption->broker == NULL) {
        finding->advice = KAFKA_ADVICE_CORRUPT_BATCH_FILE;
    }
    finding->offset = corruption->offset;
    finding->count = corruption->count;
    finding->broker = kafka_finding_broker_id(report, corruption->broker);
    finding->error = KAFKA_ERROR_CORRUPT_MESSAGE;
}

static void report_corruption(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct corruption *each = NULL; (each = kafka_lru_next(state->by_source, each)) != NULL;) {
        if (kafka_lru_key(each)->category == BAD_BATCH) {
            report_bad_batches(report, each);
        } else {
            report_log_defect(report, each);
        }
    }
}

const struct kafka_detector kafka_corrupt_batch_detector = {
    .create = create, .on_set = on_set, .on_entry_end = on_entry_end, .report = report_corruption, .reads_logs = true};
