/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts the turns of a TLS connection after its handshake: the client sends, and then the server does. A turn is not a
 * request, because it can hold several of them, and its wait can be a long poll.
 */
#ifndef KAFKA_NET_TURNS_H
#define KAFKA_NET_TURNS_H

#include "containers/histogram.h"
#include "net/connections.h"

/* One value for each turn, except for unknown waits. Must be zero-initialized. */
struct kafka_turns {
    struct kafka_histogram sent;     /* bytes from the client */
    struct kafka_histogram received; /* bytes from the server */
    struct kafka_histogram waits;    /* nanoseconds from the client's last data to the server's first, at the client */
};

/* Tracks a segment with new data that starts at stream offset `start`. Call after its TLS records were read. */
void kafka_turns_track(struct kafka_tcp_flow *flow, int64_t start);

/* Adds the turns of the connection whose client has sent the flow `client`. `sum` allocates from `scope`. */
void kafka_turns_add(struct kafka_turns *sum, wmem_allocator_t *scope, const struct kafka_tcp_flow *client);

/* Returns the median wait in nanoseconds, or -1 unless the waits of most turns are known. */
int64_t kafka_turns_median_wait(const struct kafka_turns *turns);

#endif
