/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a connection ended, and what that means for its unanswered requests. */
#ifndef KAFKA_HISTORY_TCP_CLOSE_H
#define KAFKA_HISTORY_TCP_CLOSE_H

#include "history/connection.h"

/* The first FIN, RST or closing TLS alert of a connection. */
struct kafka_close_info {
    const char *description; /* "closed" or "reset"; NULL if still open or unknown */
    bool by_client;
    bool may_be_middlebox; /* a reset from the broker's address after a long time without data */
    bool is_one_way;       /* no packets from the broker were captured */
    uint32_t frame;        /* 0 if still open or unknown */
    nstime_t time;
};

/* Returns how the connection was closed, based on the packets dissected so far. */
struct kafka_close_info kafka_tcp_close_info(const struct kafka_connection *connection);

/* Returns how a TCP connection was closed so far. Its client must be known. */
struct kafka_close_info kafka_tcp_find_close(const struct kafka_tcp *tcp);

/* Why a request has no response. If several reasons apply, the first one listed is used. */
enum kafka_unanswered_reason {
    KAFKA_UNANSWERED_OTHER_PROTOCOL, /* the server replied in another protocol */
    KAFKA_UNANSWERED_NOT_CAPTURED,   /* a later request has a response, or TCP shows that the broker sent one */
    KAFKA_UNANSWERED_NOT_DECRYPTED,  /* the broker sent TLS data afterward that could not be decrypted */
    KAFKA_UNANSWERED_CLOSED_BY_BROKER,
    KAFKA_UNANSWERED_CLOSED_BY_CLIENT,
    KAFKA_UNANSWERED_PENDING,
};

/* Classifies a request that has no response. `close_info` comes from kafka_tcp_close_info(). */
enum kafka_unanswered_reason kafka_find_unanswered_reason(const struct kafka_exchange *exchange,
                                                          const struct kafka_connection *connection,
                                                          const struct kafka_close_info *close_info);

/*
 * Returns for how many nanoseconds a request without a response waited: until its connection ended or, if that is still
 * open, until the last TCP segment so far. Returns -1 if the server replied at an unknown time.
 */
int64_t kafka_unanswered_age(const struct kafka_exchange *exchange, const struct kafka_connection *connection);

/*
 * Returns whether this is the first request after ApiVersions on a connection that has not used SASL. A SASL listener
 * closes the connection at such a request.
 */
bool kafka_is_first_without_sasl(const struct kafka_connection *connection, const struct kafka_exchange *exchange);

/* Returns "client", "broker" or "broker or a middlebox". */
const char *kafka_close_side(const struct kafka_close_info *info);

/* Signs that a request without a response did not reach the broker. */
struct kafka_delivery {
    int64_t idle;           /* nanoseconds without data before the request; 0 if unknown or less than a minute */
    bool is_unacknowledged; /* TCP retransmitted it and received no acknowledgment */
};

struct kafka_delivery kafka_unanswered_delivery(const struct kafka_exchange *exchange,
                                                const struct kafka_connection *connection);

#endif
