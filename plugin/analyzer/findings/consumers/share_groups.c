/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds share groups (KIP-932) whose records are released, rejected or left to expire, rather than accepted. It tracks
 * the acquisitions, redeliveries and acknowledgments of each partition, and picks each group's worst (rank()). The
 * group is reported if that partition got INVALID_RECORD_STATE, delivered a record MIN_DELIVERIES times, or still holds
 * records after LOCK_DURATION. It is also reported if at least MIN_RECORDS, and one in MIN_FRACTION of its acquired
 * records, were redelivered, released or rejected.
 */
#include "analyzer/findings/detector.h"
#include "model/progress.h"
#include "net/connections.h"

/* These minimums allow for occasional releases and rejections, which are normal error handling. */
#define MIN_RECORDS    10
#define MIN_FRACTION   5 /* a fifth */
#define MIN_DELIVERIES 4

/* The default of group.share.record.lock.duration.ms. */
#define LOCK_DURATION (30000 * KAFKA_MILLISECOND)

struct partition {
    const struct kafka_client *client;
    int64_t redelivered;
    int16_t deliveries;           /* the highest delivery count */
    int64_t offset;               /* the first offset with that count */
    struct kafka_frame_time held; /* the first acquisition since the latest acknowledgment; frame 0 if there is none */
    int64_t late;                 /* nanoseconds from an acquisition to an acknowledgment that failed, or -1 */
    uint32_t failures;
    struct kafka_evidence evidence;
};

/* The sums over the partitions of a group. */
struct group {
    const struct partition *worst;
    int64_t acquired;
    int64_t redelivered;
    int64_t released;
    int64_t rejected;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct partition), KAFKA_LRU_LIMIT);
}

/*
 * Tracks one partition of a ShareFetch or ShareAcknowledge response: failed acknowledgments, redelivered records, and
 * since when the consumer has held records without acknowledging them (`held`, with frame 0 if it holds none).
 */
static void track_response(struct partition *partition, const struct kafka_decoded *message,
                           const struct kafka_item *item)
{
    const struct kafka_frame_time *now = &message->info.at;

    if (item->acknowledge_error == KAFKA_ERROR_INVALID_RECORD_STATE ||
        item->error == KAFKA_ERROR_INVALID_RECORD_STATE) {
        partition->failures++;
        partition->late = partition->held.frame != 0 ? kafka_time_between(&partition->held.time, &now->time) : -1;
        kafka_evidence_add(&partition->evidence, &partition->held);
        kafka_evidence_add(&partition->evidence, now);
        partition->held.frame = 0;
    }
    for (uint32_t i = 0; i < kafka_list_count(item->ranges); i++) {
        const struct kafka_share_range *range = wmem_array_index(item->ranges, i);
        if (range->first < 0 || range->last < range->first) {
            continue;
        }
        if (partition->held.frame == 0) {
            partition->held = *now;
        }
        if (range->delivery_count > 1) {
            partition->redelivered = kafka_add64(partition->redelivered, kafka_add64(range->last - range->first, 1));
            kafka_evidence_add(&partition->evidence, now);
        }
        if (range->delivery_count > partition->deliveries) {
            partition->deliveries = range->delivery_count;
            partition->offset = range->first;
        }
    }
    partition->client = message->sender->client;
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    if ((message->info.api_key != KAFKA_API_SHARE_FETCH && message->info.api_key != KAFKA_API_SHARE_ACKNOWLEDGE) ||
        message->info.is_request || message->sender->group == NULL) {
        return;
    }
    KAFKA_FOR_EACH_ITEM (item, message) {
        track_response(
            kafka_lru_get(state, &(struct kafka_key){.partition = item->partition, .group = message->sender->group}),
            message, item);
    }
}

static void on_event(void *state, const struct kafka_event *event)
{
    if (event->kind == KAFKA_EVENT_SHARE_ACKNOWLEDGED) {
        struct partition *partition =
            kafka_lru_get(state, &(struct kafka_key){.partition = event->partition, .group = event->group});
        partition->held.frame = 0;
        if (event->acknowledgment.released > 0 || event->acknowledgment.rejected > 0) {
            kafka_evidence_add(&partition->evidence, &event->at);
        }
    }
}

static int64_t held_for(const struct kafka_finding_report *report, const struct partition *partition)
{
    return partition->held.frame != 0 ? kafka_time_between(&partition->held.time, &report->history->tcp->last_time) : 0;
}

/*
 * Scores a partition, to choose the one that a finding describes. Failed acknowledgments weigh most, then held records,
 * deliveries and any other evidence. INT16_MAX is the maximum delivery count.
 */
static int rank(const struct kafka_finding_report *report, const struct partition *partition)
{
    int score = 2 * partition->deliveries;

    if (partition->failures > 0) {
        score += 4 * INT16_MAX;
    }
    if (held_for(report, partition) > LOCK_DURATION) {
        score += 2 * INT16_MAX;
    }
    if (partition->evidence.count > 0) {
        score++;
    }
    return score;
}

static const char *describe_failures(const struct kafka_finding_report *report, const struct group *group)
{
    const struct {
        int64_t count;
        const char *text;
    } parts[] = {{group->acquired, "acquired"},
                 {group->redelivered, "received again"},
                 {group->released, "released"},
                 {group->rejected, "rejected (discarded)"}};
    wmem_strbuf_t *text = wmem_strbuf_new(report->scope, "Records");

    for (size_t i = 0, listed = 0; i < G_N_ELEMENTS(parts); i++) {
        if (parts[i].count > 0) {
            wmem_strbuf_append_printf(text, "%s %" PRId64 " %s", listed++ > 0 ? "," : ":", parts[i].count,
                                      parts[i].text);
        }
    }
    return wmem_strbuf_get_str(text);
}

/*
 * Reports a share group whose acknowledgments fail, or whose records are often redelivered, released or rejected. A
 * group that holds records beyond the lock duration, without other harm, is reported as stalled instead.
 */
static void report_group(struct kafka_finding_report *report, const struct group *group)
{
    const struct partition *worst = group->worst;
    struct kafka_key subject = *kafka_lru_key(worst);
    int64_t failed = MAX(group->redelivered, kafka_add64(group->released, group->rejected));
    bool is_held = held_for(report, worst) > LOCK_DURATION;
    bool is_harmed = worst->failures > 0 || worst->deliveries >= MIN_DELIVERIES;

    if (!is_harmed && !is_held && failed < MAX(MIN_RECORDS, group->acquired / MIN_FRACTION)) {
        return;
    }
    subject.client = worst->client;
    bool is_stalled = is_held && !is_harmed;
    struct kafka_finding *finding =
        kafka_finding_add(report, is_stalled ? KAFKA_FINDING_CONSUMER_STALLED : KAFKA_FINDING_RECORDS_REREAD, &subject,
                          &worst->evidence, "Share group %s %s", subject.group->id,
                          is_stalled ? "holds records without acknowledging them" : "does not complete its records");
    const char *client = kafka_describe_client(report, worst->client);
    const char *partition = kafka_describe_partition(report, subject.partition);
    finding->count = failed;
    if (is_stalled) {
        finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_UNCOMMITTED;
    } else {
        finding->advice = worst->failures > 0 ? KAFKA_ADVICE_RECORDS_REREAD_LOCK : KAFKA_ADVICE_RECORDS_REREAD_SHARE;
        kafka_finding_observe(report, finding, "%s", describe_failures(report, group));
    }
    bool mostly_fails = failed >= MIN_RECORDS && failed > group->acquired / 2;
    finding->severity = is_harmed || mostly_fails ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    if (worst->failures > 0) {
        const char *delay = "";
        if (worst->late > 0) {
            delay = wmem_strdup_printf(report->scope, " after %s", kafka_describe_duration(report, worst->late));
        }
        kafka_finding_observe(report, finding, "%s acknowledged records of %s%s, and got INVALID_RECORD_STATE", client,
                              partition, delay);
    } else if (is_held) {
        kafka_evidence_add(&finding->evidence, &worst->held);
        finding->evidence.last.time = report->history->tcp->last_time;
        kafka_finding_observe(report, finding, "%s has not acknowledged records of %s for %s", client, partition,
                              kafka_describe_duration(report, held_for(report, worst)));
    } else if (worst->deliveries > 1) {
        finding->offset = worst->offset;
        kafka_finding_observe(report, finding, "Offset %" PRId64 " of %s was delivered %d times", worst->offset,
                              partition, worst->deliveries);
    }
}

/* Sums each share group's partitions and selects the worst, so that a group gets at most one finding. */
static void report_findings(const void *state, struct kafka_finding_report *report)
{
    struct kafka_lru *groups = kafka_lru_new_totals(report->scope, sizeof(struct group));

    for (const struct partition *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(each);
        const struct kafka_progress progress = kafka_group_progress(report->history->model, key->group, key->partition);
        struct group *group = kafka_lru_get(groups, &(struct kafka_key){.group = key->group});
        if (group->worst == NULL || rank(report, each) > rank(report, group->worst)) {
            group->worst = each;
        }
        group->acquired = kafka_add64(group->acquired, progress.acquired);
        group->redelivered = kafka_add64(group->redelivered, each->redelivered);
        group->released = kafka_add64(group->released, progress.released);
        group->rejected = kafka_add64(group->rejected, progress.rejected);
    }
    for (const struct group *each = NULL; (each = kafka_lru_next(groups, each)) != NULL;) {
        if (each->worst->client != NULL) {
            report_group(report, each);
        }
    }
}

const struct kafka_detector kafka_share_groups_detector = {
    .create = create,
    .on_event = on_event,
    .on_message = on_message,
    .report = report_findings,
};
