/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Formats single cells. This is the only place where output resolves topics and brokers. */
#ifndef KAFKA_ANALYZER_REPORT_OUTPUT_CELL_H
#define KAFKA_ANALYZER_REPORT_OUTPUT_CELL_H

#include "analyzer/report/row.h"

/* The second column that a type has in CSV and JSON. Its value is a string. */
struct kafka_companion {
    const char *suffix;
    const char *description;
};

/* Returns NULL if the type has only one column. */
const struct kafka_companion *kafka_companion_of(enum kafka_cell_type type);

/* Returns the plain value of a topic or broker cell and sets its companion. Other cells have a null companion. */
struct kafka_cell kafka_cell_split(const struct kafka_cell *cell, struct kafka_cell *companion);

/* Appends a JSON value. Topics and brokers must have been split, and bytes must be text. */
void kafka_cell_append_json(GString *out, const struct kafka_cell *cell);

/* Appends a cell as text for people, shortened to about `width` characters. Null is "-". */
void kafka_cell_append_text(GString *out, const struct kafka_cell *cell, size_t width, bool shows_address);

/*
 * Appends a number with its unit, or returns false if it has none. If `is_sortable`, durations and sizes are exact and
 * always in seconds and bytes, so that they sort as right-aligned strings.
 */
bool kafka_cell_append_with_unit(GString *out, const struct kafka_cell *cell, enum kafka_unit unit, bool is_sortable);

#endif
