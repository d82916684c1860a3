/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/tunnel.h"

#include <string.h>

#include "wire/guess.h"

/* An 8-byte header (RFC 7348, section 5) precedes an Ethernet frame. */
#define VNI_FLAG  0x08
#define IP_OFFSET (8 + 14)

#define TCP_HEADER_SIZE 20

struct kafka_tunnel {
    uint16_t port;
    struct kafka_endpoint ends[2]; /* of the latest Kafka segment in it */
};

void kafka_tunnel_track(struct kafka_tcp_connections *all, uint16_t port, const uint8_t *bytes, size_t size)
{
    if (size < IP_OFFSET + 20 || (bytes[0] & VNI_FLAG) == 0) {
        return;
    }
    const uint8_t *ip = bytes + IP_OFFSET;
    bool is_v4 = kafka_load16(ip - 2) == 0x0800 && ip[0] == 0x45 && ip[9] == 6;
    bool is_v6 = kafka_load16(ip - 2) == 0x86dd && ip[0] >> 4 == 6 && ip[6] == 6;
    size_t tcp = IP_OFFSET + (is_v4 ? 20 : 40);
    if ((!is_v4 && !is_v6) || size < tcp + TCP_HEADER_SIZE) {
        return;
    }
    struct kafka_tunnel tunnel = {.port = port};
    size_t payload = MIN(tcp + (size_t)(bytes[tcp + 12] >> 4) * 4, size);
    bool is_kafka = kafka_starts_with_request(bytes + payload, size - payload);
    for (size_t i = 0; i < G_N_ELEMENTS(tunnel.ends); i++) {
        struct kafka_endpoint *end = &tunnel.ends[i];
        *end = (struct kafka_endpoint){.length = is_v4 ? 4 : 16, .port = kafka_load16(bytes + tcp + 2 * i)};
        memcpy(end->address, bytes + tcp - (2 - i) * end->length, end->length);
        is_kafka |= all->is_kafka_port != NULL && all->is_kafka_port(end->port);
    }
    if (is_kafka) {
        all->tunnel = all->tunnel != NULL ? all->tunnel : wmem_new(all->scope, struct kafka_tunnel);
        *all->tunnel = tunnel;
    }
}

uint16_t kafka_tunnel_find_unread(const struct kafka_tcp_connections *all)
{
    const struct kafka_tunnel *tunnel = all->tunnel;

    return tunnel != NULL && kafka_tcp_find(all, &tunnel->ends[0], &tunnel->ends[1]) == NULL ? tunnel->port : 0;
}
