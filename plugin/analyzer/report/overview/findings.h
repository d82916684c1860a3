/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For tables that have kafka,findings as a part. Such a part has no rows. */
#ifndef KAFKA_ANALYZER_REPORT_OVERVIEW_FINDINGS_H
#define KAFKA_ANALYZER_REPORT_OVERVIEW_FINDINGS_H

#include "analyzer/report/overview/finding_selection.h"
#include "analyzer/report/overview/focus.h"
#include "analyzer/report/overview/measured.h"
#include "analyzer/report/overview/watch.h"
#include "analyzer/report/table.h"

/* clang-format off */
#define KAFKA_CONTENTS_OPTION {"contents", KAFKA_OPTION_CHOICE, "Quote record keys, brokers' messages, clients' reasons and unconfirmed names", \
    .default_value = "yes", .choices = "no|yes"}
/* The choices are in the order of enum kafka_finding_severity. */
#define KAFKA_FAIL_OPTION {"fail", KAFKA_OPTION_CHOICE, "Exit with 20 for a finding this severe or worse, or else with " \
    "21 if a connection was not decrypted, or most messages are truncated or unknown", .choices = "error|warning|note"}
#define KAFKA_INTERVAL_OPTION {"interval", KAFKA_OPTION_DURATION, .description = "Print what is new this often, such as 10s"}
/* clang-format on */

/* The result of the latest update or finish. It is valid until the next one. */
struct kafka_findings_result {
    GArray *findings; /* struct kafka_watched: those that pass the filter or, in a live run, the changes */
    const struct kafka_finding_selection *selection; /* NULL if there is no filter */
    const struct kafka_focus *focus;                 /* NULL without topic= and group= */
    /* Set by finish; NULL if there is nothing to state. */
    const char *absence; /* why there are no findings, such as "No findings in what could be read" */
    const char *gaps;    /* what may hide a finding, such as "2 unread messages" */
    const struct kafka_measured *measured;
};

const struct kafka_findings_result *kafka_findings_result(const struct kafka_table_run *findings);

/*
 * Appends the evidence filters of the first `limit` findings of a finished run or part, in the order of the output.
 * Each is NULL if there is no evidence, or else must be released with g_free().
 */
void kafka_findings_add_filters(const struct kafka_table_run *findings, GPtrArray *filters, unsigned limit);

#endif
