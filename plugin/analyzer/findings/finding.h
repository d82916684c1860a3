/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A finding as data. */
#ifndef KAFKA_ANALYZER_FINDINGS_FINDING_H
#define KAFKA_ANALYZER_FINDINGS_FINDING_H

#include "analyzer/findings/key.h"
#include "analyzer/findings/kinds.h"
#include "history/history.h"
#include "history/message_info.h"

#define KAFKA_EVIDENCE_FRAMES 8

/* The frames that show a finding, and the period that it covers. Must be zero-initialized. */
struct kafka_evidence {
    struct kafka_frame_time first;
    struct kafka_frame_time last;
    uint32_t count;
    uint32_t frames[KAFKA_EVIDENCE_FRAMES]; /* distinct; ascending after folding */
};

/*
 * Adds a frame, unless it is 0, and extends the period. Once the list is full, its last slot holds the latest frame, so
 * add the most important frames first.
 */
void kafka_evidence_add(struct kafka_evidence *evidence, const struct kafka_frame_time *at);

/* Like kafka_evidence_add(), for a frame whose time is unknown or outside the period. */
void kafka_evidence_add_frame(struct kafka_evidence *evidence, uint32_t frame);

/* Adds the frames and the period of `other`. */
void kafka_evidence_merge(struct kafka_evidence *evidence, const struct kafka_evidence *other);

/* Returns the length of the period in nanoseconds. */
int64_t kafka_evidence_duration(const struct kafka_evidence *evidence);

/*
 * Whatever is unknown or does not apply is NULL or -1. Strings must live as long as the report, and renderers escape
 * them. The text states only what the packets show. Guesses belong to the possible causes.
 */
struct kafka_finding {
    enum kafka_finding_kind kind;
    enum kafka_finding_severity severity; /* initially that of the kind */
    enum kafka_advice_id advice;          /* initially that of the kind */
    int16_t error;                        /* the error code concerned, or 0 */
    bool is_topic_inferred; /* the finding relies on an inferred name, even if its client did not use that */
    uint32_t end_frame;     /* first packet from the broker after an outage, or 0 */
    bool is_ongoing;        /* the fault continues after its last evidence */
    const char *title;      /* the subject and the harm, without a final period */
    const char *observed;   /* sentences */
    const char *cause;      /* sentences that replace the causes of the advice */
    const char *const *possible_causes; /* replace those of the advice; ends with NULL */
    const char *remedy;                 /* sentences that replace the remedy of the advice */
    const char *topic;                  /* from kafka_describe_topic() */
    int32_t partition;
    int32_t broker;
    const char *group;     /* interned */
    const char *client_id; /* interned */
    const char *host;      /* the client's address */
    const char *address;   /* kafka_broker.host, or the IP address of another host concerned */
    const char *cluster;   /* a label (model/clusters.h); in a finished report, the ID if there are several clusters */
    int64_t offset;        /* the first offset concerned */
    int64_t count;         /* the main number, such as the records lost */
    int64_t delay;         /* of the slowest request, in nanoseconds */
    struct kafka_evidence evidence;
    struct kafka_key subject;
    struct kafka_topic_ref topic_ref; /* `topic` as a name or ID; set by kafka_findings_report() */
    /* Set by fold.h. Arrays of struct kafka_finding *, or NULL: */
    wmem_array_t *effects;
    wmem_array_t *similar; /* the same fault with another subject */
};

/* Returns the interned name or ID of the finding's topic, or NULL. */
const char *kafka_finding_topic(const struct kafka_finding *finding);

/* Returns the advice with the finding's own cause and remedy. It has possible causes only if it has no cause. */
struct kafka_advice kafka_finding_advice(const struct kafka_finding *finding);

/*
 * Returns what a finding is about, such as {"kind=lag-growing", "group=billing", NULL}, allocated in `scope`. It has
 * only the parts that it shares with `others`, an array of struct kafka_finding * or NULL. No part contains a tab.
 */
const char **kafka_finding_identity(wmem_allocator_t *scope, const struct kafka_finding *finding, wmem_array_t *others);

/* Returns an element of an array of struct kafka_finding *. */
static inline struct kafka_finding *kafka_finding_at(wmem_array_t *findings, uint32_t index)
{
    return *(struct kafka_finding **)wmem_array_index(findings, index);
}

#endif
