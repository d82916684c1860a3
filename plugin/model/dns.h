/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The host names of brokers, and the DNS queries for them.
 *
 * A query is kept if it is for such a name, or for that name followed by a search domain. A response belongs to the
 * latest query of its host with the same question, so copies and address translation do not matter. A lookup may
 * precede the message that reveals its name, so the latest other DNS messages wait in a buffer of fixed size.
 *
 * The functions that change state are for the first pass only. An event that was not captured has frame 0.
 */
#ifndef KAFKA_MODEL_DNS_H
#define KAFKA_MODEL_DNS_H

#include "net/endpoint.h"
#include "net/time.h"
#include "net/dns_message.h"

/* A broker's host name, and what Metadata responses have said about it. */
struct kafka_hostname {
    const char *text;               /* interned */
    struct kafka_frame_time listed; /* the latest response that has it */
    uint32_t listed_since;          /* the first of those since one lacked it */
    uint32_t led_frame;             /* the latest in which it leads a partition */
    uint32_t elected_frame;         /* the latest in which it has taken over a partition */
    bool has_returned;              /* a response before `listed_since` lacked it */
    struct kafka_frame_time left;   /* `listed` before that absence */
    uint32_t left_led_frame;        /* `led_frame` before that absence */
    uint32_t *latest_frame;         /* of any response with the same set of brokers; NULL if never listed */
};

/* One question, with its retries and its response. */
struct kafka_dns_query {
    struct kafka_lookups *lookups;
    struct kafka_endpoint resolver; /* that was asked first */
    struct kafka_frame_time sent;   /* equal to `answered` if only the response was captured */
    struct kafka_frame_time last_sent;
    struct kafka_frame_time answered;
    enum kafka_dns_result result;
    uint32_t retries;
    uint32_t listed_since;                   /* kafka_hostname_listed_since() when it was sent */
    const struct kafka_dns_query *first;     /* with which the host began to try its search list; may be this one */
    uint32_t steps;                          /* questions from `first` to this one, inclusive */
    const struct kafka_dns_query *successor; /* sent at once, although this one had no response; or NULL */
    uint16_t id;
    bool is_ipv6;
    bool is_exact;      /* the name has no search domain */
    bool is_for_leader; /* the broker has led a partition since it was last absent */
    bool is_rejected;   /* by an ICMP error */
    bool is_successor;
    bool has_retries;     /* this one, or an earlier one from `first` on */
    bool has_failed_over; /* after a retry, another resolver responded */
};

/* The queries of one host for one name. */
struct kafka_lookups {
    const struct kafka_hostname *name;
    struct kafka_endpoint host; /* the port is 0 */
    wmem_array_t *queries;      /* struct kafka_dns_query *, in capture order */
    /* Indexed by `is_ipv6`; NULL if there is none: */
    struct kafka_dns_query *latest[2];
    const struct kafka_dns_query *resolved[2]; /* the latest that got an address */
};

struct kafka_dns {
    wmem_allocator_t *scope;
    wmem_array_t *lookups; /* struct kafka_lookups *, or NULL */
    uint64_t *dropped;     /* counts the messages about brokers that were ignored because of a bound */
    /* Private: */
    wmem_map_t *names;
    wmem_map_t *index;
    uint32_t query_count;
    struct kafka_dns_bucket *buckets;
};

/* The payload of a UDP datagram to or from KAFKA_DNS_PORT. */
struct kafka_dns_datagram {
    struct kafka_frame_time at;
    struct kafka_endpoint source;
    struct kafka_endpoint destination;
    bool is_quoted; /* in an ICMP error */
    size_t size;
    const uint8_t *bytes; /* borrowed */
};

/* Allocates empty state that lives as long as `scope`. So must `dropped`. */
struct kafka_dns *kafka_dns_new(wmem_allocator_t *scope, uint64_t *dropped);

/* Tracks a datagram. Ignores it if it is malformed. */
void kafka_dns_track(struct kafka_dns *dns, const struct kafka_dns_datagram *datagram);

/* Returns the entry for an interned name in lower case. If it is new, tracks the buffered messages about it. */
struct kafka_hostname *kafka_hostname_get(struct kafka_dns *dns, const char *text);

/* Returns the entry for the host of an interned listener such as "kafka-1:9092", or NULL. Accepts NULL. */
const struct kafka_hostname *kafka_hostname_of(const struct kafka_dns *dns, const char *listener);

/* Records a Metadata response. `names` holds a struct kafka_hostname * for each of its named brokers, or is NULL. */
void kafka_hostnames_list(const struct kafka_dns *dns, wmem_array_t *names, const struct kafka_frame_time *at);

/* Returns the frame since which all Metadata responses have had the name, or 0 if the latest lacks it. */
static inline uint32_t kafka_hostname_listed_since(const struct kafka_hostname *name)
{
    return name->latest_frame != NULL && *name->latest_frame == name->listed.frame ? name->listed_since : 0;
}

/*
 * Returns the latest answer that `host` has for `name`, if it has the address of `server`; or NULL. If `name` is NULL,
 * exactly one name must have that address. Answers from a resolver on loopback count for any host.
 */
const struct kafka_dns_query *kafka_dns_find_answer(const struct kafka_dns *dns, const struct kafka_endpoint *host,
                                                    const struct kafka_endpoint *server,
                                                    const struct kafka_hostname *name);

#endif
