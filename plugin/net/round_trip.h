/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures the round trip from the capture point to one end of a connection. The two ends add up to the whole path.
 *
 * One segment at a time is timed until its acknowledgment, and the shortest time is kept. That is only an upper bound,
 * because a receiver may delay an ACK or send it with its reply. It counts as the round trip once an ACK was immediate:
 * one in the handshake, one without data that beats the delayed-ACK timer, one for several full segments, or one of a
 * series without data from Linux.
 */
#ifndef KAFKA_NET_ROUND_TRIP_H
#define KAFKA_NET_ROUND_TRIP_H

#include <stdbool.h>

#include "net/time.h"

/* The delayed-ACK timer of Linux (40 ms) expires within this time. */
#define KAFKA_LINUX_ACK_DELAY (50 * KAFKA_MILLISECOND)

enum kafka_round_trip_quality { KAFKA_ROUND_TRIP_UNKNOWN, KAFKA_ROUND_TRIP_UPPER_BOUND, KAFKA_ROUND_TRIP_MEASURED };

struct kafka_round_trip {
    int64_t time; /* nanoseconds; 0 if unknown */
    enum kafka_round_trip_quality quality;
};

/* Times the segments of one flow. Must be zero-initialized. */
struct kafka_round_trip_timer {
    struct kafka_round_trip result; /* to the flow's receiver */
    struct kafka_frame_time start;  /* of the timed segment; frame 0 if there is none */
    int64_t offset;                 /* stream offset of its first byte; -1 for a SYN */
    int64_t latest;      /* nanoseconds until the latest ACK, if the receiver cannot have held it for long; or 0 */
    int64_t outlier;     /* a sample far below `result` that no second one has confirmed; or 0 */
    uint32_t empty_acks; /* consecutive samples that ended with an ACK without data */
    bool is_skewed;      /* an ACK has an earlier time than its data, so `result` stays unknown */
};

/* A segment with the ACK flag. */
struct kafka_round_trip_ack {
    nstime_t time;
    int64_t acknowledged; /* stream offset */
    bool is_empty;        /* it has neither data nor a FIN */
    bool has_timestamp;
    uint32_t segment_size;    /* payload bytes of the largest segment in the timed flow */
    bool continues_handshake; /* it is the next step of a handshake without retransmissions */
};

/* Starts timing a SYN or new data at a stream offset, unless other data is being timed. */
void kafka_round_trip_start(struct kafka_round_trip_timer *timer, const struct kafka_frame_time *now, int64_t offset);

/* Takes a sample if `ack` covers the timed byte. `peer` times the other direction. */
void kafka_round_trip_stop(struct kafka_round_trip_timer *timer, struct kafka_round_trip_timer *peer,
                           const struct kafka_round_trip_ack *ack);

/* Takes a sample for data that was captured `lead` nanoseconds after its ACK. */
void kafka_round_trip_add_early(struct kafka_round_trip_timer *timer, struct kafka_round_trip_timer *peer,
                                int64_t lead);

/* Adds another result for the same end. */
void kafka_round_trip_merge(struct kafka_round_trip *result, struct kafka_round_trip other);

/* Returns the round trip between the two ends. It counts as measured if an upper bound makes up at most 5 % of it. */
struct kafka_round_trip kafka_round_trip_sum(struct kafka_round_trip one, struct kafka_round_trip other);

/* Returns the time in nanoseconds if it was measured, otherwise 0. */
static inline int64_t kafka_round_trip_measured(struct kafka_round_trip round_trip)
{
    return round_trip.quality == KAFKA_ROUND_TRIP_MEASURED ? round_trip.time : 0;
}

#endif
