/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ICMP and ICMPv6 errors that quote a TCP segment. */
#ifndef KAFKA_NET_ICMP_H
#define KAFKA_NET_ICMP_H

#include "net/endpoint.h"
#include "net/time.h"

enum kafka_icmp_kind {
    KAFKA_ICMP_OTHER,
    KAFKA_ICMP_UNREACHABLE, /* there is no route to the host, which may be down */
    KAFKA_ICMP_REJECTED,    /* a filter rejected the segment */
    KAFKA_ICMP_TOO_BIG,     /* the segment exceeds the MTU of the next link */
};

struct kafka_icmp {
    enum kafka_icmp_kind kind;
    const char *name; /* static, such as "host unreachable" */
    uint32_t mtu;     /* in bytes; 0 if not reported */
    struct kafka_endpoint sender;
    struct kafka_frame_time at;
    struct kafka_frame_time since; /* the first unresolved error */
    bool is_resolved;              /* the receiver has acknowledged more data since */
};

#define KAFKA_ICMP_HEADER_SIZE 8

/* Sets the kind, name and MTU from KAFKA_ICMP_HEADER_SIZE bytes. */
void kafka_icmp_read(struct kafka_icmp *error, const uint8_t *header, bool is_v6);

/* Returns text such as "10.0.0.254 sent ICMP fragmentation needed (MTU 1400)", allocated in `scope`. */
char *kafka_icmp_describe(wmem_allocator_t *scope, const struct kafka_icmp *error);

#endif
