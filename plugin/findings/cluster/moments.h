/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the leader and ISR changes of partitions in the timeline. Those that are alike in one frame share an event. */
#ifndef KAFKA_FINDINGS_CLUSTER_MOMENTS_H
#define KAFKA_FINDINGS_CLUSTER_MOMENTS_H

#include "findings/timeline.h"
#include "model/events.h"
#include "model/partitions.h"

struct kafka_moments;

/* The result lives in the report's scope. */
struct kafka_moments *kafka_moments_new(struct kafka_finding_report *report);

/* `change` gives the time and the partition. The states must stay valid until kafka_moments_finish(). */
void kafka_moments_add_leader(struct kafka_moments *moments, const struct kafka_event *change,
                              const struct kafka_leadership *before, const struct kafka_leadership *after);
void kafka_moments_add_isr(struct kafka_moments *moments, const struct kafka_event *change,
                           const struct kafka_leadership *before, const struct kafka_leadership *after);

/*
 * Adds a change of leader that only the traffic shows. `from` and `to` describe the brokers, and `leader` is the ID of
 * the latter, or -1. Returns the event for the caller to complete.
 */
struct kafka_timeline_event *kafka_moments_add_inferred(struct kafka_moments *moments, const struct kafka_event *change,
                                                        const char *from, const char *to, int32_t leader);

/* Describes the events. */
void kafka_moments_finish(const struct kafka_moments *moments);

#endif
