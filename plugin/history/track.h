/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Entry point of first-pass state tracking. Dispatches each message to its trackers; needs no protocol tree. */
#ifndef KAFKA_HISTORY_TRACK_H
#define KAFKA_HISTORY_TRACK_H

#include "history/decoded.h"

/* Allocates an empty history that lives as long as `scope`. */
struct kafka_history *kafka_history_new(wmem_allocator_t *scope);

/* A PDU after request/response matching. */
struct kafka_received_pdu {
    struct kafka_connection *connection;
    struct kafka_pdu *pdu;
    struct kafka_arrival arrival;
    struct kafka_cursor bytes; /* positioned after the length prefix */
    bool to_broker;
};

/*
 * Updates the history and the connection from a PDU, and returns it as a message allocated in `pool`. Call once per
 * PDU, in capture order, in the first pass.
 */
const struct kafka_decoded *kafka_track(struct kafka_history *history, wmem_allocator_t *pool,
                                        const struct kafka_received_pdu *received);

/* Records the first segment of a request that awaits reassembly. Its exchange must have an identity. */
void kafka_track_request_start(struct kafka_history *history, const struct kafka_request_start *start);

/* Returns what kafka_track_request_start() recorded for a packet, or NULL. */
const struct kafka_request_start *kafka_find_request_start(const struct kafka_history *history,
                                                           const struct kafka_frame_time *packet);

#endif
