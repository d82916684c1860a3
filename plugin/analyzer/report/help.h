/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes a table from its declaration. tools/column_reference.py turns the help into docs/columns.md. */
#ifndef KAFKA_ANALYZER_REPORT_HELP_H
#define KAFKA_ANALYZER_REPORT_HELP_H

#include "analyzer/report/table.h"

/* Prints the table's syntax with all valid options. */
void kafka_print_usage(const struct kafka_table_run *run, FILE *file);

/* Prints a line for each option and column. */
void kafka_print_help(const struct kafka_table_run *run, FILE *file);

/* For kafka-pcap: prints a JSON object for each column that CSV can have, with its name, type and is_optional. */
void kafka_print_columns(const struct kafka_table *table, FILE *file);

#endif
