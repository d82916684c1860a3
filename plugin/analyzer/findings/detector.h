/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The interface of a detector. It reads the model, its events and the decoded messages, in capture order. It keeps its
 * own state of behavior over time, in bounded maps (lru.h), and judges that state when a report is requested. To add a
 * detector, list it in kinds.h. Detectors must not depend on their order in that list.
 */
#ifndef KAFKA_ANALYZER_FINDINGS_DETECTOR_H
#define KAFKA_ANALYZER_FINDINGS_DETECTOR_H

#include "containers/list.h"
#include "analyzer/findings/backlog.h"
#include "analyzer/findings/lru.h"
#include "analyzer/findings/report.h"
#include "history/errors.h"
#include "history/exchange_state.h"
#include "history/records/entries.h"

/*
 * The hooks are called in this order. All are optional. A message is a request or a matched
 * response with a known layout, so it has a connection and an exchange; or else a chunk of a log file.
 */
struct kafka_detector {
    /* Returns the state that the hooks receive, allocated in history->scope. */
    void *(*create)(struct kafka_history *history);
    /* Receives each event of the model, as the trackers publish it. */
    void (*on_event)(void *state, const struct kafka_event *event);
    /* Receives each nonzero error code of a response. */
    void (*on_error)(void *state, const struct kafka_decoded *message, const struct kafka_response_error *error);
    /* Receives each request and matched response. Never called for a log file. */
    void (*on_message)(void *state, const struct kafka_decoded *message);
    /* Receives each record set, even an empty one. Its partition has a topic, except in a log file. */
    void (*on_set)(void *state, const struct kafka_decoded *message, const struct kafka_record_set *set);
    /* Receives each entry (batch) of a set. Returns whether to read its records, a cost that detectors share. */
    bool (*on_entry)(void *state, const struct kafka_decoded *message, const struct kafka_entries *entries);
    /* Receives each data record of an entry for which on_entry returned true. */
    void (*on_record)(void *state, const struct kafka_decoded *message, const struct kafka_entries *entries,
                      const struct kafka_data_record *record);
    /* Receives each entry a second time, when entries->result is final. */
    void (*on_entry_end)(void *state, const struct kafka_decoded *message, const struct kafka_entries *entries);
    /* Adds the findings that follow from the state and the history so far. May be called at any time, repeatedly. */
    void (*report)(const void *state, struct kafka_finding_report *report);
    /* Like `report`, for the events of the timeline (timeline.h). */
    void (*list_events)(const void *state, struct kafka_finding_report *report);
    bool reads_logs;      /* the set, entry and record hooks also receive log files */
    bool reads_only_keys; /* on_record ignores values and headers */
    bool reports_last;    /* `report` reads the findings of the other detectors */
};

#define KAFKA_DECLARE_DETECTOR(name) extern const struct kafka_detector kafka_##name##_detector;
KAFKA_FINDING_LIST(KAFKA_SKIP, KAFKA_DECLARE_DETECTOR)

#endif
