/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts the traffic that never reached the tables. The dissector records which bytes it decoded. Every other stretch
 * of a Kafka connection held at least one message, and the connection's record shows why it was not decoded.
 */
#ifndef KAFKA_HISTORY_COVERAGE_H
#define KAFKA_HISTORY_COVERAGE_H

#include "history/connection.h"
#include "net/connections.h"
#include "net/tunnel.h"

enum kafka_omitted_kind {
    /* Messages. These six are lower bounds, because adjacent ones count as one. */
    KAFKA_OMITTED_LOST,           /* a segment was never captured */
    KAFKA_OMITTED_REORDERED,      /* all segments of a TLS connection were captured, but not in order */
    KAFKA_OMITTED_BUFFER_LIMIT,   /* given up because of a limit in net/reassembly.h */
    KAFKA_OMITTED_NO_REASSEMBLY,  /* reassembly was off */
    KAFKA_OMITTED_BEFORE_OVERLAP, /* began before a chunk's overlap and ended after it */
    KAFKA_OMITTED_ONLY_IN_COPY,   /* a copy (net/copies.h) continued after its original had ended */
    /* Messages. */
    KAFKA_OMITTED_INCOMPLETE,   /* the connection ended first */
    KAFKA_OMITTED_UNKNOWN,      /* unknown API or version */
    KAFKA_OMITTED_UNIDENTIFIED, /* responses whose request is missing and whose API could not be inferred */
    KAFKA_OMITTED_EARLY,        /* responses that were captured before their request was complete */
    KAFKA_OMITTED_UNCHECKED,    /* read without a TCP flow, so the omissions around them cannot be counted */
    /* Packets. */
    KAFKA_OMITTED_TRUNCATED,          /* by the snapshot length */
    KAFKA_OMITTED_TRUNCATED_UPSTREAM, /* truncated before they were captured */
    /* Bytes. */
    KAFKA_OMITTED_STALLED, /* held back behind a gap by out-of-order reassembly */
    KAFKA_OMITTED_SKIPPED, /* captured, but not recognized as messages */
    KAFKA_OMITTED_INVALID, /* skipped on a connection that has a violation and lacks no bytes */
    /* Connections. */
    KAFKA_OMITTED_ONE_WAY,
    KAFKA_OMITTED_OTHER_DISSECTOR,
    KAFKA_OMITTED_TLS_NO_KEYS,
    KAFKA_OMITTED_TLS_PARTIAL,
    KAFKA_OMITTED_TLS_FAILED, /* in the handshake; relevant only if there are no messages */
    KAFKA_OMISSION_KINDS,
};

struct kafka_omitted {
    uint64_t count;
    uint16_t port; /* lowest server port affected; 0 if unknown */
    bool has_other_ports;
};

/* The connections from one address of a TCP relay to one broker. */
struct kafka_relay_route {
    struct kafka_endpoint source;
    struct kafka_endpoint broker;
    uint64_t messages;     /* number of repeated messages; 0 if the entry is unused */
    bool shares_endpoints; /* a client's connection has the same addresses and broker port */
};

/* What the connections from a TCP relay to the brokers show (relays.h). */
struct kafka_relay {
    uint64_t examined; /* messages with batches, on all connections */
    uint64_t messages; /* of those, the ones that a route repeated */
    struct kafka_relay_route routes[64];
};

/* Contains no pointers, so it can outlive the history. Must be zero-initialized. */
struct kafka_coverage {
    uint64_t messages;  /* messages and log file chunks that were read */
    uint64_t truncated; /* among them, those whose end is missing */
    struct kafka_omitted
        unread_tls;              /* KAFKA_OMITTED_TLS_NO_KEYS, plus connections on unrelated ports or without data */
    uint64_t untried_frames;     /* for which a connection's budget has refused a trial */
    uint64_t conflicts;          /* connections with different copies of a segment */
    uint64_t missing_handshakes; /* among KAFKA_OMITTED_TLS_NO_KEYS */
    struct kafka_omitted omitted[KAFKA_OMISSION_KINDS];
    bool has_broker_tls; /* one of `unread_tls` goes to a port that brokers use */
    bool has_kafka;      /* the start of a request or an ICMP error was seen, even if `messages` is 0 */
    bool has_copies;     /* of Kafka connections (net/copies.h) */
    bool has_proxy_headers;
    /* Client and server endpoints of up to 64 connections that ended before their copies. */
    struct kafka_endpoint short_legs[64][2];
    unsigned short_leg_count;
    struct kafka_relay relay;
    uint16_t tunnel_ports[KAFKA_MAX_TUNNELS]; /* see kafka_tunnel_list_unread() */
    unsigned tunnel_count;
    uint64_t reopened;      /* losses in the overlap, which count again unless a later segment fills them */
    uint32_t overlap_frame; /* the last one of the previous chunk, or 0 */
    bool follows_overlap;
    bool has_exported_pdus; /* among KAFKA_OMITTED_UNCHECKED */
    bool is_unsorted;       /* a request follows its response in the file, although it has the earlier timestamp */
    bool is_redacted;       /* keys cannot decrypt what was omitted */
};

/* A stretch of a stream as framed by the dissector. */
struct kafka_framed {
    struct kafka_connection *connection;
    struct kafka_tcp_flow *flow; /* NULL if the packet has no TCP header */
    const struct kafka_pdu *pdu; /* NULL if the dissector waits for the rest of `span` */
    struct kafka_tcp_span span;
    bool has_offsets; /* false for decrypted data and without `flow`: only the size of `span` is valid */
    bool is_complete; /* all of `span` was available */
    bool can_reassemble;
    bool is_certain; /* a message is known to start at `span` */
};

/* Records a framing decision in its flow and in `coverage`. First pass only. */
void kafka_coverage_track(struct kafka_coverage *coverage, const struct kafka_framed *framed);

/* Declares that the previous chunk of the capture has accounted for the packets so far. Only the first call counts. */
void kafka_coverage_end_overlap(struct kafka_coverage *coverage, struct kafka_tcp_connections *all,
                                uint32_t last_frame);

/* Declares the same for one connection, whose packets were deferred. */
void kafka_coverage_exclude_overlap(struct kafka_tcp *tcp);

struct kafka_coverage_settings {
    bool reassembles_out_of_order;
    bool (*is_kafka_port)(uint16_t port); /* whether the port is configured for Kafka */
};

/* Returns whether TLS on a server port is presumably Kafka: it is configured, has carried Kafka so far, or is 9093. */
bool kafka_is_related_port(const struct kafka_tcp_connections *all, const struct kafka_coverage_settings *settings,
                           uint16_t port);

/* Adds `tracked` and the omissions in `all` to `total`. Takes time linear in the connections and their gaps. */
void kafka_coverage_count(const struct kafka_coverage *tracked, const struct kafka_tcp_connections *all,
                          const struct kafka_coverage_settings *settings, struct kafka_coverage *total);

struct kafka_deferred;

/* Adds the TLS connections that are not tracked to `total`. Takes time linear in the deferred connections. */
void kafka_coverage_count_deferred(const struct kafka_deferred *deferred, struct kafka_coverage *total);

#endif
