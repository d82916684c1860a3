/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/gui/retap.h"

#include "host/live.h"
#include "analyzer/report/inferences.h"

bool kafka_retap_begin(struct kafka_retap *retap)
{
    *retap = (struct kafka_retap){0};
    kafka_forget_inferences();
    kafka_live_pause();
    return kafka_gui_frame_count(&retap->last_frame);
}

enum kafka_retap_step kafka_retap_advance(struct kafka_retap *retap, uint32_t frame)
{
    if (frame > retap->last_frame) {
        return KAFKA_RETAP_OUTSIDE;
    }
    bool has_restarted = frame < retap->frame;
    retap->frame = frame;
    return has_restarted ? KAFKA_RETAP_RESTARTED : KAFKA_RETAP_INSIDE;
}

void kafka_retap_finish(const struct kafka_retap *retap, struct kafka_table_run *run)
{
    uint32_t count;

    kafka_run_finish(run, NULL);
    if (run->error != NULL) {
        KAFKA_WARN(&run->warnings, "failed", "the table failed", .detail = run->error);
    }
    /* Packets have arrived during the retap if the pause timed out. */
    if (kafka_gui_frame_count(&count) && count > retap->last_frame) {
        KAFKA_WARN(&run->warnings, "legend", "some numbers include frames after {count}", "open this window again",
                   .count = retap->last_frame);
    }
    kafka_live_resume();
}

void kafka_retap_note_range(const struct kafka_retap *retap, struct kafka_table_run *run)
{
    KAFKA_NOTE(&run->warnings, "legend", "this window covers frames 1 to {count} and is not updated",
               .count = retap->last_frame);
}
