/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Delays the inputs of a detector that relates messages with topic IDs to messages with topic names. By the time an
 * input is processed, a name that was learned after it is known. Inputs keep their order.
 */
#ifndef KAFKA_ANALYZER_FINDINGS_BACKLOG_H
#define KAFKA_ANALYZER_FINDINGS_BACKLOG_H

#include "analyzer/findings/lru.h"
#include "history/decoded.h"
#include "history/violations/violation.h"

/* An input is processed when this many have followed it, or for a report. */
#define KAFKA_BACKLOG_SIZE 16384

/* The part of a message or an event that outlives its packet. */
struct kafka_occurrence {
    struct kafka_frame_time at;
    const struct kafka_partition *partition; /* for keys: a name is replaced by the ID that it had then; may be NULL */
    const struct kafka_partition *wire;      /* the partition in the form that the message uses */
    const struct kafka_client *client;
    const struct kafka_connection *connection;
    const struct kafka_exchange *exchange;
};

/* Returns the occurrence of a message. `partition` may be NULL. */
struct kafka_occurrence kafka_occurrence_in(const struct kafka_decoded *message,
                                            const struct kafka_partition *partition);

/* Returns the occurrence of an event, which must have a sender. */
struct kafka_occurrence kafka_occurrence_of(const struct kafka_event *event);

/* An input that blames the sender of a message. */
struct kafka_accusation {
    struct kafka_occurrence occurrence;
    const struct kafka_pdu *pdu; /* NULL in a log file */
    enum kafka_violation_kind kind;
};

/*
 * Processes an input. The model and the connections may be ahead of it, so the input must carry whatever changes. It
 * may modify nothing but maps (lru.h), because a preview undoes only that.
 */
typedef void kafka_backlog_cb(void *state, const void *input);

struct kafka_backlog;

/* Allocates an empty backlog that lives as long as `history`. Each input must start with a struct kafka_occurrence. */
struct kafka_backlog *kafka_backlog_new(struct kafka_history *history, size_t input_size, kafka_backlog_cb *process,
                                        void *state);

/* Appends a copy of `input`. If the backlog is full, processes the oldest first. */
void kafka_backlog_add(struct kafka_backlog *backlog, const void *input);

/*
 * Declares that each input starts with a struct kafka_accusation. It is then dropped unless kafka_can_blame() holds
 * when its turn comes. Interim reports briefly hold it back until its bytes are acknowledged, because another copy of
 * them may follow.
 */
void kafka_backlog_require_proof(struct kafka_backlog *backlog);

/* Lets interim reports hold inputs back. Only for detectors that do not compare their state with the current time. */
void kafka_backlog_allow_delay(struct kafka_backlog *backlog);

/*
 * Processes the inputs of all backlogs. kafka_findings_report() calls it before the detectors report. If `is_interim`,
 * recent inputs may stay in a backlog that allows it, in case a name arrives that links them to earlier ones.
 */
void kafka_backlogs_flush(const struct kafka_history *history, bool is_interim);

/* Processes all inputs into copies of the detectors' maps, and keeps them queued. Call kafka_preview_undo() later. */
void kafka_backlogs_preview(struct kafka_history *history, struct kafka_preview *preview);

/* Records that a message was examined without the topic's other form, unless that is known. `topic` may be NULL. */
void kafka_backlogs_note_topic(const struct kafka_history *history, const struct kafka_topic *topic);

/* Returns the number of topics whose ID and name were linked only after some of their messages had been examined. */
uint32_t kafka_backlogs_count_late_names(const struct kafka_history *history);

#endif
