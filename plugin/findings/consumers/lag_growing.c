/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds groups whose committed offsets fall ever further behind. Fetch offsets would hide that: clients fetch ahead. */
#include <inttypes.h>

#include "model/partitions.h"
#include "history/group/offsets.h"
#include "findings/detector.h"
#include "findings/consumers/trend.h"
#include "containers/list.h"
#include "model/topic_ids.h"

#define MAX_GROUPS 8192
#define MAX_OFFSET (INT64_C(1) << 59)

/* TRANSITIONAL */
struct kafka_commit_lag {
    int64_t lag;
    bool is_inferred;
    uint32_t frame;
    struct kafka_topic_partition topic_partition;
    int64_t offset;
};

struct detector {
    struct kafka_lru *groups;     /* group → struct group */
    struct kafka_lru *partitions; /* group, topic, partition → struct partition */
};

struct partition {
    struct kafka_commit_lag latest;
    int64_t assumed; /* offsets presumably written since the high watermark was reported */
};

struct group {
    struct kafka_trend trend;
    int64_t lag; /* sum over the partitions */
    uint32_t partitions;
    struct kafka_commit_lag worst; /* the partition that is furthest behind */
    const char *client_id;         /* which committed it */
};

static void *create(struct kafka_history *history)
{
    struct detector *detector = wmem_new(history->scope, struct detector);

    detector->groups = kafka_lru_new(history, sizeof(struct group), MAX_GROUPS);
    detector->partitions = kafka_lru_new(history, sizeof(struct partition), KAFKA_LRU_LIMIT);
    return detector;
}

static void add(int64_t *total, int64_t change)
{
    *total = CLAMP(*total + change, -MAX_OFFSET, MAX_OFFSET);
}

static void track_partition(const struct detector *detector, const struct kafka_sender *sender, struct group *group,
                            struct kafka_commit_lag commit, struct kafka_lag_sample *sample)
{
    const struct kafka_topic_partition *at = &commit.topic_partition;
    struct partition *partition =
        kafka_lru_get(detector->partitions, &(struct kafka_key){{sender->group, at->topic}, {at->partition}});
    const struct kafka_commit_lag *previous = &partition->latest;
    int64_t assumed = 0;

    commit.lag = MIN(commit.lag, MAX_OFFSET);
    /* Neither the backlog of a new partition nor a rewind is growth. */
    if (previous->frame == 0) {
        group->partitions++;
    } else if (commit.offset >= previous->offset) {
        add(&sample->growth, commit.lag - previous->lag);
        add(&sample->consumed, MIN(commit.offset - previous->offset, MAX_OFFSET));
        /* A slow consumer rarely fetches. Until it does, working through its buffer does not show that it catches up.
         */
        if (commit.frame == previous->frame && commit.lag > 0) {
            assumed = CLAMP(partition->assumed + previous->lag - commit.lag, 0, MAX_OFFSET);
        }
    }
    add(&sample->growth, assumed - partition->assumed);
    add(&sample->assumed, assumed - partition->assumed);
    add(&group->lag, commit.lag - previous->lag);
    *partition = (struct partition){commit, assumed};
    if (commit.lag >= group->worst.lag || kafka_topic_partitions_equal(at, &group->worst.topic_partition)) {
        group->worst = commit;
        group->client_id = sender->client_id;
    }
}

static void on_message(void *state, const struct kafka_observation *seen)
{
    const struct detector *detector = state;

    if (!seen->info.is_request || seen->state->commits == NULL || seen->sender->group == NULL) {
        return;
    }
    struct group *group = kafka_lru_get(detector->groups, &(struct kafka_key){.refs = {seen->sender->group}});
    struct kafka_lag_sample sample = group->trend.latest;
    for (uint32_t i = 0; i < kafka_list_count(seen->state->commits); i++) {
        const struct kafka_group_offset *commit = wmem_array_index(seen->state->commits, i);
        const struct kafka_log_offset lag = kafka_partition_lag(commit->partition, commit->offset, seen->info.at.frame);
        if (lag.frame != 0) {
            track_partition(detector, seen->sender, group,
                            (struct kafka_commit_lag){lag.offset, lag.is_inferred, lag.frame,
                                                      kafka_named_partition(commit->partition), commit->offset},
                            &sample);
            sample.at = seen->info.at;
        }
    }
    if (sample.at.frame == seen->info.at.frame) {
        kafka_trend_add(&group->trend, &sample);
    }
}

static void add_finding(struct kafka_finding_report *report, const struct group *group,
                        const struct kafka_lag_sample *start)
{
    const struct kafka_lag_sample *end = &group->trend.latest;
    const struct kafka_topic_partition *worst = &group->worst.topic_partition;
    const char *name = kafka_lru_key(group)->refs[0];
    const char *topic = kafka_describe_topic(report, worst->topic);
    const char *several = wmem_strdup_printf(report->scope, "%u partitions including ", group->partitions);
    struct kafka_evidence evidence = {0};

    kafka_evidence_add(&evidence, &start->at);
    kafka_evidence_add(&evidence, &end->at);
    kafka_evidence_add_frame(&evidence, group->worst.frame);
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_LAG_GROWING, &evidence,
        "The lag of group %s on %s%s grew by %" PRId64 " offsets in %s, reaching %s%" PRId64
        ", while its commits advanced by %" PRId64,
        name, group->partitions > 1 ? several : "", kafka_describe_partition(report, worst->topic, worst->partition),
        end->growth - end->assumed - start->growth, kafka_describe_duration(report, kafka_evidence_duration(&evidence)),
        end->assumed > 0 ? "at least " : "", group->lag, end->consumed - start->consumed);
    finding->is_likely = group->worst.is_inferred;
    finding->group = name;
    finding->client_id = group->client_id;
    finding->topic = topic;
    finding->partition = group->worst.lag > group->lag - group->lag / 4 ? worst->partition : -1;
    finding->offset = finding->partition >= 0 ? group->worst.offset : -1;
    finding->count = group->lag;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    const struct detector *detector = state;

    for (const struct group *group = NULL; (group = kafka_lru_next(detector->groups, group)) != NULL;) {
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
