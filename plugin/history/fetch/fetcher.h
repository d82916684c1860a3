/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks whose turn it is on a replication connection. A healthy follower sends its next Fetch request as soon as it
 * has stored a response. Only the time in between can be the follower's fault: while a request is pending, it waits for
 * the leader.
 */
#ifndef KAFKA_HISTORY_FETCH_FETCHER_H
#define KAFKA_HISTORY_FETCH_FETCHER_H

#include "history/connection.h"
#include "net/periods.h"

/* A period of at least a second in which a follower should have sent a Fetch request and did not. */
struct kafka_stall {
    struct kafka_period period;
    uint32_t frame; /* the follower's last request before it; 0 if there is no stall */
};

struct kafka_fetcher {
    const struct kafka_connection *connection; /* to the leader */
    int32_t replica;                           /* the follower's broker ID */
    struct kafka_frame_time request;           /* latest Fetch request */
    int64_t request_end;                       /* its end in the TCP stream */
    struct kafka_periods turns;                /* from a response to the next request */
    struct kafka_stall stall;                  /* the latest one that has ended */
};

/* Tracks a Fetch request from the follower `replica`. Returns the connection's fetcher. First pass only. */
const struct kafka_fetcher *kafka_fetcher_track(struct kafka_connection *connection, int32_t replica,
                                                const struct kafka_frame_time *now);

/* Returns the stall that lasts until `now`, or else the latest one that has ended. First pass only. */
struct kafka_stall kafka_fetcher_stall(const struct kafka_fetcher *fetcher, const nstime_t *now);

#endif
