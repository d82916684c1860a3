/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A finding as escaped text, wrapped at 100 columns. The last line has no line break. */
#ifndef KAFKA_ANALYZER_REPORT_OVERVIEW_FINDING_TEXT_H
#define KAFKA_ANALYZER_REPORT_OVERVIEW_FINDING_TEXT_H

#include "compat.h"

#include "analyzer/findings/finding.h"

/* Continues the last line of `out` with "error: title [kind]". In the GUI, `rank` precedes that. */
void kafka_finding_append_title(GString *out, const struct kafka_finding *finding, unsigned rank);

/* Appends the lines that follow the title. `start` is that of the capture, and may be unset. */
void kafka_finding_append_details(GString *out, const struct kafka_finding *finding, const nstime_t *start);

/* Returns a display filter for the evidence frames, or NULL if there are none. Release it with g_free(). */
char *kafka_finding_filter(const struct kafka_finding *finding);

#endif
