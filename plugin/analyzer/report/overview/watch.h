/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the findings of a running capture with those of the previous interval. */
#ifndef KAFKA_ANALYZER_REPORT_OVERVIEW_WATCH_H
#define KAFKA_ANALYZER_REPORT_OVERVIEW_WATCH_H

#include "analyzer/findings/finding.h"

enum kafka_watch_status {
    KAFKA_WATCH_NONE,      /* the findings are not watched */
    KAFKA_WATCH_NEW,       /* also if it has recurred or become more severe */
    KAFKA_WATCH_ENDED,     /* it has had no new evidence for some time */
    KAFKA_WATCH_WITHDRAWN, /* later packets do not support it */
    KAFKA_WATCH_ONGOING,   /* it had not ended by the last step */
};

struct kafka_watched {
    const struct kafka_finding *finding;
    enum kafka_watch_status status;
    bool is_known; /* an earlier step has reported it */
};

/* The findings of one step. Must be zero-initialized. */
struct kafka_watch {
    wmem_array_t *entries;
};

/*
 * Appends what has changed since the previous step to `changes`, an array of struct kafka_watched. `findings` are
 * struct kafka_finding *. They and `scope` must stay valid during the next step, and while its changes are in use.
 */
void kafka_watch_step(struct kafka_watch *watch, wmem_allocator_t *scope, wmem_array_t *findings, const nstime_t *now,
                      bool is_last, GArray *changes);

/* Returns "new", "ended" and so on, or NULL. */
const char *kafka_watch_status_name(enum kafka_watch_status status);

#endif
