/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * aborted-records-delivered: a consumer received the records of a transaction, and then its abort marker (KIP-98). The
 * records of each open transaction are counted by client, partition and producer ID, except those that the client is
 * instructed to discard. An abort marker adds them to the total for the client and topic. The finding is an error with
 * read_committed, and otherwise a note.
 */
#include "analyzer/findings/detector.h"
#include "wire/record/control.h"

/* The records that a client has received in a producer's current transaction, or in all aborted ones. */
struct records {
    struct kafka_evidence evidence;
    int64_t count;
    int64_t end; /* the offset after the last one counted, so that refetched records count once */
    bool reads_committed;
};

struct state {
    struct kafka_lru *open;    /* by client, partition and producer ID */
    struct kafka_lru *aborted; /* by client and topic */
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    state->open = kafka_lru_new_window(history, sizeof(struct records), KAFKA_LRU_LIMIT);
    state->aborted = kafka_lru_new(history, sizeof(struct records), KAFKA_LRU_LIMIT);
    return state;
}

static void add_batch(struct records *open, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    const struct kafka_batch *batch = &entries->entry.batch;
    int64_t first = MAX(MAX(batch->base_offset, entries->set->fetch_offset), open->end);
    int64_t last = kafka_batch_last_offset(batch);

    if (first < 0 || first > last || last == INT64_MAX || batch->record_count <= 0 ||
        kafka_record_status(entries->set, last).status != KAFKA_STATUS_DELIVERED) {
        return;
    }
    open->count += MIN(last - first + 1, batch->record_count);
    open->end = last + 1;
    if (open->evidence.count == 0) {
        kafka_evidence_add(&open->evidence, &message->info.at);
    }
}

static void on_entry_end(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    const struct state *state = context;
    const struct kafka_record_set *set = entries->set;
    const struct kafka_batch *batch = &entries->entry.batch;

    if (entries->entry.kind != KAFKA_ENTRY_BATCH || (batch->attributes & KAFKA_ATTRIBUTE_TRANSACTIONAL) == 0 ||
        set->origin != KAFKA_SET_FETCH || set->is_replication || entries->result != KAFKA_READ_OK) {
        return;
    }
    const struct kafka_client *client = message->sender->client;
    struct records *open = kafka_lru_get(
        state->open, &(struct kafka_key){.client = client, .partition = set->partition, .number = batch->producer_id});
    /* Restart the count after lost data or a batch listed as aborted, because a marker may have been missed. */
    if (message->connection->lost_frame > open->evidence.first.frame ||
        kafka_record_status(set, batch->base_offset).status == KAFKA_STATUS_ABORTED) {
        *open = (struct records){.end = open->end};
    }
    if (!kafka_entry_is_control(&entries->entry)) {
        add_batch(open, message, entries);
        return;
    }
    if (batch->base_offset < open->end) {
        return;
    }
    if (open->count > 0 && kafka_control_batch_type(entries->cursor.data, batch) == KAFKA_CONTROL_ABORT) {
        struct records *aborted =
            kafka_lru_get(state->aborted, &(struct kafka_key){.client = client, .topic = set->partition->topic});
        aborted->count += open->count;
        aborted->reads_committed |= kafka_exchange_state(message)->fetch.reads_committed;
        kafka_evidence_merge(&aborted->evidence, &open->evidence);
        kafka_evidence_add(&aborted->evidence, &message->info.at);
    }
    *open = (struct records){.end = open->end};
}

/*
 * Reports each client and topic with records received from aborted transactions. That is an error with read_committed,
 * and only a note with read_uncommitted, where it is expected.
 */
static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct records *each = NULL; (each = kafka_lru_next(state->aborted, each)) != NULL;) {
        struct kafka_key subject = *kafka_lru_key(each);
        subject.group = kafka_client_group(subject.client);
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_ABORTED_RECORDS_DELIVERED, &subject, &each->evidence, "%s received %s of %s",
            kafka_name_client(subject.client), kafka_describe_count(report, each->count, "aborted record"),
            kafka_describe_topic(report, subject.topic));
        kafka_finding_observe(report, finding, "%s fetched them with %s, and then their abort marker",
                              kafka_describe_client(report, subject.client),
                              each->reads_committed ? "read_committed" : "read_uncommitted");
        if (!each->reads_committed) {
            finding->advice = KAFKA_ADVICE_ABORTED_RECORDS_DELIVERED_UNCOMMITTED;
        }
        finding->count = each->count;
        finding->severity = each->reads_committed ? KAFKA_FINDING_ERROR : KAFKA_FINDING_NOTE;
    }
}

const struct kafka_detector kafka_aborted_records_detector = {
    .create = create, .on_entry_end = on_entry_end, .report = report_findings};
