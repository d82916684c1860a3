/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One-line summaries of records in internal topics, such as "group billing commits orders 3 at 4711". */
#ifndef KAFKA_VIEW_RECORD_SUMMARY_H
#define KAFKA_VIEW_RECORD_SUMMARY_H

#include "history/fetch/internal_topics.h"
#include "view/summary/quote.h"

/* Appends the summary of a record. Returns false and appends nothing for a no-op, unknown or malformed record. */
bool kafka_record_summary_format(struct kafka_text *line, const struct kafka_logged_record *record);

/*
 * Appends comma-separated summaries of the records in a record set until `line` is full. `first` supplies the topic and
 * partition of all records; set its offset to -1 if their offsets are not log offsets.
 */
void kafka_record_summary_format_set(struct kafka_text *line, const struct kafka_logged_record *first,
                                     const struct kafka_cursor *record_set);

#endif
