/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds consumers whose position or commit stands still although there are records to process. */
#ifndef KAFKA_ANALYZER_FINDINGS_CONSUMERS_STALLS_H
#define KAFKA_ANALYZER_FINDINGS_CONSUMERS_STALLS_H

#include "analyzer/findings/consumers/consumption.h"

/* Adds at most one finding per consumer. */
void kafka_stalls_report(const struct kafka_consumptions *state, struct kafka_finding_report *report);

#endif
