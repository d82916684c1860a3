/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/times.h"

#include "history/in_flight.h"
#include "net/connections.h"

/* Clamp that prevents overflow from durations in messages. */
#define MAX_MILLISECONDS INT64_C(1000000000)

static int64_t ms_to_ns(int64_t milliseconds)
{
    return MIN(milliseconds, MAX_MILLISECONDS) * KAFKA_MILLISECOND;
}

/*
 * Coordinators write offsets, group state and transaction state to their internal topics with acks=all before they
 * respond. Since Kafka 4.0, even a heartbeat that writes nothing waits for the earlier writes.
 */
static bool awaits_replication(const struct kafka_exchange *exchange)
{
    switch (exchange->api_key) {
    case KAFKA_API_HEARTBEAT:
    case KAFKA_API_CONSUMER_GROUP_HEARTBEAT:
    case KAFKA_API_SHARE_GROUP_HEARTBEAT:
    case KAFKA_API_STREAMS_GROUP_HEARTBEAT:
    case KAFKA_API_SYNC_GROUP:
    case KAFKA_API_LEAVE_GROUP:
    case KAFKA_API_OFFSET_COMMIT:
    case KAFKA_API_TXN_OFFSET_COMMIT:
    case KAFKA_API_ADD_PARTITIONS_TO_TXN:
    case KAFKA_API_ADD_OFFSETS_TO_TXN:
    case KAFKA_API_END_TXN:
    case KAFKA_API_WRITE_TXN_MARKERS:
        return true;
    default:
        return exchange->awaits_followers;
    }
}

struct kafka_times kafka_times_get(const struct kafka_exchange *exchange)
{
    const struct kafka_times queued = {
        .queued = exchange->queued, .queued_frame = exchange->queued_frame, .queued_api = exchange->queued_api};
    struct kafka_times times = exchange->times != NULL ? *exchange->times : queued;

    times.round_trip = exchange->round_trip;
    times.has_round_trip = exchange->has_round_trip;
    times.has_slow_ack = exchange->has_slow_ack;
    times.includes_replication = !times.is_replication_known && awaits_replication(exchange);
    return times;
}

nstime_t kafka_response_time(const struct kafka_exchange *exchange, const nstime_t *shown)
{
    bool has_overrun = exchange->times != NULL && exchange->times->overrun != 0;
    const nstime_t end = has_overrun ? kafka_time_add(*shown, -exchange->times->overrun) : *shown;
    nstime_t elapsed;

    nstime_delta(&elapsed, &end, &exchange->request_time);
    return elapsed;
}

int64_t kafka_times_processing(const struct kafka_times *times, const nstime_t *elapsed)
{
    return kafka_time_between(&(nstime_t){0}, elapsed) - times->round_trip - times->queued - times->throttled -
           times->waiting - times->network - times->unknown - times->transfer;
}

struct kafka_cause kafka_times_network_cause(const struct kafka_times *times)
{
    return times->late_ack_frame != 0
               ? (struct kafka_cause){.kind = KAFKA_CAUSE_LATE_ACK, .frame = times->late_ack_frame}
               : (struct kafka_cause){.kind = KAFKA_CAUSE_NETWORK, .frame = times->network_frame};
}

static struct kafka_times *ensure_times(wmem_allocator_t *scope, struct kafka_exchange *exchange)
{
    if (exchange->times == NULL) {
        exchange->times = wmem_new0(scope, struct kafka_times);
    }
    return exchange->times;
}

void kafka_times_track_request(wmem_allocator_t *scope, struct kafka_exchange *exchange, const nstime_t *first)
{
    int64_t arrival = kafka_time_between(first, &exchange->request_time);

    if (arrival > 0) {
        ensure_times(scope, exchange)->request_transfer = arrival;
    }
}

void kafka_times_forget_request_transfer(struct kafka_exchange *exchange)
{
    if (exchange->times != NULL) {
        exchange->times->request_transfer = 0;
    }
}

/* The part of the response time not yet attributed, in nanoseconds since the request. */
struct interval {
    int64_t start;
    int64_t end;
};

/* Advances the start of the interval to `until`, at most to its end. Returns the time consumed. */
static int64_t consume_until(struct interval *remaining, int64_t until)
{
    int64_t start = remaining->start;

    if (until > start) {
        remaining->start = until < remaining->end ? until : remaining->end;
    }
    return remaining->start - start;
}

/* Attributes time to throttling reported by the previous response (muting) or by this one (delaying). */
static void compute_throttling(struct kafka_times *times, struct interval *remaining,
                               const struct kafka_exchange *exchange, const struct kafka_last_response *previous,
                               const struct kafka_response_timing *response)
{
    if (previous->throttle_time > 0 && previous->throttling != KAFKA_THROTTLING_DELAYS) {
        int64_t muted = consume_until(remaining, kafka_time_between(&exchange->request_time, &previous->first) +
                                                     ms_to_ns(previous->throttle_time));
        if (previous->throttling == KAFKA_THROTTLING_MUTES) {
            times->throttled = muted;
            times->throttled_frame = previous->frame;
        } else {
            times->unknown = muted;
        }
    }
    if (response->throttle_time <= 0) {
        return;
    }
    int64_t throttle = ms_to_ns(response->throttle_time);
    /* A broker that delays responses did not mute the connection, so the unknown time counts toward the delay. */
    bool is_early = remaining->end - remaining->start + times->unknown < throttle;
    times->throttling =
        response->throttling == KAFKA_THROTTLING_UNKNOWN && is_early ? KAFKA_THROTTLING_MUTES : response->throttling;
    if (times->throttling != KAFKA_THROTTLING_MUTES) {
        int64_t delayed = consume_until(remaining, remaining->start + throttle);
        if (times->throttling == KAFKA_THROTTLING_DELAYS) {
            times->throttled += delayed;
            times->throttled_frame = response->arrival.last.frame;
        } else {
            times->unknown += delayed;
        }
    }
}

static bool has_losses(const struct kafka_exchange *exchange, const struct kafka_tcp *tcp)
{
    return tcp != NULL &&
           MAX(tcp->flows[0].delivery.loss_frame, tcp->flows[1].delivery.loss_frame) > exchange->request_frame;
}

/* A receiver must not delay an ACK for longer (RFC 9293, section 3.8.6.3). */
#define MAX_ACK_DELAY (500 * KAFKA_MILLISECOND)

/* Returns the latest late ACK of the client's data since the request. Its frame is 0 if there is none. */
static struct kafka_frame_time find_late_ack(const struct kafka_exchange *exchange, const struct kafka_tcp *tcp)
{
    const struct kafka_tcp_flow *client = tcp != NULL ? tcp->client : NULL;

    if (client == NULL) {
        return (struct kafka_frame_time){0};
    }
    if (client->delivery.delivered_frame == exchange->request_frame &&
        kafka_time_between(&exchange->request_time, &client->delivery.delivered.time) >= MAX_ACK_DELAY) {
        return client->delivery.delivered;
    }
    /* While ACKs are late, the time between two measurements is spent in the same queue. */
    const struct kafka_frame_time *last =
        client->delivery.delays != NULL ? &client->delivery.delays[KAFKA_TCP_DELAY_LATE_ACK].last : NULL;
    return last != NULL && last->frame > exchange->request_frame ? *last : (struct kafka_frame_time){0};
}

/* Returns for how many nanoseconds after `time` the flow was held up by a loss that had occurred by then. */
static int64_t loss_after(const struct kafka_tcp_flow *flow, const nstime_t *time)
{
    const struct kafka_period *loss;

    for (uint32_t age = 0; (loss = kafka_periods_get(&flow->delivery.losses, age)) != NULL; age++) {
        if (kafka_time_between(&loss->start, time) >= 0) {
            return kafka_period_length((struct kafka_period){*time, loss->end});
        }
    }
    return 0;
}

/*
 * Returns the time within `window` that the flow lost, if the response arrived promptly afterwards. Otherwise, the loss
 * only coincided with a slow broker.
 */
static int64_t loss_before_response(const struct kafka_tcp_flow *flow, struct kafka_period window)
{
    const struct kafka_period *last = kafka_periods_get(&flow->delivery.losses, 0);
    int64_t lost = kafka_periods_overlap(&flow->delivery.losses, window);

    return last != NULL && kafka_time_between(&last->end, &window.end) < lost / 4 ? lost : 0;
}

/* Attributes time to an outage that held back the response, and to the loss of its later segments. */
static void compute_response_losses(struct kafka_times *times, int64_t unattributed,
                                    const struct kafka_exchange *exchange, const struct kafka_response_timing *response)
{
    const struct kafka_tcp_flow *client = response->tcp->client;
    const struct kafka_tcp_flow *broker = kafka_tcp_peer(client);
    const struct kafka_period before = {exchange->request_time, response->arrival.first};
    const struct kafka_period during = {response->arrival.first, response->arrival.last.time};
    int64_t outbound = loss_before_response(client, before) - loss_after(client, &before.start);
    int64_t inbound = loss_before_response(broker, before);
    int64_t outage = MIN(MAX(outbound, inbound), unattributed);
    int64_t in_transfer = kafka_periods_overlap(&broker->delivery.losses, during);

    in_transfer = MIN(in_transfer, times->transfer - times->zero_window);
    times->transfer -= in_transfer;
    times->network += in_transfer + outage;
    /* An outage shows only once a packet is retransmitted, so it may have started earlier. */
    times->unknown += outage > 0 ? unattributed - outage : 0;
    times->network_frame = MAX(client->delivery.loss_frame, broker->delivery.loss_frame);
}

static void compute_waiting(struct kafka_times *times, struct interval *remaining,
                            const struct kafka_exchange *exchange, const struct kafka_wait *wait)
{
    if (wait->follower.cause.kind != KAFKA_CAUSE_NONE) {
        int64_t until_confirmed =
            consume_until(remaining, kafka_time_between(&exchange->request_time, &wait->follower.until));
        times->waiting = MIN(until_confirmed, wait->follower.limit);
        times->replication = wait->follower.cause;
        times->is_replication_known = wait->follower.is_complete;
        return;
    }
    int64_t waited = consume_until(remaining, remaining->start + ms_to_ns(wait->max_ms));
    if (wait->is_uncertain) {
        times->unknown += waited;
        times->maybe_waiting = waited;
    } else {
        times->waiting = waited;
    }
}

/*
 * Splits a response time into its components. Each cause in turn consumes a part of `remaining`, the time until the
 * first byte of the response, so that no time counts twice. What is left is broker processing.
 */
static struct kafka_times compute_times(const struct kafka_exchange *exchange,
                                        const struct kafka_last_response *previous,
                                        const struct kafka_response_timing *response)
{
    int64_t total = kafka_time_between(&exchange->request_time, &response->arrival.last.time);
    int64_t first = kafka_time_between(&exchange->request_time, &response->arrival.first);
    struct interval remaining = {exchange->round_trip, MIN(first, total)};
    struct kafka_times times = {.overrun = response->arrival.overrun};

    if (total <= 0) {
        return times;
    }
    remaining.end = MAX(remaining.end, 0);
    times.transfer = total - remaining.end;
    struct interval transfer = {.end = times.transfer};
    times.zero_window = consume_until(&transfer, response->arrival.zero_window);
    /* A request is never queued behind a later one. */
    if (previous->frame != 0 && previous->request_frame <= exchange->request_frame && exchange->overtaken_frame == 0) {
        times.queued = consume_until(&remaining, kafka_time_between(&exchange->request_time, &previous->last));
        times.queued_frame = previous->request_frame != 0 ? previous->request_frame : previous->frame;
        times.queued_api = previous->api_key;
        const struct kafka_period queued = {exchange->request_time, previous->last};
        if (times.queued > 0 && kafka_periods_overlap(&previous->delays, queued) > times.queued / 2) {
            times.queued_cause = previous->cause;
        }
    }
    bool is_lossy = has_losses(exchange, response->tcp);
    if (is_lossy) {
        const struct kafka_tcp_flow *client = response->tcp->client;
        times.network = consume_until(&remaining, exchange->round_trip + loss_after(client, &exchange->request_time));
        /* A large request may need several rounds of retransmissions. */
        if (client->delivery.delivered_frame == exchange->request_frame &&
            client->delivery.loss_frame > exchange->request_frame) {
            times.network += consume_until(
                &remaining, kafka_time_between(&exchange->request_time, &client->delivery.delivered.time));
        }
    }
    const struct kafka_frame_time late_ack = find_late_ack(exchange, response->tcp);
    if (late_ack.frame != 0) {
        int64_t delayed = consume_until(&remaining, kafka_time_between(&exchange->request_time, &late_ack.time));
        times.late_ack_frame = delayed > times.network ? late_ack.frame : 0;
        times.network += delayed;
    }
    if (exchange->is_consecutive) {
        compute_throttling(&times, &remaining, exchange, previous, response);
        compute_waiting(&times, &remaining, exchange, &response->wait);
    } else {
        struct interval wait = remaining;
        times.maybe_waiting = consume_until(&wait, wait.start + ms_to_ns(response->wait.max_ms));
        times.unknown = consume_until(&remaining, remaining.end);
    }
    if (is_lossy) {
        compute_response_losses(&times, remaining.end - remaining.start, exchange, response);
    }
    return times;
}

/* Detects the common case in which the entire response time is the round trip and processing. */
static bool is_processing_only(const struct kafka_exchange *exchange, const struct kafka_last_response *previous,
                               const struct kafka_response_timing *response)
{
    return exchange->is_consecutive && response->arrival.overrun == 0 && previous->throttle_time <= 0 &&
           response->throttle_time <= 0 && response->wait.max_ms == 0 &&
           response->wait.follower.cause.kind == KAFKA_CAUSE_NONE && !has_losses(exchange, response->tcp) &&
           find_late_ack(exchange, response->tcp).frame == 0 &&
           kafka_time_between(&exchange->request_time, &previous->last) <= 0 &&
           kafka_time_between(&response->arrival.first, &response->arrival.last.time) == 0;
}

static void store_times(wmem_allocator_t *scope, struct kafka_exchange *exchange, const struct kafka_times *computed)
{
    if (exchange->times == NULL && computed->throttling == KAFKA_THROTTLING_UNKNOWN && computed->throttled == 0 &&
        computed->waiting == 0 && computed->unknown == 0 && computed->transfer == 0 && computed->network == 0 &&
        computed->overrun == 0 && computed->queued_cause.kind == KAFKA_CAUSE_NONE) {
        exchange->queued = computed->queued;
        exchange->queued_frame = computed->queued_frame;
        exchange->queued_api = computed->queued_api;
        return;
    }
    struct kafka_times *times = ensure_times(scope, exchange);
    int64_t arrival = times->request_transfer;
    *times = *computed;
    times->request_transfer = arrival;
}

/* Returns what accounts for most of the `handling` nanoseconds that a request spent at the head of the queue. */
static struct kafka_cause main_cause(const struct kafka_times *times, int64_t handling)
{
    if (times->throttled > handling / 2) {
        return (struct kafka_cause){.kind = KAFKA_CAUSE_THROTTLING, .frame = times->throttled_frame};
    }
    if (times->network > handling / 2) {
        return kafka_times_network_cause(times);
    }
    return times->waiting > MAX(handling / 2, KAFKA_NOTABLE_DELAY) ? times->replication : (struct kafka_cause){0};
}

/* Remembers what held up a request, for the requests that are queued behind it. */
static void track_delay(wmem_allocator_t *scope, struct kafka_last_response *previous, const struct kafka_times *times,
                        struct kafka_period exchange)
{
    const struct kafka_period handling = {times->queued > 0 ? previous->last : exchange.start, exchange.end};
    int64_t length = kafka_period_length(handling);
    const struct kafka_cause cause = main_cause(times, length);

    if (cause.kind == KAFKA_CAUSE_NONE) {
        return;
    }
    if (cause.kind != previous->cause.kind || cause.follower != previous->cause.follower) {
        /* A short delay does not replace the cause of a backlog that is still draining. */
        if (times->queued_cause.kind != KAFKA_CAUSE_NONE && length < times->queued) {
            return;
        }
        previous->delays.count = 0;
    }
    previous->cause = cause;
    kafka_periods_add(&previous->delays, scope, handling);
}

/* Attributes the start of the response time to the round trip, because no response can arrive sooner. */
static void set_round_trip(struct kafka_exchange *exchange, const struct kafka_response_timing *response)
{
    const struct kafka_round_trip path = response->tcp->client->round_trip.result;
    int64_t elapsed = MIN(kafka_time_between(&exchange->request_time, &response->arrival.first),
                          kafka_time_between(&exchange->request_time, &response->arrival.last.time));

    exchange->has_round_trip = path.quality == KAFKA_ROUND_TRIP_MEASURED;
    exchange->round_trip = CLAMP(elapsed, 0, kafka_round_trip_measured(path));
    exchange->has_slow_ack =
        response->tcp->client->round_trip.latest - exchange->round_trip > MAX(KAFKA_LINUX_ACK_DELAY, elapsed / 2);
}

void kafka_times_track_response(wmem_allocator_t *scope, struct kafka_exchange *exchange,
                                struct kafka_last_response *previous, const struct kafka_response_timing *response)
{
    struct kafka_times computed = {0};

    if (exchange != NULL && response->tcp != NULL) {
        set_round_trip(exchange, response);
    }
    if (exchange != NULL && !is_processing_only(exchange, previous, response)) {
        computed = compute_times(exchange, previous, response);
        store_times(scope, exchange, &computed);
        track_delay(scope, previous, &computed,
                    (struct kafka_period){exchange->request_time, response->arrival.last.time});
    }
    struct kafka_last_response last = {
        .frame = response->arrival.last.frame,
        .throttle_time = response->throttle_time,
        .first = response->arrival.first,
        .last = response->arrival.last.time,
        .cause = previous->cause,
        .delays = previous->delays,
    };
    if (exchange != NULL) {
        last.request_frame = exchange->request_frame;
        last.api_key = exchange->api_key;
        last.throttling = computed.throttling;
        last.unmatched_end = previous->unmatched_end;
    } else {
        last.api_key = -1;
        last.throttling = response->throttling;
        last.unmatched_end = kafka_time_add(response->arrival.last.time, ms_to_ns(response->throttle_time));
    }
    *previous = last;
}
