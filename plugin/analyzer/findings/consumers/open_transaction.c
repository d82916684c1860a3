/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds transactions that keep read_committed consumers waiting at one last stable offset (KIP-98). It merges the
 * consumers' waits (history->blocks) by offset, and takes each partition's longest one of at least MIN_DURATION. The
 * transaction log identifies the blocking transaction. It is exempt if it committed, blocked for less than its timeout,
 * and its producer may have kept writing. The finding is only a note, unless the transaction did not commit and its
 * producer disconnected, fell silent or exceeded the timeout.
 */
#include "analyzer/findings/detector.h"
#include "history/close.h"
#include "history/fetch/blocked.h"
#include "history/produce/transaction_log.h"
#include "model/partitions.h"

/* Shorter waits are normal, because every transaction blocks read_committed consumers until it ends. */
#define MIN_DURATION (15000 * KAFKA_MILLISECOND)

/* A block that ended with fewer offsets waiting must last twice as long, because a failover delays markers. */
#define FEW_OFFSETS 20

/* The default of transaction.timeout.ms. A shorter transaction that commits is routine. */
#define USUAL_TIMEOUT (60000 * KAFKA_MILLISECOND)

/* A producer has stopped if it is silent for this many times the duration of its previous transaction. */
#define SILENCE_FACTOR 4

/* The blocks of all connections at one last stable offset. */
struct stall {
    const struct kafka_block *block; /* the one that was confirmed last */
    struct kafka_evidence evidence;
};

struct partition {
    struct stall current;
    struct stall longest;
    const struct kafka_transaction *owner; /* of `longest`, or NULL */
    uint32_t others;                       /* further partitions that the same finding covers */
};

/* The Produce requests of a transaction. The state maps each transaction to one. */
struct activity {
    struct kafka_frame_time last;
    int64_t longest_pause;                     /* in nanoseconds */
    const struct kafka_connection *connection; /* of the latest one */
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new_window(history, sizeof(struct activity), KAFKA_LRU_LIMIT);
}

static void on_message(void *writes, const struct kafka_decoded *message)
{
    wmem_array_t *all = kafka_exchange_state(message)->transactions.all;

    if (all != NULL && message->info.api_key == KAFKA_API_PRODUCE && message->info.is_request) {
        struct activity *activity = kafka_lru_get(writes, &(struct kafka_key){.object = kafka_transactions_first(all)});
        int64_t pause =
            activity->last.frame != 0 ? kafka_time_between(&activity->last.time, &message->info.at.time) : 0;
        *activity = (struct activity){message->info.at, MAX(activity->longest_pause, pause), message->connection};
    }
}

static int64_t offset_of(const struct stall *stall)
{
    return stall->block != NULL ? stall->block->progress.last_stable_offset : -1;
}

static int64_t min_duration(const struct stall *stall)
{
    bool has_few = stall->block->progress.high_watermark - offset_of(stall) < FEW_OFFSETS;

    return stall->block->end_frame != 0 && has_few ? 2 * MIN_DURATION : MIN_DURATION;
}

/*
 * Merges a block, which is one connection's wait at a last stable offset, with the others at that offset. Keeps the
 * partition's longest such stall, if it lasted long enough to report.
 */
static void add_block(struct partition *partition, const struct kafka_block *block)
{
    struct stall *stall = &partition->current;

    if (stall->block == NULL || offset_of(stall) != block->progress.last_stable_offset) {
        *stall = (struct stall){.block = block};
    }
    if (block->last.frame > stall->block->last.frame) {
        stall->block = block;
    }
    kafka_evidence_add(&stall->evidence, &block->first);
    kafka_evidence_add(&stall->evidence, &block->last);
    if (kafka_evidence_duration(&stall->evidence) >=
        MAX(kafka_evidence_duration(&partition->longest.evidence), min_duration(stall))) {
        partition->longest = *stall;
    }
}

static void match_owner(void *partitions, const struct kafka_partition *at, int64_t offset,
                        const struct kafka_transaction *transaction)
{
    struct partition *partition = kafka_lru_find(partitions, &(struct kafka_key){.partition = at});

    if (partition != NULL && offset_of(&partition->longest) == offset) {
        partition->owner = transaction;
    }
}

/* Returns whether the producer may have kept writing. If its writes were not captured, any log growth counts. */
static bool may_be_active(const struct kafka_lru *writes, const struct partition *partition)
{
    const struct kafka_block *block = partition->longest.block;
    const struct activity *activity = kafka_lru_find(writes, &(struct kafka_key){.object = partition->owner});

    if (activity != NULL) {
        return MAX(activity->longest_pause, kafka_time_between(&activity->last.time, &block->last.time)) < MIN_DURATION;
    }
    return block->progress.high_watermark >
           kafka_partition_watermark(block->partition, partition->longest.evidence.first.frame).offset;
}

/* Returns whether the blocking transaction was merely long: it was in use, and committed within its timeout. */
static bool is_routine(const struct kafka_lru *writes, const struct partition *partition)
{
    const struct kafka_transaction *owner = partition->owner;

    if (owner == NULL || !kafka_transaction_commits(owner) || !may_be_active(writes, partition)) {
        return false;
    }
    int64_t timeout = owner->history->timeout_ms > 0 ? owner->history->timeout_ms * KAFKA_MILLISECOND : USUAL_TIMEOUT;
    return kafka_evidence_duration(&partition->longest.evidence) < timeout;
}

/* Returns the nanoseconds that the producer's previous transaction took, or INT64_MAX if that is unknown. */
static int64_t find_previous_duration(const struct kafka_transaction *transaction)
{
    const struct kafka_transaction *previous = transaction->history->ended;

    if (previous == NULL || previous->first_frame >= transaction->first_frame) {
        return INT64_MAX;
    }
    if (previous->is_partial || nstime_is_unset(&previous->duration)) {
        return INT64_MAX;
    }
    return kafka_time_between(&(nstime_t){0}, &previous->duration);
}

/* Returns whether the producer stopped, or the transaction exceeded its timeout, and describes that. */
static bool describe_fault(const struct kafka_finding_report *report, struct kafka_finding *finding,
                           const struct kafka_lru *writes, const struct partition *partition)
{
    const struct kafka_transaction *owner = partition->owner;

    if (owner == NULL || kafka_transaction_commits(owner)) {
        return false;
    }
    const struct activity *activity = kafka_lru_find(writes, &(struct kafka_key){.object = owner});
    int64_t timeout = owner->history->timeout_ms * KAFKA_MILLISECOND;
    int64_t silence =
        activity != NULL ? kafka_time_between(&activity->last.time, &partition->longest.block->last.time) : 0;
    if (activity != NULL && silence >= MIN_DURATION) {
        const struct kafka_close_info closed = kafka_tcp_close_info(activity->connection);
        if (closed.by_client) {
            kafka_finding_explain(report, finding, "The producer disconnected without ending the transaction");
            kafka_evidence_add_frame(&finding->evidence, closed.frame);
            return true;
        }
        /* Compare with the previous transaction: a producer with long transactions and little input is also silent. */
        if (find_previous_duration(owner) < silence / SILENCE_FACTOR) {
            kafka_finding_observe(report, finding,
                                  "Its producer wrote nothing for %s, and its previous transaction took %s",
                                  kafka_describe_duration(report, silence),
                                  kafka_describe_duration(report, find_previous_duration(owner)));
            return true;
        }
    }
    if (timeout > 0 && kafka_evidence_duration(&partition->longest.evidence) > timeout) {
        kafka_finding_explain(report, finding, "The producer did not end the transaction within its timeout of %s",
                              kafka_describe_duration(report, timeout));
        return true;
    }
    return false;
}

/* Returns the end of the sentence "The transaction ...". */
static const char *describe_outcome(const struct partition *partition)
{
    if (partition->owner != NULL && kafka_transaction_commits(partition->owner)) {
        return "was then committed";
    }
    return partition->longest.block->end_frame != 0 ? "then ended" : "was not seen to end";
}

/*
 * Reports the longest time for which an open transaction blocked a partition's read_committed consumers. It is only a
 * note, unless the producer stopped or exceeded its timeout. `writes` has each transaction's Produce activity.
 */
static void add_finding(struct kafka_finding_report *report, const struct kafka_lru *writes,
                        const struct partition *partition)
{
    const struct stall *stall = &partition->longest;
    const struct kafka_block *block = stall->block;
    const struct kafka_identity *sender = block->exchange->identity;
    const struct kafka_client *client = (sender != NULL ? sender : report->history->unknown_sender)->client;
    const struct kafka_key subject = {
        .partition = kafka_lru_key(partition)->partition, .client = client, .group = kafka_client_group(client)};
    int64_t waiting = block->progress.high_watermark - offset_of(stall);
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_OPEN_TRANSACTION, &subject, &stall->evidence,
                          "An open transaction blocked %s for %s", kafka_describe_partition(report, subject.partition),
                          kafka_describe_duration(report, kafka_evidence_duration(&stall->evidence)));

    kafka_finding_observe(
        report, finding, "The read_committed consumer %s waited at offset %" PRId64 ", with %s after it",
        kafka_describe_client(report, client), offset_of(stall), kafka_describe_count(report, waiting, "offset"));
    if (partition->others > 0) {
        kafka_finding_observe(report, finding, "Consumers also waited on %s",
                              kafka_describe_count(report, partition->others, "other partition"));
    }
    if (partition->owner != NULL) {
        kafka_finding_observe(report, finding, "The transaction of %s %s", partition->owner->history->id,
                              describe_outcome(partition));
    } else {
        kafka_finding_observe(report, finding, "The transaction %s", describe_outcome(partition));
    }
    if (describe_fault(report, finding, writes, partition)) {
        finding->advice = KAFKA_ADVICE_OPEN_TRANSACTION_ABANDONED;
    } else {
        finding->severity = KAFKA_FINDING_NOTE;
    }
    finding->offset = offset_of(stall);
    finding->count = waiting;
    if (partition->owner != NULL) {
        kafka_evidence_add_frame(&finding->evidence, partition->owner->first_frame);
    }
    kafka_evidence_add_frame(&finding->evidence, block->end_frame);
}

/* Adds one finding per transactional ID or, where that is unknown, per topic. */
static void report_findings(const void *writes, struct kafka_finding_report *report)
{
    struct kafka_lru *partitions = kafka_lru_new_totals(report->scope, sizeof(struct partition));
    struct kafka_lru *causes = kafka_lru_new_totals(report->scope, sizeof(struct partition *));

    for (uint32_t i = 0; i < kafka_list_count(report->history->blocks); i++) {
        const struct kafka_block *block = *(struct kafka_block **)wmem_array_index(report->history->blocks, i);
        add_block(kafka_lru_get(partitions, &(struct kafka_key){.partition = block->partition}), block);
    }
    kafka_transaction_log_for_each(report->history->transaction_log, match_owner, partitions);
    for (struct partition *each = NULL; (each = kafka_lru_next(partitions, each)) != NULL;) {
        if (each->longest.block == NULL || is_routine(writes, each)) {
            continue;
        }
        const struct kafka_key cause = each->owner != NULL
                                           ? (struct kafka_key){.object = each->owner->history}
                                           : (struct kafka_key){.topic = kafka_lru_key(each)->partition->topic};
        struct partition **first = (struct partition **)kafka_lru_get(causes, &cause);
        if (*first == NULL) {
            *first = each;
        } else {
            (*first)->others++;
            kafka_evidence_add_frame(&(*first)->longest.evidence, each->longest.evidence.first.frame);
        }
    }
    for (const void *first = NULL; (first = kafka_lru_next(causes, first)) != NULL;) {
        add_finding(report, writes, *(struct partition *const *)first);
    }
}

const struct kafka_detector kafka_open_transaction_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
