/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings about what a table or an export could not include. */
#ifndef KAFKA_REPORT_WARNINGS_H
#define KAFKA_REPORT_WARNINGS_H

#include "compat.h"

/* Starts a line that is only informational: the result is still complete. */
#define KAFKA_NOTE_PREFIX "note: "

/* Must be zero-initialized, and freed with kafka_warnings_clear(). */
struct kafka_warnings {
    GSList *lines; /* strings that are safe to print, in the order added */
};

/*
 * Adds one line, which should give a count and a remedy. The arguments may be untrusted. Add a line per cause, never
 * per item of the capture: this takes time linear in the number of lines.
 */
void kafka_warn(struct kafka_warnings *warnings, const char *format, ...) G_GNUC_PRINTF(2, 3);

/* Adds the warnings about the input as a whole, which concern every table and export. Call after the last packet. */
void kafka_warn_about_input(struct kafka_warnings *warnings);

/* Counts a reset of the capture state for kafka_warn_about_input(). */
void kafka_warnings_count_reset(void);

/* Prints "SOURCE: LINE" on standard error for each warning. */
void kafka_warnings_print(const struct kafka_warnings *warnings, const char *source);

void kafka_warnings_clear(struct kafka_warnings *warnings);

#endif
