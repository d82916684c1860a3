/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * connection-failing: a host keeps failing to connect to a listener.
 *
 * Attempts that are unanswered, refused, or closed without a response form a run, until a new connection works. A run
 * needs MIN_ATTEMPTS and usually MIN_OUTAGE, but an ICMP rejection without recovery is enough by itself. An orderly
 * restart also causes runs, so find_diagnosis() must find evidence against one (enum diagnosis). The runs with the same
 * listener and diagnosis make one finding.
 */
#include "analyzer/findings/network/links.h"

/* Fewer failures can be a brief disturbance, which a client overcomes by retrying. */
#define MIN_ATTEMPTS 3

/* Failures for this long are enough if an ICMP rejection or a working connection rules out a restart. */
#define MIN_DURATION (2000 * KAFKA_MILLISECOND)

/* The minimum length of a run. MIN_DURATION applies instead if the diagnosis is FILTERED or BLOCKED. */
#define MIN_OUTAGE (5000 * KAFKA_MILLISECOND)

/* Failures for this long are not a restart: clients stop trying a stopped broker once they refresh their metadata. */
#define MAX_RESTART (20000 * KAFKA_MILLISECOND)

/* A broker that is shutting down may still send data this long after it has stopped accepting connections. */
#define MAX_SHUTDOWN (1000 * KAFKA_MILLISECOND)

/* Why a run of failures is reported. */
enum diagnosis {
    FILTERED,      /* an ICMP error shows that a filter rejects the attempts */
    BLOCKED,       /* the listener kept serving older connections */
    CRASHED,       /* the listener had stopped without a closing TLS alert */
    NO_CONTROLLER, /* the client is a broker, and reaches nothing else on that port */
    CUT_OFF,       /* the listener closes each connection, and is advertised or the host has no other that works */
    MAYBE_STALE,   /* nothing shows that the address is needed */
    STILL_DOWN,    /* the failures lasted at least MAX_RESTART, without recovery */
    MAYBE_RESTART, /* not reported */
};

enum failure { IGNORED, REFUSED, REJECTED, FAILURE_KINDS };

/* What the connections so far show about a listener, a port, a server's address, or the servers of one host. */
struct server {
    struct kafka_frame_time last_data;
    const struct kafka_link *last_link; /* the connection that carried `last_data` */
    const struct kafka_link *crashed;   /* the latest whose start was not captured and that has_crashed(); or NULL */
};

/* Consecutive failures of one host to connect to one listener. */
struct run {
    struct kafka_link_tally links;
    int64_t attempts[FAILURE_KINDS];
    struct kafka_evidence while_serving; /* the failures that the listener's older connections outlived */
    const struct kafka_link *previous;   /* the listener's last working connection before the run, or NULL */
    bool has_other_request;              /* a rejected connection began with something that a broker may reject */
};

struct route {
    struct run run;
    int64_t open; /* working connections that were never closed */
};

struct scan {
    struct kafka_finding_report *report;
    struct kafka_lru *servers;
    struct kafka_lru *routes;
    struct kafka_lru
        *totals; /* listener and diagnosis → struct route: the sum of the runs, and the maximum of `open` */
};

static bool sent_data_after(const struct scan *scan, const struct kafka_key *key, const struct kafka_frame_time *at)
{
    const struct server *server = kafka_lru_find(scan->servers, key);

    return server != NULL && kafka_time_between(&at->time, &server->last_data.time) > MAX_SHUTDOWN;
}

static int64_t count_attempts(const struct run *run)
{
    return run->attempts[IGNORED] + run->attempts[REFUSED] + run->attempts[REJECTED];
}

static void add_failure(const struct scan *scan, struct run *run, const struct kafka_link *link, enum failure failure)
{
    const struct kafka_key listener = {.name = link->broker.address};
    const struct server *server = kafka_lru_find(scan->servers, &listener);
    const struct kafka_frame_time *times[] = {&link->tcp->first, &link->client->last};

    if (run->links.count == 0 && server != NULL) {
        run->previous = server->last_link;
    } else if (run->links.count == 0) {
        /* Look for a recent crash under the bare address: a connection older than the capture has no server name. */
        const struct server *bare = kafka_lru_find(scan->servers, &(struct kafka_key){.name = link->broker.endpoint});
        if (bare != NULL && bare->crashed != NULL &&
            ABS(kafka_time_between(&bare->crashed->closed.time, &times[0]->time)) < MIN_DURATION) {
            run->previous = bare->crashed;
        }
    }
    kafka_link_tally_add(&run->links, link);
    run->attempts[failure] += failure == REJECTED ? 1 : link->client->syn_count;
    run->has_other_request |=
        link->connection != NULL && link->connection->last_request->api_key != KAFKA_API_API_VERSIONS;
    for (size_t i = 0; i < (failure == IGNORED ? 2U : 1U); i++) {
        kafka_evidence_add(&run->links.evidence, times[i]);
        /* Require an earlier SYN-ACK, because a connection that began earlier may be accepted after the outage. */
        if (server != NULL && server->last_link->server->syn.frame < times[i]->frame &&
            sent_data_after(scan, &listener, times[i])) {
            kafka_evidence_add(&run->while_serving, times[i]);
        }
    }
}

/* Returns whether a TLS connection ended or hung without the alert that a broker sends in an orderly shutdown. */
static bool has_crashed(const struct kafka_link *previous)
{
    if (previous == NULL || !previous->is_encrypted || previous->server->tls.alert.frame != 0) {
        return false;
    }
    if (kafka_link_is_closed_by_server(previous)) {
        return kafka_tcp_is_complete(previous->server);
    }
    return kafka_flow_stuck_time(previous->client) > 0;
}

/*
 * Returns whether the client is a running broker, and no server responds on the port that it tries. Controllers are not
 * advertised, so they are recognized by the port that they share.
 */
static bool lacks_controller(const struct scan *scan, const struct run *run)
{
    const struct kafka_link *link = run->links.first;
    const struct kafka_key host = kafka_host_key(link->client);
    const struct kafka_key port = {.endpoint.port = link->server->sender.port};

    return !kafka_addresses_equal(&link->client->sender, &link->server->sender) &&
           sent_data_after(scan, &host, &run->links.evidence.first) &&
           !sent_data_after(scan, &port, &run->links.evidence.first);
}

static bool is_filtered(const struct run *run)
{
    return run->links.icmp != NULL && run->links.icmp->kind == KAFKA_ICMP_REJECTED;
}

/* Returns whether the link began with a PROXY header, which its listener was never seen to accept. */
static bool has_unwanted_header(const struct kafka_link *link)
{
    return link->tcp->has_proxy_header && !link->server->source->may_accept_proxy_header;
}

static enum diagnosis find_diagnosis(const struct scan *scan, const struct run *run, bool has_recovered)
{
    const struct kafka_link *link = run->links.first;
    const struct kafka_key any_server = kafka_route_key(scan->report, link, NULL);

    if (is_filtered(run)) {
        return FILTERED;
    }
    if (kafka_evidence_duration(&run->while_serving) >= MIN_DURATION) {
        return BLOCKED;
    }
    if (has_unwanted_header(link)) {
        return CUT_OFF;
    }
    if (has_crashed(run->previous)) {
        return CRASHED;
    }
    if (has_recovered) {
        return MAYBE_RESTART;
    }
    if (lacks_controller(scan, run)) {
        return NO_CONTROLLER;
    }
    if (run->attempts[REJECTED] == count_attempts(run) && run->previous == NULL &&
        (link->broker.rule == KAFKA_RULE_SERVER_NAME ||
         !sent_data_after(scan, &any_server, &run->links.evidence.first))) {
        return CUT_OFF;
    }
    if (kafka_lru_find(scan->servers, &(struct kafka_key){.name = link->broker.address}) == NULL &&
        !kafka_brokers_is_known(scan->report->history->model->brokers, &link->server->sender)) {
        return MAYBE_STALE;
    }
    return kafka_evidence_duration(&run->links.evidence) >= MAX_RESTART ? STILL_DOWN : MAYBE_RESTART;
}

/*
 * Adds a route's run of failed connection attempts to the total for its listener and diagnosis, unless it is brief or
 * may be a restart. `has_recovered` is true if a working connection ended the run, and false if the capture did.
 */
static void end_run(const struct scan *scan, const struct route *route, bool has_recovered)
{
    const struct run *run = &route->run;

    /* Accept a single ICMP rejection if no success follows, because a client may give up after one. */
    bool is_final = is_filtered(run) && !has_recovered;
    if (count_attempts(run) < MIN_ATTEMPTS && !is_final) {
        return;
    }
    enum diagnosis diagnosis = find_diagnosis(scan, run, has_recovered);
    if (diagnosis == MAYBE_RESTART) {
        return;
    }
    int64_t min_duration = diagnosis == FILTERED ? MIN_DURATION : MIN_OUTAGE;
    bool is_brief = kafka_evidence_duration(&run->links.evidence) < min_duration;
    if (is_brief && diagnosis != BLOCKED && !is_final) {
        return;
    }
    struct route *total = kafka_lru_get(
        scan->totals, &(struct kafka_key){.name = run->links.first->broker.listener, .category = diagnosis});
    kafka_link_tally_merge(&total->run.links, &run->links);
    for (enum failure failure = 0; failure < FAILURE_KINDS; failure++) {
        total->run.attempts[failure] += run->attempts[failure];
    }
    total->run.has_other_request |= run->has_other_request;
    total->open = MAX(total->open, route->open);
}

/*
 * Returns the advice for a run of failed attempts. If a serving broker (BLOCKED) accepts and closes new connections, a
 * connection limit is suspected, unless a request other than ApiVersions may have provoked the close.
 */
static enum kafka_advice_id find_advice(const struct run *run, enum diagnosis diagnosis)
{
    switch (diagnosis) {
    case FILTERED:
        return KAFKA_ADVICE_CONNECTION_FAILING_FILTERED;
    case BLOCKED:
        if (run->attempts[REJECTED] == 0) {
            return KAFKA_ADVICE_CONNECTION_FAILING_BLOCKED;
        }
        return run->has_other_request ? KAFKA_ADVICE_CONNECTION_FAILING_CLOSED : KAFKA_ADVICE_CONNECTION_FAILING_LIMIT;
    case CRASHED:
        return KAFKA_ADVICE_CONNECTION_FAILING_CRASHED;
    case NO_CONTROLLER:
        return KAFKA_ADVICE_CONNECTION_FAILING_CONTROLLER;
    case CUT_OFF:
        return KAFKA_ADVICE_CONNECTION_FAILING_CLOSED;
    default:
        return KAFKA_ADVICE_CONNECTION_FAILING;
    }
}

/*
 * Reports the failed attempts to connect to one listener that have the same diagnosis. The text says how they failed
 * (`outcomes`, indexed by enum failure) only if all failed alike and without an ICMP error.
 */
static void report_total(struct kafka_finding_report *report, const struct route *total, enum diagnosis diagnosis)
{
    static const char *const outcomes[] = {"got no answer", "were refused", "were closed before any response"};
    const struct run *run = &total->run;
    int64_t count = count_attempts(run);
    const char *outcome = "failed";

    for (enum failure failure = 0; failure < FAILURE_KINDS; failure++) {
        if (run->attempts[failure] == count && run->links.icmp == NULL) {
            outcome = outcomes[failure];
        }
    }
    struct kafka_finding *finding = kafka_link_tally_report(
        report, KAFKA_FINDING_CONNECTION_FAILING, &run->links, "%s could not connect to %s",
        run->links.has_other_hosts ? "Several hosts" : kafka_link_tally_client_name(report, &run->links),
        kafka_link_tally_server_name(report, &run->links));
    if (count > 1) {
        kafka_finding_observe(report, finding, "%" PRId64 " attempts in %s %s", count,
                              kafka_describe_duration(report, kafka_evidence_duration(&run->links.evidence)), outcome);
    }
    kafka_observe_other_names(report, finding, run->links.first->server);
    finding->count = count;
    finding->advice = find_advice(run, diagnosis);
    if (diagnosis == BLOCKED) {
        kafka_finding_observe(report, finding, "The broker kept serving other connections");
    } else if (diagnosis == CRASHED) {
        kafka_finding_observe(report, finding, "The broker had stopped without closing TLS");
    } else if (diagnosis == NO_CONTROLLER) {
        kafka_finding_observe(report, finding, "The sender is a broker, and reaches no node on this port");
    } else if (diagnosis == MAYBE_STALE || diagnosis == STILL_DOWN) {
        finding->severity = KAFKA_FINDING_NOTE;
    } else if (count < MIN_ATTEMPTS) {
        finding->severity = KAFKA_FINDING_WARNING;
    }
    bool has_same_request = kafka_link_tally_observe_request(report, finding, &run->links);
    if (has_same_request && finding->advice == KAFKA_ADVICE_CONNECTION_FAILING_CLOSED) {
        finding->advice = KAFKA_ADVICE_CONNECTION_FAILING_REQUEST;
    }
    if (run->attempts[REJECTED] == count) {
        kafka_link_observe_opening(report, finding, run->links.first);
    }
    if (finding->advice == KAFKA_ADVICE_CONNECTION_FAILING_LIMIT) {
        kafka_finding_observe(report, finding, "The host had at least %" PRId64 " open connections", total->open);
    }
}

static struct route *get_route(const struct scan *scan, const struct kafka_link *link, const char *address)
{
    struct kafka_key key = kafka_route_key(scan->report, link, address);

    key.category = has_unwanted_header(link);
    return kafka_lru_get(scan->routes, &key);
}

/*
 * Records a connection on which the server at `address` sent data, and ends the host's run of failures there. The data
 * counts for the listener, the port, the server's host and the client's host, so that a diagnosis can ask what worked.
 */
static void add_success(const struct scan *scan, const struct kafka_link *link, const char *address)
{
    struct route *route = get_route(scan, link, address);
    const struct kafka_key listener = {.name = address};
    const struct kafka_key port = {.endpoint.port = link->server->sender.port};
    const struct kafka_key any_server = kafka_route_key(scan->report, link, NULL);
    const struct kafka_key keys[] = {listener, port, kafka_host_key(link->server), any_server};

    /* End the run only for a new connection. One that predates the capture may show its first packet at any time. */
    if (link->client->syn.frame != 0) {
        end_run(scan, route, true);
        route->run = (struct run){0};
    }
    if (link->closed.frame == 0) {
        route->open++;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(keys); i++) {
        struct server *server = kafka_lru_get(scan->servers, &keys[i]);
        if (link->server->last_payload.frame > server->last_data.frame) {
            *server = (struct server){link->server->last_payload, link, server->crashed};
        }
        if (link->client->syn.frame == 0 && has_crashed(link)) {
            server->crashed = link;
        }
    }
}

static void report_findings(const void *state G_GNUC_UNUSED, struct kafka_finding_report *report)
{
    const struct kafka_links links = kafka_links_collect(report);
    const struct scan scan = {report, kafka_lru_new_totals(report->scope, sizeof(struct server)),
                              kafka_lru_new_totals(report->scope, sizeof(struct route)),
                              kafka_lru_new_totals(report->scope, sizeof(struct route))};

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        struct route *route = get_route(&scan, link, link->broker.address);
        if (link->client->syn.frame != 0 && !link->server->has_origin) {
            add_failure(&scan, &route->run, link, link->server->rst.frame != 0 ? REFUSED : IGNORED);
        } else if (kafka_link_is_rejected(link)) {
            add_failure(&scan, &route->run, link, REJECTED);
        } else if (link->server->last_payload.frame != 0) {
            add_success(&scan, link, link->broker.address);
            /* Also count the success for the bare address, because an attempt that fails before TLS has no name. */
            if (link->broker.endpoint != link->broker.address) {
                add_success(&scan, link, link->broker.endpoint);
            }
        }
    }
    for (struct route *route = NULL; (route = kafka_lru_next(scan.routes, route)) != NULL;) {
        end_run(&scan, route, false);
    }
    for (const struct route *total = NULL; (total = kafka_lru_next(scan.totals, total)) != NULL;) {
        report_total(report, total, kafka_lru_key(total)->category);
    }
}

const struct kafka_detector kafka_attempts_detector = {
    .report = report_findings,
    .reports_last = true,
};
