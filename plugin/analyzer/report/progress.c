/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/progress.h"

#include <stdio.h>

#include "host/process.h"

#define SECOND (G_USEC_PER_SEC * INT64_C(1))

static int64_t next_time; /* of the next update; 0 while disabled */
static int shown_width;

void kafka_progress_begin(bool is_streaming)
{
    if (kafka_is_terminal(stderr) && !(is_streaming && kafka_is_terminal(stdout))) {
        next_time = g_get_monotonic_time() + SECOND;
    }
}

void kafka_progress_update(uint64_t packets)
{
    if (next_time != 0 && g_get_monotonic_time() >= next_time) {
        next_time = g_get_monotonic_time() + SECOND;
        shown_width = fprintf(stderr, "\r%" PRIu64 " packets read", packets);
    }
}

void kafka_progress_end(void)
{
    if (shown_width > 0) {
        /* Not every Windows console understands escape sequences. */
        fprintf(stderr, "\r%*s\r", shown_width, "");
        shown_width = 0;
    }
}
