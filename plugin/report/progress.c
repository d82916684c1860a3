/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "report/progress.h"

#include <stdio.h>

#include <epan/tap.h>

#include "host/process.h"

#define SECOND (G_USEC_PER_SEC * INT64_C(1))

static int64_t next_time; /* of the next update; 0 while disabled */
static int shown_width;

static tap_packet_status on_frame(void *data _U_, packet_info *pinfo, epan_dissect_t *edt _U_, const void *tapped _U_,
                                  tap_flags_t flags _U_)
{
    int64_t now = g_get_monotonic_time();

    if (now >= next_time) {
        next_time = now + SECOND;
        shown_width = fprintf(stderr, "\r%u packets read", pinfo->num);
    }
    return TAP_PACKET_DONT_REDRAW;
}

void kafka_progress_begin(bool is_streaming)
{
    if (next_time != 0 || !kafka_is_terminal(stderr) || (is_streaming && kafka_is_terminal(stdout))) {
        return;
    }
    GString *error = register_tap_listener("frame", &next_time, NULL, TL_REQUIRES_NOTHING, NULL, on_frame, NULL, NULL);
    if (error == NULL) {
        next_time = g_get_monotonic_time() + SECOND;
    } else {
        g_string_free(error, TRUE);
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
