/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows the sequence and acknowledgment numbers of each flow (one direction of a connection), and passes what they
 * show to the other trackers. It also infers:
 * - An ignored RST: both sides still send packets at least KAFKA_TCP_MAX_TRANSIT later.
 * - An ignored FIN: it precedes data that the flow has already sent, or data continues at its position.
 * - The client: the side that sends the SYN. Otherwise content.h finds it.
 */
#include "net/track/track.h"

#include "net/track/assign.h"
#include "net/track/content.h"
#include "net/track/delivery.h"
#include "net/track/drops.h"
#include "net/track/jumps.h"
#include "net/track/sources.h"

/* Records that the bytes before `end` were sent. Nothing follows a FIN, although it consumes a sequence number. */
static void extend(struct kafka_tcp_flow *flow, int64_t end)
{
    if (flow->fin.frame == 0) {
        flow->sent.end = MAX(flow->sent.end, end);
    }
}

static void track_waits(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                        struct kafka_tcp_span span)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    kafka_tcp_track_waits(
        &flow->waits, &peer->waits, kafka_tcp_server_source(flow),
        &(struct kafka_tcp_data){segment->at, span.start, peer->sent.end, flow->burst.frame == segment->at.frame});
    kafka_sources_track_data(flow, &segment->at);
    /* If the reply to this data was captured first, mark the peer as the waiting side. */
    if (peer->last_payload.frame != 0 && span.end <= flow->answered) {
        flow->waits.current.start.frame = 0;
        peer->waits.current = (struct kafka_tcp_wait){.start = peer->last_payload, .bursts = 1};
        peer->waits.awaited = flow->answered;
    }
}

static void track_payload(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                          struct kafka_tcp_span span)
{
    struct kafka_tcp *tcp = flow->tcp;
    wmem_allocator_t *scope = tcp->all->scope;
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    /* Do not count a repeat of the last byte as a retransmission: it may be a keep-alive (RFC 9293, section 3.8.4). */
    bool may_be_keep_alive = segment->length == 1 && span.end == flow->sent.end;
    bool is_newest = kafka_delivery_track_newest(flow, segment, span);

    if (span.start < flow->reached || (may_be_keep_alive && span.end <= flow->sent.start)) {
        if (!may_be_keep_alive) {
            kafka_delivery_track_retransmission(flow, segment, span, is_newest);
        }
        if (kafka_ranges_next_gap(&flow->captured, MAX(span.start, flow->sent.start)) >= span.end) {
            return;
        }
        /* Mark the segment as late, unless it overlaps only the byte of a rejected window probe. */
        if (flow->probe_end != flow->sent.end || span.start + 1 != flow->probe_end) {
            kafka_ranges_add(&flow->defects.late, scope, span);
            flow->defects.late_frame = segment->at.frame;
        }
    } else if (segment->length == 1 && peer->window.zero_since.frame != 0) {
        flow->probe_end = span.end;
    } else if (segment->length > 1 && span.end <= flow->acknowledged) {
        tcp->all->has_early_acks = true;
    }
    kafka_ranges_add(&flow->captured, scope, span);
    flow->sent.end = MAX(flow->sent.end, span.end);
    flow->segments++;
    flow->last_payload = segment->at;
    kafka_delivery_track_data(flow, segment);
    if (segment->captured < segment->length) {
        tcp->unreadable.final_frame = segment->at.frame;
        flow->defects.truncated_packets++;
        kafka_ranges_add(&flow->defects.truncated, scope, span);
    }
    if (flow->acknowledged >= span.start || flow->burst.frame == 0) {
        int64_t idle = tcp->talker != NULL ? kafka_time_between(&tcp->last_data, &segment->at.time) : 0;
        flow->burst = (struct kafka_tcp_burst){segment->at.frame, span.start, idle};
    }
    track_waits(flow, segment, span);
    tcp->last_data = segment->at.time;
    if (tcp->talker == NULL) {
        tcp->first_payload_frame = segment->at.frame;
    }
    tcp->turns += tcp->talker != flow;
    tcp->talker = flow;
    kafka_content_track(flow, segment, span.start);
}

static void start_round_trip(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t offset)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (offset < 0 ? peer->syn.frame != 0 && flow == flow->tcp->client : offset < flow->acknowledged) {
        kafka_round_trip_add_early(&flow->round_trip, &peer->round_trip,
                                   kafka_time_between(&peer->last.time, &segment->at.time));
    } else {
        kafka_round_trip_start(&flow->round_trip, &segment->at, offset);
    }
}

static void stop_round_trip(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t acknowledged)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    bool is_empty = segment->length == 0 && (segment->flags & KAFKA_TCP_FIN) == 0;
    bool is_next = flow == flow->tcp->client ? peer->syn.frame == segment->at.frame
                                             : is_empty && peer->segment_end == 0 && flow->sent.end == 0;
    const struct kafka_round_trip_ack ack = {segment->at.time,
                                             acknowledged,
                                             is_empty,
                                             segment->timestamp != 0,
                                             flow->delivery.max_length,
                                             is_next && flow->syn_count == 1};

    kafka_round_trip_stop(&flow->round_trip, &peer->round_trip, &ack);
    /* If the handshake is missing, adopt a similar round trip measured from the same host to the same endpoint. */
    const struct kafka_tcp_flow *other = peer->source->measured;
    if (flow->round_trip.result.quality == KAFKA_ROUND_TRIP_MEASURED) {
        peer->source->measured = flow;
    } else if (flow->syn.frame == 0 && flow->round_trip.result.quality == KAFKA_ROUND_TRIP_UPPER_BOUND &&
               other != NULL && kafka_addresses_equal(&other->sender, &flow->sender) &&
               flow->round_trip.result.time <= other->round_trip.result.time + KAFKA_LINUX_ACK_DELAY) {
        kafka_round_trip_merge(&flow->round_trip.result, other->round_trip.result);
    }
}

/*
 * Forgets what the peer's acknowledgments have implied about a flow, if its first packet is far from them. Programs
 * that generate captures often leave the acknowledgment number at zero.
 */
static void check_origin(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    if (flow->last.frame == 0 && kafka_tcp_is_distant(flow, segment->sequence)) {
        flow->has_origin = false;
        flow->sent = (struct kafka_tcp_span){0};
        flow->acknowledged = 0;
        flow->answered = 0;
        flow->read_end = 0;
    }
}

/*
 * Updates the flow from the sequence range of a segment: its SYN, any gap before it, its payload and its FIN. Offsets
 * count payload bytes, so the SYN is at -1. An event with frame 0 has not been captured.
 */
static void track_sequence(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    bool is_syn = (segment->flags & KAFKA_TCP_SYN) != 0;
    int64_t start = kafka_tcp_ensure_offset(flow, segment->sequence + is_syn);

    if (is_syn) {
        kafka_tcp_set_once(&flow->syn, segment);
        flow->window.has_scale = segment->has_window_scale;
        flow->window.lacks_scale = !flow->window.has_scale && !segment->has_truncated_options;
        flow->syn_count += flow->syn_count == 0 || kafka_tcp_is_syn_retry(flow, segment);
        flow->tcp->client = (segment->flags & KAFKA_TCP_ACK) != 0 ? kafka_tcp_peer(flow) : flow;
    }
    /* Without a handshake, exclude the bytes acknowledged so far, because they may predate the capture. */
    if (flow->last.frame == 0 && kafka_tcp_peer(flow)->syn.frame == 0) {
        flow->sent.start = MAX(start, flow->acknowledged);
        flow->reached = start;
    }
    /* All earlier data is acknowledged, so the wait for an ACK starts with this segment. */
    if (flow->acknowledged >= flow->sent.end && flow->fin.frame == 0) {
        flow->delivery.progress = segment->at;
    }
    flow->segment_end = start + segment->length;
    /* The segment opens a gap. Keep the time of the oldest unfilled gap, and the TCP timestamp of the latest. */
    if (start > flow->reached) {
        bool has_gap = kafka_tcp_lacks(flow, (struct kafka_tcp_span){flow->acknowledged, flow->reached});
        if (!has_gap) {
            flow->delivery.resent.gap = segment->at;
        }
        flow->delivery.resent.gap_timestamp = segment->timestamp;
    }
    if (is_syn ? flow->last.frame == 0 : segment->length > 1 && start >= MAX(flow->reached, flow->sent.start)) {
        start_round_trip(flow, segment, start - is_syn);
    }
    if (segment->length > 0) {
        track_payload(flow, segment, (struct kafka_tcp_span){start, flow->segment_end});
    } else {
        kafka_sources_track_empty(flow, &segment->at);
    }
    extend(flow, flow->segment_end);
    flow->reached = MIN(MAX(flow->reached, flow->segment_end), flow->sent.end);
    /* A packet that follows the FIN has a number one higher, and may have been captured first. */
    bool is_at_end = flow->segment_end >= flow->reached - 1;
    if ((segment->flags & KAFKA_TCP_FIN) != 0 && is_at_end) {
        if (flow->fin.frame != 0) {
            kafka_delivery_track_loss(flow, segment, (struct kafka_tcp_span){flow->segment_end, flow->segment_end + 1});
        } else if (kafka_ranges_next_gap(&flow->captured, flow->segment_end) == flow->segment_end &&
                   flow->sent.end == flow->segment_end + 1 && flow->sent.end > 0) {
            flow->sent.end--; /* Remove the byte that an early ACK of this FIN had added. */
        }
        kafka_tcp_set_once(&flow->fin, segment);
    }
}

/*
 * Stores the error if its sequence number is in flight (RFC 5927, section 4.1). The range includes the SYN at offset
 * -1.
 */
void kafka_tcp_track_icmp(struct kafka_tcp_flow *flow, uint32_t sequence, const struct kafka_icmp *error)
{
    int64_t offset = kafka_tcp_offset(flow, sequence);

    if (flow->has_origin && offset >= flow->acknowledged - 1 && offset <= flow->sent.end + 1) {
        const struct kafka_frame_time since = kafka_tcp_pending_icmp(flow) != NULL ? flow->icmp->since : error->at;
        if (flow->icmp == NULL) {
            flow->icmp = wmem_new(flow->tcp->all->scope, struct kafka_icmp);
        }
        *flow->icmp = *error;
        flow->icmp->since = since;
    }
}

static void track_acknowledgment(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    int64_t acknowledged = kafka_tcp_ensure_offset(peer, segment->acknowledgment);

    kafka_delivery_track_ack(peer, segment, acknowledged);
    stop_round_trip(peer, segment, acknowledged);
    if (peer->icmp != NULL && (acknowledged > peer->acknowledged || (segment->flags & KAFKA_TCP_SYN) != 0)) {
        peer->icmp->is_resolved = true;
    }
    extend(peer, acknowledged);
    if (acknowledged > peer->acknowledged) {
        kafka_drops_track(peer, &segment->at, acknowledged);
        peer->acknowledged = acknowledged;
    }
    if (flow->last_payload.frame == segment->at.frame) {
        peer->answered = MAX(peer->answered, acknowledged);
    }
    kafka_delivery_track_window(flow, segment);
}

static void track_close_order(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (flow->fin.frame == 0 && flow->rst.frame == 0 && flow->tls.alert.frame == 0 && peer->has_origin &&
        (segment->flags & KAFKA_TCP_ACK) != 0) {
        peer->read_end = MAX(peer->read_end, kafka_tcp_offset(peer, segment->acknowledgment));
    }
}

/*
 * Returns whether the segment acknowledges all data of a peer that was still active long after the flow's RST. The peer
 * has then ignored the RST, as it does if a middlebox forges one with a wrong sequence number (RFC 5961, section 3.2).
 */
static bool disproves_reset(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (flow->rst.frame == 0 || peer->last_payload.frame == 0 || (segment->flags & KAFKA_TCP_ACK) == 0) {
        return false;
    }
    int64_t acknowledged = kafka_tcp_offset(peer, segment->acknowledgment);
    bool acknowledges_latest = acknowledged >= peer->reached;
    return acknowledges_latest && kafka_time_between(&flow->rst.time, &peer->last.time) >= KAFKA_TCP_MAX_TRANSIT;
}

/* Returns whether the segment has data right after the flow's FIN. A single byte may be a keep-alive. */
static bool disproves_fin(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    return flow->fin.frame != 0 && segment->length > 1 && kafka_tcp_offset(flow, segment->sequence) >= flow->sent.end;
}

/* Forgets an RST or a FIN that has not ended the flow. */
static void track_survival(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    if (disproves_reset(flow, segment)) {
        flow->rst = (struct kafka_frame_time){0};
        flow->tcp->is_end_published = false;
    }
    if (disproves_fin(flow, segment)) {
        flow->fin = (struct kafka_frame_time){0};
        flow->tcp->is_end_published = false;
    }
}

struct kafka_tcp_flow *kafka_tcp_track(struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *flow = kafka_tcp_ensure_flow(all, segment);

    kafka_tcp_track_time(all, segment);
    kafka_sources_track_segment(flow, segment);
    /* Ignore the sequence numbers of an RST, because its sender may not know the connection. */
    if ((segment->flags & KAFKA_TCP_RST) != 0) {
        track_close_order(flow, segment);
        kafka_tcp_set_once(&flow->rst, segment);
        return flow;
    }
    kafka_jumps_track(flow, segment);
    track_close_order(flow, segment);
    track_survival(flow, segment);
    check_origin(flow, segment);
    track_sequence(flow, segment);
    if ((segment->flags & KAFKA_TCP_ACK) != 0) {
        track_acknowledgment(flow, segment);
    }
    bool is_fin = flow->fin.frame == segment->at.frame;
    if ((is_fin || flow->last_payload.frame == segment->at.frame) && flow->segment_end + is_fin <= flow->read_end) {
        flow->overtaken_frame = segment->at.frame;
    }
    flow->last = segment->at;
    return flow;
}
