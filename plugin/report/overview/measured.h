/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The lines with which the findings end: totals, the client that stands out, and what could not be measured. */
#ifndef KAFKA_REPORT_OVERVIEW_MEASURED_H
#define KAFKA_REPORT_OVERVIEW_MEASURED_H

#include "findings/report.h"
#include "report/output/writer.h"

/*
 * Returns a NULL-terminated array of lines such as "reads: 594 consumed, 117 redelivered (log-shippers)", which the
 * report owns. They contain untrusted names. The report must come from kafka_findings_report().
 */
const char *const *kafka_measured_lines(const struct kafka_finding_report *report);

/* Returns "Measured in 59 s", which the report owns. */
const char *kafka_measured_title(const struct kafka_finding_report *report);

/* Writes the title and the lines as aligned, wrapped text. */
void kafka_measured_write(struct kafka_writer *writer, const char *title, const char *const *lines);

#endif
