/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "host/process.h"
#include "analyzer/report/frontends.h"

static const struct kafka_table *const tables[] = {
    &kafka_batches_table,      &kafka_changes_table,      &kafka_clients_table,   &kafka_connections_table,
    &kafka_consumers_table,    &kafka_errors_table,       &kafka_findings_table,  &kafka_groups_table,
    &kafka_latency_table,      &kafka_measurements_table, &kafka_messages_table,  &kafka_partitions_table,
    &kafka_producers_table,    &kafka_records_table,      &kafka_schemas_table,   &kafka_slow_table,
    &kafka_summary_table,      &kafka_timeline_table,     &kafka_topic_ids_table, &kafka_topics_table,
    &kafka_transactions_table, &kafka_unanswered_table,   &kafka_warnings_table,  NULL,
};

void kafka_tables_register(void)
{
    if (kafka_has_gui()) {
        kafka_menu_register();
    } else {
        kafka_cli_register(tables);
    }
}
