/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Selects the request that a response answers. The correlation ID normally decides that, but some clients repeat IDs.
 * If a response is missing, its request must not take the next response with that ID, which would shift all later
 * pairs. First pass only.
 */
#ifndef KAFKA_HISTORY_PAIRING_PENDING_H
#define KAFKA_HISTORY_PAIRING_PENDING_H

#include "history/connection.h"

/*
 * Records the start of a response that may never be completed. The request stays in flight but refers to this frame
 * until kafka_pending_match_response() is called. `cursor` starts after the length prefix, which is at `sequence`
 * (kafka_pdu.sequence), and is limited to the declared length.
 */
void kafka_pending_begin_response(struct kafka_connection *connection, const struct kafka_frame_time *now,
                                  uint32_t sequence, const struct kafka_cursor *cursor);

/*
 * Matches a response in `frame` to its request, and removes that from the in-flight set. Returns NULL if
 * there is none. `sequence` and `cursor` are as above.
 */
struct kafka_exchange *kafka_pending_match_response(struct kafka_connection *connection, uint32_t frame,
                                                    uint32_t sequence, const struct kafka_cursor *cursor);

/* Records that a PDU from the broker ends before `sequence`. */
void kafka_pending_track_end(struct kafka_connection *connection, uint32_t sequence);

#endif
