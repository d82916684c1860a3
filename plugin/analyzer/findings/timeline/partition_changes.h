/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the leader and ISR changes of partitions in the timeline. Those that are alike in one frame share an event. */
#ifndef KAFKA_ANALYZER_FINDINGS_TIMELINE_PARTITION_CHANGES_H
#define KAFKA_ANALYZER_FINDINGS_TIMELINE_PARTITION_CHANGES_H

#include "analyzer/findings/timeline/timeline.h"
#include "model/events.h"
#include "model/partitions.h"

struct kafka_partition_changes;

/* Returns an empty set of changes, allocated in the report's scope. */
struct kafka_partition_changes *kafka_partition_changes_new(struct kafka_finding_report *report);

/* These add a change at the time and partition of `change`. `after` must stay valid until the changes are finished. */
void kafka_partition_changes_add_leader(struct kafka_partition_changes *changes, const struct kafka_event *change,
                                        const struct kafka_leadership *before, const struct kafka_leadership *after);
void kafka_partition_changes_add_isr(struct kafka_partition_changes *changes, const struct kafka_event *change,
                                     const struct kafka_leadership *before, const struct kafka_leadership *after);

/*
 * Adds a change of leader that only the traffic shows. `from` and `to` describe the brokers, and `leader` is the ID of
 * the latter, or -1. Returns the event for the caller to complete.
 */
struct kafka_timeline_event *kafka_partition_changes_add_inferred(struct kafka_partition_changes *changes,
                                                                  const struct kafka_event *change, const char *from,
                                                                  const char *to, int32_t leader);

/* Writes the descriptions of the events. Call it after adding all changes. */
void kafka_partition_changes_finish(const struct kafka_partition_changes *changes);

#endif
