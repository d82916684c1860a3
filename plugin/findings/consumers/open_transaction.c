/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds transactions that keep read_committed consumers waiting at one last stable offset (KIP-98). */
#include <inttypes.h>

#include "containers/hash.h"
#include "history/fetch/blocked.h"
#include "findings/detector.h"
#include "containers/list.h"
#include "history/produce/transaction_log.h"

#define MIN_DURATION (15000 * KAFKA_MILLISECOND)

/* A failover delays a transaction's markers. A block that ended with few offsets waiting must last twice as long. */
#define FEW_OFFSETS 20

struct detector {
    struct kafka_history *history;
    struct kafka_lru *clients; /* address, client ID → struct client */
};

/* A Fetch request names no group, so it is taken from the client's other requests. */
struct client {
    const char *group;
    bool has_several_groups;
};

/* The blocks of all connections at one last stable offset. */
struct stall {
    const struct kafka_block *block; /* the one that was confirmed last */
    struct kafka_evidence evidence;
};

struct partition {
    struct kafka_topic_partition key;
    struct stall current;
    struct stall longest;
    const struct kafka_transaction *owner; /* of `longest`, or NULL */
    uint32_t others;                       /* further partitions that the same finding covers */
};

struct partitions {
    const struct kafka_finding_report *report;
    wmem_map_t *by_key;
    wmem_array_t *list; /* struct partition *, in order of their first block */
};

static void *create(struct kafka_history *history)
{
    struct detector *detector = wmem_new(history->scope, struct detector);

    *detector = (struct detector){history, kafka_lru_new_window(history, sizeof(struct client), KAFKA_LRU_LIMIT)};
    return detector;
}

static void on_message(void *state, const struct kafka_observation *seen)
{
    const struct detector *detector = state;
    const struct kafka_sender *sender = seen->sender;

    if (seen->info.is_request && sender->group != NULL) {
        struct client *client =
            kafka_lru_get(detector->clients, &(struct kafka_key){.refs = {sender->address, sender->client_id}});
        client->has_several_groups |= client->group != NULL && client->group != sender->group;
        client->group = sender->group;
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

static void add_block(struct partitions *all, const struct kafka_block *block)
{
    const struct kafka_topic_partition key = kafka_named_partition(block->partition);
    struct partition *partition = wmem_map_lookup(all->by_key, &key);

    if (partition == NULL) {
        partition = wmem_new0(all->report->scope, struct partition);
        partition->key = key;
        wmem_map_insert(all->by_key, &partition->key, partition);
        kafka_list_add(&all->list, all->report->scope, &partition, sizeof(struct partition *));
    }
    struct stall *stall = &partition->current;
    if (stall->block == NULL || offset_of(stall) != block->progress.last_stable_offset) {
        *stall = (struct stall){.block = block};
    }
    stall->block = block->last.frame > stall->block->last.frame ? block : stall->block;
    kafka_evidence_add(&stall->evidence, &block->first);
    kafka_evidence_add(&stall->evidence, &block->last);
    if (kafka_evidence_duration(&stall->evidence) >=
        MAX(kafka_evidence_duration(&partition->longest.evidence), min_duration(stall))) {
        partition->longest = *stall;
    }
}

static void match_owner(void *context, const struct kafka_partition *at, int64_t offset,
                        const struct kafka_transaction *transaction)
{
    const struct partitions *all = context;
    const struct kafka_topic_partition key = kafka_named_partition(at);
    struct partition *partition = wmem_map_lookup(all->by_key, &key);

    if (partition != NULL && offset_of(&partition->longest) == offset) {
        partition->owner = transaction;
    }
}

static void add_finding(const struct detector *detector, struct kafka_finding_report *report,
                        const struct partition *partition)
{
    const struct stall *stall = &partition->longest;
    const struct kafka_block *block = stall->block;
    const struct kafka_sender *sender = kafka_sender_get(detector->history, block->connection, block->exchange);
    const struct client *client =
        kafka_lru_find(detector->clients, &(struct kafka_key){.refs = {sender->address, sender->client_id}});
    const char *topic = kafka_describe_topic(report, partition->key.topic);
    int64_t waiting = block->progress.high_watermark - offset_of(stall);
    const char *others = wmem_strdup_printf(report->scope, "; consumers also waited on %u other partition%s",
                                            partition->others, kafka_plural(partition->others));
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_OPEN_TRANSACTION, &stall->evidence,
        "An open transaction of %s at offset %" PRId64
        " of %s blocked the read_committed consumer %s for %s %s, with %" PRId64 " offset%s waiting%s",
        partition->owner != NULL ? partition->owner->history->id : "an unknown producer", offset_of(stall),
        kafka_describe_partition(report, partition->key.topic, partition->key.partition),
        kafka_describe_client(report, sender),
        kafka_describe_duration(report, kafka_evidence_duration(&stall->evidence)),
        block->end_frame != 0 ? "until the block ended" : "and was not seen to end", waiting, kafka_plural(waiting),
        partition->others > 0 ? others : "");

    finding->topic = topic;
    finding->partition = partition->key.partition;
    finding->group = client != NULL && !client->has_several_groups ? client->group : NULL;
    finding->client_id = sender->client_id;
    finding->offset = offset_of(stall);
    finding->count = waiting;
    kafka_evidence_add_frame(&finding->evidence, partition->owner != NULL ? partition->owner->first_frame : 0);
    kafka_evidence_add_frame(&finding->evidence, block->end_frame);
}

/* Adds one finding per transactional ID or, where that is unknown, per topic. */
static void report_findings(const void *state, struct kafka_finding_report *report)
{
    struct partitions all = {
        report, wmem_map_new(report->scope, kafka_topic_partition_hash, kafka_topic_partitions_equal), NULL};
    wmem_map_t *causes = wmem_map_new(report->scope, kafka_direct_hash, g_direct_equal);
    wmem_queue_t *found = wmem_queue_new(report->scope);

    for (uint32_t i = 0; i < kafka_list_count(report->history->blocks); i++) {
        add_block(&all, *(struct kafka_block **)wmem_array_index(report->history->blocks, i));
    }
    kafka_transaction_log_for_each(report->history->transaction_log, match_owner, &all);
    for (uint32_t i = 0; i < kafka_list_count(all.list); i++) {
        struct partition *partition = *(struct partition **)wmem_array_index(all.list, i);
        if (partition->longest.block == NULL) {
            continue;
        }
        const void *cause = partition->owner != NULL ? (const void *)partition->owner->history : partition->key.topic;
        struct partition *first = wmem_map_lookup(causes, cause);
        if (first != NULL) {
            first->others++;
            kafka_evidence_add_frame(&first->longest.evidence, partition->longest.evidence.first.frame);
        } else {
            wmem_map_insert(causes, cause, partition);
            wmem_queue_push(found, partition);
        }
    }
    while (wmem_queue_count(found) > 0) {
        add_finding(state, report, wmem_queue_pop(found));
    }
}

const struct kafka_detector kafka_open_transaction_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
