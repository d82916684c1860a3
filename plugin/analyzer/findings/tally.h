/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the responses that show one problem, and tracks which subjects they all share. */
#ifndef KAFKA_ANALYZER_FINDINGS_TALLY_H
#define KAFKA_ANALYZER_FINDINGS_TALLY_H

#include "analyzer/findings/detector.h"

/* The responses counted so far. Must be zero-initialized. */
struct kafka_tally {
    struct kafka_evidence evidence;
    int64_t count;
    const struct kafka_exchange *exchange;  /* the latest one */
    const struct kafka_client *client;      /* the first one */
    const struct kafka_broker_peer *broker; /* NULL if there are several */
    int32_t partition;                      /* -1 if there are none or several */
    bool has_other_clients;
};

/* Adds a response, which counts once however many partitions it is added for.  */
void kafka_tally_add(struct kafka_tally *tally, const struct kafka_occurrence *response);

/* Describes the senders, e.g. "billing at 10.0.0.5 and other clients". */
const char *kafka_tally_clients(const struct kafka_finding_report *report, const struct kafka_tally *tally);

/* Sets the finding's count, partition, client ID and broker. */
void kafka_tally_describe(const struct kafka_finding_report *report, const struct kafka_tally *tally,
                          struct kafka_finding *finding);

#endif
