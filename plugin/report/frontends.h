/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ways in which users run reports. Call the functions once, when the protocol is registered. */
#ifndef KAFKA_REPORT_FRONTENDS_H
#define KAFKA_REPORT_FRONTENDS_H

#include "report/table.h"

/* Registers a NULL-terminated array of tables as -z arguments of tshark (cli.c). */
void kafka_cli_register(const struct kafka_table *const *tables);

/* Registers a NULL-terminated array of tables in Wireshark's Tools → Kafka menu (dialogs.c). */
void kafka_dialogs_register(const struct kafka_table *const *tables);

/* Registers Wireshark's standard statistics: Service Response Time and Kafka → Overview (statistics.c). */
void kafka_statistics_register(int proto);

/* Registers File → Export Objects → Kafka, which saves record values as files (export.c). */
void kafka_export_register(int proto);

#endif
