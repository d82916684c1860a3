/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * packet-loss, network-delay, zero-window and mtu-black-hole: bytes do not arrive promptly.
 *
 * TCP delays are summed for each path, a pair of client and broker addresses, and is_bad() applies the thresholds. Only
 * the time lost counts, so fast or spurious retransmissions and packets that were captured twice do not. Bad paths are
 * grouped by the end that they share, into one finding for each host and problem. A black hole needs a connection that
 * is stuck at a large segment, and either an ICMP error or evidence that smaller packets still pass.
 */
#include "analyzer/findings/network/links.h"
#include "net/track/delivery.h"

/* Heavy loss: this many waits for a retransmission, for one in LOSS_RATIO segments, that add up to MIN_TOTAL. */
#define MIN_LOSSES 10
#define LOSS_RATIO 50
#define MIN_TOTAL  (3000 * KAFKA_MILLISECOND)

/* One wait that is long enough by itself. */
#define MIN_OUTAGE (3000 * KAFKA_MILLISECOND)

/* The minimum retransmission timeout of Linux. Captures merged from two hosts repeat each packet sooner. */
#define MIN_RTO (200 * KAFKA_MILLISECOND)

/* Fewer late acknowledgments can be a single disturbance rather than a queue. */
#define MIN_LATE_ACKS 3

/* The connections between a client address and a broker address, or those of several such paths. */
struct path {
    struct kafka_link_tally links; /* those with a delay */
    const struct kafka_link *any;
    struct kafka_tcp_delays delays;
    int64_t segments;
};

enum problem { LOSS, LATE_ACK, CLIENT_WINDOW, BROKER_WINDOW, PROBLEMS };

/* Counts the paths that start or end at an address. */
struct host {
    int64_t paths;
    int64_t bad[PROBLEMS];
};

struct scan {
    struct kafka_finding_report *report;
    struct kafka_lru *paths; /* → struct path[PROBLEMS] */
    struct kafka_lru *clients;
    struct kafka_lru *brokers;
};

static struct kafka_tcp_delays measure(const struct kafka_link *link, enum problem problem)
{
    if (problem == CLIENT_WINDOW) {
        return kafka_flow_delays(link->server, KAFKA_TCP_DELAY_ZERO_WINDOW);
    }
    if (problem == BROKER_WINDOW) {
        /* Ignore the zero window if readable responses can explain it, as request handling or as throttling. */
        const struct kafka_connection *connection = link->connection;
        bool is_explained = connection != NULL &&
                            (connection->last_acks_zero == NULL || connection->throttling != KAFKA_THROTTLING_UNKNOWN);
        return is_explained ? (struct kafka_tcp_delays){0}
                            : kafka_flow_delays(link->client, KAFKA_TCP_DELAY_ZERO_WINDOW);
    }
    enum kafka_tcp_delay_kind kind = problem == LOSS ? KAFKA_TCP_DELAY_LOSS : KAFKA_TCP_DELAY_LATE_ACK;
    struct kafka_tcp_delays delays = kafka_flow_delays(link->client, kind);
    const struct kafka_tcp_delays inbound = kafka_flow_delays(link->server, kind);
    kafka_tcp_delays_merge(&delays, &inbound);
    return delays;
}

static bool has_data(const struct kafka_link *link)
{
    return link->tcp->talker != NULL && !link->is_foreign && link->client->last.frame != 0 &&
           link->server->last.frame != 0;
}

static void add_link(struct path *path, const struct kafka_link *link, enum problem problem)
{
    const struct kafka_tcp_delays delays = measure(link, problem);

    path->any = link;
    path->segments += (int64_t)link->client->segments + link->server->segments;
    if (delays.count > 0) {
        const struct kafka_icmp *icmp = link->client->icmp != NULL ? link->client->icmp : link->server->icmp;
        kafka_link_tally_add(&path->links, link);
        /* Cite an ICMP error for the loss, unless it is about the MTU, to which TCP adapts at once. */
        if (problem == LOSS && path->links.icmp == NULL && icmp != NULL && icmp->kind != KAFKA_ICMP_TOO_BIG) {
            path->links.icmp = icmp;
        }
        kafka_tcp_delays_merge(&path->delays, &delays);
    }
}

/* Returns whether a path lost enough time waiting for retransmissions, in one long wait or in many short ones. */
static bool has_harmful_loss(const struct path *path)
{
    const struct kafka_tcp_delays *waits = &path->delays;
    bool has_timeout = waits->longest >= MIN_RTO;
    bool is_frequent = waits->count >= MIN_LOSSES && waits->count >= path->segments / LOSS_RATIO;

    if (waits->longest >= MIN_OUTAGE) {
        return true;
    }
    return has_timeout && is_frequent && waits->total >= MIN_TOTAL;
}

/*
 * Returns whether a problem cost a client and broker pair enough time to report. `paths` has the pair's delays for each
 * problem. The default case covers a zero window at either end.
 */
static bool is_bad(const struct path paths[PROBLEMS], enum problem problem)
{
    /* Report delay instead of loss if late ACKs are substantial, because a queue also provokes retransmissions. */
    bool is_queueing =
        paths[LATE_ACK].delays.count >= MIN_LATE_ACKS && paths[LATE_ACK].delays.total >= paths[LOSS].delays.total / 2;

    switch (problem) {
    case LOSS:
        return !is_queueing && has_harmful_loss(&paths[LOSS]);
    case LATE_ACK:
        return is_queueing;
    default:
        return paths[problem].delays.longest >= MIN_OUTAGE;
    }
}

static struct host *get_host(struct kafka_lru *hosts, const struct kafka_tcp_flow *flow)
{
    const struct kafka_key key = kafka_host_key(flow);

    return kafka_lru_get(hosts, &key);
}

static struct path *get_paths(const struct scan *scan, const struct kafka_link *link)
{
    struct kafka_key key = kafka_route_key(scan->report, link, NULL);

    key.endpoint = kafka_host_key(link->server).endpoint;

    return kafka_lru_get(scan->paths, &key);
}

/* Returns whether the affected paths have the client's address in common rather than the broker's. */
static bool is_at_client(const struct scan *scan, const struct kafka_link *link, enum problem problem)
{
    const struct host *client = get_host(scan->clients, link->client);
    const struct host *broker = get_host(scan->brokers, link->server);

    if (problem == CLIENT_WINDOW || problem == BROKER_WINDOW) {
        return problem == CLIENT_WINDOW;
    }
    if (client->bad[problem] != broker->bad[problem]) {
        return client->bad[problem] > broker->bad[problem];
    }
    return client->paths == client->bad[problem] && broker->paths > broker->bad[problem];
}

/*
 * Reports packet loss, late acknowledgments or a zero window on the connections in `path`. `is_client` is true if the
 * end that they share, and that the finding blames, is the client's host and not the broker's.
 */
static void report_path(struct kafka_finding_report *report, struct path *path, enum problem problem, bool is_client)
{
    const struct kafka_tcp_delays *delays = &path->delays;
    struct kafka_link_tally *links = &path->links;
    const char *clients = kafka_link_tally_client_name(report, links);
    const char *servers = kafka_link_tally_server_name(report, links);
    const char *longest = kafka_describe_duration(report, delays->longest);
    struct kafka_finding *finding;

    kafka_evidence_add_frame(&links->evidence, delays->longest_frame);
    kafka_evidence_add(&links->evidence, &delays->first);
    kafka_evidence_add(&links->evidence, &delays->last);
    if (problem == LOSS) {
        finding = kafka_link_tally_report(report, KAFKA_FINDING_PACKET_LOSS, links,
                                          "Packet loss between %s and %s delayed data by up to %s", clients, servers,
                                          longest);
        kafka_finding_observe(report, finding, "Data waited for a TCP retransmission %s in %" PRId64 " segments",
                              kafka_describe_times(report, delays->count), path->segments);
    } else if (problem == LATE_ACK) {
        finding = kafka_link_tally_report(report, KAFKA_FINDING_NETWORK_DELAY, links,
                                          "TCP between %s and %s took up to %s to acknowledge data", clients, servers,
                                          longest);
        kafka_finding_observe(report, finding, "%u acknowledgments took over 1 s", delays->count);
    } else {
        finding = kafka_link_tally_report(report, KAFKA_FINDING_ZERO_WINDOW, links,
                                          "Data waited up to %s because %s did not read it", longest,
                                          is_client ? clients : servers);
        kafka_finding_observe(report, finding, "The TCP window was zero for %s in total",
                              kafka_describe_duration(report, delays->total));
    }
    if (problem == CLIENT_WINDOW) {
        finding->advice = KAFKA_ADVICE_ZERO_WINDOW_CLIENT;
        finding->severity = KAFKA_FINDING_NOTE;
    } else if (is_client) {
        kafka_finding_observe(report, finding, "The affected connections share the client's host");
    }
    finding->count = delays->count;
    if (is_client) {
        finding->broker = -1;
    }
    const struct kafka_tcp_flow *shared_end = is_client ? links->first->client : links->first->server;
    finding->address = kafka_format_address(report->scope, &shared_end->sender);
}

static void report_delays(const struct scan *scan, struct kafka_links links)
{
    struct kafka_lru *totals = kafka_lru_new_totals(scan->report->scope, sizeof(struct path));

    for (const struct path *paths = NULL; (paths = kafka_lru_next(scan->paths, paths)) != NULL;) {
        struct host *ends[] = {get_host(scan->clients, paths->any->client),
                               get_host(scan->brokers, paths->any->server)};
        for (size_t i = 0; i < G_N_ELEMENTS(ends); i++) {
            ends[i]->paths++;
            for (enum problem problem = 0; problem < PROBLEMS; problem++) {
                ends[i]->bad[problem] += is_bad(paths, problem);
            }
        }
    }
    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        const struct path *paths = has_data(link) ? get_paths(scan, link) : NULL;
        for (enum problem problem = 0; paths != NULL && problem < PROBLEMS; problem++) {
            if (is_bad(paths, problem)) {
                bool is_client = is_at_client(scan, link, problem);
                struct kafka_key key = kafka_host_key(is_client ? link->client : link->server);
                key.category = problem;
                key.is_client = is_client;
                add_link(kafka_lru_get(totals, &key), link, problem);
            }
        }
    }
    for (struct path *total = NULL; (total = kafka_lru_next(totals, total)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(total);
        report_path(scan->report, total, key->category, key->is_client);
    }
}

/* The connections of one client address that are stuck at large segments. */
struct black_hole {
    struct kafka_link_tally links;
    bool is_confirmed; /* small packets passed meanwhile, on the same connection or a new one */
};

/* Returns whether a flow retransmits a segment larger than any it has delivered, while its receiver still responds. */
static bool loses_only_large_segment(const struct kafka_tcp_flow *flow)
{
    const struct kafka_tcp_delivery *delivery = &flow->delivery;
    bool is_retransmitting = delivery->loss_frame > delivery->progress.frame;
    bool is_receiver_alive = kafka_tcp_peer(flow)->last.frame > delivery->loss_frame;

    return is_retransmitting && is_receiver_alive && delivery->loss_length > delivery->max_delivered;
}

/*
 * Reports each client host whose connections are stuck at a large segment, as when it exceeds the MTU of a link. That
 * needs an ICMP error or smaller packets that still pass, because an outage also leaves connections stuck.
 */
static void report_black_holes(struct kafka_finding_report *report, struct kafka_links links)
{
    struct kafka_lru *all = kafka_lru_new_totals(report->scope, sizeof(struct black_hole));

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        const struct kafka_tcp_flow *flow = kafka_flow_is_stuck_at_size(link->client) ? link->client : link->server;
        const struct kafka_key key = kafka_host_key(link->client);
        if (!kafka_flow_is_stuck_at_size(flow)) {
            continue;
        }
        struct black_hole *hole = kafka_lru_get(all, &key);
        bool has_reconnected = hole->links.count > 0 && link->client->syn.frame > hole->links.evidence.first.frame;
        if (has_reconnected || loses_only_large_segment(flow)) {
            hole->is_confirmed = true;
        }
        kafka_link_tally_add(&hole->links, link);
        kafka_evidence_add(&hole->links.evidence, &flow->delivery.progress);
        kafka_evidence_add(&hole->links.evidence, &flow->last);
    }
    for (const struct black_hole *hole = NULL; (hole = kafka_lru_next(all, hole)) != NULL;) {
        const struct kafka_icmp *icmp = hole->links.icmp;
        if (icmp != NULL || hole->is_confirmed) {
            struct kafka_finding *finding = kafka_link_tally_report(
                report, KAFKA_FINDING_MTU_BLACK_HOLE, &hole->links, "Full-size packets between %s and %s do not arrive",
                kafka_link_tally_client_name(report, &hole->links), kafka_link_tally_server_name(report, &hole->links));
            kafka_finding_observe(report, finding, "%s stalled at a full-size packet%s",
                                  kafka_describe_count(report, hole->links.count, "connection"),
                                  icmp == NULL ? ", while smaller ones arrived" : "");
            if (icmp != NULL) {
                kafka_finding_explain(report, finding,
                                      "The packets exceed the MTU of a link, and the sender does not adapt");
            }
        }
    }
}

static void report_findings(const void *state G_GNUC_UNUSED, struct kafka_finding_report *report)
{
    const struct kafka_links links = kafka_links_collect(report);
    const struct scan scan = {report, kafka_lru_new_totals(report->scope, PROBLEMS * sizeof(struct path)),
                              kafka_lru_new_totals(report->scope, sizeof(struct host)),
                              kafka_lru_new_totals(report->scope, sizeof(struct host))};

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        if (!has_data(link)) {
            continue;
        }
        struct path *paths = get_paths(&scan, link);
        for (enum problem problem = 0; problem < PROBLEMS; problem++) {
            add_link(&paths[problem], link, problem);
        }
    }
    report_delays(&scan, links);
    report_black_holes(report, links);
}

const struct kafka_detector kafka_path_detector = {
    .report = report_findings,
};
