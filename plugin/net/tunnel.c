/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Treats any UDP payload as VXLAN if it has VNI_FLAG and contains an Ethernet frame with a TCP segment. The inner flow
 * is recorded if it uses a Kafka port or the segment starts with a request. A tunnel is reported as unread if such a
 * flow is missing from the tracked TCP connections.
 */
#include "net/tunnel.h"

#include <string.h>

#include "containers/hash.h"
#include "wire/guess.h"

/* An 8-byte header (RFC 7348, section 5) precedes an Ethernet frame. */
#define VNI_FLAG  0x08
#define IP_OFFSET (8 + 14)

/* One direction of a Kafka connection in a tunnel. */
struct tunneled {
    uint16_t port;
    struct kafka_endpoint ends[2];
};

struct kafka_tunnels {
    wmem_map_t *flows; /* struct tunneled → the struct kafka_tcp_connections */
};

static unsigned hash_ends(const void *key)
{
    const struct tunneled *flow = key;

    return KAFKA_HASH_WORDS(kafka_endpoint_hash(&flow->ends[0]), kafka_endpoint_hash(&flow->ends[1]));
}

static gboolean ends_equal(const void *one, const void *other)
{
    const struct tunneled *a = one;
    const struct tunneled *b = other;

    return kafka_endpoints_equal(&a->ends[0], &b->ends[0]) && kafka_endpoints_equal(&a->ends[1], &b->ends[1]);
}

/* Records the inner TCP flow of a VXLAN packet if it looks like Kafka, so that an undecoded tunnel can be reported. */
void kafka_tunnel_track(struct kafka_tcp_connections *all, uint16_t port, const uint8_t *bytes, size_t size)
{
    if (size < IP_OFFSET + 20 || (bytes[0] & VNI_FLAG) == 0) {
        return;
    }
    const uint8_t *ip = bytes + IP_OFFSET;
    /* Check the EtherType, the IP version (for IPv4, without options) and the protocol (6 is TCP). */
    bool is_v4 = kafka_load16(ip - 2) == 0x0800 && ip[0] == 0x45 && ip[9] == 6;
    bool is_v6 = kafka_load16(ip - 2) == 0x86dd && ip[0] >> 4 == 6 && ip[6] == 6;
    size_t tcp = IP_OFFSET + (is_v4 ? 20 : 40);
    if ((!is_v4 && !is_v6) || size < tcp + KAFKA_TCP_HEADER_SIZE) {
        return;
    }
    struct tunneled flow = {.port = port};
    /* The high nibble of byte 12 is the length of the TCP header in 4-byte words. */
    size_t payload = MIN(tcp + (size_t)(bytes[tcp + 12] >> 4) * 4, size);
    bool is_kafka = kafka_starts_with_request(bytes + payload, size - payload);
    /* The source and destination addresses end the IP header, and the two ports start the TCP header. */
    for (size_t i = 0; i < G_N_ELEMENTS(flow.ends); i++) {
        struct kafka_endpoint *end = &flow.ends[i];
        *end = (struct kafka_endpoint){.length = is_v4 ? 4 : 16, .port = kafka_load16(bytes + tcp + 2 * i)};
        memcpy(end->address, bytes + tcp - (2 - i) * end->length, end->length);
        is_kafka |= all->is_kafka_port != NULL && all->is_kafka_port(end->port);
    }
    if (all->tunnels == NULL) {
        all->tunnels = wmem_new(all->scope, struct kafka_tunnels);
        all->tunnels->flows = wmem_map_new(all->scope, hash_ends, ends_equal);
    }
    if (is_kafka && !wmem_map_contains(all->tunnels->flows, &flow)) {
        wmem_map_insert(all->tunnels->flows, wmem_memdup(all->scope, &flow, sizeof flow), all);
    }
}

/* Inserts the flow's port in descending order, so that the result does not depend on the order of the map. */
static void add_if_unread(void *key, void *all, void *context)
{
    const struct tunneled *flow = key;
    uint16_t *ports = context;
    uint16_t port = kafka_tcp_find(all, &flow->ends[0], &flow->ends[1]) == NULL ? flow->port : 0;

    for (size_t i = 0; i < KAFKA_MAX_TUNNELS && ports[i] != port; i++) {
        uint16_t lower = MIN(ports[i], port);
        ports[i] = MAX(ports[i], port);
        port = lower;
    }
}

unsigned kafka_tunnel_list_unread(const struct kafka_tcp_connections *all, uint16_t ports[KAFKA_MAX_TUNNELS])
{
    unsigned count = 0;

    if (all->tunnels != NULL) {
        wmem_map_foreach(all->tunnels->flows, add_if_unread, ports);
    }
    while (count < KAFKA_MAX_TUNNELS && ports[count] != 0) {
        count++;
    }
    return count;
}
