/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings about what a table or an export could not include. People read their messages, and scripts their fields. */
#ifndef KAFKA_ANALYZER_REPORT_WARNINGS_H
#define KAFKA_ANALYZER_REPORT_WARNINGS_H

#include "compat.h"

/*
 * A message reads "PROBLEM (first in frame FRAME): DETAIL; REMEDY". In the problem and the remedy, {count}, {port},
 * {option} and {filter} stand for those fields, and {was|were} selects a word by the count.
 * Only `kind` and `problem` are required; the other fields may be 0 or NULL.
 */
struct kafka_warning {
    const char *kind; /* static, stable identifier, listed in docs/scripts.md */
    const char *problem;
    const char *remedy;
    const char *detail; /* the only place for names and other text from the input; reports for sharing omit it */
    const char *option; /* suggested arguments for tshark */
    const char *filter; /* display filter for the packets to keep */
    const char *unit;   /* static, stable identifier of what is counted, in the plural */
    uint64_t count;
    uint32_t frame;
    uint16_t port;
    bool is_minimum;     /* the true count may be higher */
    bool is_note;        /* it is only informational: the result is still complete */
    bool is_about_input; /* it concerns the input, not one table */
    const char *message; /* set by kafka_warnings_add(); safe to print */
};

/* Must be zero-initialized, and freed with kafka_warnings_clear(). */
struct kafka_warnings {
    GSList *items;           /* struct kafka_warning, in the order added */
    wmem_allocator_t *scope; /* owns the items and their strings */
    /* While set, such as to "frames 1 to 9", messages name it, and are omitted if only their numbers are new. */
    const char *period;
    uint64_t omitted;
    unsigned printed; /* number of items */
};

/*
 * Adds a copy of a warning, unless it has a unit and its count is 0. Add one for each cause, never for each item of the
 * capture: this takes time linear in the number of warnings.
 */
void kafka_warnings_add(struct kafka_warnings *warnings, const struct kafka_warning *warning);

/* These take the kind, the problem, the optional remedy, and then designated initializers. */
#define KAFKA_WARN(warnings, ...) kafka_warnings_add(warnings, &(struct kafka_warning){.kind = __VA_ARGS__})
#define KAFKA_NOTE(warnings, ...) KAFKA_WARN(warnings, __VA_ARGS__, .is_note = true)

/*
 * Returns the problem or remedy `text` with its placeholders replaced, allocated in `scope`; NULL for NULL. A template
 * is in the plural and keeps {count}, so that a script can insert the sum of several runs.
 */
const char *kafka_warning_expand(wmem_allocator_t *scope, const struct kafka_warning *warning, const char *text,
                                 bool is_template);

/* Adds the warnings of `other` that `warnings` does not have yet. */
void kafka_warnings_merge(struct kafka_warnings *warnings, const struct kafka_warnings *other);

/* Prints "SOURCE: [note: ]MESSAGE" on standard error for each warning that has not been printed yet. */
void kafka_warnings_print(struct kafka_warnings *warnings, const char *source);

void kafka_warnings_clear(struct kafka_warnings *warnings);

#endif
