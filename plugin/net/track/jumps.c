/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/track/jumps.h"

/* A sender that has lost data repeats it at once. It does not spread it over this many replies to new data. */
#define MAX_REPLIES 2

/* What one of a segment's two numbers says about a flow. Positions are stream offsets. */
struct claim {
    bool is_ack;   /* the number is the acknowledgment number, so the flow is the receiver's */
    int64_t start; /* of the payload; equals `end` if there is none, and for an acknowledgment */
    int64_t end;
    int64_t order; /* the segment's other number; it never decreases in the order of sending */
};

/* Returns whether a claim that falls short of the jump cannot be explained by reordering or retransmission. */
static bool contradicts(const struct kafka_tcp_jump *jump, const struct claim *claim, const nstime_t *now)
{
    bool is_sent_later = claim->order > jump->order || kafka_time_between(&jump->at.time, now) >= KAFKA_TCP_MAX_TRANSIT;
    bool exceeds_window = jump->end - claim->end > KAFKA_TCP_MAX_IN_FLIGHT;
    /* A side's acknowledgment numbers never decrease, nor do the sequence numbers of its segments without data. */
    bool is_same_series = claim->is_ack == jump->is_ack && claim->start == claim->end;

    return is_sent_later && (exceeds_window || is_same_series);
}

/* Returns the flow to what the other packets have shown. */
static void undo_jump(struct kafka_tcp_flow *flow)
{
    const struct kafka_tcp_jump *jump = &flow->jump;
    struct kafka_tcp_decoding *decoding = &flow->decoding;
    int64_t end = jump->sent;

    flow->sent.end = end;
    flow->reached = jump->reached;
    flow->acknowledged = jump->acknowledged;
    flow->answered = MIN(flow->answered, jump->acknowledged);
    flow->read_end = MIN(flow->read_end, end);
    flow->delivery.timer.end = MIN(flow->delivery.timer.end, end);
    flow->delivery.resent.newest_end = MIN(flow->delivery.resent.newest_end, end);
    flow->burst.start = MIN(flow->burst.start, end);
    flow->has_undone_jump = true;
    kafka_ranges_truncate(&flow->captured, end);
    kafka_ranges_truncate(&decoding->decoded, end);
    decoding->head_end = MIN(decoding->head_end, end);
    if (decoding->awaited.start > end) {
        decoding->awaited = (struct kafka_tcp_span){0};
        decoding->awaited_frame = 0;
    }
    flow->delivery.resent.count = jump->retransmissions;
    if (flow->delivery.delays != NULL) {
        flow->delivery.delays[KAFKA_TCP_DELAY_LOSS] = jump->losses;
    }
    if (flow->last_payload.frame == jump->at.frame) {
        flow->last_payload = jump->last_payload;
    }
    if (flow->fin.frame == jump->at.frame) {
        flow->fin = (struct kafka_frame_time){0};
        flow->tcp->is_end_published = false;
    }
}

/* Compares a claim with the flow's unconfirmed jump. */
static void check_jump(struct kafka_tcp_flow *flow, const struct claim *claim, const nstime_t *now)
{
    struct kafka_tcp_jump *jump = &flow->jump;
    bool is_empty_jump = !jump->is_ack && !jump->has_payload;
    bool is_reply = claim->end > claim->start && claim->order > jump->replied;

    if (is_empty_jump && is_reply) {
        jump->replies++;
        jump->replied = claim->order;
    }
    /* A keep-alive starts one byte early (RFC 9293, section 3.8.4). */
    if (claim->end >= jump->end - 1) {
        jump->at.frame = 0;
    } else if (jump->replies >= MAX_REPLIES || contradicts(jump, claim, now)) {
        undo_jump(flow);
        jump->at.frame = 0;
    } else {
        int64_t *highest = claim->is_ack ? &jump->acknowledged : &jump->reached;
        *highest = MAX(*highest, claim->end);
        jump->sent = MAX(jump->sent, claim->end);
    }
}

static void track_claim(struct kafka_tcp_flow *flow, const struct claim *claim, const struct kafka_frame_time *now)
{
    if (flow->jump.at.frame != 0) {
        check_jump(flow, claim, &now->time);
    }
    /* A FIN takes one number. */
    if (claim->start > flow->sent.end + 1) {
        flow->jump = (struct kafka_tcp_jump){
            .at = *now,
            .is_ack = claim->is_ack,
            .has_payload = claim->end > claim->start,
            .end = claim->end,
            .order = claim->order,
            .replied = claim->order,
            .last_payload = flow->last_payload,
            .retransmissions = flow->delivery.resent.count,
            .sent = flow->sent.end,
            .reached = flow->reached,
            .acknowledged = flow->acknowledged,
        };
        if (flow->delivery.delays != NULL) {
            flow->jump.losses = flow->delivery.delays[KAFKA_TCP_DELAY_LOSS];
        }
    }
}

void kafka_jumps_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (!flow->has_origin || (segment->flags & KAFKA_TCP_SYN) != 0) {
        return;
    }
    bool has_ack = (segment->flags & KAFKA_TCP_ACK) != 0 && peer->has_origin;
    int64_t start = kafka_tcp_offset(flow, segment->sequence);
    int64_t end = start + segment->length;
    int64_t acknowledged = has_ack ? kafka_tcp_offset(peer, segment->acknowledgment) : peer->acknowledged;

    /* The acknowledgments before a flow's first packet are for check_origin() in track.c to judge. */
    if (flow->last.frame != 0) {
        track_claim(flow, &(struct claim){.start = start, .end = end, .order = acknowledged}, &segment->at);
    }
    if (has_ack && peer->last.frame != 0) {
        const struct claim ack = {.is_ack = true, .start = acknowledged, .end = acknowledged, .order = end};
        track_claim(peer, &ack, &segment->at);
    }
}
