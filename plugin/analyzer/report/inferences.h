/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers which inferred topic names and bare topic IDs the tables have shown, for the notes about them. */
#ifndef KAFKA_ANALYZER_REPORT_INFERENCES_H
#define KAFKA_ANALYZER_REPORT_INFERENCES_H

#include "model/topics.h"
#include "analyzer/report/warnings.h"

/* Like kafka_topic_named(), and remembers the name if it is inferred. */
const struct kafka_topic *kafka_use_topic_name(const struct kafka_topic *topic);

/* For text output: returns the prefix "ID " if a topic, which may be NULL, is known only by its ID, otherwise "". */
const char *kafka_mark_topic_id(const struct kafka_topic *topic);

/*
 * Adds the notes on the inferred names and marked IDs. For a table that writes rows as packets arrive, also warns about
 * names that were used and then withdrawn. Call after the last row.
 */
void kafka_warn_about_inferences(struct kafka_warnings *warnings, bool is_streaming);

/* Must be called before the capture state is freed. */
void kafka_forget_inferences(void);

#endif
