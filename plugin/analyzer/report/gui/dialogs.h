/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows a table in Wireshark's generic statistics dialog, which can sort and filter. */
#ifndef KAFKA_ANALYZER_REPORT_GUI_DIALOGS_H
#define KAFKA_ANALYZER_REPORT_GUI_DIALOGS_H

#include "analyzer/report/table.h"

/* Adds the dialog to the Tools menu under `path`, such as "Kafka/Errors", which must remain valid. */
void kafka_dialog_register(const struct kafka_table *table, const char *path);

#endif
