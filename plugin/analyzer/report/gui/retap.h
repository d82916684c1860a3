/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The pass over the packets that fills a window. It covers the frames that exist when it begins. A live capture pauses
 * meanwhile, so that the numbers from the tapped messages and those from the tracked state describe the same frames.
 */
#ifndef KAFKA_ANALYZER_REPORT_GUI_RETAP_H
#define KAFKA_ANALYZER_REPORT_GUI_RETAP_H

#include "analyzer/report/table.h"

struct kafka_retap {
    uint32_t frame; /* the latest one that was tapped */
    uint32_t last_frame;
};

enum kafka_retap_step {
    KAFKA_RETAP_OUTSIDE,   /* the frame arrived after the retap began: ignore it */
    KAFKA_RETAP_RESTARTED, /* the retap was stopped, and the frame belongs to another pass */
    KAFKA_RETAP_INSIDE,
};

/* Call just before Wireshark retaps. Returns false if this version of Wireshark does not report the number of frames.
 */
bool kafka_retap_begin(struct kafka_retap *retap);

/* Call for each tapped frame, once or several times. Returns how it relates to the retap. */
enum kafka_retap_step kafka_retap_advance(struct kafka_retap *retap, uint32_t frame);

/* Finishes the run after the last frame, adds the warnings that all windows share, and resumes a live capture. */
void kafka_retap_finish(const struct kafka_retap *retap, struct kafka_table_run *run);

/* Adds the note that names the frames, and says that the window is not updated. */
void kafka_retap_note_range(const struct kafka_retap *retap, struct kafka_table_run *run);

#endif
