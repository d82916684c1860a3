/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings about what a table or an export could not include. */
#ifndef KAFKA_REPORT_WARNINGS_H
#define KAFKA_REPORT_WARNINGS_H

#include "report/coverage.h"

/* Must be zero-initialized, and freed with kafka_warnings_clear(). */
struct kafka_warnings {
    GSList *lines; /* strings that are safe to print, in the order added */
    /* While set, such as to "frames 1 to 9", lines name it, and are omitted if only their numbers are new. */
    const char *period;
    uint64_t omitted;
    unsigned printed; /* number of lines */
};

/*
 * Adds one line, which should give a count and a remedy. The arguments may be untrusted. Add a line per cause, never
 * per item of the capture: this takes time linear in the number of lines.
 */
void kafka_warn(struct kafka_warnings *warnings, const char *format, ...) G_GNUC_PRINTF(2, 3);

/* Adds the lines of `other` that `warnings` does not have yet. */
void kafka_warnings_merge(struct kafka_warnings *warnings, const struct kafka_warnings *other);

/* Adds the warnings about the input, which concern every table and export. Call after its last packet. */
void kafka_warn_about_input(struct kafka_warnings *warnings, enum kafka_extent extent);

/* Prints "SOURCE: LINE" on standard error for each warning that has not been printed yet. */
void kafka_warnings_print(struct kafka_warnings *warnings, const char *source);

void kafka_warnings_clear(struct kafka_warnings *warnings);

#endif
