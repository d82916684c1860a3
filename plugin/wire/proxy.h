/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The PROXY protocol header, which a load balancer prepends to a connection to pass on the client's address. Version 1
 * is a line of text; version 2 is binary.
 */
#ifndef KAFKA_WIRE_PROXY_H
#define KAFKA_WIRE_PROXY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct kafka_proxy_header {
    size_t length;
    int version;              /* 1 or 2 */
    size_t address_length;    /* 4 or 16 for version 2 with TCP over IPv4 or IPv6; otherwise 0 */
    const uint8_t *addresses; /* source address followed by destination address; points into the input */
    uint16_t ports[2];
};

/* Parses the header at the start of `data`. Returns its length, or 0 if it is absent or incomplete. */
size_t kafka_proxy_header_read(const uint8_t *data, size_t length, struct kafka_proxy_header *header);

/* Returns whether bytes that kafka_proxy_header_read() rejected could be the start of an incomplete header. */
bool kafka_proxy_header_is_prefix(const uint8_t *data, size_t length);

#endif
