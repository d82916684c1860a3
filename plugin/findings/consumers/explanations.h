/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds to findings about lag and stalls what the rows of their consumers show. */
#ifndef KAFKA_FINDINGS_CONSUMERS_EXPLANATIONS_H
#define KAFKA_FINDINGS_CONSUMERS_EXPLANATIONS_H

#include "findings/report.h"

/* Call after all detectors have reported. */
void kafka_explain_slow_reads(const struct kafka_finding_report *report);

#endif
