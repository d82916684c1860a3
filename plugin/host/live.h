/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Live captures in the GUI. Wireshark draws a row as soon as its packet arrives, in a pass in which the frame counts as
 * visited, and keeps the result. So "visited" does not mean that the whole capture has been read. This module reports
 * whether it has, and renews the packet list when a live capture stops.
 *
 * tshark and sharkd revisit frames only after the last one, so there a capture never counts as growing.
 */
#ifndef KAFKA_HOST_LIVE_H
#define KAFKA_HOST_LIVE_H

#include "compat.h"

/* Returns whether the GUI may still add packets to the capture, because it is live or is being loaded. */
bool kafka_capture_is_growing(void);

/*
 * Returns whether all packets of the capture were tracked before this one is dissected. Only then may its row and its
 * tree state what did not happen, such as that a request got no response.
 */
bool kafka_is_final_pass(const packet_info *pinfo);

/*
 * Like kafka_is_final_pass(), but also true in the retap of a paused capture, because a window describes the capture as
 * if it ended there. Call at most a few times for each segment.
 */
bool kafka_is_final_pass_or_retap(packet_info *pinfo);

/* Sets `count` to the number of frames that the GUI has loaded. Returns false, with 0, if that is unavailable. */
bool kafka_gui_frame_count(uint32_t *count);

/*
 * Keeps the new packets of a live capture waiting in its file, so that the tracked state does not change during a
 * retap. No packet is lost. Call just before the retap. The pause also ends by itself if no frame is tapped for a
 * second. Both functions do nothing without a live capture.
 */
void kafka_live_pause(void);
void kafka_live_resume(void);

/* Returns whether a live capture is paused. */
bool kafka_live_is_paused(void);

/* Returns whether the capture is being dissected again because it has stopped. Its frames keep their numbers. */
bool kafka_live_is_renewing(void);

/* Returns whether the packet list still has the rows of the live capture, because renewing it would take too long. */
bool kafka_live_needs_reload(void);

/* Sets the function that the GUI calls between packets, each time that it has tracked a complete capture. */
void kafka_live_on_complete(void (*callback)(void));

/* Call once, during handoff. `has_kafka` returns whether the open capture has Kafka traffic. */
void kafka_live_handoff(bool (*has_kafka)(void));

#endif
