/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * persistent-error and partition-offline: an error persists, whatever its code, or makes work fail permanently.
 *
 * Errors form a series by code, API, topic, and group or transactional ID. find_threshold() chooses the count and
 * duration that a run of them must reach to be reported as an error. Below that, a series is a warning if no success
 * followed (`unresolved`), or a note if it occurred in MIN_EPISODES episodes. Errors that merely answer a query, or
 * that have their own kind of finding, are ignored. A missing topic in Metadata is at most a note if the client's
 * writes succeed. error_causes.h determines the cause, and an offline replica makes the finding partition-offline.
 */
#include "analyzer/findings/detector.h"
#include "analyzer/findings/tally.h"
#include "analyzer/findings/network/links.h"
#include "analyzer/findings/requests/error_causes.h"
#include "history/authentications.h"
#include "history/produce/request.h"
#include "model/partitions.h"
#include "wire/schema/errors.h"

/* The count and duration at which a run of errors is reported. A pause above `max_pause_ms` starts a new run. */
struct threshold {
    int64_t count;
    int64_t duration_ms;
    int64_t max_pause_ms;
};

static const struct threshold once = {1, 0, 0};
static const struct threshold repeated = {3, 5000, 60000};
static const struct threshold steady = {5, 15000, 6000};
static const struct threshold refreshed = {5, 15000, 31000}; /* some clients back off between Metadata requests */

/* The threshold for a warning if no success follows. Lookups and routine errors need the count of `steady`. */
static const struct threshold unresolved = {2, 5000, 60000};

/* A transient error is a note if it returns this often. A rolling restart moves each of three leaders twice. */
#define MIN_EPISODES      7
#define MIN_EPISODE_PAUSE (2000 * KAFKA_MILLISECOND)

/* The responses with one error code for one API, topic and group, or all fencing errors of a transactional ID. */
struct series {
    struct kafka_tally tally;
    struct kafka_explanation explanation;
    const char *quote; /* the broker's first message, or NULL */
    int64_t size;      /* of the largest request, in bytes */
    int16_t api_key;   /* of the first response */
    int16_t code;
    bool has_other_errors; /* the series has several codes or APIs */
    bool is_persistent;
    int64_t episodes; /* the maximum of its runs */
};

/* The errors of a series for one partition, or those of one client since its last success. */
struct run {
    struct kafka_frame_time start; /* after the last pause that was too long */
    struct kafka_frame_time last;
    int64_t count; /* since `start` */
    int64_t episodes;
};

struct input {
    struct kafka_occurrence response;
    const struct threshold *threshold;
    struct kafka_explanation explanation;
    const char *owner; /* the group or the transactional ID */
    const char *quote;
    int16_t code;
    bool is_transactional;
    bool follows_success;
};

/* The errors of one client, API and partition since its last success there, whatever their code or broker. */
struct failure {
    struct run run;
    struct input latest;
};

/* The recent work of a client, by API, and by topic if a Metadata response had a transient error for it. */
struct activity {
    struct kafka_frame_time first_success;
    struct kafka_frame_time success;
    uint32_t error_frame;
    uint32_t truncated_frame; /* of a response that may hide a success */
    bool has_lost_topic;      /* a response reported that the topic does not exist */
};

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *series;
    struct kafka_lru *runs;
    struct kafka_lru *failures;
    struct kafka_lru *activities;
    struct kafka_lru *quoted;        /* set of the errors whose message has been copied */
    struct kafka_lru *defects;       /* exchange and partition → struct kafka_record_defects, if there are any */
    struct kafka_lru *cluster_sizes; /* cluster ID → uint32_t: the brokers in its latest Metadata response */
    bool has_errors;
    uint32_t broker_count; /* in the latest Metadata response */
};

/* Returns whether a producer or consumer needs this API to do its work. */
static bool is_essential_api(int16_t key)
{
    return key == KAFKA_API_PRODUCE || key == KAFKA_API_FETCH || key == KAFKA_API_METADATA ||
           key == KAFKA_API_FIND_COORDINATOR || key == KAFKA_API_JOIN_GROUP || key == KAFKA_API_OFFSET_COMMIT ||
           key == KAFKA_API_CONSUMER_GROUP_HEARTBEAT || key == KAFKA_API_INIT_PRODUCER_ID ||
           key == KAFKA_API_ADD_PARTITIONS_TO_TXN || key == KAFKA_API_END_TXN;
}

static bool is_missing_topic(int16_t code)
{
    return code == KAFKA_ERROR_UNKNOWN_TOPIC_OR_PARTITION || code == KAFKA_ERROR_UNKNOWN_TOPIC_ID;
}

/* Returns whether healthy clients receive this error in every transaction or session. A success ends its series. */
static bool is_routine(int16_t code)
{
    return code == KAFKA_ERROR_CONCURRENT_TRANSACTIONS || code == KAFKA_ERROR_UNSTABLE_OFFSET_COMMIT ||
           code == KAFKA_ERROR_MEMBER_ID_REQUIRED || code == KAFKA_ERROR_FETCH_SESSION_ID_NOT_FOUND ||
           code == KAFKA_ERROR_INVALID_FETCH_SESSION_EPOCH || code == KAFKA_ERROR_STALE_MEMBER_EPOCH;
}

static bool is_failed_work(int16_t api_key, int16_t code)
{
    return is_essential_api(api_key) && api_key != KAFKA_API_METADATA && !is_routine(code);
}

/* Returns whether another detector reports this error. */
static bool has_own_kind(const struct kafka_decoded *message, int16_t code)
{
    if (kafka_is_sasl_api(message->info.api_key) || code == KAFKA_ERROR_REBALANCE_IN_PROGRESS) {
        return true;
    }
    bool lacks_replicas =
        code == KAFKA_ERROR_NOT_ENOUGH_REPLICAS || code == KAFKA_ERROR_NOT_ENOUGH_REPLICAS_AFTER_APPEND;
    return lacks_replicas && message->info.api_key == KAFKA_API_PRODUCE;
}

/*
 * Returns how often and how long an error must recur to be reported, or NULL if it merely answers a query, as
 * TOPIC_ALREADY_EXISTS does.
 */
static const struct threshold *find_threshold(const struct kafka_decoded *message,
                                              const struct kafka_response_error *error,
                                              const struct kafka_partition *partition)
{
    const struct kafka_error *type = kafka_error_find(error->code);
    bool needs_action = type == NULL || kafka_error_severity(type, error->api_key) == KAFKA_SEVERITY_WARNING;

    switch (error->code) {
    case KAFKA_ERROR_OFFSET_OUT_OF_RANGE: /* clients recover from these, although they are not retriable */
    case KAFKA_ERROR_OFFSET_MOVED_TO_TIERED_STORAGE:
    case KAFKA_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER:
    case KAFKA_ERROR_UNKNOWN_PRODUCER_ID:
    case KAFKA_ERROR_UNKNOWN_MEMBER_ID:
    case KAFKA_ERROR_ILLEGAL_GENERATION:
    case KAFKA_ERROR_FENCED_MEMBER_EPOCH:
    case KAFKA_ERROR_STALE_MEMBER_EPOCH:
    case KAFKA_ERROR_UNRELEASED_INSTANCE_ID:
    case KAFKA_ERROR_MEMBER_ID_REQUIRED:
        return &steady;
    case KAFKA_ERROR_ELECTION_NOT_NEEDED:
    case KAFKA_ERROR_OPERATION_NOT_ATTEMPTED: /* accompanies another error */
        return NULL;
    case KAFKA_ERROR_FENCED_INSTANCE_ID: /* a deployment may replace a running instance */
        return &repeated;
    case KAFKA_ERROR_MESSAGE_TOO_LARGE: /* the Java producer splits a batch and retries */
        return kafka_sent_offsets(message->exchange->sent, partition) > 1 ? &repeated : &once;
    default:
        break;
    }
    if (needs_action) {
        bool is_fatal = type != NULL && !type->is_retriable;
        return is_fatal && is_essential_api(error->api_key) ? &once : &repeated;
    }
    if (error->offline_replica >= 0) {
        return &repeated;
    }
    if (!type->is_retriable) {
        return NULL;
    }
    return error->api_key == KAFKA_API_METADATA ? &refreshed : &steady;
}

/* Counts a response in a run. A frame counts once, however many errors it has. */
static void extend_run(struct run *run, const struct kafka_frame_time *at)
{
    if (run->last.frame != at->frame) {
        run->count++;
    }
    run->last = *at;
}

/*
 * Adds an error to the run of consecutive errors under `key`, and returns the run. A long pause restarts it, as does a
 * success if the key has a client. Failed work after a pause of MIN_EPISODE_PAUSE counts as a new episode.
 */
static struct run track_run(const struct state *state, struct kafka_key key, const struct input *input)
{
    const struct kafka_occurrence *response = &input->response;
    int16_t api_key = response->exchange->api_key;
    struct run *run = kafka_lru_get(state->runs, &key);
    int64_t pause = run->count > 0 ? kafka_time_between(&run->last.time, &response->at.time) : INT64_MAX;
    bool has_paused = pause > input->threshold->max_pause_ms * KAFKA_MILLISECOND;
    bool has_succeeded = key.client != NULL && input->follows_success;

    if (has_paused || has_succeeded) {
        bool keeps_episodes = pause <= repeated.max_pause_ms * KAFKA_MILLISECOND;
        *run = (struct run){.start = response->at, .episodes = keeps_episodes ? run->episodes : 0};
    }
    if (pause >= MIN_EPISODE_PAUSE && is_failed_work(api_key, input->code)) {
        run->episodes++;
    }
    extend_run(run, &response->at);
    return *run;
}

static bool has_reached(const struct run *run, const struct threshold *threshold)
{
    return run->count >= threshold->count &&
           kafka_time_between(&run->start.time, &run->last.time) >= threshold->duration_ms * KAFKA_MILLISECOND;
}

static struct kafka_key series_key(const struct input *input)
{
    struct kafka_key key = {.name = input->owner, .is_transactional = input->is_transactional};

    if (!input->is_transactional || !kafka_is_fencing_error(input->code)) {
        key.topic = input->response.partition->topic;
        key.api_key = input->response.exchange->api_key;
        key.error = input->code;
    }
    return key;
}

/*
 * Adds an error from the backlog to its series, which is the unit of reporting. The series becomes persistent once a
 * run of consecutive errors reaches the threshold. A series that has ended without being reportable starts over.
 */
static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;
    const struct kafka_occurrence *response = &input->response;
    int16_t api_key = response->exchange->api_key;
    const struct kafka_key key = series_key(input);
    /* Track runs by partition and by client. Maintenance moves one partition after another, with successes between. */
    bool is_by_partition = key.topic != NULL && input->threshold == &steady && !is_routine(input->code);
    bool ends_at_success = is_routine(input->code) || input->threshold == &refreshed;
    struct kafka_key own = key;
    own.client = is_by_partition || ends_at_success ? response->client : NULL;
    const struct run whole = track_run(state, own, input);
    struct run run = whole;
    if (is_by_partition) {
        const struct kafka_key partition_key = {.partition = response->partition,
                                                .name = key.name,
                                                .is_transactional = key.is_transactional,
                                                .api_key = api_key,
                                                .error = key.error};
        run = track_run(state, partition_key, input);
    }
    struct series *series = kafka_lru_get(state->series, &key);
    struct kafka_tally *tally = &series->tally;
    bool has_ended =
        (ends_at_success && input->follows_success) ||
        kafka_time_between(&tally->evidence.last.time, &response->at.time) > repeated.max_pause_ms * KAFKA_MILLISECOND;
    bool is_reportable = series->is_persistent || series->episodes >= MIN_EPISODES;
    if (tally->count == 0 || (has_ended && !is_reportable)) {
        *series = (struct series){.api_key = api_key, .code = input->code, .quote = series->quote};
    }
    kafka_tally_add(tally, response);
    /* Keep the latest explanation. For fencing, keep the first specific one, because later errors follow from it. */
    if (key.error != 0 || tally->count == 1 || series->explanation.kind == KAFKA_EXPLAINED_FENCED) {
        series->explanation = input->explanation;
    }
    if (series->quote == NULL) {
        series->quote = input->quote;
    }
    series->size = MAX(series->size, response->exchange->request_size);
    series->has_other_errors |= series->api_key != api_key || series->code != input->code;
    series->episodes = MAX(series->episodes, run.episodes);
    series->is_persistent |= has_reached(&run, input->threshold) || has_reached(&whole, input->threshold);
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    state->series = kafka_lru_new(history, sizeof(struct series), KAFKA_LRU_LIMIT);
    state->runs = kafka_lru_new(history, sizeof(struct run), KAFKA_LRU_LIMIT);
    state->failures = kafka_lru_new(history, sizeof(struct failure), KAFKA_LRU_LIMIT);
    state->quoted = kafka_lru_new_window(history, 0, KAFKA_LRU_LIMIT);
    state->activities = kafka_lru_new_window(history, sizeof(struct activity), KAFKA_LRU_LIMIT);
    state->defects = kafka_lru_new_window(history, sizeof(struct kafka_record_defects), KAFKA_LRU_LIMIT);
    state->cluster_sizes = kafka_lru_new_window(history, sizeof(uint32_t), KAFKA_LRU_LIMIT);
    return state;
}

/* Returns the stored number of brokers in the cluster that sent a response. It is 0 until Metadata sets it. */
static uint32_t *get_cluster_size(const struct state *state, const struct kafka_decoded *response)
{
    const char *cluster = kafka_peer_cluster(response->history->model, &response->connection->broker);

    return kafka_lru_get(state->cluster_sizes, &(struct kafka_key){.name = cluster});
}

/*
 * Keeps the first corruption and the first broken rule in a partition's produced records until the response arrives, so
 * that they can explain its error.
 */
static void add_defects(const struct state *state, const struct kafka_decoded *request,
                        const struct kafka_record_set *set, struct kafka_record_defects found)
{
    if (found.corruption == NULL && found.rejection == NULL) {
        return;
    }
    struct kafka_record_defects *defects =
        kafka_lru_get(state->defects, &(struct kafka_key){.partition = set->partition, .object = request->exchange});
    if (defects->corruption == NULL) {
        defects->corruption = found.corruption;
    }
    if (defects->rejection == NULL) {
        defects->rejection = found.rejection;
    }
}

static void on_set(void *context, const struct kafka_decoded *message, const struct kafka_record_set *set)
{
    add_defects(context, message, set,
                (struct kafka_record_defects){
                    .rejection = kafka_rejection_of_set(set->request, kafka_declared_remaining(&set->records))});
}

static void on_entry_end(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    if (entries->set->origin == KAFKA_SET_PRODUCE) {
        add_defects(context, message, entries->set,
                    (struct kafka_record_defects){kafka_entries_corruption(entries), kafka_entries_rejection(entries)});
    }
}

/* Returns the key in state->failures. An error of a whole topic counts for partition 0. `partition` may be NULL. */
static struct kafka_key failure_key(const struct kafka_decoded *response, const struct kafka_partition *partition)
{
    return (struct kafka_key){.topic = partition != NULL ? kafka_topic_named(partition->topic) : NULL,
                              .number = partition != NULL ? MAX(partition->index, 0) : 0,
                              .client = response->sender->client,
                              .api_key = response->info.api_key};
}

static void track_failure(const struct state *state, struct kafka_key key, const struct input *input)
{
    struct failure *failure = kafka_lru_get(state->failures, &key);
    struct run *run = &failure->run;
    const struct kafka_frame_time *now = &input->response.at;

    if (run->count == 0 ||
        kafka_time_between(&run->last.time, &now->time) > unresolved.max_pause_ms * KAFKA_MILLISECOND) {
        *run = (struct run){.start = *now};
    }
    extend_run(run, now);
    failure->latest = *input;
}

/*
 * Forgets a client's unresolved failure after a success in `frame`, unless that frame also had the error. Also forgets
 * the failure under the ID that the topic had before it was recreated.
 */
static void clear_failure(const struct state *state, struct kafka_key key, uint32_t frame)
{
    struct failure *failure = kafka_lru_find(state->failures, &key);

    if (failure != NULL && failure->run.last.frame != frame) {
        kafka_lru_remove(state->failures, failure);
    }
    key.topic = kafka_topic_predecessor(kafka_topic_resolve(key.topic));
    if (key.topic != NULL) {
        kafka_lru_remove(state->failures, kafka_lru_find(state->failures, &key));
    }
}

/*
 * Queues an error of a response with its threshold and likely cause, to decide later whether it persists. The broker's
 * message is copied only once per origin, and never if it may repeat a secret from the request.
 */
static void on_error(void *context, const struct kafka_decoded *message, const struct kafka_response_error *error)
{
    struct state *state = context;
    const struct kafka_model *model = message->history->model;
    const struct kafka_partition *partition = kafka_partition_intern(model->topics, &error->ref);
    const struct threshold *threshold = find_threshold(message, error, partition);

    if (threshold == NULL || has_own_kind(message, error->code)) {
        return;
    }
    struct activity *activity =
        kafka_lru_get(state->activities, &(struct kafka_key){.topic = threshold == &refreshed ? partition->topic : NULL,
                                                             .client = message->sender->client,
                                                             .api_key = message->info.api_key});
    bool is_transactional =
        error->transactional_id.length > 0 && (error->group.length == 0 || kafka_is_fencing_error(error->code));
    bool may_echo_secret = error->is_forwarded || kafka_exchange_state(message)->secrets != NULL;
    const char *owner = kafka_model_intern(model, is_transactional ? error->transactional_id : error->group);
    const struct kafka_key origin = {.topic = partition->topic,
                                     .name = owner,
                                     .client = message->sender->client,
                                     .api_key = message->info.api_key,
                                     .error = error->code};
    bool is_quoted = !may_echo_secret && error->message.length > 0 && kafka_lru_add(state->quoted, &origin);
    const struct kafka_record_defects *defects =
        kafka_lru_find(state->defects, &(struct kafka_key){.partition = partition, .object = message->exchange});
    uint32_t broker_count = kafka_has_several_clusters(model) ? *get_cluster_size(state, message) : state->broker_count;
    const struct input input = {
        .response = kafka_occurrence_in(message, partition),
        .threshold = threshold,
        .explanation = kafka_explain_error(message, error, partition, defects, broker_count),
        .owner = owner,
        .quote = is_quoted ? kafka_model_intern(model, error->message) : NULL,
        .code = error->code,
        .is_transactional = is_transactional,
        .follows_success = activity->success.frame > activity->error_frame,
    };
    kafka_backlog_add(state->backlog, &input);
    const struct kafka_error *type = kafka_error_find(error->code);
    /* Track retriable errors until a success. For a whole topic, only Metadata shows that success. */
    bool is_retriable = type != NULL && type->is_retriable;
    bool is_whole_topic = partition->topic != NULL && partition->index < 0;
    if (is_retriable && (!is_whole_topic || message->info.api_key == KAFKA_API_METADATA)) {
        track_failure(state, failure_key(message, partition), &input);
    }
    activity->error_frame = message->info.at.frame;
    activity->has_lost_topic |= is_missing_topic(error->code);
    state->has_errors = true;
}

static void track_recovered_topics(const struct state *state, const struct kafka_decoded *metadata)
{
    KAFKA_FOR_EACH_ITEM (item, metadata) {
        const struct kafka_key key = {
            .topic = item->partition->topic, .client = metadata->sender->client, .api_key = KAFKA_API_METADATA};
        struct activity *activity = item->partition->index == 0 ? kafka_lru_find(state->activities, &key) : NULL;
        if (activity != NULL && activity->error_frame != metadata->info.at.frame) {
            activity->success = metadata->info.at;
        }
    }
}

/*
 * Records the successes in a response, which end runs of errors and resolve failures. Also stores the number of brokers
 * in a Metadata response, which helps to explain errors.
 */
static void on_message(void *context, const struct kafka_decoded *message)
{
    struct state *state = context;
    int16_t api_key = message->info.api_key;

    if (message->info.is_request) {
        return;
    }
    const struct kafka_contents *contents = kafka_contents(message);
    if (api_key == KAFKA_API_METADATA && contents->result == KAFKA_WALK_COMPLETE) {
        state->broker_count = kafka_list_count(contents->brokers);
        *get_cluster_size(state, message) = state->broker_count;
        if (state->has_errors) {
            track_recovered_topics(state, message);
        }
    }
    if (state->has_errors) {
        KAFKA_FOR_EACH_ITEM (item, message) {
            if (item->error == 0) {
                clear_failure(state, failure_key(message, item->partition), message->info.at.frame);
            }
        }
        clear_failure(state, failure_key(message, NULL), message->info.at.frame);
    }
    if (!contents->has_errors && (api_key == KAFKA_API_PRODUCE || state->has_errors)) {
        struct activity *activity = kafka_lru_get(
            state->activities, &(struct kafka_key){.client = message->sender->client, .api_key = api_key});
        activity->success = message->info.at;
        if (contents->result != KAFKA_WALK_COMPLETE) {
            activity->truncated_frame = message->info.at.frame;
        }
        if (activity->first_success.frame == 0) {
            activity->first_success = activity->success;
        }
    }
}

/*
 * Returns the client's Produce activity if its writes succeed while Metadata reports a missing topic; else NULL. It may
 * not need the topic: the Java producer requests metadata until metadata.max.idle.ms after its last record.
 */
static const struct activity *find_unaffected_producer(const struct state *state, const struct series *series)
{
    const struct kafka_tally *tally = &series->tally;

    if (series->api_key != KAFKA_API_METADATA || !is_missing_topic(series->code) || tally->has_other_clients) {
        return NULL;
    }
    const struct activity *writes =
        kafka_lru_find(state->activities, &(struct kafka_key){.client = tally->client, .api_key = KAFKA_API_PRODUCE});
    if (writes == NULL || writes->has_lost_topic || writes->success.frame == 0) {
        return NULL;
    }
    int64_t time_without_write = kafka_time_between(&writes->success.time, &tally->evidence.last.time);
    return time_without_write < steady.max_pause_ms * KAFKA_MILLISECOND ? writes : NULL;
}

static const char *describe_error(const struct kafka_finding_report *report, int16_t code)
{
    const struct kafka_error *type = kafka_error_find(code);

    return type != NULL ? type->name : wmem_strdup_printf(report->scope, "error %d", code);
}

/* Describes the topic of a series, or its partition if it has only one. The series must have a topic. */
static const char *describe_partitions(const struct kafka_finding_report *report, const struct series *series)
{
    const struct kafka_topic *topic = kafka_lru_key(series)->topic;

    return kafka_describe_partition(
        report, kafka_partition_get(report->history->model->topics, topic, series->tally.partition));
}

/* Names what the requests were for: a group or transactional ID, or else a topic, or else the client. */
static const char *name_subject(const struct kafka_finding_report *report, const struct series *series)
{
    const struct kafka_key *key = kafka_lru_key(series);

    if (key->name != NULL) {
        return wmem_strdup_printf(report->scope, "%s %s", key->is_transactional ? "transactional ID" : "group",
                                  key->name);
    }
    if (key->topic != NULL) {
        return describe_partitions(report, series);
    }
    return kafka_name_client(series->tally.client);
}

/* Adds the finding for a series, with its kind and title. */
static struct kafka_finding *add_finding(struct kafka_finding_report *report, const struct series *series)
{
    const struct kafka_tally *tally = &series->tally;
    const struct kafka_key *key = kafka_lru_key(series);
    enum kafka_explanation_kind cause = series->explanation.kind;
    const char *subject = name_subject(report, series);

    if (cause == KAFKA_EXPLAINED_OFFLINE_BROKER || cause == KAFKA_EXPLAINED_OFFLINE_DISK) {
        return kafka_finding_add(report, KAFKA_FINDING_PARTITION_OFFLINE, key, &tally->evidence,
                                 tally->partition < 0 ? "Several partitions of %s have no leader" : "%s has no leader",
                                 subject);
    }
    const char *requests = "Requests";
    if (!series->has_other_errors) {
        requests = wmem_strdup_printf(report->scope, "%s requests", kafka_api_find(series->api_key)->name);
    }
    return kafka_finding_add(report, KAFKA_FINDING_PERSISTENT_ERROR, key, &tally->evidence, "%s for %s failed with %s",
                             requests, subject, describe_error(report, series->code));
}

/* Adds a sentence such as "5 requests from billing to broker 1 got this error", with what the title omits. */
static void observe_requests(const struct kafka_finding_report *report, struct kafka_finding *finding,
                             const struct series *series)
{
    const struct kafka_tally *tally = &series->tally;
    const struct kafka_key *key = kafka_lru_key(series);
    wmem_strbuf_t *text = wmem_strbuf_new(report->scope, kafka_describe_count(report, tally->count, "request"));

    wmem_strbuf_append_printf(text, " from %s", kafka_tally_clients(report, tally));
    if (tally->broker != NULL) {
        wmem_strbuf_append_printf(text, " to %s", kafka_describe_broker(report, tally->broker));
    }
    if (key->name != NULL && key->topic != NULL) {
        wmem_strbuf_append_printf(text, " for %s", describe_partitions(report, series));
    }
    const char *error =
        finding->kind == KAFKA_FINDING_PARTITION_OFFLINE ? describe_error(report, series->code) : "this error";
    kafka_finding_observe(report, finding, "%s got %s%s", wmem_strbuf_get_str(text), error,
                          series->has_other_errors ? " or a similar one" : "");
}

/* Adds and returns the finding for a series of the same error, with its requests, its cause and the broker's text. */
static struct kafka_finding *report_series(struct kafka_finding_report *report, const struct series *series)
{
    const struct kafka_tally *tally = &series->tally;
    const struct kafka_key *key = kafka_lru_key(series);
    const struct kafka_identity *sender = tally->exchange->identity;
    struct kafka_finding *finding = add_finding(report, series);

    observe_requests(report, finding, series);
    kafka_tally_describe(report, tally, finding);
    finding->error = series->code;
    finding->group = key->is_transactional ? NULL : key->name;
    kafka_explanation_describe(report, &series->explanation, series->api_key, finding);
    if (series->code == KAFKA_ERROR_MESSAGE_TOO_LARGE || series->code == KAFKA_ERROR_RECORD_LIST_TOO_LARGE) {
        kafka_finding_observe(report, finding, "The largest had %" PRId64 " bytes", series->size);
    }
    if (sender != NULL && sender->user != NULL && finding->advice == KAFKA_ADVICE_PERSISTENT_ERROR_ACL) {
        kafka_finding_observe(report, finding, "The user is %s", sender->user);
    }
    kafka_finding_quote(report, finding, series->quote);
    return finding;
}

/* Returns whether the failed work has moved to another broker. `brokers` is the set of the IDs in the capture. */
static bool has_moved(const struct state *state, const struct failure *failure, const struct kafka_lru *brokers)
{
    const struct kafka_occurrence *last = &failure->latest.response;
    int16_t api_key = last->exchange->api_key;

    if (failure->latest.code == KAFKA_ERROR_NOT_COORDINATOR) {
        const struct kafka_key key = {.client = last->client, .api_key = KAFKA_API_FIND_COORDINATOR};
        const struct activity *lookup = kafka_lru_find(state->activities, &key);
        return lookup != NULL && lookup->success.frame > last->at.frame;
    }
    if (api_key != KAFKA_API_PRODUCE && api_key != KAFKA_API_FETCH) {
        return false;
    }
    /* Count only a leader whose traffic the capture lacks. */
    int32_t leader = kafka_partition_leadership(last->partition)->leader;
    return leader >= 0 && kafka_lru_find(brokers, &(struct kafka_key){.number = leader}) == NULL;
}

/* Returns whether the client may have succeeded unseen. `brokers` is the set of the IDs in the capture. */
static bool may_have_recovered(const struct state *state, const struct kafka_finding_report *report,
                               const struct failure *failure, const struct kafka_lru *brokers)
{
    const struct kafka_occurrence *last = &failure->latest.response;
    int16_t api_key = last->exchange->api_key;
    const struct activity *work =
        kafka_lru_find(state->activities, &(struct kafka_key){.client = last->client, .api_key = api_key});
    const struct kafka_group *group = kafka_client_group(last->client);

    /* A truncated response may hide a success. */
    if (work != NULL && work->truncated_frame > failure->run.start.frame) {
        return true;
    }
    /* A rebalance may have handed the partition to another consumer. */
    if (api_key == KAFKA_API_FETCH && group != NULL && group->changed.frame > last->at.frame) {
        return true;
    }
    int64_t time_since_error = kafka_time_between(&last->at.time, &report->history->tcp->last_time);
    return has_moved(state, failure, brokers) && time_since_error >= MIN_EPISODE_PAUSE;
}

/* Maps the key of a series to one of its failures that no success followed. */
static struct kafka_lru *find_unresolved(const struct state *state, const struct kafka_finding_report *report)
{
    const struct kafka_links links = kafka_links_collect(report);
    struct kafka_lru *brokers = kafka_lru_new_totals(report->scope, 0);
    struct kafka_lru *found = kafka_lru_new_totals(report->scope, sizeof(struct kafka_occurrence));

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        const struct kafka_broker_peer *peer = link->connection != NULL ? &link->connection->broker : NULL;
        (void)kafka_lru_add(brokers, &(struct kafka_key){.number = kafka_finding_broker_id(report, peer)});
    }
    for (const struct failure *each = NULL; (each = kafka_lru_next(state->failures, each)) != NULL;) {
        const struct kafka_key key = series_key(&each->latest);
        if (has_reached(&each->run, &unresolved) &&
            (is_failed_work(key.api_key, key.error) || each->run.count >= steady.count) &&
            !may_have_recovered(state, report, each, brokers)) {
            *(struct kafka_occurrence *)kafka_lru_get(found, &key) = each->latest.response;
        }
    }
    return found;
}

/* Adds a sentence about a failure that no success followed. It names the client and partition if there are several. */
static void observe_unresolved(const struct kafka_finding_report *report, struct kafka_finding *finding,
                               const struct series *series, const struct kafka_occurrence *failure)
{
    if (!series->tally.has_other_clients && series->tally.partition == failure->partition->index) {
        kafka_finding_observe(report, finding, "No success followed");
    } else if (failure->partition->topic == NULL) {
        kafka_finding_observe(report, finding, "No success followed for %s",
                              kafka_describe_client(report, failure->client));
    } else {
        kafka_finding_observe(report, finding, "No success followed for %s on %s",
                              kafka_describe_client(report, failure->client),
                              kafka_describe_partition(report, failure->partition));
    }
}

/*
 * Reports each series of errors that persisted, that no success followed (a warning), or that kept returning (a note).
 * A missing topic is only a note if the client's writes succeed, and is ignored if they began well before the errors.
 */
static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    const struct kafka_lru *failures = find_unresolved(state, report);

    for (const struct series *series = NULL; (series = kafka_lru_next(state->series, series)) != NULL;) {
        const struct kafka_occurrence *failure = kafka_lru_find(failures, kafka_lru_key(series));
        const struct activity *producer = series->is_persistent ? find_unaffected_producer(state, series) : NULL;
        if (producer != NULL && kafka_time_between(&producer->first_success.time, &series->tally.evidence.first.time) >
                                    steady.duration_ms * KAFKA_MILLISECOND) {
            continue;
        }
        if (series->is_persistent) {
            struct kafka_finding *finding = report_series(report, series);
            if (producer != NULL) {
                finding->severity = KAFKA_FINDING_NOTE;
                kafka_finding_observe(report, finding, "Its writes to other topics succeed");
            }
        } else if (failure != NULL && find_unaffected_producer(state, series) == NULL) {
            struct kafka_finding *finding = report_series(report, series);
            finding->severity = KAFKA_FINDING_WARNING;
            observe_unresolved(report, finding, series, failure);
        } else if (series->episodes >= MIN_EPISODES) {
            struct kafka_finding *finding = report_series(report, series);
            finding->severity = KAFKA_FINDING_NOTE;
            kafka_finding_observe(report, finding, "It came and went %" PRId64 " times", series->episodes);
        }
    }
}

const struct kafka_detector kafka_persistent_error_detector = {
    .create = create,
    .on_error = on_error,
    .on_message = on_message,
    .on_set = on_set,
    .on_entry_end = on_entry_end,
    .report = report_findings,
};
