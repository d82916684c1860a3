/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/network/links.h"

#include "history/cluster/evidence.h"
#include "net/track/delivery.h"
#include "net/track/drops.h"
#include "net/track/sources.h"

/* A flow is stuck after this time without progress, which is four retransmissions in a row on Linux. */
#define MIN_STUCK (3000 * KAFKA_MILLISECOND)

/* An unused connection that is closed within this time was rejected. A broker's idle timeout is much longer. */
#define MIN_IDLE (2000 * KAFKA_MILLISECOND)

/* Segments of this size or more may exceed an MTU. Shorter ones fit through common tunnels. */
#define MIN_LARGE_SEGMENT 1200

/* Requests of this size or more are large. Brokers accept 512 KiB even before authentication. */
#define MIN_LARGE_REQUEST (512 * 1024)

static struct kafka_link make_link(const struct kafka_model *model, const struct kafka_tcp_flow *server)
{
    const struct kafka_broker_peer peer = kafka_peer_of(server);
    const struct kafka_tcp *tcp = server->tcp;
    const struct kafka_tcp_flow *client = kafka_tcp_peer(server);
    const struct kafka_exchange *request = tcp->connection != NULL ? tcp->connection->last_request : NULL;
    bool is_encrypted = tcp->messages == 0 && (tcp->has_tls_handshake || tcp->has_tls_data);
    const struct kafka_close_info closed = kafka_tcp_find_close_for(client);
    /* Do not treat a lone PROXY header as a foreign protocol, because the server may close before more follows. */
    bool ends_at_header = tcp->has_proxy_header && client->tls.next == client->sent.end && !closed.by_client;

    return (struct kafka_link){
        .tcp = tcp,
        .client = client,
        .server = server,
        .connection = request != NULL ? tcp->connection : NULL,
        .sender = request != NULL && request->identity != NULL ? request->identity->client : NULL,
        .broker = kafka_broker_of(model, &peer),
        .closed = closed,
        .is_encrypted = is_encrypted,
        .is_foreign = tcp->messages == 0 && request == NULL && !is_encrypted && client->has_preamble && !ends_at_header,
        .violation = tcp->connection != NULL ? kafka_unresolved_violation(tcp->connection) : NULL,
    };
}

struct kafka_links kafka_links_collect(const struct kafka_finding_report *report)
{
    size_t count = 0;

    for (const struct kafka_tcp *tcp = report->history->tcp->newest; tcp != NULL; tcp = tcp->previous) {
        count++;
    }
    struct kafka_link *all = wmem_alloc_array(report->scope, struct kafka_link, count + 1);
    struct kafka_link *begin = all + count;
    for (const struct kafka_tcp *tcp = report->history->tcp->newest; tcp != NULL; tcp = tcp->previous) {
        if (kafka_is_presumed_broker(report->history, &tcp->flows[1])) {
            *--begin = make_link(report->history->model, &tcp->flows[1]);
        } else if (kafka_is_presumed_broker(report->history, &tcp->flows[0])) {
            *--begin = make_link(report->history->model, &tcp->flows[0]);
        }
    }
    return (struct kafka_links){begin, all + count};
}

struct kafka_key kafka_host_key(const struct kafka_tcp_flow *flow)
{
    return (struct kafka_key){.endpoint = kafka_without_port(flow->sender)};
}

struct kafka_key kafka_route_key(const struct kafka_finding_report *report, const struct kafka_link *link,
                                 const char *server)
{
    const char *address = kafka_format_address(report->scope, &link->client->sender);

    return (struct kafka_key){.address = kafka_model_intern(report->history->model, kafka_name_of(address)),
                              .name = server};
}

const struct kafka_exchange *kafka_link_large_request(const struct kafka_link *link)
{
    const struct kafka_exchange *last = link->connection != NULL ? link->connection->last_request : NULL;

    if (last == NULL || last->response_frame != 0) {
        return NULL;
    }
    bool is_unfinished = kafka_unfinished_request(link->connection) != NULL;
    if (last->request_size >= MIN_LARGE_REQUEST) {
        return is_unfinished || last->expects_response ? last : NULL;
    }
    if (!is_unfinished || last->request_size < KAFKA_MIN_SIZE_LIMIT) {
        return NULL;
    }
    /* With acks=0, accept only the first request of its version, because an earlier one may have caused the close. */
    return last->expects_response || last->is_first_of_version ? last : NULL;
}

bool kafka_link_is_rejected(const struct kafka_link *link)
{
    /* Exclude a TLS client at a plaintext listener, which the authentication detector reports. */
    if (link->tcp->tls_failure != NULL && link->server->source->is_plaintext) {
        return false;
    }
    bool was_accepted = link->server->syn.frame != 0;
    /* The SYN occupies the first offset of the stream. */
    bool has_sent_data = link->server->sent.end > 1;
    if (!was_accepted || has_sent_data || !kafka_link_is_closed_by_server(link)) {
        return false;
    }
    /* Invalid data or a large request may explain the close, and capture drops may hide a response. */
    if (kafka_link_has_invalid_data(link) || kafka_drops_frame(&link->tcp->drops) != 0 ||
        kafka_link_large_request(link) != NULL) {
        return false;
    }
    bool was_used = link->tcp->talker != NULL;
    return was_used || kafka_time_between(&link->tcp->first.time, &link->closed.time) < MIN_IDLE;
}

void kafka_link_observe_opening(const struct kafka_finding_report *report, struct kafka_finding *finding,
                                const struct kafka_link *first)
{
    if (first->tcp->lacks_server_name && !first->server->source->may_accept_no_name) {
        kafka_finding_observe(report, finding, "The first Client Hello had no server name (SNI)");
        finding->advice = KAFKA_ADVICE_CONNECTION_FAILING_NO_SERVER_NAME;
    }
    if (first->tcp->has_proxy_header && !first->server->source->may_accept_proxy_header) {
        kafka_finding_observe(report, finding, "The first connection began with a PROXY protocol header");
        finding->advice = KAFKA_ADVICE_CONNECTION_FAILING_PROXY_HEADER;
    }
}

/* Returns the bytes that the receiver is waiting for and that did not pass the point of capture either. */
static int64_t hole_length(const struct kafka_tcp_flow *flow)
{
    const struct kafka_ranges *captured = &flow->captured;

    if (kafka_ranges_next_gap(captured, flow->acknowledged) > flow->acknowledged) {
        return 0;
    }
    for (uint32_t i = 0; i < captured->count; i++) {
        if (captured->spans[i].start > flow->acknowledged) {
            return captured->spans[i].start - flow->acknowledged;
        }
    }
    return 0;
}

struct kafka_tcp_delays kafka_flow_delays(const struct kafka_tcp_flow *flow, enum kafka_tcp_delay_kind kind)
{
    const struct kafka_tcp_flow *receiver = kafka_tcp_peer(flow);
    struct kafka_tcp_delays delays =
        flow->delivery.delays != NULL ? flow->delivery.delays[kind] : (struct kafka_tcp_delays){0};

    if (kind == KAFKA_TCP_DELAY_ZERO_WINDOW && receiver->window.zero_since.frame != 0) {
        int64_t length =
            kafka_period_length((struct kafka_period){receiver->window.zero_since.time, receiver->last.time});
        kafka_tcp_delays_merge(&delays, &(struct kafka_tcp_delays){1, receiver->last.frame, length, length,
                                                                   receiver->window.zero_since, receiver->last});
    }
    return delays;
}

int64_t kafka_flow_stuck_time(const struct kafka_tcp_flow *flow)
{
    const struct kafka_tcp_flow *receiver = kafka_tcp_peer(flow);
    const struct kafka_period *loss = kafka_periods_get(&flow->delivery.losses, 0);
    int64_t time = 0;

    if (flow->delivery.progress.frame == 0 || flow->acknowledged >= flow->sent.end) {
        return 0;
    }
    if (loss != NULL && flow->delivery.loss_frame > flow->delivery.progress.frame) {
        time = kafka_time_between(&flow->delivery.progress.time, &loss->end);
    } else if (receiver->last.frame > flow->last_payload.frame && hole_length(flow) > 0) {
        time = kafka_time_between(&flow->last_payload.time, &receiver->last.time);
    }
    return time >= MIN_STUCK ? time : 0;
}

bool kafka_flow_is_stuck_at_size(const struct kafka_tcp_flow *flow)
{
    if (kafka_flow_stuck_time(flow) == 0) {
        return false;
    }
    if (kafka_tcp_pending_icmp(flow) != NULL) {
        return flow->icmp->kind == KAFKA_ICMP_TOO_BIG;
    }
    int64_t length =
        flow->delivery.loss_frame > flow->delivery.progress.frame ? flow->delivery.loss_length : hole_length(flow);
    if (length < MIN_LARGE_SEGMENT) {
        return false;
    }
    bool is_receiver_alive = kafka_tcp_peer(flow)->last.frame > flow->delivery.progress.frame;
    bool has_delivered_only_smaller = flow->delivery.max_delivered > 0 && length > flow->delivery.max_delivered;
    return is_receiver_alive || has_delivered_only_smaller;
}

void kafka_observe_other_names(const struct kafka_finding_report *report, struct kafka_finding *finding,
                               const struct kafka_tcp_flow *server)
{
    const struct kafka_tcp_source *address = server->source;
    const nstime_t *start = &finding->evidence.first.time;

    if (kafka_tcp_server_source(server) != address && kafka_time_between(&server->named->last_data, start) >= 0 &&
        kafka_time_between(start, &address->last_data) >= MIN_IDLE) {
        kafka_finding_observe(report, finding, "Other server names worked at that address");
    }
}

/* Returns the oldest request that was pending when the broker's side closed the link, or NULL. */
static const struct kafka_exchange *find_closing_request(const struct kafka_link *link)
{
    if (link->connection == NULL || !kafka_link_is_closed_by_server(link)) {
        return NULL;
    }
    const struct kafka_exchange *request = kafka_find_oldest_unanswered(link->connection);
    return request != NULL && request->request_frame < link->closed.effective_frame ? request : NULL;
}

static bool is_same_type(const struct kafka_exchange *one, const struct kafka_exchange *other)
{
    return one != NULL && other != NULL && one->api_key == other->api_key && one->api_version == other->api_version;
}

/* Adds the links of `other`, which must not be empty. Notes whether they involve other hosts, clients or servers. */
void kafka_link_tally_merge(struct kafka_link_tally *tally, const struct kafka_link_tally *other)
{
    const struct kafka_link *link = other->first;

    if (tally->first == NULL) {
        tally->first = link;
        tally->request = other->request;
    }
    if (!is_same_type(tally->request, other->request)) {
        tally->request = NULL;
    } else if (other->request->earlier != NULL) {
        tally->request = other->request;
    }
    if (tally->sender == NULL) {
        tally->sender = other->sender;
    }
    if (tally->icmp == NULL) {
        tally->icmp = other->icmp;
    }
    tally->has_other_hosts |=
        other->has_other_hosts || !kafka_addresses_equal(&link->client->sender, &tally->first->client->sender);
    tally->has_other_clients |=
        other->has_other_clients || tally->has_other_hosts || (other->sender != NULL && other->sender != tally->sender);
    tally->has_other_servers |= other->has_other_servers || !kafka_brokers_equal(&link->broker, &tally->first->broker);
    tally->count += other->count;
    kafka_evidence_merge(&tally->evidence, &other->evidence);
}

void kafka_link_tally_add(struct kafka_link_tally *tally, const struct kafka_link *link)
{
    const struct kafka_icmp *icmp = kafka_tcp_pending_icmp(link->client);

    icmp = icmp != NULL ? icmp : kafka_tcp_pending_icmp(link->server);
    kafka_link_tally_merge(
        tally,
        &(struct kafka_link_tally){
            .first = link, .sender = link->sender, .icmp = icmp, .request = find_closing_request(link), .count = 1});
}

const char *kafka_describe_request(const struct kafka_finding_report *report, const struct kafka_exchange *request)
{
    const struct kafka_api *api = kafka_api_find(request->api_key);

    return wmem_strdup_printf(report->scope, "%s v%d", api != NULL ? api->name : "an unknown API",
                              request->api_version);
}

bool kafka_link_tally_observe_request(const struct kafka_finding_report *report, struct kafka_finding *finding,
                                      const struct kafka_link_tally *tally)
{
    if (tally->request == NULL || tally->count < 2) {
        return false;
    }
    const char *which = tally->request->earlier == NULL ? "its first request," : "a request for";
    kafka_finding_observe(report, finding, "Every connection ended at %s %s", which,
                          kafka_describe_request(report, tally->request));
    return true;
}

const char *kafka_link_tally_client_name(const struct kafka_finding_report *report,
                                         const struct kafka_link_tally *tally)
{
    if (tally->has_other_hosts) {
        return "several hosts";
    }
    if (tally->sender != NULL && tally->sender->id != NULL && !tally->has_other_clients) {
        return tally->sender->id;
    }
    return kafka_format_address(report->scope, &tally->first->client->sender);
}

const char *kafka_link_tally_server_name(const struct kafka_finding_report *report,
                                         const struct kafka_link_tally *tally)
{
    const struct kafka_broker *broker = &tally->first->broker;

    if (tally->has_other_servers) {
        return "several brokers";
    }
    return broker->node.id >= 0 ? kafka_name_broker(report, broker) : broker->address;
}

/* Adds a sentence with the client and the server of the tally's first link. */
static void observe_ends(const struct kafka_finding_report *report, struct kafka_finding *finding,
                         const struct kafka_link_tally *tally)
{
    const struct kafka_link *link = tally->first;
    bool has_other_paths = tally->has_other_clients || tally->has_other_servers;
    /* A client that is known from a later link may stand in if it is on the same host. */
    bool is_client_known = link->sender != NULL || (tally->sender != NULL && !tally->has_other_hosts);
    const char *client = is_client_known ? kafka_describe_client(report, tally->sender)
                                         : kafka_format_address(report->scope, &link->client->sender);
    const char *server = kafka_format_endpoint(report->scope, &link->server->sender);

    kafka_finding_observe(report, finding, "%s from %s to %s", has_other_paths ? "One path is" : "The path is", client,
                          server);
}

struct kafka_finding *kafka_link_tally_report(struct kafka_finding_report *report, enum kafka_finding_kind kind,
                                              const struct kafka_link_tally *tally, const char *format, ...)
{
    const struct kafka_key subject = {.client = tally->has_other_clients ? NULL : tally->sender};
    va_list arguments;

    va_start(arguments, format);
    struct kafka_finding *finding = kafka_finding_add(report, kind, &subject, &tally->evidence, "%s",
                                                      wmem_strdup_vprintf(report->scope, format, arguments));
    va_end(arguments);
    observe_ends(report, finding, tally);
    kafka_finding_add_icmp(report, finding, tally->icmp);
    finding->count = tally->count;
    finding->host = kafka_format_address(report->scope, &tally->first->client->sender);
    finding->address = finding->host;
    if (!tally->has_other_servers) {
        kafka_finding_set_broker(finding, &tally->first->broker);
    }
    return finding;
}
