/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows a packet count on the terminal while tshark computes a table. */
#ifndef KAFKA_ANALYZER_REPORT_PROGRESS_H
#define KAFKA_ANALYZER_REPORT_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

/* Enables the count if standard error is a terminal, unless rows are streamed to a terminal too. */
void kafka_progress_begin(bool is_streaming);

/* Shows the count if it is enabled, at most once a second. */
void kafka_progress_update(uint64_t packets);

/* Erases the count. Call before printing. */
void kafka_progress_end(void);

#endif
