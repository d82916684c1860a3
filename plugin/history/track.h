/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Entry point of first-pass state tracking. Dispatches each message to its trackers; needs no protocol tree. */
#ifndef KAFKA_HISTORY_TRACK_H
#define KAFKA_HISTORY_TRACK_H

#include "history/connection.h"
#include "history/history.h"

/* A PDU after request/response matching. */
struct kafka_received_pdu {
    struct kafka_connection *connection;
    struct kafka_pdu *pdu;
    struct kafka_arrival arrival;
    struct kafka_cursor bytes; /* positioned after the length prefix */
    bool to_broker;
};

/* Updates the history and the connection from a PDU. Call once per PDU, in capture order, in the first pass. */
void kafka_track(struct kafka_history *history, const struct kafka_received_pdu *message);

#endif
