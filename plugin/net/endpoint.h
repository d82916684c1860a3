/* SPDX-License-Identifier: GPL-2.0-or-later */
/* IP addresses and TCP ports. */
#ifndef KAFKA_NET_ENDPOINT_H
#define KAFKA_NET_ENDPOINT_H

#include <stdbool.h>
#include <stdint.h>

#include <wsutil/wmem/wmem.h>

/* An IP address and TCP port. */
struct kafka_endpoint {
    uint8_t address[16];
    uint8_t length; /* address length: 4, 16, or 0 if unknown */
    uint16_t port;
};

/* Hash and equality functions for struct kafka_endpoint. */
unsigned kafka_endpoint_hash(const void *key);
gboolean kafka_endpoints_equal(const void *one, const void *other);

/* Likewise, for an array of two endpoints in either order. */
unsigned kafka_endpoint_pair_hash(const void *key);
gboolean kafka_endpoint_pairs_equal(const void *one, const void *other);

/* Compares the addresses, ignoring the ports. Two unknown addresses are equal. */
bool kafka_addresses_equal(const struct kafka_endpoint *one, const struct kafka_endpoint *other);

/* Returns the endpoint with port 0, to identify only its host. */
static inline struct kafka_endpoint kafka_without_port(struct kafka_endpoint endpoint)
{
    endpoint.port = 0;
    return endpoint;
}

/* Returns whether the address is in 127.0.0.0/8, or is ::1. */
bool kafka_endpoint_is_loopback(const struct kafka_endpoint *endpoint);

/* These return "10.0.0.1", and "10.0.0.1:9092" or "[::1]:9092", in `scope`. NULL if the address is unknown. */
char *kafka_format_address(wmem_allocator_t *scope, const struct kafka_endpoint *endpoint);
char *kafka_format_endpoint(wmem_allocator_t *scope, const struct kafka_endpoint *endpoint);

/* Converts a host to endpoints and returns their number: 1 for an IP address, 2 for "localhost", otherwise 0. */
unsigned kafka_parse_endpoints(const char *host, uint16_t port, struct kafka_endpoint at[2]);

#endif
