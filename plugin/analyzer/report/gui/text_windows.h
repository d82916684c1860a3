/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows a table's text output in a window, with buttons that filter the packet list to the evidence of its findings. */
#ifndef KAFKA_ANALYZER_REPORT_GUI_TEXT_WINDOWS_H
#define KAFKA_ANALYZER_REPORT_GUI_TEXT_WINDOWS_H

#include "analyzer/report/table.h"

/* Adds the window to the Tools menu under `path`, such as "Kafka/Findings", and to Wireshark's -z option. */
void kafka_text_window_register(const struct kafka_table *table, const char *path);

#endif
