/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The lines with which the findings end: totals, the client that stands out, and what could not be measured. */
#ifndef KAFKA_ANALYZER_REPORT_OVERVIEW_MEASURED_H
#define KAFKA_ANALYZER_REPORT_OVERVIEW_MEASURED_H

#include "analyzer/findings/report.h"
#include "analyzer/report/output/writer.h"

struct kafka_measured_value {
    const char *name;        /* stable identifier, listed in docs/scripts.md */
    struct kafka_cell value; /* an integer, seconds or null */
    const char *standout;    /* the client or group with the largest part, or NULL */
    struct kafka_cell standout_value;
};

struct kafka_measured_line {
    const char *section;  /* stable identifier, such as "reads" */
    const char *text;     /* such as "594 consumed, 117 redelivered (log-shippers)"; NULL if it has nothing to add */
    wmem_array_t *values; /* struct kafka_measured_value *; the same names for any capture */
    bool is_partial;      /* some traffic could not be measured */
    bool is_unknown;      /* nothing could be measured */
};

struct kafka_measured {
    struct kafka_measured_line title; /* such as "Measured in 59 s" */
    wmem_array_t *sections;           /* struct kafka_measured_line * */
    wmem_array_t *lines;              /* those of them that have a text; NULL if there is nothing to measure */
};

/*
 * The report must come from kafka_findings_report(). It owns the result, which contains untrusted names. If
 * `is_filtered`, the title says that the table's filter does not apply.
 */
const struct kafka_measured *kafka_measure(const struct kafka_finding_report *report, bool is_filtered);

/* Writes the title and the lines as aligned, wrapped text. */
void kafka_measured_write(struct kafka_writer *writer, const struct kafka_measured *measured);

#endif
