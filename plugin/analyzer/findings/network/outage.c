/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * broker-down and advertised-unreachable: TCP cannot reach a listener that clients need.
 *
 * The failed attempts and stuck connections during one silence of a listener (listeners.h) form an outage. It needs
 * MIN_ATTEMPTS or a stuck connection, and must last KAFKA_MIN_SILENCE. If the listener never responded and is still
 * advertised, the outage may be advertised-unreachable (report_unreachable()). Otherwise, it is broker-down if the
 * broker was still a leader, was the only one, or stopped abruptly. Refused connections alone prove no harm, because a
 * controlled shutdown moves the leadership first.
 */
#include "analyzer/findings/detector.h"
#include "analyzer/findings/network/links.h"
#include "analyzer/findings/network/listeners.h"
#include "analyzer/findings/timeline/timeline.h"
#include "history/close.h"
#include "history/coverage.h"
#include "model/dns.h"

/* Fewer failed attempts can be a brief disturbance, which a client overcomes by retrying. */
#define MIN_ATTEMPTS 3

/* For this long, the other brokers may still name a leader that has shut down in an orderly way. */
#define METADATA_DELAY (1000 * KAFKA_MILLISECOND)

/*
 * An outage must last this long if no Metadata response shows that the broker was still needed. This is also the
 * maximum time from the last response to the first failure of an abrupt stop.
 */
#define MIN_LONG_OUTAGE (5000 * KAFKA_MILLISECOND)

/* The placeholder for any endpoint with a Kafka port, in a capture in which no broker could be reached at all. */
static const struct kafka_listener unknown_listener = {.advertised.id = -1};

/* The failures to reach a listener during one silence. */
struct outage {
    const struct kafka_listener *listener;
    const struct kafka_silence *silence;
    const struct kafka_tcp_flow *server; /* of one of the failures */
    struct kafka_broker broker;
    struct kafka_evidence evidence;
    int64_t attempts;              /* SYNs that were not accepted, or only by a proxy */
    int64_t refused;               /* attempts that got an RST */
    int64_t closed;                /* attempts that were accepted and closed without a response */
    int64_t stuck;                 /* connections that retransmitted data in vain */
    const struct kafka_icmp *icmp; /* about one of these failures, or NULL */
    bool has_data;                 /* the endpoint sent data on a connection that it accepted in this silence */
};

struct scan {
    const struct kafka_lru *listeners;
    struct kafka_finding_report *report;
    struct kafka_lru *outages; /* by listener and silence */
    bool has_traffic;          /* some connection to a Kafka port was accepted or carried data */
};

static const struct kafka_listener *find_listener(const struct scan *scan, const struct kafka_broker *broker)
{
    const struct kafka_listener *known = kafka_lru_find(scan->listeners, &(struct kafka_key){.name = broker->listener});
    /* Fall back to the address, under which responses were tracked before the broker was identified. */
    const struct kafka_listener *early = kafka_lru_find(scan->listeners, &(struct kafka_key){.name = broker->address});

    return (known == NULL || known->peer == NULL) && early != NULL ? early : known;
}

static const struct kafka_listener *find_named(const struct scan *scan, uint16_t port)
{
    return kafka_lru_find(scan->listeners, &(struct kafka_key){.endpoint.port = port});
}

static bool has_kafka_port(const struct scan *scan, const struct kafka_endpoint *server)
{
    const struct kafka_tcp_connections *all = scan->report->history->tcp;

    return kafka_is_related_port(all, &(struct kafka_coverage_settings){.is_kafka_port = all->is_kafka_port},
                                 server->port);
}

/* Returns the outage that a packet in `frame` would belong to, or NULL if `server` is not a silent listener. */
static struct outage *get_outage(const struct scan *scan, const struct kafka_tcp_flow *server, uint32_t frame)
{
    const struct kafka_broker_peer peer = kafka_peer_of(server);
    const struct kafka_broker broker = kafka_broker_of(scan->report->history->model, &peer);
    const struct kafka_listener *listener = find_listener(scan, &broker);
    /* Key the outage by the tracked listener's name, because DNS may identify only some of the attempts. */
    const char *name = listener != NULL ? kafka_lru_key(listener)->name : broker.listener;

    listener = listener != NULL ? listener : find_named(scan, server->sender.port);
    if (listener == NULL && !scan->has_traffic && has_kafka_port(scan, &server->sender)) {
        listener = &unknown_listener;
    }
    for (unsigned i = 0; listener != NULL && i < KAFKA_SILENCES; i++) {
        const struct kafka_silence *silence = &listener->silences[i];
        /* Find the silence that contains the frame. The one at index 0 is ongoing, and has no end. */
        if (frame <= silence->start.frame || (i > 0 && frame >= silence->end.frame)) {
            continue;
        }
        struct outage *outage = kafka_lru_get(scan->outages, &(struct kafka_key){.name = name, .number = i});
        if (outage->evidence.count == 0) {
            *outage = (struct outage){listener, silence, server, broker, .has_data = outage->has_data};
        }
        if (outage->broker.node.id < 0 && broker.node.id >= 0) {
            outage->broker = broker;
        }
        return outage;
    }
    return NULL;
}

static void add_icmp(struct outage *outage, const struct kafka_tcp_flow *client)
{
    const struct kafka_icmp *error = kafka_tcp_pending_icmp(client);

    if (error != NULL && (outage->icmp == NULL || outage->icmp->kind == KAFKA_ICMP_UNREACHABLE)) {
        outage->icmp = error;
    }
}

/* Counts a connection's SYNs toward an outage if its listener was silent then and did not accept it (!has_origin). */
static void scan_attempt(const struct scan *scan, const struct kafka_tcp_flow *client)
{
    const struct kafka_tcp_flow *server = kafka_tcp_peer(client);
    struct outage *outage = get_outage(scan, server, client->syn.frame);

    if (outage == NULL) {
        return;
    }
    /* The SYN occupies the first offset of the stream, so anything beyond it is data. */
    outage->has_data |= server->sent.end > 1;
    if (!server->has_origin) {
        outage->attempts += client->syn_count;
        if (server->rst.frame != 0) {
            outage->refused += client->syn_count;
        }
        add_icmp(outage, client);
        kafka_evidence_add(&outage->evidence, &client->syn);
        kafka_evidence_add(&outage->evidence, &client->last);
    }
}

/* Returns the frame in which the server closed the connection that had its last response, or 0. */
static uint32_t find_server_close(const struct kafka_silence *silence)
{
    const struct kafka_close_info closed =
        silence->tcp != NULL ? kafka_tcp_find_close(silence->tcp) : (struct kafka_close_info){0};

    return closed.by_client ? 0 : closed.frame;
}

/* Counts a connection that was accepted and closed at once, as a proxy does after its broker has stopped. */
static void scan_rejection(const struct scan *scan, const struct kafka_link *link)
{
    /* Allow no request other than ApiVersions, because it may be the reason for the close. */
    bool is_harmless = link->connection == NULL || link->connection->last_request->api_key == KAFKA_API_API_VERSIONS;

    if (!is_harmless || !kafka_link_is_rejected(link)) {
        return;
    }
    struct outage *outage = get_outage(scan, link->server, link->tcp->first.frame);
    /* Require that all attempts ended this way, and that the server closed its last working connection. */
    if (outage != NULL && outage->attempts == outage->closed && find_server_close(outage->silence) != 0) {
        outage->attempts++;
        outage->closed++;
        kafka_evidence_add(&outage->evidence, &link->tcp->first);
    }
}

/* Counts a connection that retransmits in vain. A host that has lost power sends no RST, so clients keep waiting. */
static void scan_retransmissions(const struct scan *scan, const struct kafka_tcp_flow *client)
{
    const struct kafka_period *loss = kafka_periods_get(&client->delivery.losses, 0);
    const struct kafka_tcp_flow *server = kafka_tcp_peer(client);

    if (loss == NULL || server->fin.frame != 0 || kafka_period_length(*loss) < KAFKA_MIN_SILENCE) {
        return;
    }
    struct outage *outage = get_outage(scan, server, client->delivery.loss_frame);
    /* Require the loss to begin near the last response. After a long pause, a firewall may have expired the flow. */
    if (outage != NULL && ABS(kafka_time_between(&outage->silence->start.time, &loss->start)) < MIN_LONG_OUTAGE) {
        outage->stuck++;
        add_icmp(outage, client);
        kafka_evidence_add(&outage->evidence, &outage->silence->start);
        kafka_evidence_add(&outage->evidence, &(struct kafka_frame_time){client->delivery.loss_frame, loss->end});
    }
}

/* Returns whether a Metadata response came so long after the first failure that it cannot just be out of date. */
static bool is_after_failure(const struct outage *outage, const struct kafka_frame_time *event)
{
    return event->frame != 0 && kafka_time_between(&outage->evidence.first.time, &event->time) >= METADATA_DELAY;
}

/* Returns whether Metadata named the broker as a leader after it had closed its connection, as the failures began. */
static bool closed_as_leader(const struct outage *outage)
{
    const struct kafka_silence *silence = outage->silence;
    uint32_t closed = find_server_close(silence);

    return closed != 0 && silence->led.frame > closed &&
           kafka_time_between(&silence->led.time, &outage->evidence.first.time) < METADATA_DELAY;
}

static bool is_refused(const struct outage *outage)
{
    return outage->attempts > 0 && outage->refused == outage->attempts;
}

static const char *describe_failures(const struct kafka_finding_report *report, const struct outage *outage)
{
    if (outage->attempts == 0) {
        return kafka_describe_count(report, outage->stuck, "unresponsive connection");
    }
    return kafka_describe_count(report, outage->attempts,
                                is_refused(outage) ? "refused connection attempt" : "failed connection attempt");
}

/* Adds a sentence with the broker's partitions. It may lead more, because Metadata covers only requested topics. */
static void observe_led(const struct kafka_finding_report *report, struct kafka_finding *finding,
                        const struct kafka_advertised *broker, const char *subject)
{
    uint32_t named = MIN(broker->led, G_N_ELEMENTS(broker->first_led));
    wmem_strbuf_t *text = wmem_strbuf_new(report->scope, "");

    for (uint32_t i = 0; i < named; i++) {
        wmem_strbuf_append_printf(text, "%s%s", i > 0 ? ", " : "",
                                  kafka_describe_partition(report, broker->first_led[i]));
    }
    if (broker->led > named) {
        wmem_strbuf_append_printf(text, " and %u more", broker->led - named);
    }
    if (named > 0) {
        kafka_finding_observe(report, finding, "%s include %s", subject, wmem_strbuf_get_str(text));
    }
}

/* Returns whether no other broker is known that clients could have used instead. */
static bool is_only_broker(const struct scan *scan, const struct outage *outage)
{
    if (outage->listener == &unknown_listener || outage->listener->is_only_broker) {
        return true;
    }
    /* The broker may be advertised by a host name, which only the port links to the failed address. */
    const struct kafka_listener *named = find_named(scan, outage->server->sender.port);
    return named != NULL && named->is_only_broker && !named->is_shared;
}

/* Returns whether a broker stopped acknowledging data, as happens when its host loses power. */
static bool has_vanished(const struct scan *scan, const struct outage *outage)
{
    if (outage->stuck == 0) {
        return false;
    }
    if (outage->attempts > 0) {
        return true;
    }
    /* If no new connection failed, require several stuck ones, to a leader or to the port of an advertised name. */
    bool was_leader = outage->listener->advertised.led > 0;
    return outage->stuck > 1 && (was_leader || find_named(scan, outage->server->sender.port) != NULL);
}

/* Returns whether a long outage began soon after the broker's last response, without a controlled shutdown. */
static bool has_stopped_abruptly(const struct scan *scan, const struct outage *outage)
{
    int64_t time_to_failure = kafka_time_between(&outage->silence->start.time, &outage->evidence.first.time);

    if (kafka_evidence_duration(&outage->evidence) < MIN_LONG_OUTAGE || time_to_failure >= MIN_LONG_OUTAGE) {
        return false;
    }
    return outage->silence->is_abrupt || has_vanished(scan, outage) || closed_as_leader(outage);
}

/* Reports the outage of a broker that was there before, if it was still a leader, the only one, or stopped abruptly. */
static void report_down(const struct scan *scan, const struct outage *outage)
{
    struct kafka_finding_report *report = scan->report;
    const struct kafka_silence *silence = outage->silence;
    int64_t duration = kafka_evidence_duration(&outage->evidence);
    bool is_leader = is_after_failure(outage, &silence->led);
    bool had_responded = silence->start.frame != 0;
    bool is_cluster_down = is_only_broker(scan, outage) && (had_responded || duration >= MIN_LONG_OUTAGE);

    if (!is_leader && !is_cluster_down && !has_stopped_abruptly(scan, outage)) {
        return;
    }
    struct kafka_evidence evidence = {0};
    kafka_evidence_add_frame(&evidence, silence->start.frame);
    kafka_evidence_add(&evidence, &outage->evidence.first);
    kafka_evidence_add_frame(&evidence, silence->led.frame);
    kafka_evidence_add_frame(&evidence, silence->end.frame);
    kafka_evidence_merge(&evidence, &outage->evidence);
    /* Name no partitions if several brokers share the listener. */
    const struct kafka_advertised *leader =
        outage->listener->is_shared ? &unknown_listener.advertised : &silence->leader;
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_BROKER_DOWN, &(struct kafka_key){.partition = leader->first_led[0]}, &evidence,
        "%s was unreachable for at least %s", kafka_capitalize(report, kafka_name_broker(report, &outage->broker)),
        kafka_describe_duration(report, duration));
    kafka_finding_observe(report, finding, "The capture has %s to %s", describe_failures(report, outage),
                          outage->broker.address);
    if (outage->closed > 0) {
        kafka_finding_observe(report, finding, "They were accepted, and then closed without a response");
        finding->advice = KAFKA_ADVICE_BROKER_DOWN_CLOSED;
    }
    kafka_observe_other_names(report, finding, outage->server);
    observe_led(report, finding, leader,
                is_leader ? "The partitions that it still led" : "The partitions that it had led");
    if (silence->end.frame != 0) {
        kafka_finding_observe(report, finding, "It responded later");
    }
    if (is_refused(outage)) {
        finding->advice = KAFKA_ADVICE_BROKER_DOWN_REFUSED;
    }
    finding->end_frame = silence->end.frame;
    finding->count = outage->attempts;
    kafka_finding_add_icmp(report, finding, outage->icmp);
    kafka_finding_set_broker(finding, &outage->broker);
}

/* Returns whether the failures were at an advertised address that never sent data, and was still needed. */
static bool is_advertised_but_unreachable(const struct outage *outage)
{
    const struct kafka_listener *listener = outage->listener;

    if (listener->advertised.host == NULL || outage->has_data) {
        return false;
    }
    /* For a host name, skip failures that precede the Metadata response. They may be at a stale bootstrap address. */
    bool is_address_unknown = listener->advertised.endpoint.length == 0 && outage->server->tcp->dns_answer == NULL;
    if (is_address_unknown && outage->evidence.first.frame < listener->advertised_frame) {
        return false;
    }
    bool is_still_advertised = is_after_failure(outage, &outage->silence->listed);
    return is_still_advertised || kafka_evidence_duration(&outage->evidence) >= MIN_LONG_OUTAGE;
}

/* Returns whether Metadata shows that the broker is alive: it is the only one, or is listed past the fencing delay. */
static bool is_running(const struct outage *outage)
{
    const struct kafka_frame_time *listed = &outage->silence->listed;

    if (!is_after_failure(outage, listed)) {
        return false;
    }
    return outage->listener->is_only_broker ||
           kafka_time_between(&outage->evidence.first.time, &listed->time) >= KAFKA_MAX_FENCING_DELAY;
}

static const char *describe_advertisement(const struct kafka_advertised *broker)
{
    if (broker->endpoint.length == 0) {
        return "by a host name with that port";
    }
    return broker->is_remote_loopback ? "at that loopback address" : "at that address";
}

/* Reports the outage of a listener that never responded, if its advertised address may be wrong. */
static void report_unreachable(struct kafka_finding_report *report, const struct outage *outage)
{
    const struct kafka_listener *listener = outage->listener;
    const struct kafka_advertised *broker = &listener->advertised;
    const struct kafka_dns_query *answer = outage->server->tcp->dns_answer;
    bool is_named = broker->endpoint.length == 0;

    if (!is_advertised_but_unreachable(outage)) {
        return;
    }
    struct kafka_evidence evidence = {0};
    kafka_evidence_add_frame(&evidence, listener->advertised_frame);
    kafka_evidence_add(&evidence, &outage->evidence.first);
    kafka_evidence_merge(&evidence, &outage->evidence);
    const struct kafka_advertised *leader = listener->is_shared ? &unknown_listener.advertised : broker;
    const struct kafka_key subject = {.partition = leader->first_led[0], .client = listener->recipient};
    const char *endpoint = kafka_format_endpoint(report->scope, &outage->server->sender);
    const char *name = outage->broker.node.id >= 0 ? kafka_name_broker(report, &outage->broker) : "a broker";
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_ADVERTISED_UNREACHABLE, &subject, &evidence, "%s cannot reach %s at %s",
                          kafka_name_client(listener->recipient), name, endpoint);
    kafka_finding_observe(report, finding, "The broker is advertised to %s %s",
                          kafka_describe_client(report, listener->recipient), describe_advertisement(broker));
    if (is_named && answer != NULL) {
        kafka_finding_observe(report, finding, "DNS server %s resolved %s to that %saddress",
                              kafka_format_address(report->scope, &answer->resolver), answer->lookups->name->text,
                              kafka_endpoint_is_loopback(&outage->server->sender) ? "loopback " : "");
    }
    observe_led(report, finding, leader, "Its partitions");
    kafka_finding_observe(report, finding, "The address never responded: %s in %s", describe_failures(report, outage),
                          kafka_describe_duration(report, kafka_evidence_duration(&evidence)));
    finding->count = outage->attempts;
    kafka_finding_add_icmp(report, finding, outage->icmp);
    if (broker->is_remote_loopback) {
        finding->advice = KAFKA_ADVICE_ADVERTISED_UNREACHABLE_LOOPBACK;
    } else if (!is_named && is_running(outage)) {
        finding->advice = KAFKA_ADVICE_ADVERTISED_UNREACHABLE_RUNNING;
    }
    kafka_finding_set_broker(finding, &outage->broker);
    if (is_named) {
        kafka_finding_suggest_dns(report, finding);
    }
}

/* Returns whether later Metadata responses omit the listener, which shows that the cluster has lost the broker too. */
static bool is_withdrawn(const struct scan *scan, const struct kafka_listener *listener)
{
    const struct kafka_listener *source =
        listener->source != NULL ? find_listener(scan, &listener->source->known) : NULL;

    return source != NULL && !listener->is_shared && source->last_advertised_frame > listener->last_advertised_frame;
}

/* Returns whether the broker was there before. Otherwise, it may just be advertised with a wrong address. */
static bool is_lost(const struct scan *scan, const struct outage *outage)
{
    return outage->listener->peer != NULL || outage->listener == &unknown_listener ||
           is_withdrawn(scan, outage->listener);
}

static void report_outage(const struct scan *scan, const struct outage *outage)
{
    if (is_lost(scan, outage)) {
        report_down(scan, outage);
    } else {
        report_unreachable(scan->report, outage);
    }
}

/* Adds the start and end of an outage to the timeline, even if it did no harm. */
static void list_outage(const struct scan *scan, const struct outage *outage)
{
    struct kafka_finding_report *report = scan->report;
    const struct kafka_frame_time *times[] = {&outage->evidence.first, &outage->silence->end};
    int32_t id = outage->broker.node.id;
    const char *address = outage->broker.address;
    const char *name = id >= 0 ? wmem_strdup_printf(report->scope, "broker %d", id) : "the broker";

    for (size_t i = 0; i < G_N_ELEMENTS(times) && times[i]->frame != 0 && is_lost(scan, outage); i++) {
        struct kafka_timeline_event *event =
            kafka_timeline_add(report, i == 0 ? KAFKA_TIMELINE_BROKER_LOST : KAFKA_TIMELINE_BROKER_BACK, times[i],
                               "%s at %s %s", name, address, i == 0 ? "could not be reached" : "responded");
        event->broker = id;
        event->address = address;
        event->cluster = outage->broker.node.cluster;
        event->is_unfinished = outage->attempts < MIN_ATTEMPTS; /* a middlebox may have dropped the connections */
    }
}

/* Returns whether a connection with a Kafka port was accepted or carried data. */
static bool is_kafka_traffic(const struct scan *scan, const struct kafka_tcp *tcp)
{
    bool was_accepted = tcp->flows[0].syn_count > 0 && tcp->flows[1].syn_count > 0;

    if (!was_accepted && tcp->first_payload_frame == 0) {
        return false;
    }
    return has_kafka_port(scan, &tcp->flows[0].sender) || has_kafka_port(scan, &tcp->flows[1].sender);
}

/* Returns whether the failures are numerous and lasting enough to count as an outage. */
static bool is_confirmed(const struct outage *outage)
{
    /* Leave a filter or an MTU problem to other detectors. Neither shows whether the broker is running. */
    if (outage->icmp != NULL && outage->icmp->kind != KAFKA_ICMP_UNREACHABLE) {
        return false;
    }
    bool has_enough_failures = outage->attempts >= MIN_ATTEMPTS || outage->stuck > 0;
    return has_enough_failures && kafka_evidence_duration(&outage->evidence) >= KAFKA_MIN_SILENCE;
}

/*
 * Builds the outages from failed attempts, stuck connections and immediate closes, and calls `callback` for each that
 * has enough failures and lasts long enough. `state` is the map of listeners.
 */
static void for_each_outage(const void *state, struct kafka_finding_report *report,
                            void (*callback)(const struct scan *scan, const struct outage *outage))
{
    struct scan scan = {state, report, kafka_lru_new_totals(report->scope, sizeof(struct outage)), false};

    for (const struct kafka_tcp *tcp = report->history->tcp->newest; tcp != NULL; tcp = tcp->previous) {
        scan.has_traffic |= is_kafka_traffic(&scan, tcp);
    }
    for (const struct kafka_tcp *tcp = report->history->tcp->newest; tcp != NULL; tcp = tcp->previous) {
        if (tcp->client != NULL) {
            scan_attempt(&scan, tcp->client);
            scan_retransmissions(&scan, tcp->client);
        }
    }
    const struct kafka_links links = kafka_links_collect(report);
    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        scan_rejection(&scan, link);
    }
    for (const struct outage *each = NULL; (each = kafka_lru_next(scan.outages, each)) != NULL;) {
        if (is_confirmed(each)) {
            callback(&scan, each);
        }
    }
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for_each_outage(state, report, report_outage);
}

static void list_events(const void *state, struct kafka_finding_report *report)
{
    for_each_outage(state, report, list_outage);
}

const struct kafka_detector kafka_outage_detector = {
    .create = kafka_listeners_new,
    .on_error = kafka_listeners_on_error,
    .on_message = kafka_listeners_on_message,
    .report = report_findings,
    .list_events = list_events,
};
