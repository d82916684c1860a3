/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list that detectors add findings to, and helpers for their text. The report owns all returned text. */
#ifndef KAFKA_ANALYZER_FINDINGS_REPORT_H
#define KAFKA_ANALYZER_FINDINGS_REPORT_H

#include <inttypes.h>

#include "analyzer/findings/finding.h"
#include "analyzer/measure/measurements.h"
#include "model/brokers.h"
#include "model/clusters.h"
#include "model/usage.h"
#include "net/icmp.h"
#include "net/waits.h"

struct kafka_finding_report {
    wmem_allocator_t *scope; /* owns the findings; also for temporary data */
    const struct kafka_history *history;
    wmem_array_t *findings;                        /* struct kafka_finding * */
    const struct kafka_measurements *measurements; /* of all messages; NULL in a timeline */
    wmem_array_t *events;                          /* struct kafka_timeline_event * (timeline.h), or NULL */
    uint64_t omitted;                              /* findings or events omitted because they mix clusters */
    uint64_t uncompared_records; /* redacted without serial numbers, and therefore skipped by a detector */
    uint64_t untracked;          /* items that a detector forgot or ignored because of a bound */
    /* The text must quote neither records, nor brokers' messages or clients' reasons, which may quote records. */
    bool omits_contents;
    bool keeps_similar; /* the same fault with several subjects gives several findings */
};

/*
 * Adds a finding with the formatted title, and returns it for the caller to complete. Its topic, partition, group,
 * client ID, cluster and error are those of `subject`, which may be NULL.
 */
struct kafka_finding *kafka_finding_add(struct kafka_finding_report *report, enum kafka_finding_kind kind,
                                        const struct kafka_key *subject, const struct kafka_evidence *evidence,
                                        const char *format, ...) G_GNUC_PRINTF(5, 6);

/* These append a sentence to what was observed, or to the cause that the packets show. They add its period. */
void kafka_finding_observe(const struct kafka_finding_report *report, struct kafka_finding *finding, const char *format,
                           ...) G_GNUC_PRINTF(3, 4);
void kafka_finding_explain(const struct kafka_finding_report *report, struct kafka_finding *finding, const char *format,
                           ...) G_GNUC_PRINTF(3, 4);

/* Appends a broker's error message, unless it is NULL or the report omits contents. */
void kafka_finding_quote(const struct kafka_finding_report *report, struct kafka_finding *finding, const char *message);

/* Appends an ICMP error, unless it is NULL, and adds its frame to the evidence. */
void kafka_finding_add_icmp(const struct kafka_finding_report *report, struct kafka_finding *finding,
                            const struct kafka_icmp *error);

/* Adds capturing DNS to the remedy, unless the capture has lookups of brokers. Set the finding's advice first. */
void kafka_finding_suggest_dns(const struct kafka_finding_report *report, struct kafka_finding *finding);

/* Returns whether a finding of this kind has been added. Linear in their number. */
bool kafka_finding_report_has_kind(const struct kafka_finding_report *report, enum kafka_finding_kind kind);

/* Returns the ID now known for a connection's broker, or -1. `peer` may be NULL. */
int32_t kafka_finding_broker_id(const struct kafka_finding_report *report, const struct kafka_broker_peer *peer);

/* Sets the finding's broker ID and address, and its cluster if that is known. */
void kafka_finding_set_broker(struct kafka_finding *finding, const struct kafka_broker *broker);

/* These return "broker 3", "broker kafka-3:9092", "broker 10.0.0.1:9092" or "a broker". `peer` may be NULL. */
const char *kafka_name_broker(const struct kafka_finding_report *report, const struct kafka_broker *broker);
const char *kafka_describe_broker(const struct kafka_finding_report *report, const struct kafka_broker_peer *peer);

/* Describes a client as "billing at 10.0.0.5", or by the part that is known, or as "a client". */
const char *kafka_describe_client(const struct kafka_finding_report *report, const struct kafka_client *client);

/* Like kafka_describe_client(), for a title: the address appears only if there is no client ID. */
const char *kafka_name_client(const struct kafka_client *client);

/* Returns a copy of `text` that starts with a capital letter, for text that starts with a word such as "broker". */
const char *kafka_capitalize(const struct kafka_finding_report *report, const char *text);

/* Returns "1 record" or "2 records" for the noun "record". */
const char *kafka_describe_count(const struct kafka_finding_report *report, int64_t count, const char *noun);

/* Returns "once", "twice" or "3 times". */
const char *kafka_describe_times(const struct kafka_finding_report *report, int64_t count);

/* Returns the name now known for a topic, or else "topic ID X", or "an unknown topic" for NULL. */
const char *kafka_describe_topic(const struct kafka_finding_report *report, const struct kafka_topic *topic);

/* Returns "orders-0" or "partition 0 of topic ID X", or only the topic if the index is negative. */
const char *kafka_describe_partition(const struct kafka_finding_report *report,
                                     const struct kafka_partition *partition);

/* Formats nanoseconds with kafka_format_duration(). */
const char *kafka_describe_duration(const struct kafka_finding_report *report, int64_t duration);

/* Describes a broker's silence as a sentence without its period. The text is static. */
const char *kafka_describe_silence(enum kafka_silence_kind silence);

/* Returns the plural ending for a count: "s" or "". */
static inline const char *kafka_plural(int64_t count)
{
    return count == 1 ? "" : "s";
}

/* Tracks whether a series of messages concerns a single topic. Must be zero-initialized. */
struct kafka_sole_topic {
    const struct kafka_topic *name;
    const struct kafka_topic *id;
    bool has_several;
};

/* Adds the topic of a message. Ignores NULL. */
void kafka_sole_topic_add(struct kafka_sole_topic *sole, const struct kafka_topic *topic);

/* Returns the topic, or NULL if there is none or, given the names known so far, several. */
const struct kafka_topic *kafka_sole_topic_get(const struct kafka_sole_topic *sole);

#endif
