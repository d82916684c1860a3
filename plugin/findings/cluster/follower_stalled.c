/* SPDX-License-Identifier: GPL-2.0-or-later */
/* follower-stalled: writes with acks=all wait for a follower that has stopped fetching (fetch/followers.h). */
#include "findings/detector.h"
#include "findings/cluster/tally.h"

#define MIN_WAIT (1500 * KAFKA_MILLISECOND)

struct waits {
    struct kafka_tally tally;
    int64_t longest;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct waits), KAFKA_LRU_LIMIT);
}

/* Followers fetch by topic ID, so the cause of a long wait may be unknown only because the name is. */
static void note_unexplained_wait(const struct kafka_decoded *response)
{
    if (response->history->has_followers &&
        kafka_time_between(&response->exchange->request_time, &response->info.at.time) >= MIN_WAIT) {
        KAFKA_FOR_EACH_ITEM (item, response) {
            if (item->partition->followers == NULL) {
                kafka_backlogs_note_topic(response->history, item->partition->topic);
            }
        }
    }
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    if (message->info.is_request || !message->exchange->awaits_followers) {
        return;
    }
    const struct kafka_times times = kafka_times_get(message->exchange);
    if (times.replication.kind == KAFKA_CAUSE_NONE) {
        note_unexplained_wait(message);
    }
    if (times.replication.kind != KAFKA_CAUSE_STALLED_FOLLOWER || times.waiting < MIN_WAIT) {
        return;
    }
    const struct kafka_occurrence response = kafka_occurrence_in(message, NULL);
    struct waits *waits = kafka_lru_get(state, &(struct kafka_key){.number = times.replication.follower});
    kafka_evidence_add_frame(&waits->tally.evidence, times.replication.frame);
    kafka_evidence_add(&waits->tally.evidence,
                       &(struct kafka_frame_time){message->exchange->request_frame, message->exchange->request_time});
    kafka_tally_add(&waits->tally, &response);
    waits->longest = MAX(waits->longest, times.waiting);
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct waits *waits = kafka_lru_next(state, NULL); waits != NULL; waits = kafka_lru_next(state, waits)) {
        int32_t follower = (int32_t)kafka_lru_key(waits)->number;
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_FOLLOWER_STALLED, NULL, &waits->tally.evidence,
            "%" PRId64 " Produce request%s with acks=all waited up to %s for broker %d, which had stopped fetching",
            waits->tally.count, kafka_plural(waits->tally.count), kafka_describe_duration(report, waits->longest),
            follower);
        finding->broker = follower;
        finding->count = waits->tally.count;
    }
}

const struct kafka_detector kafka_follower_stalled_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
