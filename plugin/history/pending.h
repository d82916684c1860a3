/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Selects the request that a response answers. The correlation ID normally decides that, but some clients repeat IDs. A
 * request whose response is missing must then leave the queue of its ID, or it would take the next response, and every
 * later request that of its successor. First pass only.
 */
#ifndef KAFKA_HISTORY_PENDING_H
#define KAFKA_HISTORY_PENDING_H

#include "history/connection.h"

/*
 * Returns the request for the response that starts at `sequence` (kafka_pdu.sequence), or NULL. `response` is
 * positioned after the length prefix and limited to the declared length. It may be incomplete.
 */
struct kafka_exchange *kafka_pending_select(struct kafka_connection *connection, uint32_t sequence,
                                            const struct kafka_cursor *response);

/* Records that a PDU from the broker ends before `sequence`. */
void kafka_pending_track_end(struct kafka_connection *connection, uint32_t sequence);

#endif
