/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads DNS messages about addresses (RFC 1035, section 4; RFC 3596) with c-ares. Wireshark's dissector provides names
 * and addresses only in a tree.
 */
#ifndef KAFKA_NET_DNS_MESSAGE_H
#define KAFKA_NET_DNS_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define KAFKA_DNS_PORT 53

/* Holds any host name (RFC 1035, section 2.3.4). */
#define KAFKA_HOST_SIZE 256

/* Only this many bytes of a message are read. It is the usual limit with EDNS. */
#define KAFKA_DNS_MAX_SIZE 1232

#define KAFKA_DNS_MAX_ADDRESSES 16

struct kafka_dns_question {
    uint16_t id;
    bool is_response;
    bool is_ipv6;               /* the type is AAAA rather than A */
    char name[KAFKA_HOST_SIZE]; /* lower case, without a trailing dot */
};

/* The results from KAFKA_DNS_NODATA on are failures. The last two say nothing about the name itself. */
enum kafka_dns_result {
    KAFKA_DNS_UNKNOWN, /* truncated, malformed, or another response code */
    KAFKA_DNS_ADDRESS,
    KAFKA_DNS_NODATA, /* the name has no address of this type (RFC 2308, section 2.2) */
    KAFKA_DNS_NXDOMAIN,
    KAFKA_DNS_SERVFAIL,
    KAFKA_DNS_REFUSED,
};

struct kafka_dns_answer {
    enum kafka_dns_result result;
    unsigned count;
    uint8_t addresses[KAFKA_DNS_MAX_ADDRESSES][16]; /* the first ones; an IPv4 address is followed by zeros */
};

/* Returns false unless the bytes start with a recursive query for one name's A or AAAA records, or its response. */
bool kafka_dns_read_question(const uint8_t *bytes, size_t size, struct kafka_dns_question *question);

/* Reads a response that kafka_dns_read_question() has accepted. Follows CNAME records. */
struct kafka_dns_answer kafka_dns_read_answer(const uint8_t *bytes, size_t size, bool is_ipv6);

#endif
