/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The options topic= and group= of findings and events. They hide only what is known to concern others: another topic,
 * a group or client that uses only other topics, and so on. What concerns a whole broker stays.
 */
#ifndef KAFKA_ANALYZER_REPORT_OVERVIEW_FOCUS_H
#define KAFKA_ANALYZER_REPORT_OVERVIEW_FOCUS_H

#include "analyzer/findings/finding.h"
#include "analyzer/measure/measurements.h"
#include "analyzer/report/topic_selection.h"

/* clang-format off */
#define KAFKA_TOPIC_FOCUS_OPTION {"topic", KAFKA_OPTION_STRING, .description = "Hide what concerns only other topics"}
#define KAFKA_GROUP_FOCUS_OPTION {"group", KAFKA_OPTION_STRING, .description = "Hide what concerns only other groups"}
/* clang-format on */

struct kafka_focus;

/* What a finding or an event names. Each member may be NULL. */
struct kafka_focus_subject {
    const struct kafka_topic *topic;
    const char *group;
    const char *client_id;
};

/* Returns NULL if neither option is set. The result is allocated in `scope`, and borrows `topic` and `group`. */
struct kafka_focus *kafka_focus_new(wmem_allocator_t *scope, const struct kafka_measurements *measured,
                                    struct kafka_topic_selection *topic, const char *group);

/* These return whether something is listed. `focus` may be NULL. An effect or similar finding lists its finding. */
bool kafka_focus_includes(const struct kafka_focus *focus, struct kafka_focus_subject subject);
bool kafka_focus_includes_finding(const struct kafka_focus *focus, const struct kafka_finding *finding);

/* Adds a note if the topic or group is not in use, as when it is misspelled. `focus` may be NULL. */
void kafka_focus_warn(const struct kafka_focus *focus, struct kafka_warnings *warnings);

#endif
