/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/endpoint.h"

#include <string.h>

#include <wsutil/inet_addr.h>

#include "containers/hash.h"

unsigned kafka_endpoint_hash(const void *key)
{
    const struct kafka_endpoint *at = key;
    uint8_t bytes[sizeof at->port + sizeof at->address];

    memcpy(bytes, &at->port, sizeof at->port);
    memcpy(bytes + sizeof at->port, at->address, sizeof at->address);
    return kafka_hash(bytes, sizeof at->port + at->length);
}

bool kafka_addresses_equal(const struct kafka_endpoint *one, const struct kafka_endpoint *other)
{
    return one->length == other->length && memcmp(one->address, other->address, one->length) == 0;
}

gboolean kafka_endpoints_equal(const void *one, const void *other)
{
    const struct kafka_endpoint *a = one;
    const struct kafka_endpoint *b = other;

    return a->port == b->port && kafka_addresses_equal(a, b);
}

unsigned kafka_endpoint_pair_hash(const void *key)
{
    const struct kafka_endpoint *ends = key;

    return kafka_endpoint_hash(&ends[0]) + kafka_endpoint_hash(&ends[1]);
}

gboolean kafka_endpoint_pairs_equal(const void *one, const void *other)
{
    const struct kafka_endpoint *a = one;
    const struct kafka_endpoint *b = other;

    return (kafka_endpoints_equal(&a[0], &b[0]) && kafka_endpoints_equal(&a[1], &b[1])) ||
           (kafka_endpoints_equal(&a[0], &b[1]) && kafka_endpoints_equal(&a[1], &b[0]));
}

bool kafka_endpoint_is_loopback(const struct kafka_endpoint *endpoint)
{
    static const struct kafka_endpoint ipv6 = {.address[15] = 1, .length = 16};

    return endpoint->length == 4 ? endpoint->address[0] == 127 : kafka_addresses_equal(endpoint, &ipv6);
}

unsigned kafka_parse_endpoints(const char *host, uint16_t port, struct kafka_endpoint at[2])
{
    bool is_local = g_ascii_strcasecmp(host, "localhost") == 0;
    uint32_t ipv4;
    ws_in6_addr ipv6;
    unsigned count = 0;

    if (ws_inet_pton4(is_local ? "127.0.0.1" : host, &ipv4)) {
        at[count] = (struct kafka_endpoint){.length = sizeof ipv4, .port = port};
        memcpy(at[count++].address, &ipv4, sizeof ipv4);
    }
    if (ws_inet_pton6(is_local ? "::1" : host, &ipv6)) {
        at[count] = (struct kafka_endpoint){.length = sizeof ipv6, .port = port};
        memcpy(at[count++].address, &ipv6, sizeof ipv6);
    }
    return count;
}

char *kafka_format_address(wmem_allocator_t *scope, const struct kafka_endpoint *endpoint)
{
    char text[WS_INET6_ADDRSTRLEN];

    if (endpoint->length == 4) {
        ws_inet_ntop4(endpoint->address, text, sizeof text);
    } else if (endpoint->length == 16) {
        ws_inet_ntop6(endpoint->address, text, sizeof text);
    } else {
        return NULL;
    }
    return wmem_strdup(scope, text);
}

char *kafka_format_endpoint(wmem_allocator_t *scope, const struct kafka_endpoint *endpoint)
{
    char *address = kafka_format_address(NULL, endpoint);
    char *text = NULL;

    if (address != NULL) {
        bool is_ipv6 = endpoint->length == 16;
        text = wmem_strdup_printf(scope, is_ipv6 ? "[%s]:%u" : "%s:%u", address, endpoint->port);
    }
    wmem_free(NULL, address);
    return text;
}
