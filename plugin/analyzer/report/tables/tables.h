/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The statistics tables. Each is a file in this directory or in overview/, declared here and listed in tables.c. */
#ifndef KAFKA_ANALYZER_REPORT_TABLES_TABLES_H
#define KAFKA_ANALYZER_REPORT_TABLES_TABLES_H

#include "analyzer/report/names.h"
#include "analyzer/report/table.h"

extern const struct kafka_table kafka_batches_table;
extern const struct kafka_table kafka_changes_table;
extern const struct kafka_table kafka_clients_table;
extern const struct kafka_table kafka_connections_table;
extern const struct kafka_table kafka_consumers_table;
extern const struct kafka_table kafka_errors_table;
extern const struct kafka_table kafka_findings_table;
extern const struct kafka_table kafka_groups_table;
extern const struct kafka_table kafka_latency_table;
extern const struct kafka_table kafka_measurements_table;
extern const struct kafka_table kafka_messages_table;
extern const struct kafka_table kafka_partitions_table;
extern const struct kafka_table kafka_producers_table;
extern const struct kafka_table kafka_records_table;
extern const struct kafka_table kafka_schemas_table;
extern const struct kafka_table kafka_slow_table;
extern const struct kafka_table kafka_summary_table;
extern const struct kafka_table kafka_timeline_table;
extern const struct kafka_table kafka_topic_ids_table;
extern const struct kafka_table kafka_topics_table;
extern const struct kafka_table kafka_transactions_table;
extern const struct kafka_table kafka_unanswered_table;
extern const struct kafka_table kafka_warnings_table;

/* Registers all tables with tshark or Wireshark. Call once, when the protocol is registered. */
void kafka_tables_register(void);

#endif
