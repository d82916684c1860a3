/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a TCP connection ended. */
#ifndef KAFKA_NET_CLOSE_H
#define KAFKA_NET_CLOSE_H

#include "net/connections.h"

/* The first FIN, RST or closing TLS alert of a connection. */
struct kafka_close_info {
    const char *description; /* "closed" or "reset"; NULL if still open or unknown */
    bool by_client;
    bool may_be_middlebox;    /* a reset from the broker's address after a long time without data */
    bool is_one_way;          /* no packets from the broker were captured */
    uint32_t frame;           /* 0 if still open or unknown */
    uint32_t effective_frame; /* the other side's data before this frame preceded the close; may exceed `frame` */
    nstime_t time;
};

/* Returns how a TCP connection was closed so far. Its client must be known. */
struct kafka_close_info kafka_tcp_find_close(const struct kafka_tcp *tcp);

/* Like kafka_tcp_find_close(), for a connection whose client the caller has determined. */
struct kafka_close_info kafka_tcp_find_close_for(const struct kafka_tcp_flow *client);

/* Returns "client", "broker" or "broker or a middlebox". */
const char *kafka_close_side(const struct kafka_close_info *info);

/* Returns the nanoseconds without data before the client's latest burst; 0 if less than a minute or answered. */
int64_t kafka_tcp_idle_time(const struct kafka_tcp *tcp);

/*
 * Returns whether the receiver's TCP has acknowledged data that was sent in `frame`. False if the capture does not
 * show it.
 */
bool kafka_tcp_is_delivered(const struct kafka_tcp_flow *flow, uint32_t frame);

/*
 * Returns the time until which the connection was observed: its close, or else the latest packet of the capture. If the
 * capture paused or dropped packets after the connection's last packet other than an RST, returns the time of that
 * packet, because later ones may be missing.
 */
nstime_t kafka_tcp_observed_until(const struct kafka_tcp_flow *client);

#endif
