/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which broker a connection leads to. A broker is a cluster and a node ID; addresses and names are evidence.
 *
 * Each connection collects evidence under the rules below. The strongest rule wins, and a conflict within one rule
 * leaves the broker unknown. A connection without evidence of its own, such as a failed attempt, is looked up in what
 * the rest of the capture says about its address. Each step takes constant time.
 */
#ifndef KAFKA_MODEL_BROKERS_H
#define KAFKA_MODEL_BROKERS_H

#include "model/model.h"
#include "net/endpoint.h"

struct kafka_deferred;
struct kafka_tcp_flow;

/* The rules, strongest first. history/cluster/evidence.h finds those that depend on a request. */
enum kafka_broker_rule {
    KAFKA_RULE_NONE,
    KAFKA_RULE_SERVER_NAME,  /* the TLS server name is the advertised host of one broker */
    KAFKA_RULE_ADDRESS,      /* the IP address and port are advertised for one broker */
    KAFKA_RULE_LIST_OFFSETS, /* the request succeeded, so this is the partition's leader */
    KAFKA_RULE_COORDINATOR,  /* a group request succeeded, so this is the broker that FindCoordinator named */
    KAFKA_RULE_PRODUCE,      /* as for ListOffsets, but a former leader may still answer */
    KAFKA_RULE_FETCH,        /* likewise; not for a consumer with a rack, which may read from a follower */
    KAFKA_RULE_SAME_ADDRESS, /* another connection to the address was identified, with no restart in between */
    KAFKA_RULE_REPLICA_ID,   /* the host fetches as a follower, from the same port of another host */
    KAFKA_RULE_PORT,         /* one broker is advertised with this port and a host name */
    KAFKA_RULE_DNS, /* the client had resolved the name of one broker to this address, so it meant that broker */
};

/* A broker's identity. */
struct kafka_broker_id {
    const char *cluster; /* interned cluster ID, or NULL if it is unknown */
    int32_t id;          /* negative if unknown */
};

/* What is known about the broker of a connection. Strings are interned, and NULL if the transport is not IP. */
struct kafka_broker {
    struct kafka_broker_id node;
    enum kafka_broker_rule rule; /* that gave the ID */
    const char *address; /* the TLS server name, or else the IP address, and the port: "kafka-1:9092", "[::1]:9092" */
    const char *host;    /* `address` without the port, unless that host leads to several brokers */
    /* The advertised host name and port if known, or else `address`. It outlasts a change of the IP address. */
    const char *listener;
    const char *endpoint; /* the IP address and port */
    const char *target;   /* like `address`, but keeps a server name that turns out to identify nothing */
};

/* The broker side of a connection. Must be zero-initialized. */
struct kafka_broker_peer {
    struct kafka_endpoint endpoint;
    const struct kafka_tcp_flow *flow; /* the server's, before address translation; NULL without TCP */
    struct kafka_broker known;         /* as of the latest kafka_peer_update() */
    uint32_t generation;               /* of the model when `known` was set; reset it to 0 after any change */
    const char *server_name;           /* kafka_tcp_server_name() when `known` was set */
    bool is_working;                   /* it has received a request that is not part of bootstrapping */
    /* The connection's own evidence: */
    enum kafka_broker_rule rule; /* the strongest so far */
    struct kafka_broker_id node; /* according to that rule; the ID is negative after a conflict */
    const char *cluster;         /* label (clusters.h) from its Metadata responses and topic IDs */
    bool has_epochs;             /* its latest Fetch request with partitions had a leader epoch */
    uint32_t checked_frame;      /* of the latest response that was examined under `rule`, or 0 */
};

/* Allocates empty state that lives as long as `scope`. The port of each broker will be followed in `deferred`. */
struct kafka_brokers *kafka_brokers_new(wmem_allocator_t *scope, struct kafka_deferred *deferred);

/* Returns an advertised host and port in the form of kafka_broker.listener, or NULL if either is invalid. */
const char *kafka_listener_name(const struct kafka_model *model, struct kafka_name host, int32_t port);

/* The functions that record evidence are for the first pass only. `frame` is the current one. */

/*
 * Records that a broker is advertised at a host and port. `sender` has listed all brokers, or is NULL. Returns the
 * host's entry (dns.h), or NULL if it is not a name.
 */
struct kafka_hostname *kafka_brokers_advertise(const struct kafka_model *model, struct kafka_broker_id node,
                                               struct kafka_name host, int32_t port, struct kafka_broker_peer *sender,
                                               uint32_t frame);

/* Records that a follower at the IP address of `client` has sent a Fetch request to `leader`. */
void kafka_brokers_add_follower(const struct kafka_model *model, int32_t id, const struct kafka_endpoint *client,
                                const struct kafka_broker_peer *leader, uint32_t frame);

/* Records that a rule identifies the peer as `node`. A negative ID is a conflict. */
void kafka_peer_add_evidence(const struct kafka_model *model, struct kafka_broker_peer *peer,
                             enum kafka_broker_rule rule, struct kafka_broker_id node, uint32_t frame);

/* Records that the peer belongs to a cluster. Ignores NULL. */
void kafka_peer_set_cluster(const struct kafka_model *model, struct kafka_broker_peer *peer, const char *cluster);

/* Brings peer->known up to date. Call for every message. */
void kafka_peer_update(const struct kafka_model *model, struct kafka_broker_peer *peer, uint32_t frame);

/* Records that an endpoint is advertised, or has answered a request; and returns whether that has happened so far. */
void kafka_brokers_add_endpoint(struct kafka_brokers *brokers, const struct kafka_endpoint *at);
bool kafka_brokers_is_known(const struct kafka_brokers *brokers, const struct kafka_endpoint *at);

/* Returns the broker of a connection, given the packets so far. Any pass. For NULL, everything is unknown. */
struct kafka_broker kafka_broker_of(const struct kafka_model *model, const struct kafka_broker_peer *peer);

/* Returns the interned ID of the peer's cluster, or NULL. */
static inline const char *kafka_peer_cluster(const struct kafka_model *model, const struct kafka_broker_peer *peer)
{
    return kafka_broker_of(model, peer).node.cluster;
}

/* Compares brokers by cluster and ID if both have an ID, and otherwise by address. */
bool kafka_brokers_equal(const struct kafka_broker *one, const struct kafka_broker *other);

/* Compares the brokers of two connections, as they were known at their latest messages. */
static inline bool kafka_peers_equal(const struct kafka_broker_peer *one, const struct kafka_broker_peer *other)
{
    return kafka_brokers_equal(&one->known, &other->known);
}

/* Fills in an unknown cluster if only one cluster has advertised the ID. */
struct kafka_broker_id kafka_broker_id_resolve(const struct kafka_model *model, struct kafka_broker_id node);

/* Returns the broker that is advertised with an interned host name. The ID is negative unless there is exactly one. */
struct kafka_broker_id kafka_broker_by_name(const struct kafka_model *model, const char *name);

/* Returns the interned host name and port with which a broker was last advertised on that port, or NULL. */
const char *kafka_broker_listener(const struct kafka_model *model, struct kafka_broker_id node, uint16_t port);

/* These record and return the latest rack of a broker. It is interned, and NULL if unknown. */
void kafka_broker_set_rack(const struct kafka_model *model, struct kafka_broker_id node, const char *rack);
const char *kafka_broker_rack(const struct kafka_model *model, struct kafka_broker_id node);

#endif
