/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings about traffic that no table could see. They ignore a table's filter. */
#ifndef KAFKA_REPORT_COVERAGE_H
#define KAFKA_REPORT_COVERAGE_H

#include "compat.h"

#include "history/coverage.h"

/* Starts a line that is only informational: the result is still complete. */
#define KAFKA_NOTE_PREFIX "note: "

/* The two are the same unless tshark resets its state (-M). */
enum kafka_extent { KAFKA_WHOLE_INPUT, KAFKA_SINCE_RESET };

/* Saves the counts for KAFKA_WHOLE_INPUT. Call before tshark frees the capture state at a reset. */
void kafka_coverage_count_reset(void);

/* Returns the counts for the packets read so far. If the result is complete, `messages` is the only nonzero count. */
struct kafka_coverage kafka_coverage_counts(enum kafka_extent extent);

/*
 * Returns one sentence for each kind of omission, with its count and remedy, and none if the result is complete. Free
 * the NULL-terminated array with g_strfreev().
 */
char **kafka_coverage_warnings(enum kafka_extent extent);

/* Sums the omissions that the warnings count in one unit, such as "message" or "TLS connection". */
uint64_t kafka_coverage_total(const struct kafka_coverage *coverage, const char *unit);

#endif
