/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Notices Kafka in a VXLAN tunnel that Wireshark does not decode, as on Linux's default port, 8472. */
#ifndef KAFKA_NET_TUNNEL_H
#define KAFKA_NET_TUNNEL_H

#include "net/connections.h"

/* Tracks the `size` captured bytes of a UDP payload that was sent to `port`. First pass only. */
void kafka_tunnel_track(struct kafka_tcp_connections *all, uint16_t port, const uint8_t *bytes, size_t size);

/* Returns the UDP port of a tunnel whose latest Kafka connection was seen nowhere else, or 0. */
uint16_t kafka_tunnel_find_unread(const struct kafka_tcp_connections *all);

#endif
