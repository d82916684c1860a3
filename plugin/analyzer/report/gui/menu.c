/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/frontends.h"

#include "analyzer/report/gui/dialogs.h"
#include "analyzer/report/gui/text_windows.h"
#include "analyzer/report/tables/tables.h"

/* The tables that people read, the most useful first. Wireshark sorts the items by their text. */
static const struct {
    const struct kafka_table *table;
    void (*add)(const struct kafka_table *table, const char *path);
} items[] = {
    {&kafka_summary_table, kafka_text_window_register}, {&kafka_findings_table, kafka_text_window_register},
    {&kafka_timeline_table, kafka_dialog_register},     {&kafka_producers_table, kafka_dialog_register},
    {&kafka_consumers_table, kafka_dialog_register},    {&kafka_topics_table, kafka_dialog_register},
    {&kafka_groups_table, kafka_dialog_register},       {&kafka_errors_table, kafka_dialog_register},
    {&kafka_latency_table, kafka_dialog_register},      {&kafka_slow_table, kafka_dialog_register},
    {&kafka_records_table, kafka_dialog_register},      {&kafka_connections_table, kafka_dialog_register},
};

void kafka_menu_register(void)
{
    for (unsigned i = 0; i < array_length(items); i++) {
        const struct kafka_table *table = items[i].table;
        items[i].add(table, wmem_strdup_printf(wmem_epan_scope(), "Kafka/%02u %s", i + 1, table->title));
    }
}
