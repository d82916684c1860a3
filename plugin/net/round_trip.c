/* SPDX-License-Identifier: GPL-2.0-or-later */
/* See round_trip.h for the algorithm. */
#include "net/round_trip.h"

#include <glib.h>

/* A faster ACK counts as immediate, because no common delayed-ACK timer expires sooner. */
#define MIN_ACK_DELAY (35 * KAFKA_MILLISECOND)

/* Minimum bytes in a full segment. Every second full segment is acknowledged at once (RFC 5681, section 4.2). */
#define MIN_FULL_SEGMENT 1200

/* This many consecutive ACKs without data include an immediate one: Linux stops delaying after its timer expires. */
#define MIN_EMPTY_ACKS 4

/* A longer sample is only an upper bound, because it may include a retransmission that was not captured. */
#define MAX_ROUND_TRIP (1000 * KAFKA_MILLISECOND)

/* Tolerance for capture times, because packets from different queues of an interface can be out of order. */
#define MAX_JITTER KAFKA_MILLISECOND

void kafka_round_trip_merge(struct kafka_round_trip *result, struct kafka_round_trip other)
{
    if (other.quality != KAFKA_ROUND_TRIP_UNKNOWN) {
        result->time = result->quality != KAFKA_ROUND_TRIP_UNKNOWN ? MIN(result->time, other.time) : other.time;
        result->quality = MAX(result->quality, other.quality);
    }
}

struct kafka_round_trip kafka_round_trip_sum(struct kafka_round_trip one, struct kafka_round_trip other)
{
    int64_t total = one.time + other.time;
    int64_t uncertain = total - kafka_round_trip_measured(one) - kafka_round_trip_measured(other);

    if (one.quality == KAFKA_ROUND_TRIP_UNKNOWN || other.quality == KAFKA_ROUND_TRIP_UNKNOWN) {
        return (struct kafka_round_trip){0};
    }
    return (struct kafka_round_trip){total, uncertain <= total / 20 ? KAFKA_ROUND_TRIP_MEASURED
                                                                    : KAFKA_ROUND_TRIP_UPPER_BOUND};
}

/*
 * Records an ACK's delay in nanoseconds as a sample of the round trip. Unless `is_immediate`, the receiver may have
 * held the ACK, so it is only an upper bound. An ACK well before its data shows skewed capture times, and disables both
 * timers.
 */
static void add_sample(struct kafka_round_trip_timer *timer, struct kafka_round_trip_timer *peer, int64_t elapsed,
                       bool is_immediate)
{
    struct kafka_round_trip sample = {MAX(elapsed, 0),
                                      is_immediate ? KAFKA_ROUND_TRIP_MEASURED : KAFKA_ROUND_TRIP_UPPER_BOUND};
    /* Require two unusually short samples, because one may time a retransmission whose original was not captured. */
    bool is_outlier = elapsed + MAX_JITTER < kafka_round_trip_measured(timer->result) / 2;

    if (elapsed < -MAX_JITTER) {
        *timer = *peer = (struct kafka_round_trip_timer){.is_skewed = true};
    } else if (is_outlier && timer->outlier == 0) {
        timer->outlier = MAX(elapsed, 1);
    } else if (!timer->is_skewed) {
        if (is_outlier) {
            sample.time = MAX(sample.time, timer->outlier);
            timer->outlier = 0;
        }
        kafka_round_trip_merge(&timer->result, sample);
    }
}

void kafka_round_trip_add_early(struct kafka_round_trip_timer *timer, struct kafka_round_trip_timer *peer, int64_t lead)
{
    add_sample(timer, peer, -MAX(lead, 0), false);
}

void kafka_round_trip_start(struct kafka_round_trip_timer *timer, const struct kafka_frame_time *now, int64_t offset)
{
    if (timer->start.frame == 0 || timer->offset < 0) {
        timer->start = *now;
        timer->offset = offset;
    }
}

/*
 * Returns whether the receiver sent an ACK without delay, so that `elapsed` is a true round trip. After the handshake,
 * the ACK must have no data. It must also be fast, cover several full segments, or end a series of empty ACKs.
 */
static bool is_immediate_ack(const struct kafka_round_trip_timer *timer, const struct kafka_round_trip_ack *ack,
                             int64_t elapsed)
{
    /* A negative offset means that a SYN is being timed. */
    if (timer->offset < 0) {
        return ack->continues_handshake;
    }
    bool covers_several =
        ack->segment_size >= MIN_FULL_SEGMENT && ack->acknowledged - timer->offset > ack->segment_size;
    bool ends_series = timer->empty_acks >= MIN_EMPTY_ACKS && MIN(timer->result.time, elapsed) > KAFKA_LINUX_ACK_DELAY;

    return ack->is_empty && (elapsed < MIN_ACK_DELAY || covers_several || ends_series);
}

void kafka_round_trip_stop(struct kafka_round_trip_timer *timer, struct kafka_round_trip_timer *peer,
                           const struct kafka_round_trip_ack *ack)
{
    if (timer->start.frame == 0 || ack->acknowledged <= timer->offset) {
        return;
    }
    int64_t elapsed = kafka_time_between(&timer->start.time, &ack->time);
    /* Count only ACKs with timestamps. That excludes Windows, which omits them by default and may delay every ACK. */
    timer->empty_acks = ack->is_empty && ack->has_timestamp ? timer->empty_acks + 1 : 0;
    timer->latest = ack->is_empty || ack->has_timestamp ? elapsed : 0;
    bool is_immediate = is_immediate_ack(timer, ack, elapsed);
    /* Keep timing a SYN, because data may have overtaken the last ACK of the handshake. */
    if (timer->offset >= 0 || is_immediate) {
        timer->start.frame = 0;
    }
    add_sample(timer, peer, elapsed, is_immediate && elapsed < MAX_ROUND_TRIP);
}
