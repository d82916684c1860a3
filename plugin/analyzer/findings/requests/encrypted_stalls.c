/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request-stalled and broker-frozen for TLS without keys (net/waits.h).
 *
 * Encryption hides how long a request lets the broker wait. The longest and the pending wait of each connection
 * therefore count if they reach KAFKA_MIN_STALL and are unusual for that connection (MIN_RATIO). Waits with packet
 * loss, and clients that expect no response (MAX_BURSTS), are exempt. The broker is frozen if it sent nothing during
 * several overlapping waits, although its host acknowledged packets.
 */
#include "analyzer/findings/detector.h"
#include "analyzer/findings/network/links.h"
#include "net/track/sources.h"

/* A wait is unusual if the connection has this many short waits for each long one. */
#define MIN_RATIO 5

/* A client that sends more often than this without a response does not expect one (acks=0). */
#define MAX_BURSTS 16

/* The longest stall at one broker, and the others that overlap it. */
struct stalls {
    struct kafka_evidence evidence;
    struct kafka_period longest;
    const struct kafka_link *link; /* of the longest */
    int64_t count;
    int64_t silent;                  /* overlapping waits during which the broker sent nothing at all */
    enum kafka_silence_kind silence; /* the most specific silence among those waits */
    bool is_abandoned;
};

/* Returns whether a wait is long, although the client expected a response and usually gets one promptly. */
static bool is_stall(const struct kafka_tcp_flow *client, const struct kafka_tcp_wait *wait)
{
    const struct kafka_period period = {wait->start.time, wait->end.time};

    if (wait->start.frame == 0 || kafka_period_length(period) < KAFKA_MIN_STALL || wait->bursts > MAX_BURSTS) {
        return false;
    }
    /* Exempt a TLS handshake from MIN_RATIO, because it never waits by design. */
    bool is_handshake = client->syn.frame != 0 && wait->start.frame == client->tcp->first_payload_frame;
    return is_handshake || client->waits.count / MIN_RATIO >= MAX(client->waits.long_count, 1);
}

/*
 * Adds an unusually long wait for a response to its broker's stalls. Silence of the broker counts only in waits that
 * overlap the longest, which form one incident. `is_abandoned` is true if the client closed the connection without a
 * response.
 */
static void add_wait(struct kafka_lru *brokers, const struct kafka_link *link, const struct kafka_tcp_wait *wait,
                     bool is_abandoned)
{
    const struct kafka_period period = {wait->start.time, wait->end.time};

    if (!is_stall(link->client, wait)) {
        return;
    }
    struct stalls *stalls = kafka_lru_get(brokers, &(struct kafka_key){.name = link->broker.listener});
    bool overlaps = kafka_period_length(kafka_period_intersect(period, stalls->longest)) > 0;
    if (kafka_period_length(period) > kafka_period_length(stalls->longest)) {
        if (!overlaps) {
            stalls->silent = 0;
            stalls->silence = KAFKA_NOT_SILENT;
        }
        stalls->longest = period;
        stalls->link = link;
        overlaps = true;
    }
    stalls->count++;
    if (overlaps && wait->silence != KAFKA_NOT_SILENT) {
        stalls->silent++;
        stalls->silence = MAX(stalls->silence, wait->silence);
    }
    stalls->is_abandoned |= is_abandoned;
    kafka_evidence_add(&stalls->evidence, &wait->start);
    kafka_evidence_add(&stalls->evidence, &wait->end);
}

static void add_link(struct kafka_lru *brokers, const struct kafka_link *link)
{
    const struct kafka_tcp_flow *client = link->client;
    const struct kafka_tcp_flow *broker = link->server;
    struct kafka_tcp_wait current = client->waits.current;

    /* Skip the longest wait if there was packet loss since it began, because the path may be at fault. */
    if (client->delivery.loss_frame <= client->waits.longest.start.frame &&
        broker->delivery.loss_frame <= client->waits.longest.start.frame) {
        add_wait(brokers, link, &client->waits.longest, false);
    }
    if (broker->sent.end == client->waits.awaited && kafka_tcp_is_delivered(client, current.start.frame)) {
        current.end =
            (struct kafka_frame_time){MAX(client->last.frame, broker->last.frame), kafka_tcp_observed_until(client)};
        /* Check for silence only if the client sent a later packet. Otherwise, the capture may be incomplete. */
        if (client->last.frame > current.start.frame) {
            current.silence = kafka_tcp_find_silence(kafka_tcp_server_source(broker),
                                                     (struct kafka_period){current.start.time, current.end.time});
        }
        add_wait(brokers, link, &current, link->closed.by_client);
    }
}

/*
 * Reports the long waits at one broker on connections that were not decrypted. The broker counts as frozen if it sent
 * nothing during several overlapping waits, although its host acknowledged packets (KAFKA_SILENT_PROCESS).
 */
static void report_stalls(struct kafka_finding_report *report, const struct stalls *stalls)
{
    const struct kafka_broker *broker = &stalls->link->broker;
    bool is_silent = stalls->silent > 1;
    bool is_frozen = is_silent && stalls->silence == KAFKA_SILENT_PROCESS;
    const char *client = kafka_format_address(report->scope, &stalls->link->client->sender);
    const char *longest = kafka_describe_duration(report, kafka_period_length(stalls->longest));
    struct kafka_finding *finding =
        kafka_finding_add(report, is_frozen ? KAFKA_FINDING_BROKER_FROZEN : KAFKA_FINDING_REQUEST_STALLED, NULL,
                          &stalls->evidence, is_frozen ? "%s was frozen for up to %s" : "%s took up to %s to respond",
                          kafka_capitalize(report, kafka_name_broker(report, broker)), longest);

    kafka_finding_observe(report, finding,
                          "There were long waits on %s with usually prompt responses, the longest by %s",
                          kafka_describe_count(report, stalls->count, "encrypted connection"), client);
    if (is_silent) {
        kafka_finding_observe(report, finding, "%s", kafka_describe_silence(stalls->silence));
    } else if (stalls->is_abandoned) {
        kafka_finding_observe(report, finding, "The client then closed the connection");
    }
    if (!is_frozen) {
        finding->advice = is_silent ? KAFKA_ADVICE_REQUEST_STALLED_SILENT : KAFKA_ADVICE_REQUEST_STALLED_ENCRYPTED;
    }
    finding->severity = is_silent || stalls->is_abandoned ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    finding->count = stalls->count;
    finding->delay = kafka_period_length(stalls->longest);
    finding->host = client;
    kafka_finding_set_broker(finding, broker);
}

static void report_findings(const void *state _U_, struct kafka_finding_report *report)
{
    struct kafka_lru *brokers = kafka_lru_new_totals(report->scope, sizeof(struct stalls));
    const struct kafka_links links = kafka_links_collect(report);

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        if (link->is_encrypted) {
            add_link(brokers, link);
        }
    }
    for (const struct stalls *each = NULL; (each = kafka_lru_next(brokers, each)) != NULL;) {
        report_stalls(report, each);
    }
}

const struct kafka_detector kafka_encrypted_stalls_detector = {.report = report_findings};
