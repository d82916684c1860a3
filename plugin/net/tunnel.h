/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Notices Kafka in a VXLAN tunnel that Wireshark does not decode, as on Linux's default port, 8472. */
#ifndef KAFKA_NET_TUNNEL_H
#define KAFKA_NET_TUNNEL_H

#include "net/connections.h"

/* Tracks the `size` captured bytes of a UDP payload that was sent to `port`. First pass only. */
void kafka_tunnel_track(struct kafka_tcp_connections *all, uint16_t port, const uint8_t *bytes, size_t size);

#define KAFKA_MAX_TUNNELS 8

/*
 * Adds to `ports` the UDP port of each tunnel with a Kafka connection that was seen nowhere else, up to
 * KAFKA_MAX_TUNNELS. The ports are distinct, and unused slots are 0. Returns their number. Linear in the tunneled
 * connections.
 */
unsigned kafka_tunnel_list_unread(const struct kafka_tcp_connections *all, uint16_t ports[KAFKA_MAX_TUNNELS]);

#endif
