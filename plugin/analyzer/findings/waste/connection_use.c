/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * connection-leak, reconnect-storm and other-protocol: a host opens connections that do little or no work. classify()
 * examines each connection whose SYN was captured. A leaked one was used for at most MAX_USE, and has been open and
 * idle for MIN_IDLE. A connection in a storm closed within MAX_USE, after at least MIN_TURNS turns. A foreign one sent
 * another protocol, and the broker closed it without a reply. report_usage() applies the minimums below to each host's
 * totals.
 */
#include "analyzer/findings/network/links.h"

/* A leak needs connections to one listener in MIN_LEAKED different seconds, and must span MIN_DURATION. */
#define MIN_LEAKED   10
#define MIN_DURATION (10000 * KAFKA_MILLISECOND)
#define MAX_USE      (5000 * KAFKA_MILLISECOND)
#define MIN_IDLE     (10000 * KAFKA_MILLISECOND)

/* A storm: this many connections that exchange requests and last MAX_USE at most. */
#define MIN_STORM         20
#define MAX_MEAN_INTERVAL (1000 * KAFKA_MILLISECOND)

/* The minimum number of messages or TLS turns. The first two belong to ApiVersions or the TLS 1.3 handshake. */
#define MIN_TURNS 4

/* Fewer connections with another protocol can be a manual test. */
#define MIN_FOREIGN 3

/* Returns whether the broker closed a connection without having sent any data. */
static bool was_closed_without_reply(const struct kafka_link *link)
{
    return link->server->last_payload.frame == 0 && link->closed.frame != 0 && !link->closed.by_client;
}

/* Returns whether a closed connection got past its handshake, but lasted at most MAX_USE. */
static bool was_short_lived(const struct kafka_link *link)
{
    const struct kafka_tcp *tcp = link->tcp;
    bool has_done_work = (link->is_encrypted ? tcp->tls_turns : tcp->messages) >= MIN_TURNS;

    return has_done_work && kafka_time_between(&tcp->first.time, &link->closed.time) <= MAX_USE;
}

/* Returns whether an open connection was used briefly, and has been idle since the broker's last response. */
static bool is_abandoned(const struct kafka_link *link)
{
    const struct kafka_tcp *tcp = link->tcp;
    int64_t used = kafka_time_between(&tcp->first.time, &tcp->last_data);
    int64_t idle = kafka_time_between(&tcp->last_data, &tcp->all->last_time);

    return tcp->talker == link->server && used <= MAX_USE && idle >= MIN_IDLE;
}

/* Returns the kind of finding that a connection supports, or KAFKA_FINDING_KINDS if none. */
static enum kafka_finding_kind classify(const struct kafka_link *link)
{
    if (link->client->syn.frame == 0 || link->tcp->talker == NULL) {
        return KAFKA_FINDING_KINDS;
    }
    if (link->is_foreign) {
        return was_closed_without_reply(link) ? KAFKA_FINDING_OTHER_PROTOCOL : KAFKA_FINDING_KINDS;
    }
    if (link->closed.frame != 0) {
        return was_short_lived(link) ? KAFKA_FINDING_RECONNECT_STORM : KAFKA_FINDING_KINDS;
    }
    return is_abandoned(link) ? KAFKA_FINDING_CONNECTION_LEAK : KAFKA_FINDING_KINDS;
}

/* The connections of one kind from one host. */
struct usage {
    struct kafka_link_tally links;
    int64_t max_per_listener; /* the highest rate.seconds */
    const char *busiest;      /* the host of that listener */
};

/* The connections of one kind from one host to one listener. */
struct rate {
    int64_t seconds; /* distinct seconds in which a connection was opened */
    time_t latest;
};

static void report_usage(struct kafka_finding_report *report, const struct usage *usage)
{
    const struct kafka_link_tally *links = &usage->links;
    enum kafka_finding_kind kind = kafka_lru_key(usage)->category;
    int64_t duration = kafka_evidence_duration(&links->evidence);
    const char *behavior = NULL;

    if (kind == KAFKA_FINDING_OTHER_PROTOCOL && links->count >= MIN_FOREIGN) {
        behavior = links->first->client->is_http ? "sent HTTP to a broker" : "sent another protocol than Kafka";
    } else if (kind == KAFKA_FINDING_CONNECTION_LEAK && usage->max_per_listener >= MIN_LEAKED &&
               duration >= MIN_DURATION) {
        behavior = "were used briefly and left open";
    } else if (kind == KAFKA_FINDING_RECONNECT_STORM && links->count >= MIN_STORM && duration >= MIN_DURATION &&
               duration / links->count <= MAX_MEAN_INTERVAL) {
        behavior = "ended after a few requests";
    }
    if (behavior != NULL) {
        struct kafka_finding *finding =
            kafka_link_tally_report(report, kind, links, "%" PRId64 " connections from %s %s", links->count,
                                    kafka_link_tally_client_name(report, links), behavior);
        kafka_finding_observe(report, finding, "They were opened within %s", kafka_describe_duration(report, duration));
        finding->address = usage->busiest;
    }
}

static void report_findings(const void *state G_GNUC_UNUSED, struct kafka_finding_report *report)
{
    const struct kafka_links links = kafka_links_collect(report);
    struct kafka_lru *all = kafka_lru_new_totals(report->scope, sizeof(struct usage));
    struct kafka_lru *counts = kafka_lru_new_totals(report->scope, sizeof(struct rate));

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        enum kafka_finding_kind kind = classify(link);
        if (kind == KAFKA_FINDING_KINDS) {
            continue;
        }
        struct kafka_key key = kafka_route_key(report, link, link->broker.listener);
        key.category = kind;
        struct rate *rate = kafka_lru_get(counts, &key);
        if (rate->latest != link->tcp->first.time.secs) {
            rate->latest = link->tcp->first.time.secs;
            rate->seconds++;
        }
        key.name = NULL;
        struct usage *usage = kafka_lru_get(all, &key);
        if (rate->seconds >= usage->max_per_listener) {
            usage->max_per_listener = rate->seconds;
            usage->busiest = link->broker.host;
        }
        kafka_link_tally_add(&usage->links, link);
        kafka_evidence_add(&usage->links.evidence, &link->tcp->first);
    }
    for (const struct usage *each = NULL; (each = kafka_lru_next(all, each)) != NULL;) {
        report_usage(report, each);
    }
}

const struct kafka_detector kafka_connection_use_detector = {
    .report = report_findings,
};
