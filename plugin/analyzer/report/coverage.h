/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings about traffic that no table could see. They ignore a table's filter. */
#ifndef KAFKA_ANALYZER_REPORT_COVERAGE_H
#define KAFKA_ANALYZER_REPORT_COVERAGE_H

#include "compat.h"

#include "history/coverage.h"
#include "analyzer/report/warnings.h"

/* The two are the same unless tshark resets its state (-M). */
enum kafka_extent { KAFKA_WHOLE_INPUT, KAFKA_SINCE_RESET };

/* Saves the counts for KAFKA_WHOLE_INPUT. Call before tshark frees the capture state at a reset. */
void kafka_coverage_count_reset(void);

/* Returns the counts for the packets read so far. If the result is complete, `messages` is the only nonzero count. */
struct kafka_coverage kafka_coverage_counts(enum kafka_extent extent);

/* Adds the warnings about the input, which concern every table and export. Call after its last packet. */
void kafka_warn_about_input(struct kafka_warnings *warnings, enum kafka_extent extent);

/* The classes of omissions whose counts can be added. */
enum kafka_gap_class {
    KAFKA_GAP_UNREAD_MESSAGES,
    KAFKA_GAP_UNIDENTIFIED_RESPONSES,
    KAFKA_GAP_UNCHECKED_MESSAGES,
    KAFKA_GAP_TRUNCATED_PACKETS,
    KAFKA_GAP_UNREAD_BYTES,
    KAFKA_GAP_ONE_WAY_CONNECTIONS,
    KAFKA_GAP_UNREAD_CONNECTIONS,
    KAFKA_GAP_TLS_CONNECTIONS,
    /* These are not gaps, because the capture has all that was sent. */
    KAFKA_UNFINISHED_MESSAGES,
    KAFKA_INVALID_BYTES,
};

/* Returns the sum of the omissions of one class. */
uint64_t kafka_coverage_total(const struct kafka_coverage *coverage, enum kafka_gap_class gap);

/* Returns whether the capture is known to lack or to have truncated any packets. */
bool kafka_has_missing_bytes(const struct kafka_coverage *coverage);

/* Returns "at least " if the total of KAFKA_GAP_UNREAD_MESSAGES is a lower bound, and otherwise "". */
const char *kafka_unread_qualifier(const struct kafka_coverage *coverage);

#endif
