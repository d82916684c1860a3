/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Handles messages that were captured in another order than they were sent in. First pass only. */
#ifndef KAFKA_HISTORY_PAIRING_ORDER_H
#define KAFKA_HISTORY_PAIRING_ORDER_H

#include "history/connection.h"
#include "history/history.h"

/* Moves the request that was just added before those with a higher request_sequence, and renumbers them. */
void kafka_order_insert_request(struct kafka_connection *connection, struct kafka_exchange *exchange);

/* Remembers a response without a request, which may still follow. `bytes` is positioned after the length prefix. */
void kafka_order_track_unmatched(struct kafka_connection *connection, struct kafka_pdu *pdu, struct kafka_cursor bytes);

/*
 * Marks a complete request as answered if its response was captured first. The trackers could not use that response, so
 * it counts as omitted, and as dropped for the detectors.
 */
void kafka_order_find_response(struct kafka_history *history, struct kafka_connection *connection,
                               struct kafka_exchange *exchange);

/* Returns the request that the client sent next after receiving the current response, if captured first; or NULL. */
const struct kafka_exchange *kafka_order_find_reaction(const struct kafka_connection *connection,
                                                       const struct kafka_exchange *answered);

/* Returns whether the client has acknowledged a response that the capture is expected to show next. */
bool kafka_order_expects_response(const struct kafka_connection *connection);

#endif
