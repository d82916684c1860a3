/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The interface of a detector. Its hooks see each message once, in capture order, after kafka_track(). To add a
 * detector, list it in kinds.h. Detectors must not depend on their order in that list.
 */
#ifndef KAFKA_FINDINGS_DETECTOR_H
#define KAFKA_FINDINGS_DETECTOR_H

#include "history/errors.h"
#include "findings/report.h"
#include "findings/lru.h"
#include "findings/subjects.h"
#include "history/records/entries.h"
#include "history/exchange_state.h"

/*
 * A request or a matched response with a known layout, or a chunk of a log file. The connection, exchange, state and
 * sender live as long as the history.
 */
struct kafka_observation {
    const struct kafka_decoded *decoded; /* TRANSITIONAL: replaces this whole struct */
    struct kafka_history *history;
    wmem_allocator_t *pool;                    /* freed after the packet */
    const struct kafka_connection *connection; /* NULL only in a log file */
    const struct kafka_exchange *exchange;     /* NULL only in a log file */
    const struct kafka_pdu *pdu;               /* NULL only in a log file */
    const struct kafka_exchange_state *state;  /* of the exchange, or an empty one; never NULL */
    const struct kafka_sender *sender;         /* of the request; never NULL */
    struct kafka_message_info info;            /* in a log file, api_key is -1 and there is no body */
    wmem_array_t *sets;                        /* struct kafka_record_set, or NULL */
    struct kafka_response_errors errors;       /* of a response; not yet set in on_error */
};

/* The hooks are called in this order. All but `create` and `report` are optional. */
struct kafka_detector {
    /* Returns the state that the hooks receive, allocated in history->scope. */
    void *(*create)(struct kafka_history *history);
    /* Each nonzero error code of a response. */
    void (*on_error)(void *state, const struct kafka_observation *seen, const struct kafka_response_error *error);
    /* Each request and matched response. Never called for a log file. */
    void (*on_message)(void *state, const struct kafka_observation *seen);
    /* Each record set, even an empty one. `topic` is from kafka_topic_intern_name(); NULL only in a log file. */
    void (*on_set)(void *state, const struct kafka_observation *seen, const struct kafka_record_set *set,
                   const struct kafka_topic *topic);
    /* Each entry (batch) of that set. Returns whether to read its records, which is costly but shared by detectors. */
    bool (*on_entry)(void *state, const struct kafka_observation *seen, const struct kafka_entries *entries,
                     const struct kafka_topic *topic);
    /* Each data record of an entry for which on_entry returned true. */
    void (*on_record)(void *state, const struct kafka_observation *seen, const struct kafka_entries *entries,
                      const struct kafka_data_record *record);
    /* Each entry again, when entries->result is final. */
    void (*on_entry_end)(void *state, const struct kafka_observation *seen, const struct kafka_entries *entries,
                         const struct kafka_topic *topic);
    /* Adds the findings that follow from the state and the history so far. May be called at any time, repeatedly. */
    void (*report)(const void *state, struct kafka_finding_report *report);
    bool reads_logs;   /* the set, entry and record hooks also receive log files */
    bool reports_last; /* `report` reads the findings of the other detectors */
};

#define KAFKA_DECLARE_DETECTOR(name) extern const struct kafka_detector kafka_##name##_detector;
KAFKA_FINDING_LIST(KAFKA_SKIP, KAFKA_DECLARE_DETECTOR)

#endif
