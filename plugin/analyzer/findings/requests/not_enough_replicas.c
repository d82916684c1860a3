/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * not-enough-replicas: writes to a topic fail because its ISR is smaller than min.insync.replicas.
 *
 * Counts the Produce responses with NOT_ENOUGH_REPLICAS or NOT_ENOUGH_REPLICAS_AFTER_APPEND by topic. One is enough,
 * except that NOT_ENOUGH_REPLICAS for transactional writes must span MIN_TRANSACTIONAL_DURATION.
 */
#include "analyzer/findings/detector.h"
#include "analyzer/findings/tally.h"
#include "wire/schema/errors.h"

/* Excludes the brief errors of a broker that cannot verify a transaction while its coordinator moves (KIP-890). */
#define MIN_TRANSACTIONAL_DURATION (5000 * KAFKA_MILLISECOND)

struct failures {
    struct kafka_tally tally;
    bool is_certain;
    int16_t code; /* the latest one */
};

struct input {
    struct kafka_occurrence response;
    int16_t code;
    bool is_transactional;
};

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *topics; /* struct failures */
};

static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;
    struct failures *failures =
        kafka_lru_get(state->topics, &(struct kafka_key){.topic = input->response.partition->topic});

    kafka_tally_add(&failures->tally, &input->response);
    failures->is_certain |= !input->is_transactional || input->code != KAFKA_ERROR_NOT_ENOUGH_REPLICAS;
    failures->code = input->code;
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    state->topics = kafka_lru_new(history, sizeof(struct failures), KAFKA_LRU_LIMIT);
    return state;
}

static void on_error(void *context, const struct kafka_decoded *message, const struct kafka_response_error *error)
{
    const struct state *state = context;

    if (error->api_key == KAFKA_API_PRODUCE && (error->code == KAFKA_ERROR_NOT_ENOUGH_REPLICAS ||
                                                error->code == KAFKA_ERROR_NOT_ENOUGH_REPLICAS_AFTER_APPEND)) {
        const struct kafka_partition *partition = kafka_partition_intern(message->history->model->topics, &error->ref);
        kafka_backlog_add(state->backlog, &(struct input){kafka_occurrence_in(message, partition), error->code,
                                                          message->sender->transactional_id != NULL});
    }
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct failures *failures = NULL; (failures = kafka_lru_next(state->topics, failures)) != NULL;) {
        const struct kafka_tally *tally = &failures->tally;
        if (!failures->is_certain && kafka_evidence_duration(&tally->evidence) < MIN_TRANSACTIONAL_DURATION) {
            continue;
        }
        const struct kafka_key *key = kafka_lru_key(failures);
        const char *where = kafka_describe_partition(
            report, kafka_partition_get(report->history->model->topics, key->topic, tally->partition));
        struct kafka_finding *finding =
            kafka_finding_add(report, KAFKA_FINDING_NOT_ENOUGH_REPLICAS, key, &tally->evidence,
                              "Writes to %s failed for lack of in-sync replicas", where);
        kafka_finding_observe(report, finding, "%s from %s failed with %s",
                              kafka_describe_count(report, tally->count, "Produce request"),
                              kafka_tally_clients(report, tally), kafka_error_find(failures->code)->name);
        kafka_tally_describe(report, tally, finding);
        finding->error = failures->code;
    }
}

const struct kafka_detector kafka_not_enough_replicas_detector = {
    .create = create,
    .on_error = on_error,
    .report = report_findings,
};
