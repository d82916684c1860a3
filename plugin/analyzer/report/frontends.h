/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ways in which users run tables. Call the functions once, when the protocol is registered. */
#ifndef KAFKA_ANALYZER_REPORT_FRONTENDS_H
#define KAFKA_ANALYZER_REPORT_FRONTENDS_H

#include "analyzer/report/table.h"

/* Registers a NULL-terminated array of tables as -z arguments of tshark (cli.c). */
void kafka_cli_register(const struct kafka_table *const *tables);

/* Fills Wireshark's Tools → Kafka menu (gui/menu.c). */
void kafka_menu_register(void);

/* Registers Wireshark's standard statistics: Service Response Time and Kafka → API Versions and Errors (statistics.c).
 */
void kafka_statistics_register(int proto);

/* Registers File → Export Objects → Kafka, which saves record values as files (export.c). */
void kafka_export_register(int proto);

#endif
