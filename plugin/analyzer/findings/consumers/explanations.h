/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds the consumer's measurements to findings about lag and stalls. */
#ifndef KAFKA_ANALYZER_FINDINGS_CONSUMERS_EXPLANATIONS_H
#define KAFKA_ANALYZER_FINDINGS_CONSUMERS_EXPLANATIONS_H

#include "analyzer/findings/report.h"

/* Extends the findings in `report`. Call it after all detectors have reported. */
void kafka_explain_slow_reads(const struct kafka_finding_report *report);

#endif
