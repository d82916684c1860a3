/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds records that are late because a consumer asks the broker to accumulate them, or a producer keeps its batches
 * open. It reads the measurements of each client and topic. A row is reported if its median batch age reaches MIN_AGE,
 * and more than half of its responses or batches, at least MIN_HELD, were delayed in this way.
 */
#include "analyzer/findings/detector.h"

#define MIN_AGE  1000 /* the median, in milliseconds; twice the default of fetch.max.wait.ms */
#define MIN_HELD 3    /* fewer can be isolated delays */

/* Adds and returns a finding if most of a row's `total` responses or batches were delayed. Otherwise returns NULL. */
static struct kafka_finding *add_finding(struct kafka_finding_report *report, enum kafka_finding_kind kind,
                                         const struct kafka_topic_row *row, int64_t total, const char *verb)
{
    const struct kafka_occurrences *held = &row->activity.held;
    const struct kafka_key subject = {.topic = row->shown, .client = row->key.client, .group = row->group};
    int64_t age = MIN(kafka_histogram_median(&row->activity.ages), INT32_MAX);
    struct kafka_evidence evidence = {0};

    if (age < MIN_AGE || held->count < MIN_HELD || held->count <= total / 2) {
        return NULL;
    }
    kafka_evidence_add(&evidence, &held->first);
    kafka_evidence_add(&evidence, &held->last);
    struct kafka_finding *finding = kafka_finding_add(
        report, kind, &subject, &evidence, "%s %s records of %s %s late", kafka_name_client(subject.client), verb,
        kafka_describe_topic(report, row->shown), kafka_describe_duration(report, age * KAFKA_MILLISECOND));
    kafka_finding_observe(report, finding, "That is the median age of the batches that %s %s",
                          kafka_describe_client(report, subject.client), verb);
    finding->severity = KAFKA_FINDING_NOTE;
    finding->count = held->count;
    finding->host = NULL; /* Clear the host, because this finding does not explain its other clients. */
    return finding;
}

static void report_findings(const void *state G_GNUC_UNUSED, struct kafka_finding_report *report)
{
    KAFKA_FOR_EACH (const struct kafka_topic_row, row, report->measurements->consumers) {
        const struct kafka_activity *activity = &row->activity;
        struct kafka_finding *finding =
            add_finding(report, KAFKA_FINDING_REQUEST_STALLED, row, activity->filled, "received");
        if (finding != NULL) {
            kafka_finding_explain(report, finding, "It asks the broker to wait up to %s for %d bytes",
                                  kafka_describe_duration(report, activity->max_wait.highest * KAFKA_MILLISECOND),
                                  activity->min_bytes.highest);
            finding->advice = KAFKA_ADVICE_REQUEST_STALLED_MIN_BYTES;
        }
    }
    KAFKA_FOR_EACH (const struct kafka_topic_row, row, report->measurements->producers) {
        struct kafka_finding *finding =
            add_finding(report, KAFKA_FINDING_LATE_WRITES, row, row->totals.batches, "sent");
        if (finding != NULL) {
            finding->advice = KAFKA_ADVICE_LATE_WRITES_LINGER;
        }
    }
}

const struct kafka_detector kafka_held_records_detector = {.report = report_findings};
