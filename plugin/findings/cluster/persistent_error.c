/* SPDX-License-Identifier: GPL-2.0-or-later */
/* persistent-error: an error that needs action and has no more specific kind. */
#include <inttypes.h>

#include "findings/detector.h"
#include "findings/cluster/tally.h"
#include "history/authentications.h"
#include "wire/schema/errors.h"

/* When a series of errors is reported. A longer pause starts a new series. */
struct threshold {
    int64_t count;
    int64_t duration_ms;
    int64_t max_pause_ms;
};

static const struct threshold once = {1, 0, 0};
static const struct threshold repeated = {3, 5000, 60000};
static const struct threshold steady = {5, 15000, 6000};

/* A producer or consumer cannot recover from these, unlike errors that reject a single batch. */
static bool is_fatal(int16_t code)
{
    switch (code) {
    case KAFKA_ERROR_TOPIC_AUTHORIZATION_FAILED:
    case KAFKA_ERROR_GROUP_AUTHORIZATION_FAILED:
    case KAFKA_ERROR_CLUSTER_AUTHORIZATION_FAILED:
    case KAFKA_ERROR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
    case KAFKA_ERROR_INCONSISTENT_GROUP_PROTOCOL:
    case KAFKA_ERROR_INVALID_SESSION_TIMEOUT:
    case KAFKA_ERROR_INVALID_TRANSACTION_TIMEOUT:
    case KAFKA_ERROR_GROUP_MAX_SIZE_REACHED:
    case KAFKA_ERROR_UNSUPPORTED_ASSIGNOR:
    case KAFKA_ERROR_UNSUPPORTED_COMPRESSION_TYPE:
    case KAFKA_ERROR_INVALID_PRODUCER_EPOCH:
    case KAFKA_ERROR_PRODUCER_FENCED:
        return true;
    default:
        return false;
    }
}

/* These are routine while a topic is created, a leader or coordinator moves, or a group rebalances. */
static bool is_transient(int16_t code)
{
    switch (code) {
    case KAFKA_ERROR_UNKNOWN_TOPIC_OR_PARTITION:
    case KAFKA_ERROR_UNKNOWN_TOPIC_ID:
    case KAFKA_ERROR_LEADER_NOT_AVAILABLE:
    case KAFKA_ERROR_NOT_LEADER_OR_FOLLOWER:
    case KAFKA_ERROR_LISTENER_NOT_FOUND:
    case KAFKA_ERROR_COORDINATOR_NOT_AVAILABLE:
    case KAFKA_ERROR_NOT_COORDINATOR:
    case KAFKA_ERROR_OFFSET_OUT_OF_RANGE:
    case KAFKA_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER:
    case KAFKA_ERROR_UNKNOWN_MEMBER_ID:
    case KAFKA_ERROR_ILLEGAL_GENERATION:
        return true;
    default:
        return false;
    }
}

/* The responses with one error code for one API, topic and group. */
struct series {
    struct kafka_tally tally;
    bool is_persistent;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct series), KAFKA_LRU_LIMIT);
}

static bool is_essential_api(int16_t key)
{
    return key == KAFKA_API_PRODUCE || key == KAFKA_API_FETCH || key == KAFKA_API_METADATA ||
           key == KAFKA_API_FIND_COORDINATOR || key == KAFKA_API_JOIN_GROUP || key == KAFKA_API_OFFSET_COMMIT ||
           key == KAFKA_API_CONSUMER_GROUP_HEARTBEAT || key == KAFKA_API_INIT_PRODUCER_ID ||
           key == KAFKA_API_ADD_PARTITIONS_TO_TXN || key == KAFKA_API_END_TXN;
}

static bool has_own_kind(const struct kafka_observation *seen, const struct kafka_error *error)
{
    return kafka_is_sasl_api(seen->info.api_key) ||
           (seen->info.api_key == KAFKA_API_PRODUCE &&
            (error->code == KAFKA_ERROR_NOT_ENOUGH_REPLICAS ||
             error->code == KAFKA_ERROR_NOT_ENOUGH_REPLICAS_AFTER_APPEND ||
             kafka_times_get(seen->exchange).replication.kind == KAFKA_CAUSE_STALLED_FOLLOWER));
}

/* Returns NULL for an error that needs no action. */
static const struct threshold *find_threshold(const struct kafka_error *error, int16_t api_key)
{
    if (is_transient(error->code)) {
        return &steady;
    }
    if (kafka_error_severity(error, api_key) != KAFKA_SEVERITY_WARNING) {
        return NULL;
    }
    return is_essential_api(api_key) && is_fatal(error->code) ? &once : &repeated;
}

static void on_error(void *state, const struct kafka_observation *seen, const struct kafka_response_error *error)
{
    const struct kafka_error *type = kafka_error_find(error->code);
    const struct threshold *threshold = type != NULL ? find_threshold(type, error->api_key) : NULL;

    if (threshold == NULL || has_own_kind(seen, type)) {
        return;
    }
    const struct kafka_key key = {{kafka_topic_intern_name(seen->history->model->topics, &error->ref.topic),
                                   kafka_subject_intern(seen->history, error->group)},
                                  {error->code, seen->info.api_key}};
    struct series *series = kafka_lru_get(state, &key);
    struct kafka_tally *tally = &series->tally;
    if (!series->is_persistent && kafka_time_between(&tally->evidence.last.time, &seen->info.at.time) >
                                      threshold->max_pause_ms * KAFKA_MILLISECOND) {
        *tally = (struct kafka_tally){0};
    }
    kafka_tally_add(tally, seen, error->ref.partition);
    series->is_persistent |= tally->count >= threshold->count &&
                             kafka_evidence_duration(&tally->evidence) >= threshold->duration_ms * KAFKA_MILLISECOND;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct series *series = kafka_lru_next(state, NULL); series != NULL;
         series = kafka_lru_next(state, series)) {
        if (!series->is_persistent) {
            continue;
        }
        const struct kafka_tally *tally = &series->tally;
        const struct kafka_key *key = kafka_lru_key(series);
        const struct kafka_error *error = kafka_error_find(key->numbers[0]);
        const char *topic = key->refs[0] != NULL ? kafka_describe_topic(report, key->refs[0]) : NULL;
        const char *subject = topic != NULL ? topic : key->refs[1];
        struct kafka_finding *finding =
            kafka_finding_add(report, KAFKA_FINDING_PERSISTENT_ERROR, &tally->evidence,
                              "%" PRId64 " %s request%s from %s failed with %s%s%s", tally->count,
                              kafka_api_find((int16_t)key->numbers[1])->name, kafka_plural(tally->count),
                              kafka_tally_clients(report, tally), error->name, subject != NULL ? " for " : "",
                              subject != NULL ? subject : "");
        kafka_tally_describe(report, tally, finding);
        finding->topic = topic;
        finding->group = key->refs[1];
        finding->error = error->code;
    }
}

const struct kafka_detector kafka_persistent_error_detector = {
    .create = create,
    .on_error = on_error,
    .report = report_findings,
};
