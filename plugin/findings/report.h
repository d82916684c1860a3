/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list that detectors add findings to, and helpers for their summaries. */
#ifndef KAFKA_FINDINGS_REPORT_H
#define KAFKA_FINDINGS_REPORT_H

#include "findings/finding.h"

struct kafka_finding_report {
    wmem_allocator_t *scope; /* owns the findings; also for temporary data */
    const struct kafka_history *history;
    nstime_t end;           /* time of the latest packet */
    wmem_array_t *findings; /* struct kafka_finding * */
    wmem_map_t *topics;     /* pointer from kafka_describe_topic() → struct kafka_topic; may be NULL */
};

/* Adds a certain finding with a summary and no subject, and returns it for the caller to complete. */
struct kafka_finding *kafka_finding_add(struct kafka_finding_report *report, enum kafka_finding_kind kind,
                                        const struct kafka_evidence *evidence, const char *format, ...)
    G_GNUC_PRINTF(4, 5);

/* Returns the name now known for a topic, or else "topic ID X", or "an unknown topic" for NULL. */
const char *kafka_describe_topic(const struct kafka_finding_report *report, const struct kafka_topic *topic);

/* Returns "orders-0" or "partition 0 of topic ID X", or only the topic if `partition` is negative. */
const char *kafka_describe_partition(const struct kafka_finding_report *report, const struct kafka_topic *topic,
                                     int64_t partition);

/* Formats nanoseconds as "250 ms" or "12.3 s". */
const char *kafka_describe_duration(const struct kafka_finding_report *report, int64_t duration);

/* Returns the plural ending for a count: "s" or "". */
static inline const char *kafka_plural(int64_t count)
{
    return count == 1 ? "" : "s";
}

#endif
