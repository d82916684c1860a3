/* SPDX-License-Identifier: GPL-2.0-or-later */
/* not-enough-replicas: writes to a topic fail because its ISR is smaller than min.insync.replicas. */
#include <inttypes.h>

#include "findings/detector.h"
#include "findings/cluster/tally.h"

/* Brokers also return NOT_ENOUGH_REPLICAS if they cannot verify a transaction while its coordinator moves (KIP-890). */
#define MIN_TRANSACTIONAL_DURATION (5000 * KAFKA_MILLISECOND)

struct failures {
    struct kafka_tally tally;
    bool is_certain;
    int16_t code; /* the latest one */
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct failures), KAFKA_LRU_LIMIT);
}

static void on_error(void *state, const struct kafka_observation *seen, const struct kafka_response_error *error)
{
    if (error->api_key != KAFKA_API_PRODUCE || (error->code != KAFKA_ERROR_NOT_ENOUGH_REPLICAS &&
                                                error->code != KAFKA_ERROR_NOT_ENOUGH_REPLICAS_AFTER_APPEND)) {
        return;
    }
    const struct kafka_key key = {.refs = {kafka_topic_intern_name(seen->history->model->topics, &error->ref.topic)}};
    struct failures *failures = kafka_lru_get(state, &key);
    kafka_tally_add(&failures->tally, seen, error->ref.partition);
    failures->is_certain |= seen->sender->transactional_id == NULL || error->code != KAFKA_ERROR_NOT_ENOUGH_REPLICAS;
    failures->code = error->code;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct failures *failures = kafka_lru_next(state, NULL); failures != NULL;
         failures = kafka_lru_next(state, failures)) {
        const struct kafka_tally *tally = &failures->tally;
        if (!failures->is_certain && kafka_evidence_duration(&tally->evidence) < MIN_TRANSACTIONAL_DURATION) {
            continue;
        }
        const char *topic = kafka_describe_topic(report, kafka_lru_key(failures)->refs[0]);
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_NOT_ENOUGH_REPLICAS, &tally->evidence,
            "%" PRId64 " Produce request%s from %s failed because %s had too few in-sync replicas", tally->count,
            kafka_plural(tally->count), kafka_tally_clients(report, tally),
            tally->partition >= 0 ? kafka_describe_partition(report, kafka_lru_key(failures)->refs[0], tally->partition)
                                  : wmem_strdup_printf(report->scope, "several partitions of %s", topic));
        kafka_tally_describe(report, tally, finding);
        finding->topic = topic;
        finding->error = failures->code;
        finding->is_likely = !failures->is_certain;
    }
}

const struct kafka_detector kafka_not_enough_replicas_detector = {
    .create = create,
    .on_error = on_error,
    .report = report_findings,
};
