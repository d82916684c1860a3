/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts rows to the structure that Wireshark's generic statistics dialog displays. */
#ifndef KAFKA_ANALYZER_REPORT_OUTPUT_WINDOW_H
#define KAFKA_ANALYZER_REPORT_OUTPUT_WINDOW_H

#include "analyzer/report/output/writer.h"

#include <epan/stat_tap_ui.h>

/* Wireshark needs several KiB and considerable time for each row. */
#define KAFKA_WINDOW_MAX_ROWS 50000

extern const struct kafka_format kafka_window_format;

/*
 * Returns a copy of the rows of a writer with kafka_window_format. Each starts with its number, because Wireshark sorts
 * by the first column. `title` must outlive the result.
 */
stat_tap_table *kafka_window_table_new(const struct kafka_writer *writer, const char *title);

/* Frees a stat_tap_table that Wireshark does not own. */
void kafka_window_table_free(void *table);

/* The callback through which Wireshark frees the cells of the tables that it owns. */
void kafka_window_cell_free(stat_tap_table *table, unsigned row, unsigned column, stat_tap_table_item_type *cell);

#endif
