/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The events that an operator cares about, whether or not they did harm. */
#ifndef KAFKA_ANALYZER_FINDINGS_TIMELINE_TIMELINE_H
#define KAFKA_ANALYZER_FINDINGS_TIMELINE_TIMELINE_H

#include "analyzer/findings/report.h"

/* The kinds of event. Those in one frame are listed in this order. */
enum kafka_timeline_kind {
    KAFKA_TIMELINE_BROKER_LOST,
    KAFKA_TIMELINE_BROKER_BACK,
    KAFKA_TIMELINE_LEADER_CHANGED,
    KAFKA_TIMELINE_ISR_SHRUNK,
    KAFKA_TIMELINE_ISR_EXPANDED,
    KAFKA_TIMELINE_COORDINATOR_MOVED,
    KAFKA_TIMELINE_REBALANCE,
    KAFKA_TIMELINE_MEMBER_LEFT, /* the last captured member left, so no rebalance is seen */
    KAFKA_TIMELINE_TRANSACTION_ABORTED,
    KAFKA_TIMELINE_KINDS,
};

/* One of the partitions that changed alike in a frame. */
struct kafka_timeline_partition {
    const struct kafka_partition *partition;
    int32_t leader; /* the new one, or -1 */
};

/* An event in the timeline. Members that are unknown or do not apply are NULL or -1. */
struct kafka_timeline_event {
    enum kafka_timeline_kind kind;
    struct kafka_frame_time at; /* when the capture shows it; for a rebalance or a transaction, its end */
    int64_t duration;           /* nanoseconds */
    int32_t broker;
    const char *cluster;      /* a label (model/clusters.h) */
    const char *address;      /* of the broker, with the port; interned */
    wmem_array_t *partitions; /* struct kafka_timeline_partition */
    const struct kafka_group *group;
    const struct kafka_client *client;
    const char *description; /* a phrase that does not name the partitions; renderers escape it */
    /* The subject and its new state (docs/tables.md). For broker events, kafka_timeline_finish() sets them. */
    const char *identity;
    const char *state;
    bool needs_loss;    /* list it only if the broker was lost before */
    bool is_unfinished; /* later packets may replace it */
};

/* Adds an event to report->events, and returns it for the caller to complete. */
struct kafka_timeline_event *kafka_timeline_add(struct kafka_finding_report *report, enum kafka_timeline_kind kind,
                                                const struct kafka_frame_time *at, const char *format, ...)
    G_GNUC_PRINTF(4, 5);

/*
 * Sorts report->events by frame, and drops the unfinished ones if `is_interim`. If both TCP and Metadata show that a
 * broker was lost or is back, only the earlier event remains.
 */
void kafka_timeline_finish(struct kafka_finding_report *report, bool is_interim);

/* Returns the event's broker as `identity` and `state` name it: by ID, or else by address. */
const char *kafka_timeline_broker(wmem_allocator_t *scope, const struct kafka_timeline_event *event);

static inline struct kafka_timeline_event *kafka_timeline_at(wmem_array_t *events, uint32_t index)
{
    return *(struct kafka_timeline_event **)wmem_array_index(events, index);
}

#endif
