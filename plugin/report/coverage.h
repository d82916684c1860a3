/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings about traffic that no table could see. They describe the whole capture, regardless of a table's filter. */
#ifndef KAFKA_REPORT_COVERAGE_H
#define KAFKA_REPORT_COVERAGE_H

#include "compat.h"

#include "history/coverage.h"

/* Returns the counts for the packets read so far. If the result is complete, `messages` is the only nonzero count. */
struct kafka_coverage kafka_coverage_counts(void);

/*
 * Returns one sentence for each kind of omission, with its count and remedy, and none if the result is complete. Free
 * the NULL-terminated array with g_strfreev().
 */
char **kafka_coverage_warnings(void);

/* Sums the omissions that the warnings count in one unit, such as "message" or "TLS connection". */
uint64_t kafka_coverage_total(const struct kafka_coverage *coverage, const char *unit);

#endif
