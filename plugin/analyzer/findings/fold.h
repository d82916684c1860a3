/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Folds effects into their causes, and merges similar findings, so that one incident gives one finding. */
#ifndef KAFKA_ANALYZER_FINDINGS_FOLD_H
#define KAFKA_ANALYZER_FINDINGS_FOLD_H

#include "analyzer/findings/report.h"

/* Returns the report's struct kafka_finding * that remain, by severity, kind and first frame. */
wmem_array_t *kafka_findings_fold(const struct kafka_finding_report *report);

#endif
