/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Evaluates the state in consumption.h. Besides stalls (stalls.c), it reports:
 * - Growing lag, unless lag_growing.c reported it: the fetch lag rises steadily (trend.c), or the committed lag has
 *   doubled and the commits trail the log by MIN_TRAIL.
 * - New partitions: the first write came MIN_HEAD_START or more after the consumer started, and neither a fetch nor
 *   a rebalance followed for at least MIN_UNNOTICED.
 * - Reread records: a group that rebalanced and never advanced a commit received MIN_REREAD offsets again, or a group's
 *   restarts repeated the last record MIN_REPEATED_LAST times.
 * - Committed offsets that went backward.
 */
#include "analyzer/findings/consumers/stalls.h"
#include "model/partitions.h"

#define MIN_REREAD        20 /* offsets; a single restart can repeat a few */
#define MIN_REPEATED_LAST 4  /* a restart may happen to interrupt the last record of a partition */

/* A lag of few offsets counts if it has doubled, and the commits trail the log by this time. */
#define MIN_SMALL_LAG 10
#define MIN_TRAIL     (20000 * KAFKA_MILLISECOND)

/* A partition is new if first written MIN_HEAD_START after the consumer began, and overlooked after MIN_UNNOTICED. */
#define MIN_HEAD_START (5000 * KAFKA_MILLISECOND)
#define MIN_UNNOTICED  (20000 * KAFKA_MILLISECOND) /* twice this for a warning */

/* Only this many partitions after the highest one that a consumer reads are examined, to bound the run time. */
#define MAX_NEW_PARTITIONS 64

/* The sums over a consumer's partitions of one topic. */
struct topic {
    const struct kafka_consumption *last; /* with the highest index */
    const struct kafka_consumption *most_reread;
    int64_t reread;
    int64_t repeated_last; /* as in struct kafka_consumption */
};

static void report_rewind(struct kafka_finding_report *report, const struct kafka_consumer *consumer)
{
    static const struct {
        const char *action;
        enum kafka_advice_id advice;
    } origins[] = {
        [KAFKA_REWIND_UNSEEN] = {"found the lower offset, and the capture lacks its commit",
                                 KAFKA_ADVICE_COMMIT_REWOUND_OUTSIDE},
        [KAFKA_REWIND_TOOL] = {"set it from outside the group", KAFKA_ADVICE_COMMIT_REWOUND_OUTSIDE},
        [KAFKA_REWIND_UNKNOWN] = {"committed the lower offset, and the capture may lack its Fetch messages",
                                  KAFKA_ADVICE_COMMIT_REWOUND},
        [KAFKA_REWIND_RESTART] = {"had restarted before the committed offset", KAFKA_ADVICE_COMMIT_REWOUND_SEEK},
        [KAFKA_REWIND_SEEK] = {"then went back to that offset", KAFKA_ADVICE_COMMIT_REWOUND_SEEK},
        [KAFKA_REWIND_MEMBER] = {"committed the lower offset", KAFKA_ADVICE_COMMIT_REWOUND},
    };
    const struct kafka_rewind *rewind = &consumer->rewind;
    const struct kafka_key subject = {
        .partition = rewind->partition, .client = rewind->client, .group = kafka_lru_key(consumer)->group};
    struct kafka_evidence evidence = {0};

    kafka_evidence_add_frame(&evidence, rewind->from.at.frame);
    kafka_evidence_add(&evidence, &rewind->to.at);
    kafka_evidence_merge(&evidence, &consumer->rewound);
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_COMMIT_REWOUND, &subject, &evidence,
                          "The committed offsets of group %s went backwards %s", subject.group->id,
                          kafka_describe_times(report, consumer->rewind_count));
    kafka_finding_observe(report, finding, "The offset of %s went from %" PRId64 " to %" PRId64 ". %s %s",
                          kafka_describe_partition(report, rewind->partition), rewind->from.offset, rewind->to.offset,
                          kafka_describe_client(report, rewind->client), origins[rewind->origin].action);
    finding->severity = rewind->origin == KAFKA_REWIND_MEMBER ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    finding->advice = origins[rewind->origin].advice;
    finding->offset = rewind->to.offset;
    finding->count = consumer->rewind_count;
}

/* Returns whether a group rebalanced after it began to read the partition, and never advanced a commit. */
static bool restarts_without_commit(const struct kafka_consumptions *state, const struct kafka_group *group,
                                    const struct kafka_consumption *consumption)
{
    const struct kafka_consumer *consumer = kafka_lru_find(state->consumers, &(struct kafka_key){.group = group});
    bool has_advanced = consumer != NULL ? consumer->advanced.frame != 0 : group->has_offsets;

    if (has_advanced || group->type == KAFKA_GROUP_UNKNOWN) {
        return false;
    }
    return group->epoch != 1 && group->changed.frame >= consumption->first.frame;
}

/* Reports a group that received records again because its commits are missing or off by one. */
static void report_reread(const struct kafka_consumptions *state, struct kafka_finding_report *report,
                          const struct topic *topic)
{
    const struct kafka_consumption *consumption = topic->most_reread;
    struct kafka_key subject = *kafka_lru_key(topic);
    struct kafka_evidence evidence = {0};

    subject.group = kafka_consumption_group(report->history->model, consumption);
    if (subject.group == NULL) {
        return;
    }
    bool is_off_by_one = topic->repeated_last >= MIN_REPEATED_LAST && topic->repeated_last > topic->reread / 2;
    bool is_uncommitted = topic->reread >= MIN_REREAD && restarts_without_commit(state, subject.group, consumption);
    if (!is_off_by_one && !is_uncommitted) {
        return;
    }
    subject.client = consumption->client;
    kafka_evidence_add_frame(&evidence, consumption->first.frame);
    kafka_evidence_add(&evidence, &consumption->rewinds.first);
    kafka_evidence_add(&evidence, &consumption->rewinds.last);
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_RECORDS_REREAD, &subject, &evidence,
                          "Group %s received %s%" PRId64 " offsets of %s again", subject.group->id,
                          topic->repeated_last > topic->reread ? "at least " : "",
                          MAX(topic->reread, topic->repeated_last), kafka_describe_topic(report, subject.topic));
    kafka_finding_observe(report, finding, "%s went back to them after it rejoined",
                          kafka_describe_client(report, consumption->client));
    if (is_off_by_one) {
        finding->advice = KAFKA_ADVICE_RECORDS_REREAD_OFF_BY_ONE;
    }
    finding->severity = consumption->rewinds.count > 1 ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    finding->offset = consumption->rewinds.offset;
    finding->count = MAX(topic->reread, topic->repeated_last);
}

/*
 * Returns the time of the consumer's first fetch from a partition, or of the first write to it if that came later.
 * Otherwise, the partitions of a new topic would look as if they had been added, although they all start at once.
 */
static const struct kafka_frame_time *find_reading_start(const struct kafka_consumptions *state,
                                                         const struct kafka_consumption *consumption)
{
    const struct kafka_log_growth *log =
        kafka_lru_find(state->logs, &(struct kafka_key){.partition = consumption->partition});

    if (log != NULL && log->created.frame > consumption->first.frame) {
        return &log->created;
    }
    return &consumption->first;
}

/* Returns the log of a partition that was first written well after the consumer started and is unread, or NULL. */
static const struct kafka_log_growth *find_new_log(const struct kafka_consumptions *state,
                                                   const struct kafka_consumption *consumption,
                                                   const struct kafka_partition *partition)
{
    const struct kafka_group *group = kafka_lru_key(consumption)->group;
    const struct kafka_log_growth *log = kafka_lru_find(state->logs, &(struct kafka_key){.partition = partition});

    if (log == NULL || log->created.frame == 0 || log->joined_frame != 0) {
        return NULL;
    }
    bool has_rebalanced_since = group != NULL && group->changed.frame > log->created.frame;
    if (has_rebalanced_since) {
        return NULL;
    }
    const struct kafka_frame_time *start = find_reading_start(state, consumption);
    bool is_added_later =
        consumption->position > 0 && kafka_time_between(&start->time, &log->created.time) >= MIN_HEAD_START;
    bool is_overlooked = kafka_time_between(&log->created.time, &consumption->seen.time) >= MIN_UNNOTICED;
    return is_added_later && is_overlooked ? log : NULL;
}

/* Returns a partition of a topic under its name or its ID, or NULL if it has not appeared under either. */
static const struct kafka_partition *find_partition(const struct kafka_partition *wanted)
{
    const struct kafka_topic_forms forms = kafka_topic_forms(wanted->topic);

    for (unsigned i = 0; i < forms.count; i++) {
        const struct kafka_partition *partition = kafka_partition_in(wanted, forms.all[i]);
        if (partition != NULL) {
            return partition;
        }
    }
    return NULL;
}

/* Returns whether a group is classic, and the capture shows at least as many members as the leader's roster lists. */
static bool shows_all_members(const struct kafka_group *group)
{
    return group != NULL && group->type == KAFKA_GROUP_CLASSIC &&
           kafka_list_count(group->roster) <= group->active.length;
}

/* Reports new partitions that are not read. Any captured member would have seen a rebalance that assigned them. */
static void report_new_partitions(const struct kafka_consumptions *state, struct kafka_finding_report *report,
                                  const struct topic *topic)
{
    const struct kafka_consumption *consumption = topic->last;
    struct kafka_key subject = *kafka_lru_key(topic);
    struct kafka_evidence evidence = {0};
    int64_t unread = 0;
    uint32_t count = 0;

    for (int32_t i = 1; i <= MAX_NEW_PARTITIONS && consumption->partition->index <= INT32_MAX - i; i++) {
        const struct kafka_partition wanted = {consumption->partition->topic,
                                               .index = consumption->partition->index + i};
        const struct kafka_partition *partition = find_partition(&wanted);
        const struct kafka_log_growth *log = partition != NULL ? find_new_log(state, consumption, partition) : NULL;
        if (log != NULL) {
            count++;
            unread = kafka_add64(unread, kafka_partition_log_end(partition).offset);
            kafka_evidence_add(&evidence, &log->created);
        }
    }
    if (count == 0) {
        return;
    }
    subject.client = consumption->client;
    kafka_evidence_add(&evidence, &consumption->seen);
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_UNASSIGNED_PARTITIONS, &subject, &evidence, "%s was not seen to read %s of %s",
        kafka_describe_consumer(report, &subject), kafka_describe_count(report, count, "new partition"),
        kafka_describe_topic(report, subject.topic));
    kafka_finding_observe(report, finding, "In %s, %" PRId64 " offsets were written there, and no rebalance followed",
                          kafka_describe_duration(report, kafka_evidence_duration(&evidence)), unread);
    bool is_lasting = kafka_evidence_duration(&evidence) >= 2 * MIN_UNNOTICED;
    finding->severity = is_lasting && shows_all_members(subject.group) ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    finding->count = unread;
    finding->advice = KAFKA_ADVICE_UNASSIGNED_PARTITIONS_NEW;
}

/*
 * Sums each consumer's partitions by topic, and reports unread new partitions and reread records. Offsets do not count
 * as reread if several consumers with one client ID read the partition (`is_shared`).
 */
static void report_topics(const struct kafka_consumptions *state, struct kafka_finding_report *report)
{
    struct kafka_lru *topics = kafka_lru_new_totals(report->scope, sizeof(struct topic));

    for (const struct kafka_consumption *each = NULL; (each = kafka_consumptions_next(state, each)) != NULL;) {
        struct kafka_key key = kafka_consumer_key(each);
        key.topic = each->partition->topic;
        if (each->client == NULL) {
            continue;
        }
        struct topic *topic = kafka_lru_get(topics, &key);
        if (topic->last == NULL || each->partition->index > topic->last->partition->index) {
            topic->last = each;
        }
        if (topic->most_reread == NULL || each->reread > topic->most_reread->reread) {
            topic->most_reread = each;
        }
        topic->repeated_last += each->repeated_last;
        if (!each->is_shared) {
            topic->reread = kafka_add64(topic->reread, each->reread);
        }
    }
    for (const struct topic *each = NULL; (each = kafka_lru_next(topics, each)) != NULL;) {
        report_new_partitions(state, report, each);
        report_reread(state, report, each);
    }
}

/* Returns whether a consumer commits more often than every MIN_TRAIL, in any partition. `consumer` may be NULL. */
static bool commits_often(const struct kafka_consumer *consumer)
{
    if (consumer == NULL) {
        return false;
    }
    if (consumer->commit_interval > 0 && consumer->commit_interval < MIN_TRAIL) {
        return true;
    }
    return consumer->longest_gap > 0 && consumer->longest_gap < MIN_TRAIL / 2;
}

/*
 * Reports commits that trail the log by MIN_TRAIL. On a quiet topic, that lag may be too small for a trend. `reported`
 * is the set of consumers that already have a finding about lag.
 */
static void report_trailing(const struct kafka_consumptions *state, struct kafka_finding_report *report,
                            struct kafka_lru *reported)
{
    for (const struct kafka_consumption *each = NULL; (each = kafka_consumptions_next(state, each)) != NULL;) {
        const struct kafka_key key = kafka_consumer_key(each);
        const struct kafka_frame_time written = kafka_log_find_growth(
            kafka_lru_find(state->logs, &(struct kafka_key){.partition = each->partition}), each->committed.offset, 0);
        int64_t lag = each->end - each->committed.offset;
        int64_t trail = kafka_time_between(&written.time, &each->committed_since.time);
        bool has_doubled = each->first_lag >= 0 && lag >= 2 * each->first_lag + MIN_SMALL_LAG;
        bool is_trailing = written.frame != 0 && trail >= MIN_TRAIL;
        if (!has_doubled || !is_trailing || !kafka_lru_add(reported, &key)) {
            continue;
        }
        const struct kafka_key subject = {.partition = each->partition, .client = each->client, .group = key.group};
        struct kafka_evidence evidence = {0};
        kafka_evidence_add(&evidence, &written);
        kafka_evidence_add(&evidence, &each->committed_since);
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_LAG_GROWING, &subject, &evidence, "%s fell at least %s behind on %s",
            kafka_describe_consumer(report, &subject), kafka_describe_duration(report, trail),
            kafka_describe_partition(report, each->partition));
        kafka_finding_observe(report, finding, "Its lag grew from %" PRId64 " to %" PRId64, each->first_lag, lag);
        /* Warn only if the consumer commits often, because long batches also cause lag. */
        bool is_steady = commits_often(kafka_lru_find(state->consumers, &key));
        finding->severity =
            is_steady && lag - each->first_lag >= KAFKA_MIN_LAG_GROWTH ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
        finding->count = lag;
    }
}

/* Reports growing lag that lag_growing.c missed, as when commits are not captured or use the topic's other form. */
static void report_trends(const struct kafka_consumptions *state, struct kafka_finding_report *report)
{
    struct kafka_lru *reported = kafka_lru_new_totals(report->scope, 0);

    for (uint32_t i = 0; i < kafka_list_count(report->findings); i++) {
        const struct kafka_finding *finding = kafka_finding_at(report->findings, i);
        if (finding->kind == KAFKA_FINDING_LAG_GROWING) {
            (void)kafka_lru_add(reported, &(struct kafka_key){.group = finding->subject.group});
            (void)kafka_lru_add(reported, &(struct kafka_key){.client = finding->subject.client});
        }
    }
    for (const struct kafka_fetch_trend *each = NULL; (each = kafka_lru_next(state->trends, each)) != NULL;) {
        const struct kafka_lag_sample *start = kafka_trend_find_rise(&each->trend);
        const struct kafka_lag_sample *end = &each->trend.latest;
        struct kafka_evidence evidence = {0};
        if (start == NULL || end->consumed == start->consumed || !kafka_lru_add(reported, kafka_lru_key(each))) {
            continue;
        }
        const struct kafka_key subject = {
            .topic = each->partition->topic, .client = each->client, .group = kafka_lru_key(each)->group};
        kafka_evidence_add(&evidence, &start->at);
        kafka_evidence_add(&evidence, &end->at);
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_LAG_GROWING, &subject, &evidence, "%s fell behind by %" PRId64 " more offsets in %s",
            kafka_describe_consumer(report, &subject), end->growth - start->growth,
            kafka_describe_duration(report, kafka_evidence_duration(&evidence)));
        kafka_finding_observe(report, finding, "%s fetched %" PRId64 " offsets, and its lag on %s reached %" PRId64,
                              kafka_describe_client(report, each->client), end->consumed - start->consumed,
                              kafka_describe_partition(report, each->partition), each->peak);
        finding->count = each->peak;
    }
    report_trailing(state, report, reported);
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct kafka_consumptions *state = context;

    report_trends(state, report);
    report_topics(state, report);
    kafka_stalls_report(state, report);
    for (const struct kafka_consumer *each = NULL; (each = kafka_lru_next(state->consumers, each)) != NULL;) {
        if (each->rewind_count > 0) {
            report_rewind(report, each);
        }
    }
}

const struct kafka_detector kafka_reads_detector = {
    .create = kafka_consumptions_create,
    .on_event = kafka_consumptions_on_event,
    .on_message = kafka_consumptions_on_message,
    .on_set = kafka_consumptions_on_set,
    .report = report_findings,
    .reports_last = true,
};
