/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Breaks down the response time, measured from the last byte of the request to the last byte of the response.
 *
 * A broker handles one request per connection at a time. A request may be queued behind earlier ones, go unread while
 * the client is throttled, and then wait for data, followers or group members. The remainder is the round trip,
 * processing and transfer time.
 */
#ifndef KAFKA_HISTORY_TIMES_H
#define KAFKA_HISTORY_TIMES_H

#include <stdbool.h>
#include <stdint.h>

#include <wsutil/nstime.h>
#include <wsutil/wmem/wmem.h>

#include "history/message_info.h"
#include "net/periods.h"

struct kafka_exchange;
struct kafka_tcp;

/* Shorter delays are ordinary on a healthy cluster, so their cause is not traced further. */
#define KAFKA_NOTABLE_DELAY (100 * KAFKA_MILLISECOND)

/* The comments describe kafka_cause.frame. */
enum kafka_cause_kind {
    KAFKA_CAUSE_NONE,
    KAFKA_CAUSE_THROTTLING,       /* the response that reported the throttle time */
    KAFKA_CAUSE_NETWORK,          /* a TCP retransmission */
    KAFKA_CAUSE_LATE_ACK,         /* the latest late TCP acknowledgment */
    KAFKA_CAUSE_FOLLOWER,         /* the Fetch request with which the last follower confirmed the records */
    KAFKA_CAUSE_STALLED_FOLLOWER, /* the last Fetch request before the follower stopped fetching */
};

/* A cause of delay other than the broker's own work, and its evidence. */
struct kafka_cause {
    enum kafka_cause_kind kind;
    uint32_t frame;
    int32_t follower; /* broker ID, for the two kinds that name one */
};

/* How a broker throttles a client (KIP-219). */
enum kafka_throttling {
    KAFKA_THROTTLING_UNKNOWN,
    KAFKA_THROTTLING_MUTES,  /* since Kafka 2.0: responds at once, then stops reading for the throttle time */
    KAFKA_THROTTLING_DELAYS, /* before Kafka 2.0: delays the response */
};

/* The components of a response time other than broker processing. Durations are in nanoseconds. */
struct kafka_times {
    int64_t round_trip;       /* between the capture point and the broker or its proxy; 0 unless `has_round_trip` */
    int64_t queued;           /* waiting for the previous response to be sent */
    int64_t throttled;        /* delayed by a quota */
    int64_t waiting;          /* waiting for data, followers or other group members */
    int64_t network;          /* waiting for TCP retransmissions or late acknowledgments */
    int64_t unknown;          /* not attributable from the capture */
    int64_t maybe_waiting;    /* part of `unknown` that may have been a wait for data */
    int64_t transfer;         /* first to last byte of the response, except for `network` */
    int64_t zero_window;      /* part of `transfer` in which the client's TCP window was zero */
    int64_t request_transfer; /* first to last byte of the request; not part of the response time */
    int64_t overrun;          /* from the last byte of a response to the frame that shows that its length was wrong */
    enum kafka_throttling throttling; /* how this response's throttle time, if any, was applied */
    uint32_t queued_frame;            /* frame of the preceding request or, if missing, of its response */
    uint32_t throttled_frame;         /* frame of the response that reported the throttling */
    uint32_t network_frame;           /* frame of the last retransmission */
    uint32_t late_ack_frame;          /* frame of the last late ACK, if such ACKs account for most of `network` */
    struct kafka_cause replication;   /* the follower that `waiting` is due to, if any */
    struct kafka_cause queued_cause;  /* what held up the earlier requests for most of `queued`, if known */
    bool has_round_trip;              /* otherwise the other components include it */
    bool has_slow_ack;                /* the ACK of the request took much longer than `round_trip` */
    bool is_replication_known;        /* `waiting` is all the time spent waiting for followers */
    bool includes_replication;        /* the processing time may include waiting for followers */
    int16_t queued_api;               /* API key of the preceding request, or -1 */
};

/* The most recent response on a connection. */
struct kafka_last_response {
    uint32_t frame; /* 0 before the first response */
    uint32_t request_frame;
    int16_t api_key;
    enum kafka_throttling throttling;
    int64_t throttle_time;       /* milliseconds */
    nstime_t first;              /* arrival time of the first byte */
    nstime_t last;               /* arrival time of the last byte */
    nstime_t unmatched_end;      /* the latest unmatched response plus its throttle time; 0 if there was none */
    struct kafka_cause cause;    /* what most recently held up the connection */
    struct kafka_periods delays; /* when it did so */
};

/* The wait for a follower to replicate the records of a Produce request. All zero if unknown. */
struct kafka_follower_wait {
    struct kafka_cause cause;
    nstime_t until;
    int64_t limit;    /* at most this many nanoseconds before `until` are due to the follower */
    bool is_complete; /* no other time was spent waiting for followers */
};

/* What the broker may have waited for before responding. All zero if it did not wait. */
struct kafka_wait {
    struct kafka_follower_wait follower;
    int64_t max_ms; /* upper bound of the wait */
    bool is_uncertain;
};

/* Value of kafka_wait.max_ms while waiting for the other members of a group. */
#define KAFKA_WAIT_UNBOUNDED INT64_MAX

/* The most recent Fetch response on a connection. */
struct kafka_last_fetch {
    uint32_t frame;     /* 0 if has_more_data is unknown */
    bool has_more_data; /* data remained in the log, so the next Fetch need not wait */
};

struct kafka_response_timing {
    struct kafka_arrival arrival;
    int64_t throttle_time; /* reported throttle time in milliseconds */
    enum kafka_throttling throttling;
    struct kafka_wait wait;
    const struct kafka_tcp *tcp; /* its client is known; may be NULL */
};

/* Returns the breakdown of the response time. All components are 0 if it was entirely processing time. */
struct kafka_times kafka_times_get(const struct kafka_exchange *exchange);

/* Returns the time from a request to the end of its response, which is shown in a frame with the time `shown`. */
nstime_t kafka_response_time(const struct kafka_exchange *exchange, const nstime_t *shown);

/* Returns the broker's processing time in nanoseconds, given the total response time `elapsed`. */
int64_t kafka_times_processing(const struct kafka_times *times, const nstime_t *elapsed);

/* Returns the evidence for times->network. */
struct kafka_cause kafka_times_network_cause(const struct kafka_times *times);

/* Records the transfer time of a request whose first byte arrived at `first`. First pass only. */
void kafka_times_track_request(wmem_allocator_t *scope, struct kafka_exchange *exchange, const nstime_t *first);

/* Clears a request's transfer time. If its length is too large, the wait for further bytes was no transfer. */
void kafka_times_forget_request_transfer(struct kafka_exchange *exchange);

/*
 * Computes the breakdown of a response time and stores it in `exchange`, which is NULL for an unmatched response.
 * *previous is the connection's last response and is updated to this one. First pass only.
 */
void kafka_times_track_response(wmem_allocator_t *scope, struct kafka_exchange *exchange,
                                struct kafka_last_response *previous, const struct kafka_response_timing *response);

#endif
