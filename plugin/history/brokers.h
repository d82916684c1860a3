/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Identifies the broker at the other end of a connection.
 *
 * Metadata and similar responses map addresses to broker IDs. If they advertise host names instead, a broker that
 * accepts a Produce request is identified as the leader of the partition.
 *
 * A connection never changes brokers, so its address is resolved only once. The lookup is deferred until the first
 * non-bootstrap request, because a newly started client may belong to a different cluster.
 */
#ifndef KAFKA_HISTORY_BROKERS_H
#define KAFKA_HISTORY_BROKERS_H

#include <wsutil/wmem/wmem.h>

#include "history/message_info.h"
#include "history/identity.h"
#include "net/endpoint.h"

struct kafka_topics;

/* The broker side of a connection. Must be zero-initialized. */
struct kafka_broker_peer {
    struct kafka_endpoint endpoint;
    uint32_t frame;              /* frame in which the broker was identified, or 0 */
    int32_t id;                  /* broker ID, or -1 if messages conflict */
    uint32_t checked_generation; /* generation of the address table at the last lookup */
};

/* Broker addresses and partition leaders seen in a capture. */
struct kafka_brokers;

/* Allocates empty state that lives as long as `scope`. Borrows `topics`. */
struct kafka_brokers *kafka_brokers_new(wmem_allocator_t *scope, struct kafka_topics *topics);

/* Tracks a response that `peer` sent to the client `identity` (may be NULL). First pass only. */
void kafka_brokers_track(struct kafka_brokers *brokers, struct kafka_broker_peer *peer,
                         const struct kafka_message_info *info, const struct kafka_identity *identity);

/* Registers a broker's listener. Ignored unless `host` is an IP address or "localhost". */
void kafka_brokers_add_listener(struct kafka_brokers *brokers, int32_t id, const char *host, uint16_t port);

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

#endif
