/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * retry-duplicates: a record that was sent again (retries.h) is in the log more than once. A duplicate is proven if
 * Produce or Fetch responses show the record at several offsets. If the record was never fetched, an attempt that got
 * no offset but may have been stored is a suspected duplicate. Those count only up to the size of the gaps between the
 * partition's acknowledged offsets. Each client and partition gets at most one finding.
 */
#include <string.h>

#include "analyzer/findings/detector.h"
#include "analyzer/findings/data/retries.h"
#include "history/close.h"
#include "net/track/drops.h"
#include "wire/schema/errors.h"

/* The acknowledged offsets of a partition. */
struct log {
    int64_t end;
    int64_t unexplained; /* offsets between acknowledged batches */
    uint32_t frame;      /* of the latest acknowledgment */
};

/* The duplicates of a client in one partition. */
struct total {
    int64_t proven;
    int64_t suspected;
    int64_t offset; /* of the first duplicate */
    bool has_new_timestamp;
    bool is_incomplete;
    struct kafka_evidence evidence;
};

struct state {
    struct kafka_retries retries;
    struct kafka_lru *logs;
    const struct kafka_tcp_connections *tcp;
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    kafka_retries_init(&state->retries, history);
    state->logs = kafka_lru_new(history, sizeof(struct log), KAFKA_LRU_LIMIT);
    state->tcp = history->tcp;
    return state;
}

/*
 * Counts the offsets in gaps between a partition's acknowledged writes. A write that was stored without an
 * acknowledgment leaves such a gap. Idempotent producers (with a producer ID) are skipped.
 */
static void on_event(void *context, const struct kafka_event *event)
{
    const struct state *state = context;
    const struct kafka_written *write = &event->write;

    if (event->kind != KAFKA_EVENT_WRITE_ACKNOWLEDGED || write->is_legacy || write->producer_id >= 0) {
        return;
    }
    struct log *log = kafka_lru_get(state->logs, &(struct kafka_key){.partition = event->partition});
    /* Count a gap only if no messages were missed, because it could otherwise be an uncaptured write. */
    bool is_complete =
        MAX(kafka_drops_frame(&event->sender->client->unreadable), kafka_tcp_resumed_frame(state->tcp)) <= log->frame;
    if (log->end > 0 && (is_complete || write->first < log->end)) {
        /* Add the gap before this write, or subtract a late write that fills an earlier gap. */
        int64_t change = write->first >= log->end ? write->first - log->end : write->first - write->end;
        log->unexplained = MAX(log->unexplained + change, 0);
    }
    log->end = MAX(log->end, write->end);
    log->frame = event->at.frame;
}

static bool on_entry(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    struct state *state = context;
    const struct kafka_record_set *set = entries->set;

    if (entries->entry.kind != KAFKA_ENTRY_BATCH || entries->entry.batch.producer_id >= 0) {
        return false;
    }
    if (set->origin != KAFKA_SET_PRODUCE) {
        return state->retries.count > 0;
    }
    /* Read only the first batch, because brokers accept one per partition and request. */
    return entries->entry.offset == set->records.offset && message->exchange->expects_response;
}

static void on_record(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries,
                      const struct kafka_data_record *record)
{
    struct state *state = context;

    kafka_retries_track(&state->retries, message, entries->set, record);
}

/* The distinct offsets of one record, in ascending order. */
struct copies {
    int64_t offsets[2 * KAFKA_MAX_ATTEMPTS];
    int count;
    int possible; /* attempts that may have been stored */
};

static void add_copy(struct copies *copies, int64_t offset)
{
    int i = 0;

    while (i < copies->count && copies->offsets[i] < offset) {
        i++;
    }
    if (i == copies->count || copies->offsets[i] != offset) {
        memmove(copies->offsets + i + 1, copies->offsets + i, (size_t)(copies->count++ - i) * sizeof offset);
        copies->offsets[i] = offset;
    }
}

/* Returns whether the broker's side ended the connection without accepting the request. */
static bool was_refused(const struct kafka_attempt *attempt)
{
    const struct kafka_close_info close = kafka_tcp_close_info(attempt->connection);

    return close.frame != 0 && !close.by_client && attempt->exchange->response_frame == 0 &&
           !kafka_tcp_is_delivered(attempt->connection->tcp->client, attempt->exchange->request_frame);
}

static struct copies find_copies(const struct kafka_history *history, const struct kafka_retry *retry)
{
    struct copies copies = {0};

    for (unsigned i = 0; i < retry->fetched_count; i++) {
        add_copy(&copies, retry->fetched[i]);
    }
    for (unsigned i = 0; i < retry->attempt_count; i++) {
        const struct kafka_attempt *attempt = &retry->attempts[i];
        const struct kafka_produce_outcome outcome = kafka_outcome_find(history, attempt->exchange, attempt->partition);
        if (outcome.base_offset >= 0) {
            add_copy(&copies, kafka_add64(outcome.base_offset, attempt->index));
        }
        /* Count the attempts that may have been stored. The leader returns these two errors after appending. */
        if ((outcome.error == 0 && !was_refused(attempt)) || outcome.error == KAFKA_ERROR_REQUEST_TIMED_OUT ||
            outcome.error == KAFKA_ERROR_NOT_ENOUGH_REPLICAS_AFTER_APPEND) {
            copies.possible++;
        }
    }
    return copies;
}

static void add_retry(struct total *total, const struct kafka_history *history, const struct kafka_retry *retry)
{
    const struct copies copies = find_copies(history, retry);
    int proven = MIN(copies.count, (int)retry->attempt_count) - 1;
    /* Suspect no more copies if one was fetched, because the consumer would have fetched those too. */
    int suspected = retry->fetched_count == 0 ? MAX(copies.possible - copies.count, 0) : 0;

    if (copies.count == 0 || proven + suspected == 0) {
        return;
    }
    int64_t offset = copies.offsets[proven > 0 ? 1 : 0];
    total->offset = total->proven + total->suspected == 0 ? offset : MIN(total->offset, offset);
    total->proven += proven;
    total->suspected += suspected;
    total->has_new_timestamp |= retry->has_new_timestamp;
    total->is_incomplete |= retry->is_incomplete;
    for (unsigned i = 0; i < retry->attempt_count; i++) {
        const struct kafka_exchange *exchange = retry->attempts[i].exchange;
        kafka_evidence_add(&total->evidence,
                           &(struct kafka_frame_time){exchange->request_frame, exchange->request_time});
    }
    kafka_evidence_add_frame(&total->evidence, retry->fetched_frame);
}

/*
 * Reports the duplicates that a client's retries wrote to a partition. Suspected ones count only as far as gaps in the
 * acknowledged offsets (`unexplained`) leave room for them.
 */
static void report_total(const struct state *state, struct kafka_finding_report *report, const struct total *total)
{
    const struct kafka_key *key = kafka_lru_key(total);
    const struct log *log = kafka_lru_find(state->logs, &(struct kafka_key){.partition = key->partition});
    int64_t inferred = log != NULL ? MIN(total->suspected, log->unexplained) : 0;
    int64_t count = total->proven + inferred;

    if (count == 0) {
        return;
    }
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_RETRY_DUPLICATES, key, &total->evidence, "%s wrote %s%s to %s",
        kafka_name_client(key->client), total->is_incomplete ? "at least " : "",
        kafka_describe_count(report, count, "duplicate record"), kafka_describe_partition(report, key->partition));
    kafka_finding_observe(report, finding,
                          "%s sent them again after a failed, late or missing response. They start at offset %" PRId64,
                          kafka_describe_client(report, key->client), total->offset);
    if (inferred > 0) {
        kafka_finding_observe(
            report, finding, "The count includes %" PRId64 " inferred from gaps in the acknowledged offsets", inferred);
    }
    finding->offset = total->offset;
    finding->count = count;
    if (inferred > 0 || total->has_new_timestamp) {
        finding->advice = KAFKA_ADVICE_RETRY_DUPLICATES_INFERRED;
    }
}

static void report_duplicates(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    struct kafka_lru *totals = kafka_lru_new_totals(report->scope, sizeof(struct total));

    for (const struct kafka_retry *retry = NULL; (retry = kafka_lru_next(state->retries.retried, retry)) != NULL;) {
        const struct kafka_key key = {.partition = retry->attempts[0].partition, .client = retry->client};
        add_retry(kafka_lru_get(totals, &key), report->history, retry);
    }
    for (const struct total *total = NULL; (total = kafka_lru_next(totals, total)) != NULL;) {
        report_total(state, report, total);
    }
}

const struct kafka_detector kafka_retry_duplicates_detector = {
    .create = create, .on_event = on_event, .on_entry = on_entry, .on_record = on_record, .report = report_duplicates};
