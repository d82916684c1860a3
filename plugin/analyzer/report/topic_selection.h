/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The option topic=, which selects by name or ID and counts what it skips for lack of a name. */
#ifndef KAFKA_ANALYZER_REPORT_TOPIC_SELECTION_H
#define KAFKA_ANALYZER_REPORT_TOPIC_SELECTION_H

#include "history/records/sets.h"
#include "analyzer/report/warnings.h"

/* clang-format off */
#define KAFKA_TOPIC_OPTION {"topic", KAFKA_OPTION_STRING, .description = "Only this topic, given by name or ID"}
/* clang-format on */

struct kafka_topic_selection {
    const char *text;               /* NULL selects all topics */
    const struct kafka_topic *name; /* interned on first use */
    const struct kafka_topic *id;   /* NULL unless the text could be an ID */
    bool has_seen_id;
    bool counts_batches;
    GHashTable *skipped; /* topic (NULL if there is none) → number of batches or rows */
};

/* `text` is a name, an ID in Kafka's or hexadecimal form, or NULL; it is borrowed. */
void kafka_topic_selection_init(struct kafka_topic_selection *selection, const char *text);
void kafka_topic_selection_clear(struct kafka_topic_selection *selection);

/* Returns whether the set is known to belong to the topic. If not, counts its batches. */
bool kafka_topic_selection_includes(struct kafka_topic_selection *selection, const struct kafka_record_set *set);

/* Returns whether a row is known to belong to the topic. If not, counts the row. */
bool kafka_topic_selection_includes_row(struct kafka_topic_selection *selection, const struct kafka_topic *topic);

/* Returns false only if `topic` is known to be another one. Counts nothing. */
bool kafka_topic_selection_may_include(struct kafka_topic_selection *selection, const struct kafka_topic *topic);

/* Warns about skipped batches or rows that belong to the topic, or may. Call after the last packet. */
void kafka_topic_selection_warn(const struct kafka_topic_selection *selection, struct kafka_warnings *warnings);

#endif
