/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * acked-records-lost, from the producer's side: offsets that one leader acknowledged are assigned again, or that leader
 * must truncate them when it becomes a follower (KIP-595). Each partition keeps up to MAX_RUNS ranges of acknowledged
 * offsets. A loss is recorded if a client gets one of its offsets again for a different batch on another connection, or
 * if a Fetch response gives the old leader a diverging offset. Everything that the old leader acknowledged from that
 * offset on counts as lost. Recreated topics are exempt. The loss is withdrawn if the old connection continues the old
 * log, which indicates two clusters.
 */
#include <string.h>

#include "analyzer/findings/detector.h"

/* Limits per partition. Recent runs are not merged, so that the evidence starts at the first lost acknowledgment. */
#define MAX_RUNS    4096
#define RECENT_RUNS 1024
#define MERGED_RUNS 2048

/* Consecutive offsets that were acknowledged on one connection. */
struct run {
    int64_t first;
    int64_t end;
    const struct kafka_connection *connection;
    const struct kafka_client *client;
    struct kafka_frame_time at; /* of the latest response */
    uint32_t crc;               /* of the latest batch */
    bool awaits_followers;
};

struct log {
    struct run *runs; /* in order of acknowledgment */
    uint32_t count;
    uint32_t capacity;
    const struct kafka_topic *id; /* the topic ID in requests, or NULL */
    int64_t end;                  /* highest in `runs` */
    uint32_t loss_frame;          /* identifies the latest loss */
    bool is_ambiguous;            /* several clusters have this partition */
};

struct loss {
    struct run lost;                          /* the first run, widened to all lost offsets */
    const struct kafka_connection *witness;   /* whose acknowledgment was contradicted */
    const struct kafka_connection *successor; /* whose response contradicted it */
    int64_t truncation;                       /* the offset in that response */
    bool is_divergence;                       /* the successor sent a Fetch response */
    int64_t count;
    bool is_lower_bound;
    bool has_several_clients;
    struct kafka_evidence evidence;
};

/* An acknowledged write, or a Fetch response that tells a follower to truncate its log to `first`. */
struct input {
    struct kafka_occurrence response;
    int64_t first;
    int64_t end;
    uint32_t crc;
    bool is_divergence;
};

struct state {
    struct kafka_backlog *backlog;
    struct kafka_history *history;
    struct kafka_lru *logs;   /* by partition */
    struct kafka_lru *losses; /* by partition and frame */
};

static void free_runs(wmem_allocator_t *scope, void *value)
{
    const struct log *log = value;

    wmem_free(scope, log->runs);
}

static void copy_runs(wmem_allocator_t *scope, void *value)
{
    struct log *log = value;

    log->runs = wmem_memdup(scope, log->runs, log->count * sizeof *log->runs);
    log->capacity = log->count;
}

static struct kafka_key loss_key(const struct log *log)
{
    struct kafka_key key = *kafka_lru_key(log);

    key.number = log->loss_frame;
    return key;
}

static void add_lost(struct loss *loss, const struct run *run, int64_t first)
{
    if (loss->count == 0) {
        loss->lost = *run;
        loss->lost.first = first;
    }
    loss->lost.first = MIN(loss->lost.first, first);
    loss->lost.end = MAX(loss->lost.end, run->end);
    loss->lost.awaits_followers |= run->awaits_followers;
    loss->has_several_clients |= run->client->id != loss->lost.client->id;
    loss->count = kafka_add64(loss->count, run->end - first);
    kafka_evidence_add(&loss->evidence, &run->at);
}

/* Moves what the broker of `leader` acknowledged from `offset` onward to a new loss. */
static void truncate_log(struct state *state, const struct kafka_occurrence *response, struct log *log,
                         const struct kafka_connection *leader, int64_t offset)
{
    log->loss_frame = response->at.frame;
    const struct kafka_key key = loss_key(log);
    struct loss *loss = kafka_lru_get(state->losses, &key);
    uint32_t kept = 0;

    kafka_evidence_add(&loss->evidence, &response->at);
    loss->witness = leader;
    loss->successor = response->connection;
    loss->truncation = offset;
    loss->is_divergence = response->exchange->api_key == KAFKA_API_FETCH;
    loss->is_lower_bound = offset <= log->runs[0].first;
    log->end = 0;
    for (uint32_t i = 0; i < log->count; i++) {
        struct run run = log->runs[i];
        if (run.end > offset && kafka_peers_equal(&run.connection->broker, &leader->broker)) {
            add_lost(loss, &run, MAX(run.first, offset));
            run.end = offset;
        }
        if (run.first < run.end) {
            log->runs[kept++] = run;
            log->end = MAX(log->end, run.end);
        }
    }
    log->count = kept;
}

/*
 * Truncates the log if the client received one of these offsets before, on another connection. Different clients may
 * be using different clusters, and the same batch at the same offset has passed through a proxy.
 */
static void check_overlap(struct state *state, const struct kafka_occurrence *response, struct log *log,
                          const struct run *run)
{
    for (uint32_t i = log->count; i-- > 0;) {
        const struct run *old = &log->runs[i];
        if (old->connection == run->connection) {
            if (old->end > run->first && !response->exchange->is_late) {
                log->count = 0; /* Assume a recreated topic, because the broker stayed up. */
                log->end = 0;
                return;
            }
        } else if (old->first < run->end && run->first < old->end && old->client == run->client) {
            if ((old->end != run->end || old->crc != run->crc) && old->at.frame < response->exchange->request_frame) {
                truncate_log(state, response, log, old->connection, run->first);
            }
            return;
        }
    }
}

/* Returns whether the run continues the truncated log. */
static bool continues_loss(struct state *state, const struct kafka_occurrence *response, struct log *log,
                           const struct run *run)
{
    const struct kafka_key key = loss_key(log);
    struct loss *loss = log->loss_frame != 0 ? kafka_lru_find(state->losses, &key) : NULL;

    if (loss == NULL || run->first != loss->lost.end || run->first == log->end ||
        !kafka_peers_equal(&run->connection->broker, &loss->lost.connection->broker)) {
        return false;
    }
    /*
     * Assume two clusters if the same connection continues, because a client does not return to a former leader.
     * Otherwise extend the loss, because other clients may have stale metadata.
     */
    if (response->exchange->request_frame > log->loss_frame && run->connection == loss->witness) {
        log->is_ambiguous = true;
        kafka_lru_remove(state->losses, loss);
    } else {
        add_lost(loss, run, run->first);
    }
    return true;
}

/* Makes room in a full log by merging all but the recent runs and, if too many remain, dropping the oldest. */
static void compact(struct log *log)
{
    struct run *runs = log->runs;
    uint32_t kept = 1;

    for (uint32_t i = 1; i < MAX_RUNS; i++) {
        struct run run = runs[i];
        if (i < MAX_RUNS - RECENT_RUNS && runs[kept - 1].connection == run.connection &&
            runs[kept - 1].end == run.first) {
            run.first = runs[--kept].first;
        }
        runs[kept++] = run;
    }
    log->count = MIN(kept, MERGED_RUNS + RECENT_RUNS);
    memmove(runs, runs + (kept - log->count), log->count * sizeof *runs);
}

static void append(wmem_allocator_t *scope, struct log *log, struct run run)
{
    if (log->count == MAX_RUNS) {
        compact(log);
    } else if (log->count == log->capacity) {
        log->capacity = MAX(2 * log->capacity, 1);
        log->runs = wmem_realloc(scope, log->runs, log->capacity * sizeof run);
    }
    log->runs[log->count++] = run;
    log->end = MAX(log->end, run.end);
}

/*
 * Appends a range of acknowledged offsets to the partition's log, and checks for a loss if they were assigned before.
 * First clears the log if the topic was recreated: its ID changed or, without IDs, the write is at offset 0.
 */
static void track_write(struct state *state, const struct input *write)
{
    const struct kafka_occurrence *response = &write->response;
    const struct kafka_topic *id = response->wire->topic->ref.is_id ? response->wire->topic : NULL;
    struct log *log = kafka_lru_get(state->logs, &(struct kafka_key){.partition = response->partition});
    const struct run run = {write->first,
                            write->end,
                            response->connection,
                            response->client,
                            response->at,
                            write->crc,
                            response->exchange->awaits_followers};

    if (log->is_ambiguous || continues_loss(state, response, log, &run)) {
        return;
    }
    bool is_new_topic = id != NULL && log->id != NULL ? id != log->id : run.first == 0;
    if (is_new_topic) {
        log->count = 0;
        log->end = 0;
    } else if (run.first < log->end) {
        check_overlap(state, response, log, &run);
    }
    if (id != NULL) {
        log->id = id;
    }
    append(kafka_lru_scope(state->logs), log, run);
}

/*
 * Returns whether the Fetch request came from the broker at the other end of `leader`, a connection on which it
 * acknowledged writes. If so, that former leader is now a follower.
 */
static bool is_follower(const struct state *state, const struct kafka_occurrence *response,
                        const struct kafka_connection *leader)
{
    int32_t id = kafka_broker_of(state->history->model, &leader->broker).node.id;
    const struct kafka_endpoint *address = &leader->broker.endpoint;

    if (id >= 0) {
        return response->exchange->state != NULL && id == response->exchange->state->fetch.replica;
    }
    /* Without the broker's ID, compare addresses. That proves nothing if both ends have the same one. */
    return kafka_addresses_equal(address, &response->connection->client_endpoint) &&
           !kafka_addresses_equal(address, &response->connection->broker.endpoint);
}

static void track_divergence(struct state *state, const struct kafka_occurrence *response, int64_t offset)
{
    struct log *log = kafka_lru_find(state->logs, &(struct kafka_key){.partition = response->partition});

    for (uint32_t i = 0; log != NULL && !log->is_ambiguous && i < log->count; i++) {
        const struct run *run = &log->runs[i];
        if (run->end > offset && run->at.frame < response->exchange->request_frame &&
            is_follower(state, response, run->connection)) {
            truncate_log(state, response, log, run->connection, offset);
            return;
        }
    }
}

static void process(void *state, const void *data)
{
    const struct input *input = data;

    if (input->is_divergence) {
        track_divergence(state, &input->response, input->first);
    } else {
        track_write(state, input);
    }
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    kafka_backlog_allow_delay(state->backlog);
    state->history = history;
    state->logs = kafka_lru_new(history, sizeof(struct log), KAFKA_LRU_LIMIT);
    kafka_lru_set_destructor(state->logs, free_runs);
    kafka_lru_set_copier(state->logs, copy_runs);
    state->losses = kafka_lru_new(history, sizeof(struct loss), KAFKA_LRU_LIMIT);
    return state;
}

static void on_event(void *context, const struct kafka_event *event)
{
    const struct state *state = context;

    if (event->kind == KAFKA_EVENT_WRITE_ACKNOWLEDGED) {
        kafka_backlog_add(state->backlog, &(struct input){kafka_occurrence_of(event), event->write.first,
                                                          event->write.end, event->write.crc, false});
    }
}

static void on_message(void *context, const struct kafka_decoded *message)
{
    const struct state *state = context;

    if (message->info.api_key != KAFKA_API_FETCH || message->info.is_request || !message->connection->is_replication) {
        return;
    }
    KAFKA_FOR_EACH_ITEM (item, message) {
        if (item->diverging_offset >= 0) {
            kafka_backlog_add(state->backlog, &(struct input){kafka_occurrence_in(message, item->partition),
                                                              item->diverging_offset, .is_divergence = true});
        }
    }
}

/* Reports each range of offsets that a leader acknowledged, and that was later assigned again or truncated. */
static void report_losses(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct loss *loss = NULL; (loss = kafka_lru_next(state->losses, loss)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(loss);
        const struct run *lost = &loss->lost;
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_ACKED_RECORDS_LOST, key, &loss->evidence, "%s%s of %s %s lost",
            loss->is_lower_bound ? "At least " : "", kafka_describe_count(report, loss->count, "acknowledged record"),
            kafka_describe_partition(report, key->partition), loss->count == 1 ? "was" : "were");
        kafka_finding_observe(report, finding, "%s acknowledged offsets %" PRId64 " to %" PRId64 " with acks=%s",
                              kafka_capitalize(report, kafka_describe_broker(report, &lost->connection->broker)),
                              lost->first, lost->end - 1, lost->awaits_followers ? "all" : "1");
        kafka_finding_observe(report, finding, "%s then %s offset %" PRId64,
                              kafka_capitalize(report, kafka_describe_broker(report, &loss->successor->broker)),
                              loss->is_divergence ? "became the leader, and the old one had to truncate to"
                                                  : "continued as the leader at",
                              loss->truncation);
        if (lost->awaits_followers || kafka_peers_equal(&loss->successor->broker, &lost->connection->broker)) {
            finding->advice = KAFKA_ADVICE_ACKED_RECORDS_LOST_REPLICATED;
        }
        finding->offset = lost->first;
        finding->count = loss->count;
        finding->client_id = loss->has_several_clients ? NULL : lost->client->id;
        finding->broker = kafka_finding_broker_id(report, &lost->connection->broker);
    }
}

const struct kafka_detector kafka_lost_writes_detector = {
    .create = create, .on_event = on_event, .on_message = on_message, .report = report_losses};
