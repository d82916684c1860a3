/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Brokers, by address and by ID.
 *
 * A connection never changes brokers, so its address is resolved only once. The lookup is deferred until the first
 * non-bootstrap request, because a newly started client may belong to a different cluster.
 */
#ifndef KAFKA_MODEL_BROKERS_H
#define KAFKA_MODEL_BROKERS_H

#include "net/endpoint.h"

/*
 * A broker at one address. Equal IDs at different addresses remain distinct, because they may belong to different
 * clusters.
 */
struct kafka_broker {
    struct kafka_endpoint endpoint;
    int32_t id;                                  /* negative if unknown */
    const char *address;                         /* "10.0.0.1:9092" or "[::1]:9092"; NULL if the transport is not IP */
    const struct kafka_broker_peer *provisional; /* the peer, if its endpoint may still change; otherwise NULL */
};

/* The broker side of a connection. Must be zero-initialized. */
struct kafka_broker_peer {
    struct kafka_endpoint endpoint;
    const struct kafka_endpoint *translated; /* its address after translation; NULL or of length 0 if there is none */
    bool is_provisional;                     /* `endpoint` may yet turn out to be a translated one */
    uint32_t frame;                          /* frame in which the broker was identified, or 0 */
    int32_t id;                              /* broker ID, or -1 if messages conflict */
    uint32_t checked_generation;             /* generation of the address table at the last lookup */
};

struct kafka_brokers;

/* Allocates empty state that lives as long as `scope`. */
struct kafka_brokers *kafka_brokers_new(wmem_allocator_t *scope);

/* Records that a broker listens at an endpoint. `host` is the advertised one, or NULL; it is copied. */
void kafka_brokers_add_address(struct kafka_brokers *brokers, const struct kafka_endpoint *at, int32_t id,
                               const char *host);

/* Returns the host under which the broker with `id` was advertised at an endpoint, or NULL. */
const char *kafka_brokers_host(const struct kafka_brokers *brokers, const struct kafka_endpoint *at, int32_t id);

/* Records that the peer has answered a request. */
void kafka_brokers_mark_active(struct kafka_brokers *brokers, const struct kafka_broker_peer *peer);

/* Sets the peer's broker ID, or invalidates it on a conflict. */
void kafka_broker_peer_set_id(struct kafka_broker_peer *peer, int32_t id, uint32_t frame);

/* Records the rack of a broker ID. `rack` must be interned. */
void kafka_brokers_set_rack(struct kafka_brokers *brokers, int32_t id, const char *rack);

/* Returns the latest rack of a broker ID, or NULL. */
const char *kafka_brokers_rack(const struct kafka_brokers *brokers, int32_t id);

/* Returns whether the endpoint has been advertised as a broker or has answered a request. First pass only. */
bool kafka_brokers_is_known(const struct kafka_brokers *brokers, const struct kafka_endpoint *at);

/* Tries to identify `peer` by its address. Call for every request and response in the first pass. */
void kafka_brokers_resolve(const struct kafka_brokers *brokers, struct kafka_broker_peer *peer, int16_t api_key,
                           uint32_t frame);

/*
 * Returns the broker ID of `peer`, or -1 if unknown. In the first pass the result is limited to what is known at
 * `frame`; later passes also use information from later frames.
 */
int32_t kafka_brokers_find(const struct kafka_brokers *brokers, const struct kafka_broker_peer *peer, uint32_t frame,
                           bool is_later_pass);

/* Returns the broker of a connection, with the ID known so far; never NULL. */
const struct kafka_broker *kafka_broker_intern(struct kafka_brokers *brokers, const struct kafka_broker_peer *peer);

/* Returns the broker with the ID and endpoint that are known by now. `broker` may be NULL. */
const struct kafka_broker *kafka_broker_resolve(struct kafka_brokers *brokers, const struct kafka_broker *broker);

#endif
