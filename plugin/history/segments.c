/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/segments.h"

#include "history/cluster/evidence.h"
#include "history/coverage.h"
#include "model/dns.h"
#include "model/events.h"
#include "net/close.h"
#include "net/copies.h"
#include "net/tls.h"
#include "net/track/conflicts.h"
#include "net/track/track.h"

static bool is_first_syn(const struct kafka_tcp_segment *segment)
{
    return (segment->flags & (KAFKA_TCP_SYN | KAFKA_TCP_ACK)) == KAFKA_TCP_SYN;
}

static struct kafka_tcp_flow *track(const struct kafka_history *history, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *flow = kafka_tcp_track(history->tcp, segment);
    struct kafka_tcp *tcp = flow->tcp;

    flow->defects.is_truncated_upstream |= segment->is_truncated_upstream;
    if (flow == tcp->client && flow->syn.frame == segment->at.frame) {
        tcp->dns_answer = segment->dns_answer;
    }
    kafka_copies_track(flow, segment);
    kafka_tls_track(flow, segment);
    if (tcp->connection != NULL) {
        kafka_connection_update_endpoints(tcp->connection);
        kafka_connection_track_sending(tcp->connection, segment);
    }
    return flow;
}

static void track_quoted(const struct kafka_history *history, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *flow = kafka_tcp_find(history->tcp, &segment->source, &segment->destination);
    bool has_only_quotes = flow == NULL || (flow->icmp != NULL && flow->icmp->at.frame == flow->last.frame);

    /* If the client's own firewall rejects a SYN, the quote is all that is captured of it. */
    if (is_first_syn(segment) && has_only_quotes) {
        flow = track(history, segment);
    }
    if (flow != NULL) {
        kafka_tcp_track_icmp(flow, segment->sequence, segment->error);
    }
}

static void begin_quoted(const struct kafka_history *history, const struct kafka_tcp_segment *segment)
{
    if (kafka_deferred_admit(history->deferred, segment)) {
        track_quoted(history, segment);
    } else {
        (void)kafka_deferred_store(history->deferred, segment);
    }
}

/* Returns `flow`. Not for a replayed segment, of whose payload the journal has only excerpts. */
static struct kafka_tcp_flow *compare_copies(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    kafka_conflicts_track(flow, segment);
    return flow;
}

struct kafka_tcp_flow *kafka_segments_begin(struct kafka_history *history, struct kafka_tcp_segment *segment)
{
    if (segment->error != NULL) {
        begin_quoted(history, segment);
        return NULL;
    }
    if (is_first_syn(segment)) {
        segment->dns_answer = kafka_dns_find_answer(history->model->dns, &segment->source, &segment->destination, NULL);
    }
    if (kafka_deferred_admit(history->deferred, segment)) {
        return compare_copies(track(history, segment), segment);
    }
    kafka_tcp_track_time(history->tcp, segment);
    return NULL;
}

/* Tracks a segment that TCP has already passed on, without waiting for earlier ones. */
static struct kafka_tcp_flow *track_late(const struct kafka_history *history, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *flow = track(history, segment);

    if (flow->tls.order.frame == segment->at.frame) {
        kafka_tls_track_order(flow, KAFKA_TLS_UNORDERED);
    }
    return flow;
}

struct kafka_tcp_flow *kafka_segments_resume(struct kafka_history *history, const struct kafka_tcp_segment *segment,
                                             enum kafka_resumption extent)
{
    kafka_deferred_resume(history->deferred, segment, extent);
    return compare_copies(track_late(history, segment), segment);
}

/* Publishes the close of a connection that may be a broker's, once. */
static void publish_close(const struct kafka_history *history, struct kafka_tcp *tcp,
                          const struct kafka_frame_time *now)
{
    const struct kafka_coverage_settings settings = {.is_kafka_port = history->tcp->is_kafka_port};
    const struct kafka_tcp_flow *server = kafka_tcp_peer(tcp->client);
    bool is_attempt = tcp->client->syn.frame != 0 && !server->has_origin;

    if (is_attempt || tcp->is_end_published || kafka_tcp_find_close(tcp).frame == 0) {
        return;
    }
    tcp->is_end_published = true;
    if (tcp->messages > 0 || kafka_is_related_port(history->tcp, &settings, server->sender.port) ||
        kafka_brokers_is_known(history->model->brokers, &server->sender)) {
        kafka_events_publish(history->model, &(struct kafka_event){KAFKA_EVENT_CONNECTION_CLOSED, *now, .tcp = tcp});
    }
}

void kafka_segments_end(struct kafka_history *history, const struct kafka_tcp_segment *segment,
                        struct kafka_tcp_flow *flow)
{
    if (flow == NULL && kafka_deferred_store(history->deferred, segment)) {
        return;
    }
    if (flow == NULL) {
        flow = track_late(history, segment);
    }
    struct kafka_tcp *tcp = flow->tcp;
    kafka_tls_end_segment(flow, segment);
    kafka_track_server_name(history, tcp);
    if (kafka_events_are_wanted(history->model) && tcp->client != NULL && !kafka_tcp_is_copy(tcp)) {
        kafka_connection_track_unreadable(tcp->connection);
        publish_close(history, tcp, &segment->at);
    }
}

void kafka_segments_replay(void *context, const struct kafka_tcp_segment *segment)
{
    const struct kafka_history *history = context;

    if (segment->error != NULL) {
        track_quoted(history, segment);
        return;
    }
    struct kafka_tcp_flow *flow = track_late(history, segment);
    struct kafka_tcp *tcp = flow->tcp;
    kafka_tls_end_segment(flow, segment);
    tcp->is_end_published = tcp->client != NULL && kafka_tcp_find_close(tcp).frame != 0;
    if (segment->at.frame <= history->coverage->overlap_frame) {
        kafka_coverage_exclude_overlap(tcp);
    }
}

bool kafka_segments_has_connection(const struct kafka_history *history, const struct kafka_endpoint *source,
                                   const struct kafka_endpoint *destination, uint32_t frame)
{
    const struct kafka_tcp_flow *flow = kafka_tcp_find(history->tcp, source, destination);

    if (flow != NULL) {
        return flow->tcp->first.frame <= frame || flow->tcp->replaced != NULL;
    }
    uint32_t first_frame = kafka_deferred_first_frame(history->deferred, source, destination);
    return first_frame != 0 && first_frame <= frame;
}
