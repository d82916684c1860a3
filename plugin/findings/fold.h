/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Folds symptoms into their causes, so that one incident gives one finding. */
#ifndef KAFKA_FINDINGS_FOLD_H
#define KAFKA_FINDINGS_FOLD_H

#include "findings/report.h"

/* Returns the report's struct kafka_finding * that are not symptoms of another, by rank and then by first frame. */
wmem_array_t *kafka_findings_fold(struct kafka_finding_report *report);

#endif
