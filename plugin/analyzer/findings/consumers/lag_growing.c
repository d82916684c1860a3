/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds groups whose lag keeps growing. It uses committed offsets, because clients fetch ahead. For each commit
 * request, it sums the change in lag over the partitions and adds a sample to the group's trend. A group is reported if
 * that trend shows a steady rise (trend.c). Initial lag and rewinds do not count as growth. Until a new high watermark
 * is seen, a partition that is still behind is assumed to grow as fast as it is consumed.
 */
#include "analyzer/findings/consumers/trend.h"
#include "analyzer/findings/detector.h"
#include "history/group/offsets.h"
#include "model/partitions.h"

#define MAX_GROUPS 8192
#define MAX_OFFSET (INT64_C(1) << 59)

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *groups;     /* by group; also by group and deleted topic */
    struct kafka_lru *partitions; /* by group and partition */
};

/* An offset in a commit request. */
struct commit {
    const struct kafka_group_offset *request;
    int64_t lag;
    uint32_t frame; /* of the request */
    uint32_t watermark_frame;
    const struct kafka_client *client;
};

struct partition {
    struct commit latest;
    int64_t assumed; /* offsets presumably written since the high watermark was reported */
};

struct group {
    struct kafka_trend trend;
    int64_t lag; /* sum over the partitions */
    uint32_t partitions;
    struct commit worst; /* of the partition that is furthest behind */
};

static void add(int64_t *total, int64_t change)
{
    *total = CLAMP(*total + change, -MAX_OFFSET, MAX_OFFSET);
}

/* Removes the lag on the deleted predecessor of a recreated topic. Saves the trend so far for a separate finding. */
static void forget_predecessor(const struct state *state, struct group *group, struct kafka_key key)
{
    key.partition =
        kafka_partition_in(key.partition, kafka_topic_predecessor(kafka_topic_resolve(key.partition->topic)));
    struct partition *deleted = key.partition != NULL ? kafka_lru_find(state->partitions, &key) : NULL;

    if (deleted == NULL) {
        return;
    }
    const struct kafka_key ended = {.group = key.group, .topic = key.partition->topic};
    if (kafka_lru_add(state->groups, &ended)) {
        *(struct group *)kafka_lru_get(state->groups, &ended) = *group;
    }
    group->trend = (struct kafka_trend){0};

    add(&group->lag, -deleted->latest.lag);
    group->partitions -= MIN(group->partitions, 1);
    if (group->worst.request == deleted->latest.request) {
        group->worst = (struct commit){0};
    }
    kafka_lru_remove(state->partitions, deleted);
}

static void track_partition(const struct state *state, struct group *group, struct commit commit,
                            struct kafka_lag_sample *sample)
{
    const struct kafka_key key = {.partition = commit.request->partition, .group = commit.request->group};
    struct partition *partition = kafka_lru_get(state->partitions, &key);
    const struct commit *previous = &partition->latest;
    int64_t assumed = 0;

    /* Do not count a new partition's initial lag or a rewind as growth. */
    if (previous->request == NULL) {
        forget_predecessor(state, group, key);
        group->partitions++;
    } else if (commit.request->offset >= previous->request->offset) {
        add(&sample->growth, commit.lag - previous->lag);
        add(&sample->consumed, MIN(commit.request->offset - previous->request->offset, MAX_OFFSET));
        /* Assume that the lag has not fallen while the high watermark is stale: a slow consumer rarely fetches. */
        if (commit.watermark_frame == previous->watermark_frame && commit.lag > 0) {
            assumed = CLAMP(partition->assumed + previous->lag - commit.lag, 0, MAX_OFFSET);
        }
    }
    add(&sample->growth, assumed - partition->assumed);
    add(&sample->assumed, assumed - partition->assumed);
    add(&group->lag, commit.lag - previous->lag);
    *partition = (struct partition){commit, assumed};
    if (group->worst.request == NULL || commit.lag >= group->worst.lag ||
        kafka_partitions_equal(key.partition, group->worst.request->partition)) {
        group->worst = commit;
    }
}

static void process(void *context, const void *input)
{
    const struct state *state = context;
    const struct kafka_occurrence *request = input;
    wmem_array_t *offsets = request->exchange->state->commits;
    const struct kafka_group_offset *all = wmem_array_get_raw(offsets);
    struct group *group = kafka_lru_get(state->groups, &(struct kafka_key){.group = all->group});
    struct kafka_lag_sample sample = group->trend.latest;

    for (const struct kafka_group_offset *each = all; each < all + kafka_list_count(offsets); each++) {
        const struct kafka_log_offset lag = kafka_partition_lag(each->partition, each->offset, request->at.frame);
        if (lag.frame != 0) {
            track_partition(
                state, group,
                (struct commit){each, MIN(lag.offset, MAX_OFFSET), request->at.frame, lag.frame, request->client},
                &sample);
            sample.at = request->at;
        }
    }
    if (sample.at.frame == request->at.frame) {
        kafka_trend_add(&group->trend, &sample);
    }
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct kafka_occurrence), process, state);
    state->groups = kafka_lru_new(history, sizeof(struct group), MAX_GROUPS);
    state->partitions = kafka_lru_new(history, sizeof(struct partition), KAFKA_LRU_LIMIT);
    return state;
}

/* Queues each commit request. It shows the group's progress even if it is rejected or its response is missing. */
static void on_message(void *context, const struct kafka_decoded *message)
{
    const struct state *state = context;

    if (message->info.is_request && kafka_exchange_state(message)->commits != NULL && message->sender->group != NULL) {
        const struct kafka_occurrence request = kafka_occurrence_in(message, NULL);
        kafka_backlog_add(state->backlog, &request);
    }
}

static void add_finding(struct kafka_finding_report *report, const struct group *group,
                        const struct kafka_lag_sample *start)
{
    const struct kafka_lag_sample *end = kafka_trend_find_end(&group->trend, start);
    const struct kafka_group_offset *worst = group->worst.request;
    const struct kafka_log_offset lag = kafka_partition_lag(worst->partition, worst->offset, group->worst.frame);
    const struct kafka_key subject = {
        .topic = worst->partition->topic, .client = group->worst.client, .group = worst->group};
    const char *several = wmem_strdup_printf(report->scope, "%u partitions including ", group->partitions);
    const struct kafka_lag_sample *latest = &group->trend.latest;
    int64_t reached = group->lag + (end->growth - end->assumed) - (latest->growth - latest->assumed);
    struct kafka_evidence evidence = {0};

    /* Skip the finding if the lag is now unknown, as when an inferred topic name was withdrawn. */
    if (lag.frame == 0) {
        return;
    }
    kafka_evidence_add(&evidence, &start->at);
    kafka_evidence_add(&evidence, &end->at);
    kafka_evidence_add_frame(&evidence, group->worst.watermark_frame);
    struct kafka_finding *finding = kafka_finding_add(report, KAFKA_FINDING_LAG_GROWING, &subject, &evidence,
                                                      "The lag of group %s grew to %s%" PRId64, worst->group->id,
                                                      end->assumed > 0 ? "at least " : "", reached);
    kafka_finding_observe(
        report, finding, "On %s%s, it grew by %" PRId64 " offsets in %s, while the commits advanced by %" PRId64,
        group->partitions > 1 ? several : "", kafka_describe_partition(report, worst->partition),
        end->growth - end->assumed - start->growth, kafka_describe_duration(report, kafka_evidence_duration(&evidence)),
        end->consumed - start->consumed);
    finding->is_topic_inferred = lag.is_inferred;
    if (group->worst.lag > group->lag - group->lag / 4) {
        finding->partition = worst->partition->index;
        finding->offset = worst->offset;
    }
    finding->count = reached;
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct group *group = NULL; (group = kafka_lru_next(state->groups, group)) != NULL;) {
        const struct kafka_lag_sample *start = kafka_trend_find_rise(&group->trend);
        if (start != NULL) {
            add_finding(report, group, start);
        }
    }
}

const struct kafka_detector kafka_lag_growing_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
