/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds the one-line summary of a message for the Info column. It receives the fields in wire order and selects by
 * meaning: topics and partitions, groups and members, coordinator keys, counts and errors.
 */
#ifndef KAFKA_VIEW_SUMMARY_SUMMARY_H
#define KAFKA_VIEW_SUMMARY_SUMMARY_H

#include "view/summary/subject.h"

/* Totals for a record set, collected from the entry headers. */
struct kafka_record_set_summary {
    unsigned entries; /* batches and legacy records whose header was captured */
    unsigned batches;
    uint64_t records;         /* excludes control records */
    uint64_t control_records; /* records in control batches */
    int16_t control_type;     /* type of the last control record, or -1 */
    uint64_t wrappers;        /* compressed legacy records; their inner record count is unknown */
    bool has_offsets;         /* offsets are broker-assigned; false in Produce requests */
    int64_t first_offset;
    int64_t last_offset;
    const char *codec;    /* codec of the data entries, or NULL if there are none */
    const char *statuses; /* text from kafka_status_summarize() */
    bool has_partial;     /* the set ends with a partial batch, which is not counted */
    size_t bytes;
    bool is_truncated;                       /* truncated by the capture, so the counts are lower bounds */
    const struct kafka_text *record_summary; /* summary of the record contents, or NULL */
};

/* Initializes or resets a summary. `data` is the base for leaf offsets and must outlive the summary. */
void kafka_summary_begin(struct kafka_summary *summary, const uint8_t *data, bool is_request);

/* Call at the start of each structure. `depth` is the nesting depth of its fields. */
void kafka_summary_on_struct(struct kafka_summary *summary, unsigned depth);

/* Call at the start of each array. `count` is negative for null; `version` is the message version. */
void kafka_summary_on_array(struct kafka_summary *summary, const struct kafka_field *field, int32_t count,
                            unsigned depth, int16_t version);

/* Appends the counts of a record set, such as "2 batches, 25 records and commit marker". */
void kafka_append_record_counts(struct kafka_text *text, const struct kafka_record_set_summary *records);

/* Appends the counts, offsets, codec and size of a record set. */
void kafka_summary_add_records(struct kafka_summary *summary, const struct kafka_record_set_summary *records);

/* Append a comma and either trusted text, verbatim, or `label` and a name that is shortened and quoted as needed. */
void kafka_summary_add(struct kafka_summary *summary, const char *text);
void kafka_summary_add_name(struct kafka_summary *summary, const char *label, const char *name);

/* Appends another detail to the last subject. Does nothing unless the subject already has one. */
void kafka_summary_extend_details(struct kafka_summary *summary, const char *text);

/* Appends trusted text to the details of the last partition, after the summary of its records if it has one. */
void kafka_summary_add_to_partition(struct kafka_summary *summary, const char *text);

/* Sets the frame that caused an error, shown as "see frame N". */
static inline void kafka_summary_set_cause_frame(struct kafka_summary *summary, uint32_t frame)
{
    summary->cause_frame = frame;
}

/*
 * Finishes the summary and returns its text, which is stored in `summary`: either "" or a list with a leading comma,
 * such as ", orders [0, 1 (NOT_LEADER_OR_FOLLOWER)]".
 */
const char *kafka_summary_end(struct kafka_summary *summary);

#endif
