/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives a table or the export the records of tapped messages, and counts what could not be read. */
#ifndef KAFKA_ANALYZER_REPORT_SCAN_H
#define KAFKA_ANALYZER_REPORT_SCAN_H

#include "containers/list.h"
#include "history/records/entries.h"
#include "analyzer/report/message.h"
#include "analyzer/report/warnings.h"

struct kafka_omission {
    uint64_t count;
    uint32_t first_frame;
};

/* Must be zero-initialized, and freed with kafka_scan_clear(). */
struct kafka_scan {
    struct kafka_batch_parser parser;
    uint64_t packet; /* see struct kafka_tapped */
    uint32_t frame;
    size_t bytes;                                      /* of the frame's messages so far */
    struct kafka_omission messages;                    /* malformed */
    struct kafka_omission entries[KAFKA_READ_RESULTS]; /* by the reason why their records are missing */
    struct kafka_omission bad_offsets;                 /* chunks of a log file */
    struct kafka_omission bad_indexes;                 /* chunks of a log file */
};

/* Counts a table that reads records when it starts or stops. Batches are cached only if several parsers read them. */
void kafka_scan_count_table(bool is_running);

/* Call for every message. The messages of a frame share its limits. */
void kafka_scan_begin(struct kafka_scan *scan, const struct kafka_tapped *message);

/* Returns the message's list of struct kafka_record_set, or NULL. Valid for the current packet. */
wmem_array_t *kafka_scan_sets(const struct kafka_tapped *message);

/* Processes the current entry. If entries->result is a failure afterwards, the entry is counted as omitted. */
typedef void kafka_entry_cb(void *context, struct kafka_entries *entries);

/* Invokes the callback for each entry of a set. Unreadable bytes in a log file count as one corrupt entry. */
void kafka_scan_entries(struct kafka_scan *scan, const struct kafka_tapped *message, const struct kafka_record_set *set,
                        kafka_entry_cb *callback, void *context);

/* Like kafka_entries_read(), masking the secrets of the set's topic. */
void kafka_scan_records(const struct kafka_tapped *message, struct kafka_entries *entries,
                        kafka_data_record_cb *callback, void *context);

/* Adds a warning for each kind of omission and log file problem since the last call. */
void kafka_scan_warn(struct kafka_scan *scan, struct kafka_warnings *warnings);

void kafka_scan_clear(struct kafka_scan *scan);

#endif
