/* SPDX-License-Identifier: GPL-2.0-or-later */
/* request-stalled: a client or broker stops in the middle of a message (history/violations/unfinished.h). */
#ifndef KAFKA_ANALYZER_FINDINGS_REQUESTS_UNFINISHED_H
#define KAFKA_ANALYZER_FINDINGS_REQUESTS_UNFINISHED_H

#include "analyzer/findings/detector.h"

/* Adds a finding for each sender whose message stopped for KAFKA_MIN_STALL, or repeatedly until the client gave up. */
void kafka_report_unfinished(struct kafka_finding_report *report);

#endif
