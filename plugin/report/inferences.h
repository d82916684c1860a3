/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers which inferred topic names the tables have relied on, so that a note can list them. */
#ifndef KAFKA_REPORT_INFERENCES_H
#define KAFKA_REPORT_INFERENCES_H

#include "model/topics.h"
#include "report/warnings.h"

/* Like kafka_topic_named(), and remembers the name if it is inferred. */
const struct kafka_topic *kafka_use_topic_name(const struct kafka_topic *topic);

/*
 * Adds a note that lists the inferred names in use. For a table that writes rows as packets arrive, also warns about
 * names that were used and then withdrawn. Call after the last row.
 */
void kafka_warn_about_inferences(struct kafka_warnings *warnings, bool is_streaming);

/* Must be called before the capture state is freed. */
void kafka_forget_inferences(void);

#endif
