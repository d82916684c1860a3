/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures the round trip from the capture point to one end of a connection. The two ends add up to the whole path.
 *
 * One segment at a time is timed until its acknowledgment, and the shortest time is kept. That is only an upper bound,
 * because a receiver may delay an ACK or send it with its reply. It counts as the round trip once an ACK was immediate:
 * one in the handshake, one without data that beats the delayed-ACK timer, or one of a series without data from Linux.
 */
#ifndef KAFKA_NET_ROUND_TRIP_H
#define KAFKA_NET_ROUND_TRIP_H

#include <stdbool.h>

#include "net/time.h"

struct kafka_tcp_flow;
struct kafka_tcp_segment;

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
    uint32_t empty_acks;            /* consecutive samples that ended with an ACK without data */
    bool is_skewed;                 /* an ACK has an earlier time than its data, so `result` stays unknown */
};

/* Starts timing a SYN or new data at a stream offset, unless another segment is being timed. */
void kafka_round_trip_start(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t offset);

/* Takes a sample if `ack`, which covers the flow's data before `acknowledged`, includes the timed byte. */
void kafka_round_trip_stop(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *ack, int64_t acknowledged);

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
