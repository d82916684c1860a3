/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/round_trip.h"

#include "net/connections.h"

/* The range in which the delayed-ACK timer of Linux (40 ms) expires. Other systems wait at least as long. */
#define MIN_ACK_DELAY (35 * KAFKA_MILLISECOND)
#define MAX_ACK_DELAY (50 * KAFKA_MILLISECOND)

/* After that timer has expired, Linux acknowledges at once. So this many ACKs without data include an immediate one. */
#define MIN_EMPTY_ACKS 4

/* Packets from different queues of an interface can be out of order by this much. */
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

static void add_sample(struct kafka_tcp_flow *flow, int64_t elapsed, bool is_immediate)
{
    if (elapsed < -MAX_JITTER) {
        flow->round_trip = kafka_tcp_peer(flow)->round_trip = (struct kafka_round_trip_timer){.is_skewed = true};
    } else if (!flow->round_trip.is_skewed) {
        const struct kafka_round_trip sample = {MAX(elapsed, 0), is_immediate ? KAFKA_ROUND_TRIP_MEASURED
                                                                              : KAFKA_ROUND_TRIP_UPPER_BOUND};
        kafka_round_trip_merge(&flow->round_trip.result, sample);
    }
}

void kafka_round_trip_start(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t offset)
{
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (offset >= 0 && offset < flow->acknowledged) {
        /* The ACK was captured first. */
        add_sample(flow, MIN(kafka_time_between(&segment->at.time, &peer->last.time), 0), false);
    } else if (flow->round_trip.start.frame == 0) {
        flow->round_trip.start = segment->at;
        flow->round_trip.offset = offset;
    }
}

/* Returns whether `ack` is the next step of a handshake without retransmissions. */
static bool continues_handshake(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *ack)
{
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    bool is_next = flow == flow->tcp->client
                       ? peer->syn.frame == ack->at.frame
                       : (ack->flags & KAFKA_TCP_FIN) == 0 && peer->segment_end == 0 && flow->sent.end == 0;

    return is_next && flow->syn_count == 1;
}

void kafka_round_trip_stop(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *ack, int64_t acknowledged)
{
    struct kafka_round_trip_timer *timer = &flow->round_trip;

    if (timer->start.frame == 0 || acknowledged <= timer->offset) {
        return;
    }
    int64_t elapsed = kafka_time_between(&timer->start.time, &ack->at.time);
    bool is_empty = ack->length == 0 && (ack->flags & KAFKA_TCP_FIN) == 0;
    /* Linux sends the timestamp option by default. Windows, which may delay every ACK, does not. */
    timer->empty_acks = is_empty && kafka_tcp_timestamp(ack) != 0 ? timer->empty_acks + 1 : 0;
    bool is_immediate =
        timer->offset < 0 ? continues_handshake(flow, ack)
                          : (is_empty && elapsed < MIN_ACK_DELAY) || (timer->empty_acks >= MIN_EMPTY_ACKS &&
                                                                      MIN(timer->result.time, elapsed) > MAX_ACK_DELAY);

    timer->start.frame = 0;
    add_sample(flow, elapsed, is_immediate && elapsed < KAFKA_TCP_LATE_ACK);
}
