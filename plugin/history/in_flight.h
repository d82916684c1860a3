/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The in-flight requests of a connection, indexed by correlation ID. */
#ifndef KAFKA_HISTORY_IN_FLIGHT_H
#define KAFKA_HISTORY_IN_FLIGHT_H

#include <stdbool.h>
#include <stdint.h>

#include <wsutil/nstime.h>
#include <wsutil/wmem/wmem.h>

/* A response of which only the start was received. */
struct kafka_partial_response {
    uint32_t sequence; /* as in struct kafka_pdu */
    uint32_t length;   /* value of the length prefix */
    nstime_t time;     /* arrival time of the first byte */
};

/* A request and its response. */
struct kafka_exchange {
    int16_t api_key;
    int16_t api_version;
    int32_t correlation_id;
    bool expects_response;     /* false for Produce with acks=0 */
    bool awaits_followers;     /* Produce with acks=all */
    bool needs_leader;         /* of a Fetch request: no follower would serve it */
    bool allows_auto_create;   /* Metadata request that allows automatic topic creation */
    bool is_first_of_version;  /* first request with this API and version on the connection */
    bool may_be_misframed;     /* if so, its correlation ID is not used to resynchronize */
    bool is_consecutive;       /* the response to the preceding request was seen, as far as is known */
    bool follows_gap;          /* it has a response, and the capture may lack an earlier request or response */
    bool follows_unseen;       /* the preceding request may predate the capture */
    bool follows_response;     /* it acknowledges a response that was captured later */
    bool is_answered_early;    /* the response was captured first, and has no exchange */
    bool is_late;              /* the response was completed after that to a later request */
    bool has_unknown_secrets;  /* kafka_has_unknown_secrets() holds for the request, or the one that it forwards */
    bool is_invalid;           /* the request is, so the broker may have read something else */
    uint32_t acknowledged;     /* sequence number in the broker's stream that the client had acknowledged by then */
    uint32_t request_sequence; /* kafka_pdu.sequence of the request */
    uint32_t request_size;     /* in bytes, including the length prefix */
    uint32_t request_frame;
    uint32_t response_frame;          /* 0 until a response is seen; may precede request_frame */
    uint32_t overtaken_frame;         /* response to a later request that the broker sent first, or 0 */
    uint32_t number;                  /* 1-based position among the requests that expect a response */
    uint32_t in_flight_after_request; /* number of requests in flight after this one was sent */
    uint32_t in_flight_after_response;
    /* Fetch's maximum wait, or the request's timeout: 0 if it has none, -1 if that was not captured. */
    int32_t timeout_ms;
    const struct kafka_topic *topic; /* the first one that the request names, or NULL */
    nstime_t request_time;
    struct kafka_exchange *earlier; /* the preceding request in the client's stream, or NULL */
    /* Queue of requests with the same correlation ID, oldest first. The head's `previous` points to the tail. */
    struct kafka_exchange *next;
    struct kafka_exchange *previous;         /* NULL unless the request is in flight */
    const struct kafka_identity *identity;   /* sender of the request, or NULL if unknown */
    struct kafka_confirmation *confirmation; /* of the request (unconfirmed.h), or NULL */
    struct kafka_exchange_state *state;      /* API-specific state (exchange_state.h), or NULL */
    wmem_array_t *pending;              /* what the response will confirm; see produce/request.c and fetch/share.c */
    const struct kafka_sent_sets *sent; /* offset counts of a Produce request (produce/request.h), or NULL */
    struct kafka_acks *acks;            /* stored Produce response (produce/acks.h), or NULL */
    const struct kafka_partial_response *partial_response; /* NULL unless the response is incomplete */
    /*
     * Response time breakdown; read it with kafka_times_get(). Most responses are at most queued behind another one, so
     * that case is stored inline and `times` is NULL.
     */
    struct kafka_times *times;
    int64_t queued;
    uint32_t queued_frame;
    int16_t queued_api;
    bool has_round_trip;
    bool has_slow_ack;
    int64_t round_trip;
};

/* Returns whether the request expects a response, and none has begun so far. */
static inline bool kafka_awaits_response(const struct kafka_exchange *exchange)
{
    return exchange->expects_response && exchange->response_frame == 0;
}

/* Compares the stream positions of two requests on one connection, which must be less than 2 GiB apart. */
static inline bool kafka_is_sent_before(const struct kafka_exchange *one, const struct kafka_exchange *other)
{
    return (int32_t)(one->request_sequence - other->request_sequence) < 0;
}

/* Enough for most clients: max.in.flight.requests.per.connection defaults to 5. */
#define KAFKA_IN_FLIGHT_SLOTS 8

/* The head of the request queue of each correlation ID. Must be zero-initialized. */
struct kafka_in_flight {
    uint32_t count; /* slots used in `ids` and `heads` */
    int32_t ids[KAFKA_IN_FLIGHT_SLOTS];
    struct kafka_exchange *heads[KAFKA_IN_FLIGHT_SLOTS];
    wmem_map_t *overflow; /* correlation ID → head; NULL until the arrays overflow */
};

/* Appends a request to the queue of its correlation ID. The exchange is not copied. */
void kafka_in_flight_add(struct kafka_in_flight *in_flight, wmem_allocator_t *scope, struct kafka_exchange *exchange);

/* Returns the oldest request with the correlation ID without removing it, or NULL. */
struct kafka_exchange *kafka_in_flight_peek(const struct kafka_in_flight *in_flight, int32_t correlation_id);

/* Removes a request from any position in its queue. Does nothing if it is not in flight. */
void kafka_in_flight_remove(struct kafka_in_flight *in_flight, struct kafka_exchange *exchange);

/* Swaps a request with `other` if that directly precedes it in its queue. */
void kafka_in_flight_move_before(struct kafka_in_flight *in_flight, struct kafka_exchange *exchange,
                                 struct kafka_exchange *other);

/* Returns whether no request is awaiting a response. */
bool kafka_in_flight_is_empty(const struct kafka_in_flight *in_flight);

#endif
