/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a connection ended, and what that means for its unanswered requests. */
#ifndef KAFKA_HISTORY_CLOSE_H
#define KAFKA_HISTORY_CLOSE_H

#include "history/connection.h"
#include "history/violations/violation.h"
#include "net/close.h"

/* Returns how the connection was closed, based on the packets dissected so far. */
struct kafka_close_info kafka_tcp_close_info(const struct kafka_connection *connection);

/* Returns whether the connection ended before the client had sent all of the request. */
bool kafka_is_interrupted(const struct kafka_exchange *exchange, const struct kafka_connection *connection);

/* Why a request has no response. If several reasons apply, the first one listed is used. */
enum kafka_unanswered_reason {
    KAFKA_UNANSWERED_OTHER_PROTOCOL, /* the server replied in another protocol */
    KAFKA_UNANSWERED_NOT_CAPTURED,   /* a later request has a response, or TCP shows that the broker sent one */
    KAFKA_UNANSWERED_PASSED_OVER,    /* a later request has a response, and no bytes from the broker are missing */
    KAFKA_UNANSWERED_NOT_DECRYPTED,  /* the broker sent TLS data afterward that could not be decrypted */
    KAFKA_UNANSWERED_VIOLATION,      /* see kafka_unresolved_violation() */
    KAFKA_UNANSWERED_CLOSED_BY_BROKER,
    KAFKA_UNANSWERED_CLOSED_BY_CLIENT,
    KAFKA_UNANSWERED_PENDING,
};

/*
 * Returns the oldest request that the broker has not responded to. Returns NULL if there is none, or if a violation
 * explains it. Linear in the requests since.
 */
const struct kafka_exchange *kafka_find_oldest_unanswered(const struct kafka_connection *connection);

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

/* Returns whether the broker closed the connection so soon after a request with acks=0 that it may have rejected it. */
bool kafka_may_be_rejected(const struct kafka_exchange *exchange, const struct kafka_close_info *close_info);

/* Signs that a request without a response did not reach the broker. */
struct kafka_delivery {
    int64_t idle;           /* nanoseconds without data before the request; 0 if unknown or less than a minute */
    bool is_unacknowledged; /* TCP retransmitted it and received no acknowledgment */
};

struct kafka_delivery kafka_unanswered_delivery(const struct kafka_exchange *exchange,
                                                const struct kafka_connection *connection);

/*
 * Returns whether the capture has dropped a part of the connection since a request. Its response, or a request that
 * reused its correlation ID, may then be missing.
 */
bool kafka_has_drops_since(const struct kafka_exchange *exchange, const struct kafka_connection *connection);

#endif
