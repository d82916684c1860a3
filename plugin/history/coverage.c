/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/coverage.h"

#include "history/violations/violation.h"
#include "net/close.h"
#include "net/copies.h"
#include "net/deferred/deferred.h"
#include "net/reassembly.h"
#include "wire/tls.h"

/* The port of the TLS listener in Kafka's documentation. */
#define CONVENTIONAL_TLS_PORT 9093

/* More undecrypted bytes than this cannot be just a handshake or an unfinished record. */
#define MAX_TLS_OVERHEAD (INT64_C(2) * KAFKA_TLS_MAX_LENGTH)

static void track_message(struct kafka_coverage *coverage, const struct kafka_framed *framed)
{
    const struct kafka_pdu *pdu = framed->pdu;
    struct kafka_tcp_flow *flow = framed->flow;
    bool is_paired = pdu->kind == KAFKA_PDU_RESPONSE && pdu->exchange != NULL;

    coverage->messages++;
    coverage->truncated += !framed->is_complete;
    coverage->omitted[KAFKA_OMITTED_UNKNOWN].count += pdu->exchange != NULL && !kafka_has_known_version(pdu->exchange);
    if (framed->connection->paired_frame == 0 && (is_paired || (flow != NULL && flow->syn.frame != 0))) {
        framed->connection->paired_frame = pdu->frame + is_paired;
    }
    if (flow == NULL) {
        coverage->omitted[KAFKA_OMITTED_UNCHECKED].count++;
        return;
    }
    uint16_t port = kafka_tcp_peer(flow->tcp->client)->sender.port;
    flow->tcp->all->broker_ports[port / 8] |= (uint8_t)(1U << port % 8);
    flow->tcp->messages++;
    flow->leg.copy_messages -= flow->leg.copy_messages > 0;
    /* The response to an earlier captured request is missing, and it cannot have preceded the capture. */
    if (is_paired && pdu->exchange->number > 1 && flow->decoding.decoded.count == 0) {
        flow->sent.start = MIN(flow->sent.start, 0);
    }
}

/*
 * Marks a TLS flow as decoded up to its next gap, and notes an incomplete message. Offsets in decrypted data are
 * unrelated to those of TCP, but TLS cannot decrypt a record without all earlier ones.
 */
static void track_decrypted(const struct kafka_framed *framed)
{
    struct kafka_tcp_flow *flow = framed->flow;
    int64_t end = kafka_ranges_next_gap(&flow->captured, flow->segment_end);

    kafka_ranges_add(&flow->decoding.decoded, flow->tcp->all->scope, (struct kafka_tcp_span){flow->sent.start, end});
    if (flow->decoding.awaited.end <= flow->decoding.awaited.start) {
        flow->decoding.awaited_frame = flow->last.frame;
    }
    flow->decoding.awaited = framed->pdu == NULL ? framed->span : (struct kafka_tcp_span){0};
    flow->decoding.tls_record = (struct kafka_tcp_span){0};
    flow->tcp->is_decrypted = true;
}

/*
 * Records a span of a plaintext flow as decoded, or as awaited if it is incomplete, so that undecoded bytes can be
 * reported. Also finalizes `head_end`, before which bytes may be a preamble or belong to exchanges before the capture.
 */
static void track_plaintext(const struct kafka_framed *framed, bool is_message)
{
    struct kafka_tcp_flow *flow = framed->flow;
    bool has_request = is_message && framed->pdu->exchange != NULL;

    if (!flow->decoding.is_framed && (has_request || (flow->syn.frame != 0 && flow == flow->tcp->client))) {
        flow->decoding.is_framed = true;
        /* The sides of a proxy handshake take turns, so reordered bytes come after it. */
        int64_t late = flow->has_preamble && flow->defects.late.count > 0 ? flow->defects.late.spans[0].start : 0;
        if (late > 0) {
            flow->decoding.head_end = MIN(flow->decoding.head_end, late);
        }
        flow->decoding.head_end = MIN(flow->decoding.head_end, framed->span.start);
    }
    flow->source->is_plaintext |= has_request;
    if (is_message && framed->is_complete) {
        kafka_ranges_add(&flow->decoding.decoded, flow->tcp->all->scope, framed->span);
        /* A message inside the awaited one shows that its length was wrong. */
        if (framed->span.start > flow->decoding.awaited.start) {
            flow->decoding.awaited.end = MIN(flow->decoding.awaited.end, framed->span.start);
        }
    } else if ((is_message || framed->pdu == NULL) && framed->span.end > flow->decoding.awaited.start) {
        bool is_same = flow->decoding.awaited.start == framed->span.start && flow->decoding.awaited_frame != 0;
        if (!is_same) {
            flow->decoding.awaited_frame = framed->is_certain ? flow->last.frame : 0;
        }
        flow->decoding.awaited = framed->span;
        flow->decoding.lacks_reassembly = !framed->can_reassemble;
    }
}

/* Counts a copy's message if neither the original nor another copy has come this far. */
static void track_copied_message(const struct kafka_tcp_flow *copy, uint32_t frame)
{
    struct kafka_tcp_flow *original = kafka_tcp_original(copy);
    int64_t end = original->has_origin ? kafka_tcp_offset(original, copy->origin + (uint32_t)copy->segment_end) : 0;

    if (original->sent.end >= original->leg.copy_message_end) {
        original->leg.copy_messages = 0;
    }
    if (end > original->sent.end && (end > original->leg.copy_message_end || frame == original->leg.copy_frame)) {
        original->leg.copy_messages++;
        original->leg.copy_message_end = end;
        original->leg.copy_frame = frame;
    }
}

void kafka_coverage_track(struct kafka_coverage *coverage, const struct kafka_framed *framed)
{
    const struct kafka_pdu *pdu = framed->pdu;
    struct kafka_omitted *omitted = coverage->omitted;
    bool is_message = pdu != NULL && (pdu->kind == KAFKA_PDU_REQUEST || pdu->kind == KAFKA_PDU_RESPONSE ||
                                      pdu->kind == KAFKA_PDU_SASL_TOKEN);

    if (kafka_tcp_is_copy(framed->connection->tcp)) {
        if (is_message && framed->flow != NULL) {
            track_copied_message(framed->flow, pdu->frame);
        }
        return;
    }
    if (is_message) {
        track_message(coverage, framed);
    }
    if (framed->has_offsets) {
        track_plaintext(framed, is_message);
        return;
    }
    if (is_message && !framed->is_complete) {
        omitted[framed->can_reassemble ? KAFKA_OMITTED_TRUNCATED : KAFKA_OMITTED_NO_REASSEMBLY].count++;
    }
    omitted[KAFKA_OMITTED_SKIPPED].count += pdu != NULL && !is_message ? pdu->size : 0;
    if (framed->flow != NULL) {
        track_decrypted(framed);
    }
}

struct counter {
    const struct kafka_coverage_settings *settings;
    struct kafka_coverage *total;
    const struct kafka_tcp_connections *all;
    bool follows_overlap;
    uint32_t overlap_frame;
    uint16_t port; /* server port of the current connection */
};

static void add_to(const struct counter *counter, struct kafka_omitted *omitted, int64_t count)
{
    if (count > 0) {
        omitted->count += (uint64_t)count;
        omitted->has_other_ports |= omitted->port != 0 && omitted->port != counter->port;
        omitted->port = omitted->port != 0 ? MIN(omitted->port, counter->port) : counter->port;
    }
}

static void add(const struct counter *counter, enum kafka_omitted_kind kind, int64_t count)
{
    add_to(counter, &counter->total->omitted[kind], count);
}

/* Returns the first uncaptured offset in `span`, or its end. Keep-alives and FINs make the edges inexact by 1. */
static int64_t first_loss(const struct kafka_tcp_flow *flow, struct kafka_tcp_span span)
{
    int64_t gap = kafka_ranges_next_gap(&flow->captured, MAX(span.start, flow->sent.start + 1));

    return gap < MIN(span.end, flow->sent.end - 1) ? gap : span.end;
}

/* Marks the stretches that count_plaintext() would count as lost now, and returns their number. */
static uint32_t reopen_losses(struct kafka_tcp_flow *flow)
{
    int64_t start = flow->sent.start;

    for (uint32_t i = 0; i <= flow->decoding.decoded.count; i++) {
        bool is_awaited = flow->decoding.awaited.start >= start && flow->decoding.awaited.end > flow->sent.end;
        const struct kafka_tcp_span tail = {is_awaited ? flow->decoding.awaited.start : flow->sent.end, flow->sent.end};
        const struct kafka_tcp_span next = i < flow->decoding.decoded.count ? flow->decoding.decoded.spans[i] : tail;
        int64_t loss = first_loss(flow, (struct kafka_tcp_span){start, next.start});
        kafka_ranges_add(&flow->decoding.reopened, flow->tcp->all->scope, (struct kafka_tcp_span){loss, next.start});
        start = MAX(start, next.end);
    }
    return flow->decoding.reopened.count;
}

void kafka_coverage_exclude_overlap(struct kafka_tcp *tcp)
{
    for (struct kafka_tcp_flow *flow = tcp->flows; flow < tcp->flows + 2; flow++) {
        flow->decoding.overlap_end = flow->sent.end;
        flow->defects.truncated_packets = 0;
        flow->leg.copy_messages = 0;
    }
}

void kafka_coverage_end_overlap(struct kafka_coverage *coverage, struct kafka_tcp_connections *all, uint32_t last_frame)
{
    if (coverage->follows_overlap) {
        return;
    }
    *coverage = (struct kafka_coverage){.messages = coverage->messages,
                                        .truncated = coverage->truncated,
                                        .relay = coverage->relay,
                                        .follows_overlap = true,
                                        .overlap_frame = last_frame};
    for (struct kafka_tcp *tcp = all->newest; tcp != NULL; tcp = tcp->previous) {
        for (struct kafka_tcp_flow *flow = tcp->flows; flow < tcp->flows + 2; flow++) {
            if (tcp->messages > 0 && !tcp->is_decrypted && flow->last.frame != 0) {
                coverage->reopened += reopen_losses(flow);
            }
        }
        kafka_coverage_exclude_overlap(tcp);
    }
}

/* Counts an undecoded stretch if its packets explain it. Returns false if they are all intact and in order. */
static bool count_capture_errors(const struct counter *counter, const struct kafka_tcp_flow *flow,
                                 struct kafka_tcp_span span)
{
    bool out_of_order = counter->settings->reassembles_out_of_order;
    const struct kafka_tcp_span after_loss = {first_loss(flow, span), span.end};
    bool is_lost = after_loss.start < span.end;
    bool is_truncated = kafka_ranges_overlap(&flow->defects.truncated, span) > 0;
    const struct kafka_tcp_span unordered = {span.start,
                                             flow->tls.order.is_on ? flow->tls.order.unordered_end : span.end};
    bool is_late = flow->tcp->is_decrypted && !out_of_order && kafka_ranges_overlap(&flow->defects.late, unordered) > 0;

    add(counter, KAFKA_OMITTED_LOST, is_lost);
    add(counter, KAFKA_OMITTED_REORDERED, is_late && !is_lost && !is_truncated);
    /* Once a connection is recognized, the plugin also reads the segments that TCP holds back. */
    if (out_of_order && span.end == flow->sent.end && flow->tcp->connection == NULL && flow->tcp->has_request) {
        add(counter, KAFKA_OMITTED_STALLED, kafka_ranges_overlap(&flow->captured, after_loss));
    }
    return is_lost || is_truncated || is_late;
}

/* Returns whether a reassembly limit has affected a stretch of the flow. */
static bool is_discarded(const struct kafka_connection *connection, const struct kafka_tcp_flow *flow,
                         struct kafka_tcp_span span)
{
    int64_t end = flow->sent.end;

    return kafka_stream_has_discarded(connection->streams[flow == flow->tcp->client], flow->origin + (uint32_t)end,
                                      (struct kafka_tcp_span){span.start - end, span.end - end});
}

static void count_undecoded(const struct counter *counter, const struct kafka_tcp_flow *flow,
                            struct kafka_tcp_span span)
{
    bool is_counted = counter->follows_overlap && span.end <= flow->decoding.overlap_end &&
                      kafka_ranges_overlap(&flow->decoding.reopened, span) == 0;

    if (span.end <= span.start || is_counted || count_capture_errors(counter, flow, span)) {
        return;
    }
    /* A single byte may be a keep-alive. */
    if (counter->follows_overlap && flow->syn.frame == 0 && span.start < flow->decoding.head_end &&
        span.end - span.start > 1) {
        add(counter, KAFKA_OMITTED_BEFORE_OVERLAP, 1);
    }
    const struct kafka_connection *connection = flow->tcp->connection;
    bool has_header = connection != NULL && flow == flow->tcp->client && connection->proxy_size > 0;
    span.start = MAX(span.start, has_header ? connection->proxy_size : flow->decoding.head_end);
    int64_t bytes = kafka_ranges_overlap(&flow->captured, span);
    if (flow->decoding.lacks_reassembly) {
        add(counter, KAFKA_OMITTED_NO_REASSEMBLY, bytes > 0);
    } else if (connection != NULL && is_discarded(connection, flow, span)) {
        add(counter, KAFKA_OMITTED_BUFFER_LIMIT, bytes > 0);
    } else if (connection != NULL && kafka_has_violations(connection) && kafka_tcp_is_complete(flow)) {
        add(counter, KAFKA_OMITTED_INVALID, bytes);
    } else {
        add(counter, KAFKA_OMITTED_SKIPPED, bytes);
    }
}

/*
 * Counts the message that the flow is in the middle of, unless only the capture ended there. A consumer that exits
 * leaves a long poll behind, whose response starts after the close and is never read.
 */
static void count_incomplete(const struct counter *counter, const struct kafka_tcp_flow *flow,
                             struct kafka_tcp_span sent)
{
    const struct kafka_close_info closed = kafka_tcp_find_close(flow->tcp);
    bool is_abandoned =
        flow != flow->tcp->client && closed.by_client && closed.effective_frame <= flow->decoding.awaited_frame;
    bool is_request = flow == flow->tcp->client && flow->tcp->connection != NULL &&
                      kafka_unfinished_request(flow->tcp->connection) != NULL;
    bool is_mid_message = flow->decoding.awaited_frame != 0 || is_request;

    if (!is_mid_message || is_abandoned || closed.frame <= counter->overlap_frame) {
        return;
    }
    if (!count_capture_errors(counter, flow, sent)) {
        add(counter, KAFKA_OMITTED_INCOMPLETE, 1);
    }
}

static void count_plaintext(const struct counter *counter, const struct kafka_tcp_flow *flow)
{
    struct kafka_tcp_span rest = flow->sent;

    for (uint32_t i = 0; i < flow->decoding.decoded.count; i++) {
        count_undecoded(counter, flow, (struct kafka_tcp_span){rest.start, flow->decoding.decoded.spans[i].start});
        rest.start = MAX(rest.start, flow->decoding.decoded.spans[i].end);
    }
    if (flow->decoding.awaited.start >= rest.start && flow->decoding.awaited.end > rest.end) {
        rest.end = flow->decoding.awaited.start;
        count_incomplete(counter, flow, (struct kafka_tcp_span){rest.end, flow->sent.end});
    }
    /* TCP does not deliver the single byte of a window probe. */
    if (rest.end - rest.start > 1) {
        count_undecoded(counter, flow, rest);
    }
}

/* Returns the bytes of a TLS flow after the last decrypted ones. */
static struct kafka_tcp_span undecrypted(const struct kafka_tcp_flow *flow)
{
    return (struct kafka_tcp_span){kafka_ranges_next_gap(&flow->decoding.decoded, flow->sent.start), flow->sent.end};
}

/*
 * Returns whether a flow ends with undecrypted application data. In TLS 1.3, the first turn of each side looks like
 * data but may consist of the client's Finished message and the server's session tickets, which can arrive late.
 */
static bool has_undecrypted_data(const struct kafka_tcp_flow *flow)
{
    const struct kafka_tcp_span rest = undecrypted(flow);
    bool is_established =
        flow->decoding.decoded.count > 0 || flow->tcp->tls_turns >= (flow == flow->tcp->client ? 3U : 5U);
    /* TLS collects the rest of a message without calling the dissector. Small records can double its size. */
    int64_t awaited = flow->decoding.awaited.end - flow->decoding.awaited.start;

    if (rest.end - rest.start > MAX_TLS_OVERHEAD + 2 * awaited) {
        return true;
    }
    bool has_whole_record = flow->decoding.tls_record.end != 0 && flow->decoding.tls_record.end <= rest.end;
    return awaited == 0 && is_established && has_whole_record;
}

/* Counts the capture errors in a flow of a decrypted connection. Returns whether decryption stopped early. */
static bool count_decrypted(const struct counter *counter, const struct kafka_tcp_flow *flow)
{
    bool has_loss = first_loss(flow, flow->sent) < flow->sent.end;
    bool has_stopped =
        count_capture_errors(counter, flow, has_loss ? flow->sent : undecrypted(flow)) || has_undecrypted_data(flow);

    if (!has_stopped && flow->decoding.awaited.end > flow->decoding.awaited.start) {
        count_incomplete(counter, flow, undecrypted(flow));
    }
    return has_stopped;
}

/* Counts what only a copy has, if the client's data continues there. Responses alone may just be on their way. */
static void count_short_leg(const struct counter *counter, const struct kafka_tcp_flow *flow)
{
    const struct kafka_tcp_flow *server = kafka_tcp_peer(flow);
    struct kafka_coverage *total = counter->total;

    if (flow->leg.copied_end <= flow->sent.end + 1) {
        return;
    }
    add(counter, KAFKA_OMITTED_ONLY_IN_COPY, MAX((int64_t)flow->leg.copy_messages + server->leg.copy_messages, 1));
    if (total->short_leg_count < G_N_ELEMENTS(total->short_legs)) {
        total->short_legs[total->short_leg_count][0] = flow->sender;
        total->short_legs[total->short_leg_count++][1] = server->sender;
    }
}

static void count_kafka(const struct counter *counter, const struct kafka_tcp *tcp)
{
    bool is_partly_decrypted = false;

    for (const struct kafka_tcp_flow *flow = tcp->flows; flow < tcp->flows + 2; flow++) {
        add(counter, flow->defects.is_truncated_upstream ? KAFKA_OMITTED_TRUNCATED_UPSTREAM : KAFKA_OMITTED_TRUNCATED,
            flow->defects.truncated_packets);
        count_short_leg(counter, flow);
        if (flow->last.frame == 0) {
            /* The first few packets of a capture may acknowledge data that preceded it. */
            add(counter, KAFKA_OMITTED_ONE_WAY,
                flow->sent.end > 1 && (tcp->messages > 1 || kafka_tcp_peer(flow)->syn.frame != 0));
        } else if (tcp->is_decrypted) {
            is_partly_decrypted |= count_decrypted(counter, flow);
        } else {
            count_plaintext(counter, flow);
        }
    }
    add(counter, KAFKA_OMITTED_TLS_PARTIAL, is_partly_decrypted);
}

static bool is_broker_port(const struct counter *counter, uint16_t port)
{
    return (counter->all->broker_ports[port / 8] & 1U << port % 8) != 0 ||
           (counter->settings->is_kafka_port != NULL && counter->settings->is_kafka_port(port));
}

bool kafka_is_related_port(const struct kafka_tcp_connections *all, const struct kafka_coverage_settings *settings,
                           uint16_t port)
{
    return port == CONVENTIONAL_TLS_PORT || is_broker_port(&(struct counter){.settings = settings, .all = all}, port);
}

/* If the roles are unknown, prefers a broker's port and then the lower one. */
static uint16_t server_port(const struct counter *counter, const struct kafka_tcp *tcp)
{
    if (tcp->client != NULL) {
        return kafka_tcp_peer(tcp->client)->sender.port;
    }
    uint16_t low = MIN(tcp->flows[0].sender.port, tcp->flows[1].sender.port);
    uint16_t high = MAX(tcp->flows[0].sender.port, tcp->flows[1].sender.port);
    return is_broker_port(counter, high) ? high : low;
}

static void count_encrypted(const struct counter *counter, const struct kafka_tcp *tcp)
{
    bool is_related = kafka_is_related_port(counter->all, counter->settings, counter->port) ||
                      kafka_is_related_port(counter->all, counter->settings, tcp->translated.port);

    add_to(counter, &counter->total->unread_tls, 1);
    counter->total->has_broker_tls |= is_related || kafka_is_conventional_port(counter->port);
    if (is_related) {
        add(counter, KAFKA_OMITTED_TLS_NO_KEYS,
            !tcp->has_tls_handshake || has_undecrypted_data(&tcp->flows[0]) || has_undecrypted_data(&tcp->flows[1]));
        counter->total->missing_handshakes += !tcp->has_tls_handshake;
    }
}

/* Returns whether a connection without Kafka messages should have had some, if it had any data. */
static bool may_be_kafka(const struct counter *counter, const struct kafka_tcp *tcp)
{
    const struct kafka_tcp_flow *client = tcp->client;
    bool is_foreign = client != NULL && client->has_preamble && !client->decoding.is_framed;
    bool is_attempt = client != NULL && tcp->turns == 0 && kafka_tcp_peer(client)->syn.frame == 0;

    return !is_foreign && !is_attempt && is_broker_port(counter, counter->port);
}

/* Returns whether a message or the start of a request was read on the connection, or it was decrypted. */
static bool is_readable(const struct kafka_tcp *tcp)
{
    return tcp->messages > 0 || tcp->is_decrypted || (tcp->has_request && tcp->connection != NULL);
}

/* Returns whether an ICMP error was returned for a connection to a broker's port. */
static bool has_broker_icmp(const struct counter *counter, const struct kafka_tcp *tcp)
{
    return tcp->flows[0].icmp != NULL && is_broker_port(counter, counter->port);
}

static void count_readable(struct counter *counter, const struct kafka_tcp *tcp)
{
    struct kafka_coverage *total = counter->total;

    total->conflicts += tcp->conflict_frame > counter->overlap_frame;
    total->has_proxy_headers |= tcp->has_proxy_header;
    total->has_copies |= tcp->has_copy;
    total->has_kafka |= tcp->has_request || has_broker_icmp(counter, tcp);
    count_kafka(counter, tcp);
}

/* Counts a connection on which nothing was read, by the reason for that. */
static void count_unreadable(struct counter *counter, const struct kafka_tcp *tcp)
{
    const struct kafka_tcp_connections *all = counter->all;
    const struct kafka_coverage_settings *settings = counter->settings;
    struct kafka_coverage *total = counter->total;

    if (tcp->has_copy) {
        total->has_copies |= kafka_is_related_port(all, settings, counter->port) ||
                             kafka_is_related_port(all, settings, tcp->translated.port);
    }
    /* A Decode As rule would not help with a port that is Kafka's already, or with a proxy's tunnel. */
    bool is_hidden = tcp->has_request && !tcp->client->has_preamble && !is_broker_port(counter, counter->port);
    bool has_copied_messages = tcp->client != NULL && tcp->client->leg.copy_messages > 0;

    total->has_kafka |= is_hidden || has_broker_icmp(counter, tcp);
    if (is_hidden) {
        add(counter, KAFKA_OMITTED_OTHER_DISSECTOR, 1);
    } else if (tcp->tls_failure != NULL && kafka_is_related_port(all, settings, counter->port)) {
        add(counter, KAFKA_OMITTED_TLS_FAILED, 1);
    } else if (tcp->has_tls_handshake || tcp->has_tls_data) {
        count_encrypted(counter, tcp);
    } else if (may_be_kafka(counter, tcp) || has_copied_messages) {
        count_kafka(counter, tcp);
    }
}

void kafka_coverage_count(const struct kafka_coverage *tracked, const struct kafka_tcp_connections *all,
                          const struct kafka_coverage_settings *settings, struct kafka_coverage *total)
{
    struct counter counter = {.settings = settings,
                              .total = total,
                              .all = all,
                              .follows_overlap = tracked->follows_overlap,
                              .overlap_frame = tracked->overlap_frame};

    total->messages += tracked->messages;
    total->reopened += tracked->reopened;
    total->untried_frames += tracked->untried_frames;
    total->truncated += tracked->truncated;
    total->has_exported_pdus |= tracked->has_exported_pdus;
    total->is_unsorted |= tracked->is_unsorted;
    if (tracked->relay.messages > total->relay.messages) {
        total->relay = tracked->relay;
    }
    total->tunnel_count = kafka_tunnel_list_unread(all, total->tunnel_ports);
    for (size_t i = 0; i < KAFKA_OMISSION_KINDS; i++) {
        total->omitted[i].count += tracked->omitted[i].count;
    }
    for (const struct kafka_tcp *tcp = all->newest; tcp != NULL; tcp = tcp->previous) {
        counter.port = server_port(&counter, tcp);
        if (is_readable(tcp)) {
            count_readable(&counter, tcp);
        } else {
            count_unreadable(&counter, tcp);
        }
    }
}

static void count_deferred_tls(void *context, uint16_t port)
{
    struct kafka_coverage *total = context;

    add_to(&(struct counter){.total = total, .port = port}, &total->unread_tls, 1);
}

void kafka_coverage_count_deferred(const struct kafka_deferred *deferred, struct kafka_coverage *total)
{
    kafka_deferred_for_each_tls(deferred, count_deferred_tls, total);
}
