/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A turn starts with client data, and ends when the client sends again after a reply. Its wait runs from the client's
 * last data to the server's first, plus the round trip from the capture point to the client. Retransmissions, alerts
 * and turns without a reply are ignored.
 */
#include "net/turns.h"

/* The turns that one side has opened. If the client is unknown, they are counted for both sides. */
struct kafka_turn_counter {
    struct kafka_turns finished;
    /* The current turn: */
    struct kafka_tcp_span sent;     /* empty if there is none */
    struct kafka_tcp_span received; /* empty until the peer has replied */
    nstime_t sent_time;             /* of the end of `sent` */
    int64_t wait;                   /* nanoseconds at the capture point, like the waits in `finished` */
};

/* Adds the flow's current turn, if the peer has replied. */
static void add_current(struct kafka_turns *turns, wmem_allocator_t *scope, const struct kafka_tcp_flow *flow)
{
    const struct kafka_turn_counter *turn = flow->turns;

    if (turn->received.end > 0) {
        kafka_histogram_add(&turns->sent, scope, turn->sent.end - turn->sent.start, 1);
        kafka_histogram_add(&turns->received, scope, turn->received.end - turn->received.start, 1);
        kafka_histogram_add(&turns->waits, scope, turn->wait, 1);
    }
}

/* Adds the segment at stream offset `start` to the flow's current turn, or to a new one if the peer has replied. */
static void track_opening(struct kafka_tcp_flow *flow, int64_t start)
{
    wmem_allocator_t *scope = flow->tcp->all->scope;

    if (flow->turns == NULL) {
        flow->turns = wmem_new0(scope, struct kafka_turn_counter);
    }
    if (flow->turns->sent.end == 0 || flow->turns->received.end > 0) {
        add_current(&flow->turns->finished, scope, flow);
        *flow->turns = (struct kafka_turn_counter){flow->turns->finished, .sent.start = start};
    }
    flow->turns->sent.end = flow->segment_end;
    flow->turns->sent_time = flow->last_payload.time;
}

static void track_reply(const struct kafka_tcp_flow *flow, int64_t start)
{
    const struct kafka_tcp_flow *opener = kafka_tcp_peer(flow);
    struct kafka_turn_counter *turn = opener->turns;

    /* Ignore a reply to data that the capture lacks, because its turn is unknown. */
    if (turn == NULL || opener->acknowledged > turn->sent.end) {
        return;
    }
    /* Ignore the session tickets of TLS 1.3, which may cross the client's first data. */
    if (turn->finished.waits.count == 0 && opener->acknowledged <= turn->sent.start) {
        return;
    }
    if (turn->received.end == 0) {
        turn->received.start = start;
        turn->wait = MAX(kafka_time_between(&turn->sent_time, &flow->last_payload.time), 0);
    }
    turn->received.end = flow->segment_end;
}

void kafka_turns_track(struct kafka_tcp_flow *flow, int64_t start)
{
    const struct kafka_tcp *tcp = flow->tcp;
    uint32_t frame = flow->last_payload.frame;

    if (!tcp->has_tls_data || flow->delivery.last_retransmission.frame == frame ||
        (flow->tls.alert.frame != 0 && flow->tls.data_frame != frame)) {
        return;
    }
    track_reply(flow, start);
    if (tcp->client != kafka_tcp_peer(flow) &&
        (!flow->tls.has_hello || (flow->tls.finished.frame != 0 && flow->tls.finished.frame < frame))) {
        track_opening(flow, start);
    }
}

void kafka_turns_add(struct kafka_turns *sum, wmem_allocator_t *scope, const struct kafka_tcp_flow *client)
{
    const struct kafka_round_trip to_client = kafka_tcp_peer(client)->round_trip.result;
    struct kafka_turns current = {0};

    if (client->turns == NULL) {
        return;
    }
    add_current(&current, scope, client);
    const struct kafka_turns *parts[] = {&client->turns->finished, &current};
    /* Add the waits only if the round trip to the client, which is part of them, is known or negligible. */
    int64_t negligible = MAX(kafka_histogram_median(&parts[0]->waits) / 10, KAFKA_MILLISECOND);
    bool has_waits = to_client.quality == KAFKA_ROUND_TRIP_MEASURED ||
                     (to_client.quality == KAFKA_ROUND_TRIP_UPPER_BOUND && to_client.time <= negligible);
    for (size_t i = 0; i < G_N_ELEMENTS(parts); i++) {
        kafka_histogram_merge(&sum->sent, scope, &parts[i]->sent);
        kafka_histogram_merge(&sum->received, scope, &parts[i]->received);
        if (has_waits) {
            kafka_histogram_merge_shifted(&sum->waits, scope, &parts[i]->waits, kafka_round_trip_measured(to_client));
        }
    }
}

int64_t kafka_turns_median_wait(const struct kafka_turns *turns)
{
    return turns->waits.count > turns->sent.count / 2 ? kafka_histogram_median(&turns->waits) : -1;
}
