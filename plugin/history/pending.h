/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Selects the request that a response answers. The correlation ID normally decides that, but some clients repeat IDs.
 * If a response is missing, its request must not take the next response with that ID, which would shift all later
 * pairs. First pass only.
 */
#ifndef KAFKA_HISTORY_PENDING_H
#define KAFKA_HISTORY_PENDING_H

#include "history/connection.h"

/* Puts a request in flight, and removes those with the same ID whose responses are missing. */
void kafka_pending_add(struct kafka_connection *connection, struct kafka_exchange *request);

/*
 * Returns the request for the response that starts at `sequence` (kafka_pdu.sequence), or NULL. Also records whose
 * responses are in a gap before it. `response` is positioned after the length prefix and limited to the declared
 * length. It may be incomplete.
 */
struct kafka_exchange *kafka_pending_match(struct kafka_connection *connection, uint32_t sequence,
                                           const struct kafka_cursor *response);

/* Records that a PDU from the broker ends before `sequence`. */
void kafka_pending_track_end(struct kafka_connection *connection, uint32_t sequence);

#endif
