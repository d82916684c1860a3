/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Infers two kinds of delay:
 * - Network loss: the first unacknowledged byte is retransmitted after KAFKA_TCP_MIN_LOSS_TIME or more, with the window
 *   open.
 * - A late ACK: a burst is acknowledged after KAFKA_TCP_LATE_ACK or more, without a loss or a zero window.
 *
 * Some captures have ACKs before their data (has_early_acks), so a later segment can retract a late ACK.
 */
#include "net/track/delivery.h"

/* Segments that follow within this time are timed together, because they may share an ACK. */
#define MAX_TIMED_BURST (10 * KAFKA_MILLISECOND)

/* Without TCP timestamps, old data that follows sooner than this counts as reordered or duplicated. */
#define MAX_REORDERING (3 * KAFKA_MILLISECOND)

/* An extra element of `delays` has the late ACKs before the latest one, so that the latest can be retracted. */
enum { EARLIER_LATE_ACKS = KAFKA_TCP_DELAY_KINDS };

void kafka_tcp_delays_merge(struct kafka_tcp_delays *delays, const struct kafka_tcp_delays *other)
{
    if (other->count == 0) {
        return;
    }
    if (delays->count == 0 || other->first.frame < delays->first.frame) {
        delays->first = other->first;
    }
    if (other->last.frame > delays->last.frame) {
        delays->last = other->last;
    }
    if (other->longest > delays->longest) {
        delays->longest = other->longest;
        delays->longest_frame = other->longest_frame;
    }
    delays->count += other->count;
    delays->total += MIN(other->total, INT64_MAX - delays->total);
}

static void add_delay(struct kafka_tcp_flow *flow, enum kafka_tcp_delay_kind kind, const struct kafka_frame_time *start,
                      const struct kafka_frame_time *end)
{
    int64_t length = kafka_period_length((struct kafka_period){start->time, end->time});

    if (flow->delivery.delays == NULL) {
        flow->delivery.delays =
            wmem_alloc0(flow->tcp->all->scope, (EARLIER_LATE_ACKS + 1) * sizeof *flow->delivery.delays);
    }
    if (kind == KAFKA_TCP_DELAY_LATE_ACK) {
        flow->delivery.delays[EARLIER_LATE_ACKS] = flow->delivery.delays[kind];
    }
    kafka_tcp_delays_merge(&flow->delivery.delays[kind],
                           &(struct kafka_tcp_delays){1, end->frame, length, length, *start, *end});
}

static bool contains(struct kafka_tcp_span span, int64_t offset)
{
    return span.start <= offset && offset < span.end;
}

/* Returns whether a retransmission ended a long wait, but was captured only after its own acknowledgment. */
static bool follows_own_ack(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                            struct kafka_tcp_span span)
{
    const struct kafka_tcp_delivery *delivery = &flow->delivery;

    if (delivery->hole_since.frame == 0 || !contains(span, delivery->hole) || !flow->tcp->all->has_early_acks) {
        return false;
    }
    return kafka_tcp_lacks(flow, span) ||
           kafka_time_between(&delivery->hole_ack, &segment->at.time) < KAFKA_TCP_MIN_LOSS_TIME;
}

void kafka_delivery_track_loss(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                               struct kafka_tcp_span span)
{
    struct kafka_tcp_delivery *delivery = &flow->delivery;
    bool is_acknowledged = follows_own_ack(flow, segment, span);
    bool has_awaited_byte = is_acknowledged || contains(span, flow->acknowledged);
    bool is_window_zero = kafka_tcp_peer(flow)->window.zero_since.frame != 0;
    const struct kafka_frame_time *since = is_acknowledged ? &delivery->hole_since : &delivery->progress;
    const struct kafka_period loss = {since->time, segment->at.time};

    if (since->frame == 0 || !has_awaited_byte || is_window_zero ||
        kafka_period_length(loss) < KAFKA_TCP_MIN_LOSS_TIME) {
        return;
    }
    kafka_periods_add(&delivery->losses, flow->tcp->all->scope, loss);
    /* Count the delay here, unless end_delays() already did for an earlier retransmission. */
    if (is_acknowledged && delivery->loss_frame <= since->frame) {
        add_delay(flow, KAFKA_TCP_DELAY_LOSS, since, &segment->at);
        /* Retract the late ACK. It seemed late only because the retransmission had not been captured yet. */
        if (delivery->delays[KAFKA_TCP_DELAY_LATE_ACK].last.frame > since->frame) {
            delivery->delays[KAFKA_TCP_DELAY_LATE_ACK] = delivery->delays[EARLIER_LATE_ACKS];
        }
    }
    if (is_acknowledged) {
        delivery->progress = segment->at;
    }
    delivery->loss_frame = segment->at.frame;
    delivery->loss_length = segment->length;
}

bool kafka_delivery_track_newest(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                                 struct kafka_tcp_span span)
{
    struct kafka_tcp_resent *resent = &flow->delivery.resent;
    uint32_t timestamp = segment->timestamp;
    int32_t order = timestamp != 0 && resent->newest_timestamp != 0
                        ? (int32_t)(timestamp - resent->newest_timestamp)
                        : kafka_time_between(&resent->newest_time, &segment->at.time) >= MAX_REORDERING;

    if (order < 0 || (order == 0 && span.start < resent->newest_end)) {
        return false;
    }
    resent->newest_timestamp = timestamp;
    resent->newest_time = segment->at.time;
    resent->newest_end = span.end;
    return true;
}

/*
 * Counts a segment that repeats captured bytes. One that fills a gap counts if it was sent later than the data after
 * the gap, because the original was then lost before the capture point, and not merely overtaken.
 */
static void count_retransmission(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                                 struct kafka_tcp_span span, bool is_newest)
{
    struct kafka_tcp_resent *resent = &flow->delivery.resent;

    if (!kafka_tcp_lacks(flow, span)) {
        resent->count++;
        resent->copies += !is_newest;
    } else if (resent->gap_timestamp != 0) {
        resent->count += (int32_t)(segment->timestamp - resent->gap_timestamp) > 0;
    } else if (resent->gap.frame != 0) {
        resent->count += kafka_time_between(&resent->gap.time, &segment->at.time) >= MAX_REORDERING;
    }
}

void kafka_delivery_track_retransmission(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                                         struct kafka_tcp_span span, bool is_newest)
{
    flow->delivery.last_retransmission = segment->at;
    kafka_delivery_track_loss(flow, segment, span);
    count_retransmission(flow, segment, span, is_newest);
}

int64_t kafka_tcp_retransmissions(const struct kafka_tcp_flow *flow)
{
    const struct kafka_tcp_resent *resent = &flow->delivery.resent;

    return resent->count - (resent->copies > flow->segments / 2 ? resent->copies : 0);
}

void kafka_delivery_track_data(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_timer *timer = &flow->delivery.timer;

    flow->delivery.max_length = MAX(flow->delivery.max_length, segment->length);
    if (flow->segment_end <= flow->acknowledged) {
        return;
    }
    kafka_tcp_set_once(&timer->start, segment);
    if (kafka_time_between(&timer->start.time, &segment->at.time) <= MAX_TIMED_BURST) {
        timer->end = flow->sent.end;
    } else if (kafka_time_between(&timer->next.time, &segment->at.time) > MAX_TIMED_BURST) {
        timer->next = segment->at;
    }
}

/*
 * Stops timing a burst, and records a delay if its ACK is late. An ACK that has data or covers later data counts only
 * if the previous one was late too, because it may repeat an ACK that the capture lacks.
 */
static void stop_timer(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *ack, int64_t acknowledged)
{
    struct kafka_tcp_timer *timer = &flow->delivery.timer;
    int64_t elapsed = kafka_time_between(&timer->start.time, &ack->at.time);
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    /* Detect a keep-alive, which starts one byte early (RFC 9293, section 3.8.4). It and its reply repeat an ACK. */
    bool is_keep_alive = flow->segment_end == flow->sent.end - 1 || peer->segment_end == peer->sent.end - 1;
    bool is_exact =
        !is_keep_alive && ack->length == 0 && (ack->flags & KAFKA_TCP_FIN) == 0 && acknowledged == timer->end;

    if (flow->delivery.loss_frame < timer->start.frame && kafka_tcp_peer(flow)->window.zero_since.frame == 0) {
        timer->is_late =
            elapsed >= KAFKA_TCP_LATE_ACK && (is_exact || timer->is_late) && acknowledged <= flow->sent.end;
        if (timer->is_late) {
            add_delay(flow, KAFKA_TCP_DELAY_LATE_ACK, &timer->start, &ack->at);
        }
    }
    /* If the directions are skewed, the burst that this ACK released may already have been captured. Time it next. */
    bool is_released = flow->tcp->all->has_early_acks && timer->next.frame > timer->start.frame &&
                       acknowledged < flow->sent.end &&
                       kafka_time_between(&timer->next.time, &ack->at.time) <= MAX_TIMED_BURST;
    timer->start = is_released ? timer->next : (struct kafka_frame_time){0};
    timer->end = flow->sent.end;
}

/* Records the delays that an acknowledgment ends. Call before it is applied to the flow whose data it covers. */
static void end_delays(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *ack, int64_t acknowledged)
{
    const struct kafka_tcp_flow *receiver = kafka_tcp_peer(flow);
    const struct kafka_period *loss = kafka_periods_get(&flow->delivery.losses, 0);

    if (loss != NULL && acknowledged > flow->acknowledged &&
        flow->delivery.loss_frame > flow->delivery.progress.frame && flow->delivery.loss_length > 0) {
        add_delay(flow, KAFKA_TCP_DELAY_LOSS, &flow->delivery.progress,
                  &(struct kafka_frame_time){flow->delivery.loss_frame, loss->end});
    }
    if (flow->delivery.timer.start.frame != 0 && acknowledged >= flow->delivery.timer.end) {
        stop_timer(flow, ack, acknowledged);
    }
    if (acknowledged >= flow->sent.end) {
        flow->delivery.max_delivered = flow->delivery.max_length;
        if (ack->length == 0 && flow->acknowledged < flow->sent.end) {
            flow->delivery.delivered = ack->at;
            flow->delivery.delivered_frame = flow->last_payload.frame;
        }
    }
    if (receiver->window.zero_since.frame != 0 && ack->window != 0) {
        /* If more than a probe got through, the window update is missing, so end at the receiver's previous packet. */
        add_delay(flow, KAFKA_TCP_DELAY_ZERO_WINDOW, &receiver->window.zero_since,
                  acknowledged <= flow->acknowledged + 1 ? &ack->at : &receiver->last);
    }
}

void kafka_delivery_track_ack(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *ack, int64_t acknowledged)
{
    struct kafka_tcp_delivery *delivery = &flow->delivery;
    bool is_new = acknowledged > flow->acknowledged;
    bool was_outstanding = flow->acknowledged < flow->reached;

    end_delays(flow, ack, acknowledged);
    if (is_new && was_outstanding &&
        kafka_time_between(&delivery->progress.time, &ack->at.time) >= KAFKA_TCP_MIN_LOSS_TIME) {
        delivery->hole_ack = ack->at.time;
        delivery->hole_since = delivery->progress;
        delivery->hole = flow->acknowledged;
    }
    if (is_new || kafka_tcp_peer(flow)->window.zero_since.frame != 0) {
        delivery->progress = ack->at;
    }
}

uint64_t kafka_tcp_zero_window(const struct kafka_tcp_flow *flow, const nstime_t *now)
{
    int64_t current = flow->window.zero_since.frame != 0 ? kafka_time_between(&flow->window.zero_since.time, now) : 0;

    return flow->window.zero_total + (uint64_t)MAX(current, 0);
}

void kafka_delivery_track_window(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    if (segment->window == 0) {
        kafka_tcp_set_once(&flow->window.zero_since, segment);
    } else {
        flow->window.zero_total = kafka_tcp_zero_window(flow, &segment->at.time);
        flow->window.zero_since.frame = 0;
    }
}
