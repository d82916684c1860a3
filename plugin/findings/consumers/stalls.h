/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds consumers whose position or commit stands still although there are records to process. */
#ifndef KAFKA_FINDINGS_CONSUMERS_STALLS_H
#define KAFKA_FINDINGS_CONSUMERS_STALLS_H

#include "findings/consumers/readers.h"

/* Adds at most one finding per consumer. */
void kafka_stalls_report(const struct kafka_readers *state, struct kafka_finding_report *report);

#endif
