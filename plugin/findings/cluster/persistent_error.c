/* SPDX-License-Identifier: GPL-2.0-or-later */
/* persistent-error: an error that needs action and has no more specific kind. */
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

struct input {
    struct kafka_occurrence response;
    const struct threshold *threshold;
    const char *group;
    int16_t code;
};

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *series;
};

static bool is_essential_api(int16_t key)
{
    return key == KAFKA_API_PRODUCE || key == KAFKA_API_FETCH || key == KAFKA_API_METADATA ||
           key == KAFKA_API_FIND_COORDINATOR || key == KAFKA_API_JOIN_GROUP || key == KAFKA_API_OFFSET_COMMIT ||
           key == KAFKA_API_CONSUMER_GROUP_HEARTBEAT || key == KAFKA_API_INIT_PRODUCER_ID ||
           key == KAFKA_API_ADD_PARTITIONS_TO_TXN || key == KAFKA_API_END_TXN;
}

static bool has_own_kind(const struct kafka_decoded *message, const struct kafka_error *error)
{
    return kafka_is_sasl_api(message->info.api_key) ||
           (message->info.api_key == KAFKA_API_PRODUCE &&
            (error->code == KAFKA_ERROR_NOT_ENOUGH_REPLICAS ||
             error->code == KAFKA_ERROR_NOT_ENOUGH_REPLICAS_AFTER_APPEND ||
             kafka_times_get(message->exchange).replication.kind == KAFKA_CAUSE_STALLED_FOLLOWER));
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

static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;
    const struct kafka_occurrence *response = &input->response;
    const struct threshold *threshold = input->threshold;
    const struct kafka_key key = {.topic = response->partition->topic,
                                  .name = input->group,
                                  .api_key = response->exchange->api_key,
                                  .error = input->code};
    struct series *series = kafka_lru_get(state->series, &key);
    struct kafka_tally *tally = &series->tally;

    if (!series->is_persistent && kafka_time_between(&tally->evidence.last.time, &response->at.time) >
                                      threshold->max_pause_ms * KAFKA_MILLISECOND) {
        *tally = (struct kafka_tally){0};
    }
    kafka_tally_add(tally, response);
    series->is_persistent |= tally->count >= threshold->count &&
                             kafka_evidence_duration(&tally->evidence) >= threshold->duration_ms * KAFKA_MILLISECOND;
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    state->series = kafka_lru_new(history, sizeof(struct series), KAFKA_LRU_LIMIT);
    return state;
}

static void on_error(void *context, const struct kafka_decoded *message, const struct kafka_response_error *error)
{
    const struct state *state = context;
    const struct kafka_model *model = message->history->model;
    const struct kafka_error *type = kafka_error_find(error->code);
    const struct threshold *threshold = type != NULL ? find_threshold(type, error->api_key) : NULL;

    if (threshold != NULL && !has_own_kind(message, type)) {
        kafka_backlog_add(
            state->backlog,
            &(struct input){kafka_occurrence_in(message, kafka_partition_intern(model->topics, &error->ref)), threshold,
                            kafka_model_intern(model, error->group), error->code});
    }
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct series *series = NULL; (series = kafka_lru_next(state->series, series)) != NULL;) {
        if (!series->is_persistent) {
            continue;
        }
        const struct kafka_tally *tally = &series->tally;
        const struct kafka_key *key = kafka_lru_key(series);
        const char *subject = key->topic != NULL ? kafka_describe_topic(report, key->topic) : key->name;
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_PERSISTENT_ERROR, key, &tally->evidence,
            "%" PRId64 " %s request%s from %s failed with %s%s%s", tally->count, kafka_api_find(key->api_key)->name,
            kafka_plural(tally->count), kafka_tally_clients(report, tally), kafka_error_find(key->error)->name,
            subject != NULL ? " for " : "", subject != NULL ? subject : "");
        kafka_tally_describe(report, tally, finding);
        finding->group = key->name;
    }
}

const struct kafka_detector kafka_persistent_error_detector = {
    .create = create,
    .on_error = on_error,
    .report = report_findings,
};
