/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * acked-records-lost, from the consumer's side: the leader epoch of records that it received ends before them
 * (KIP-320), or their offsets return with a later epoch (KIP-101). The first shows in OffsetForLeaderEpoch. The second
 * counts only on another connection, and not at offset 0. If the old epoch later continues and no leader confirmed the
 * loss, the client is assumed to read several clusters and is exempt.
 */
#include "analyzer/findings/detector.h"

/* A consumer in one partition. */
struct consumer {
    int64_t end;   /* after the latest batch; 0 if there was none */
    int32_t epoch; /* of that batch */
    struct kafka_frame_time at;
    const struct kafka_connection *connection;
    const struct kafka_exchange *validation; /* an OffsetForLeaderEpoch request for `epoch` */
    int64_t lost;                            /* offsets, in all truncations */
    int64_t first_lost;
    int64_t lost_end; /* of the latest truncation */
    int32_t lost_epoch;
    bool is_confirmed; /* by the leader */
    bool is_ambiguous; /* the client reads this partition in several clusters */
    struct kafka_evidence evidence;
};

struct input {
    struct kafka_occurrence message;
    enum { BATCH, EPOCH_REQUEST, EPOCH_RESPONSE } kind;
    int32_t epoch;
    int64_t first; /* of a batch */
    int64_t end;   /* of a batch, or of the epoch in a response */
};

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *consumers; /* by partition and client */
};

static void record_truncation(struct consumer *consumer, const struct input *input, int64_t offset)
{
    consumer->first_lost = consumer->lost == 0 ? offset : MIN(consumer->first_lost, offset);
    consumer->lost = kafka_add64(consumer->lost, consumer->end - offset);
    consumer->lost_end = consumer->end;
    consumer->lost_epoch = consumer->epoch;
    consumer->end = offset;
    kafka_evidence_add(&consumer->evidence, &consumer->at);
    kafka_evidence_add(&consumer->evidence, &input->message.at);
}

/* Records a fetched batch, and a loss if it reuses offsets that the consumer read under an earlier leader epoch. */
static void track_batch(struct consumer *consumer, const struct input *batch)
{
    /* Assume several clusters, not a loss, if the old epoch continues and no leader confirmed the truncation. */
    if (consumer->lost > 0 && batch->epoch <= consumer->lost_epoch && batch->first >= consumer->lost_end &&
        !consumer->is_confirmed) {
        consumer->is_ambiguous = true;
    }
    /* Treat reused offsets with a later epoch as a truncation, except offset 0, which suggests a recreated topic. */
    if (batch->epoch > consumer->epoch && batch->first < consumer->end && batch->first > 0 &&
        consumer->connection != batch->message.connection) {
        record_truncation(consumer, batch, batch->first);
    }
    consumer->end = batch->end;
    consumer->epoch = batch->epoch;
    consumer->at = batch->message.at;
    consumer->connection = batch->message.connection;
    consumer->validation = NULL;
}

/*
 * Processes a fetched batch or an OffsetForLeaderEpoch message from the backlog. If the leader answers that the
 * consumer's epoch ends before the offsets that it has read, those records are lost (KIP-320).
 */
static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;
    const struct kafka_key key = {.partition = input->message.partition, .client = input->message.client};

    if (input->kind == BATCH) {
        track_batch(kafka_lru_get(state->consumers, &key), input);
        return;
    }
    struct consumer *consumer = kafka_lru_find(state->consumers, &key);
    if (consumer == NULL) {
        return;
    }
    if (input->kind == EPOCH_REQUEST && input->epoch == consumer->epoch) {
        consumer->validation = input->message.exchange;
    } else if (input->kind == EPOCH_RESPONSE && consumer->validation == input->message.exchange && input->end >= 0 &&
               input->end < consumer->end) {
        record_truncation(consumer, input, input->end);
        consumer->is_confirmed = true;
    }
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    kafka_backlog_allow_delay(state->backlog);
    state->consumers = kafka_lru_new(history, sizeof(struct consumer), KAFKA_LRU_LIMIT);
    return state;
}

static void on_message(void *context, const struct kafka_decoded *message)
{
    const struct state *state = context;

    if (message->info.api_key != KAFKA_API_OFFSET_FOR_LEADER_EPOCH) {
        return;
    }
    KAFKA_FOR_EACH_ITEM (item, message) {
        kafka_backlog_add(state->backlog, &(struct input){kafka_occurrence_in(message, item->partition),
                                                          message->info.is_request ? EPOCH_REQUEST : EPOCH_RESPONSE,
                                                          item->leader_epoch, .end = item->offset});
    }
}

static void on_entry_end(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    const struct state *state = context;
    const struct kafka_record_set *set = entries->set;
    const struct kafka_batch *batch = &entries->entry.batch;

    if (set->origin == KAFKA_SET_FETCH && !set->is_replication && entries->result != KAFKA_READ_CORRUPT &&
        entries->entry.kind == KAFKA_ENTRY_BATCH && kafka_batch_has_header(batch) && batch->leader_epoch >= 0 &&
        batch->base_offset >= 0) {
        kafka_backlog_add(state->backlog,
                          &(struct input){kafka_occurrence_in(message, set->partition), BATCH, batch->leader_epoch,
                                          batch->base_offset, kafka_add64(kafka_batch_last_offset(batch), 1)});
    }
}

/* Reports each truncation once, however many producers and consumers saw it. */
static void report_losses(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    struct kafka_lru *reported = kafka_lru_new_totals(report->scope, 0);

    for (uint32_t i = 0; i < wmem_array_get_count(report->findings); i++) {
        const struct kafka_finding *other = kafka_finding_at(report->findings, i);
        if (other->kind == KAFKA_FINDING_ACKED_RECORDS_LOST) {
            (void)kafka_lru_get(reported,
                                &(struct kafka_key){.partition = other->subject.partition, .number = other->offset});
        }
    }
    for (const struct consumer *consumer = NULL; (consumer = kafka_lru_next(state->consumers, consumer)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(consumer);
        if (consumer->lost == 0 || consumer->is_ambiguous ||
            !kafka_lru_add(reported,
                           &(struct kafka_key){.partition = key->partition, .number = consumer->first_lost})) {
            continue;
        }
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_ACKED_RECORDS_LOST, key, &consumer->evidence, "%s of %s %s lost after being read",
            kafka_describe_count(report, consumer->lost, "offset"), kafka_describe_partition(report, key->partition),
            consumer->lost == 1 ? "was" : "were");
        kafka_finding_observe(report, finding,
                              consumer->is_confirmed ? "%s had read them. The new leader's log ends at offset %" PRId64
                                                       " for that epoch"
                                                     : "%s had read them. It then received offset %" PRId64
                                                       " again, with a later leader epoch",
                              kafka_describe_client(report, key->client), consumer->first_lost);
        finding->advice = KAFKA_ADVICE_ACKED_RECORDS_LOST_REPLICATED;
        finding->offset = consumer->first_lost;
        finding->count = consumer->lost;
    }
}

const struct kafka_detector kafka_lost_reads_detector = {.create = create,
                                                         .on_message = on_message,
                                                         .on_entry_end = on_entry_end,
                                                         .report = report_losses,
                                                         .reports_last = true};
