/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The TCP connections to brokers as a report sees them, whether or not their messages could be read. */
#ifndef KAFKA_ANALYZER_FINDINGS_NETWORK_LINKS_H
#define KAFKA_ANALYZER_FINDINGS_NETWORK_LINKS_H

#include "analyzer/findings/detector.h"
#include "history/close.h"

/* A request below this many bytes is not suspected of exceeding a limit. */
#define KAFKA_MIN_SIZE_LIMIT 4096

/* By default, a cluster stops advertising a dead broker after 9 s (KRaft) or 18 s (ZooKeeper). */
#define KAFKA_MAX_FENCING_DELAY (20000 * KAFKA_MILLISECOND)

struct kafka_link {
    const struct kafka_tcp *tcp;
    const struct kafka_tcp_flow *client;
    const struct kafka_tcp_flow *server;
    const struct kafka_connection *connection; /* NULL unless it had a readable request */
    const struct kafka_client *sender;         /* of the latest such request, or NULL */
    struct kafka_broker broker;
    struct kafka_close_info closed;
    bool is_encrypted;                       /* TLS that was not decrypted */
    bool is_foreign;                         /* the client began with neither Kafka nor TLS */
    const struct kafka_violation *violation; /* from kafka_unresolved_violation() */
};

/* Returns whether invalid data explains the end of the link, so that the broker and the network are not to blame. */
static inline bool kafka_link_has_invalid_data(const struct kafka_link *link)
{
    return link->is_foreign || link->violation != NULL;
}

/* Links in the order of their first packets. */
struct kafka_links {
    const struct kafka_link *begin;
    const struct kafka_link *end;
};

/* Lists the connections and attempts to presumed brokers and controllers, in the report's scope. */
struct kafka_links kafka_links_collect(const struct kafka_finding_report *report);

/* Returns a key for the sender's address, without its port. */
struct kafka_key kafka_host_key(const struct kafka_tcp_flow *flow);

/* Returns a key for the client's address together with `server`, an interned host or listener, or NULL. */
struct kafka_key kafka_route_key(const struct kafka_finding_report *report, const struct kafka_link *link,
                                 const char *server);

/* Returns the link's first close as evidence. */
static inline struct kafka_frame_time kafka_link_end(const struct kafka_link *link)
{
    return (struct kafka_frame_time){link->closed.frame, link->closed.time};
}

/* Returns whether the broker's side, which may be a proxy, closed the link first. */
static inline bool kafka_link_is_closed_by_server(const struct kafka_link *link)
{
    return link->closed.frame != 0 && !link->closed.by_client;
}

/*
 * Returns whether the link starts with an RST. That does not prove that a connection existed, and cannot be matched to
 * a translated copy.
 */
static inline bool kafka_link_is_stray(const struct kafka_link *link)
{
    return link->tcp->first.frame == MAX(link->client->rst.frame, link->server->rst.frame);
}

/* Returns whether the client sent a SYN that was not seen to be accepted. */
static inline bool kafka_link_is_attempt(const struct kafka_link *link)
{
    return link->client->syn.frame != 0 && !link->server->has_origin && link->tcp->talker == NULL;
}

/* Returns whether the TCP or TLS handshake has failed. */
static inline bool kafka_link_has_failed(const struct kafka_link *link)
{
    if (!kafka_link_is_attempt(link)) {
        return link->tcp->tls_failure != NULL;
    }
    return link->server->rst.frame != 0 || link->client->syn_count > 1 || link->client->icmp != NULL;
}

/* Returns whether the link has data, but packets in only one direction. */
static inline bool kafka_link_is_one_way(const struct kafka_link *link)
{
    return link->tcp->talker != NULL && (link->client->last.frame == 0 || link->server->last.frame == 0);
}

/* Returns the latest request if it has no response, and either is very large or was not sent completely; else NULL. */
const struct kafka_exchange *kafka_link_large_request(const struct kafka_link *link);

/* Returns whether the server accepted the connection, but closed it without sending data or receiving much. */
bool kafka_link_is_rejected(const struct kafka_link *link);

/*
 * Adds a sentence and sets the advice if `first`, the first rejected connection of a finding, has a PROXY header or
 * lacks a server name. Does nothing if the listener may have served such a connection.
 */
void kafka_link_observe_opening(const struct kafka_finding_report *report, struct kafka_finding *finding,
                                const struct kafka_link *first);

/* Returns the delays of a flow's data, including a zero window that has not ended. */
struct kafka_tcp_delays kafka_flow_delays(const struct kafka_tcp_flow *flow, enum kafka_tcp_delay_kind kind);

/* Returns for how many nanoseconds the flow's data has demonstrably not arrived, at its end; 0 if only briefly. */
int64_t kafka_flow_stuck_time(const struct kafka_tcp_flow *flow);

/*
 * Returns whether a stuck flow may have hit an MTU limit. A pending ICMP error decides. Otherwise the missing segment
 * must be large, and either the receiver is still sending or only smaller segments were delivered.
 */
bool kafka_flow_is_stuck_at_size(const struct kafka_tcp_flow *flow);

/* Adds a sentence if, since the finding began, the server's address has sent data only under other TLS names. */
void kafka_observe_other_names(const struct kafka_finding_report *report, struct kafka_finding *finding,
                               const struct kafka_tcp_flow *server);

/* The links that show one problem. Must be zero-initialized. */
struct kafka_link_tally {
    const struct kafka_link *first;
    const struct kafka_client *sender; /* the first known one, or NULL */
    const struct kafka_icmp *icmp;     /* the first one about undelivered packets, or NULL */
    /* A request at which each link was closed, or NULL if they differ. A later request takes precedence over a first
     * one. */
    const struct kafka_exchange *request;
    bool has_other_hosts;
    bool has_other_clients;
    bool has_other_servers;
    int64_t count;
    struct kafka_evidence evidence; /* maintained by the caller */
};

void kafka_link_tally_add(struct kafka_link_tally *tally, const struct kafka_link *link);
void kafka_link_tally_merge(struct kafka_link_tally *tally, const struct kafka_link_tally *other);

/* Returns a request's API and version, such as "Fetch v12", in the report's scope. */
const char *kafka_describe_request(const struct kafka_finding_report *report, const struct kafka_exchange *request);

/* If the broker's side closed all of several links at the same request, adds a sentence and returns true. */
bool kafka_link_tally_observe_request(const struct kafka_finding_report *report, struct kafka_finding *finding,
                                      const struct kafka_link_tally *tally);

/* These name the two ends for a title, such as "billing" or "10.0.0.5", and "broker 1" or "several brokers". */
const char *kafka_link_tally_client_name(const struct kafka_finding_report *report,
                                         const struct kafka_link_tally *tally);
const char *kafka_link_tally_server_name(const struct kafka_finding_report *report,
                                         const struct kafka_link_tally *tally);

/*
 * Adds a finding with the tally's evidence, count and subjects, and describes the two ends and the ICMP error. Its
 * address is the client's if there are several brokers.
 */
struct kafka_finding *kafka_link_tally_report(struct kafka_finding_report *report, enum kafka_finding_kind kind,
                                              const struct kafka_link_tally *tally, const char *format, ...)
    G_GNUC_PRINTF(4, 5);

#endif
