/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Summary state and helpers internal to this directory; other code uses summary.h.
 *
 * A summary is a list of subjects (topics, partitions, groups, members, etc.), each optionally followed by details in
 * parentheses, such as an error or an offset. In the functions below, `depth` is the number of structures that enclose
 * a field and `captured` is the offset at which the captured data ends.
 */
#ifndef KAFKA_VIEW_SUMMARY_SUBJECT_H
#define KAFKA_VIEW_SUMMARY_SUBJECT_H

#include "wire/walk.h"
#include "view/summary/quote.h"

/* Bytes that the summary of internal topic records may add to Info. */
#define KAFKA_RECORD_SUMMARY_SIZE 100

#define KAFKA_LINE_SIZE (220 + KAFKA_RECORD_SUMMARY_SIZE)

#define KAFKA_SUMMARY_ERRORS 3

/* Names are shortened to this many bytes in a summary. The tree shows them in full. */
#define KAFKA_SUMMARY_NAME_MAX 60

struct kafka_summary {
    const uint8_t *data; /* base for leaf offsets */
    struct kafka_text line;
    char buffer[KAFKA_LINE_SIZE]; /* storage for `line` */
    bool in_partitions;           /* a partition list is open and needs a closing bracket */
    bool has_topic;               /* the current topic has been appended */
    bool has_topic_name;          /* the current topic has a name, so its ID is redundant */
    bool has_coordinator_key;     /* a coordinator key was seen, so show hosts and ports */
    struct kafka_span topic;      /* name of the current topic */
    const uint8_t *pending_id;    /* topic ID deferred in case a name follows, or NULL */
    unsigned pending_id_depth;    /* depth of pending_id */
    bool is_request;
    bool show_details;  /* the arrays are small enough to show per-element details */
    bool list_elements; /* list the members or brokers of the current array */
    const char *label;  /* label of the list that ends at label_end, or NULL */
    size_t label_end;
    size_t broker_end;                /* position after the last broker ID, where its address goes */
    size_t verb_end;                  /* end of a verb such as "stops fetching", which no comma follows, or 0 */
    double quota;                     /* quota value, deferred until the removal flag is read */
    int64_t resource_type;            /* type of the resource whose name follows */
    enum kafka_meaning resource_kind; /* enumeration that resource_type belongs to */
    int64_t offsets[2];               /* the last two offsets, such as the range of an acknowledgment */
    int64_t producer_id;              /* the latest producer ID */
    int32_t array_count;              /* size of the latest array */
    /* Position in `line` after the last subject and its details. */
    size_t subject_end;
    unsigned subject_depth;
    unsigned subject_count;       /* number of subjects appended */
    bool has_detail;              /* the last subject is followed by details in parentheses */
    uint32_t subject_mask;        /* bit n: the structure at depth n has appended its subject */
    int16_t pending_error;        /* error code waiting for its subject, or 0 */
    unsigned pending_error_depth; /* depth of pending_error */
    int16_t last_error;           /* last error code appended as a detail */
    unsigned last_error_subject;  /* value of subject_count when last_error was appended */
    int16_t errors[KAFKA_SUMMARY_ERRORS];
    size_t error_count;
    bool more_errors;
    bool has_record_summary; /* a summary of record contents has been appended */
    uint32_t cause_frame;    /* frame that caused an error, or 0 */
};

/* Closes the current topic's partition list, if one is open. */
void kafka_summary_close_partitions(struct kafka_summary *summary);

/*
 * Appends a detail in parentheses after the last subject. Returns false if that subject is not at `depth`, other text
 * already follows it, or the detail does not fit.
 */
bool kafka_summary_append_detail(struct kafka_summary *summary, unsigned depth, const char *text);

/* Returns whether the line ends with a subject at `depth` that has no details. */
static inline bool kafka_summary_ends_with_subject(const struct kafka_summary *summary, unsigned depth)
{
    return !summary->line.is_truncated && summary->subject_end == summary->line.used &&
           summary->subject_depth == depth && !summary->has_detail;
}

/* Queues an error for the end of the line. Duplicates are ignored. */
void kafka_summary_queue_error(struct kafka_summary *summary, int16_t code);

/* Queues the pending error, if any, for the end of the line because no subject was found for it. */
void kafka_summary_flush_pending_error(struct kafka_summary *summary);

/*
 * Appends an error as a detail of the last subject, or queues it if that fails. If the preceding subject had the same
 * error, it is abbreviated to "same".
 */
void kafka_summary_append_error(struct kafka_summary *summary, int16_t code, unsigned depth);

/* Marks the text just appended as the subject of the structure at `depth`, and appends its pending error, if any. */
void kafka_summary_end_subject(struct kafka_summary *summary, unsigned depth);

/*
 * Appends `separator`, `label` and a string leaf as one unit that is never split. Returns false, and appends nothing,
 * if the leaf has no displayable text.
 */
bool kafka_summary_append_leaf(struct kafka_summary *summary, const char *separator, const char *label,
                               const struct kafka_leaf *leaf, size_t captured);

/*
 * Close any partition list and append a string leaf after a comma. kafka_summary_add_text() returns false if the leaf
 * has no displayable text; kafka_summary_add_subject() also marks the text as a subject.
 */
bool kafka_summary_add_text(struct kafka_summary *summary, const char *label, const struct kafka_leaf *leaf,
                            size_t captured);
void kafka_summary_add_subject(struct kafka_summary *summary, const char *label, const struct kafka_leaf *leaf,
                               size_t captured, unsigned depth);

/* Appends the topic for pending_id, which must be set: its tracked name if known, otherwise a prefix of the ID. */
void kafka_summary_append_topic_id(struct kafka_summary *summary);

/* Appends the pending topic ID, if any. */
static inline void kafka_summary_flush_topic_id(struct kafka_summary *summary)
{
    if (summary->pending_id != NULL) {
        kafka_summary_append_topic_id(summary);
    }
}

#endif
