/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads what a Metadata response says about the brokers of a cluster. */
#ifndef KAFKA_FINDINGS_CLUSTER_METADATA_H
#define KAFKA_FINDINGS_CLUSTER_METADATA_H

#include "findings/detector.h"

struct kafka_advertised {
    int32_t id;
    const char *host;               /* interned */
    struct kafka_endpoint endpoint; /* only the port, if `host` is a name */
    uint32_t led;                   /* number of partitions in the response that the broker leads */
    struct kafka_topic_partition first_led[3];
};

struct kafka_metadata {
    const char *cluster_id;           /* interned, or NULL */
    struct kafka_advertised *brokers; /* in the observation's pool */
    uint32_t count;
};

/* Returns no brokers unless the message is a complete Metadata response. */
struct kafka_metadata kafka_metadata_read(const struct kafka_observation *seen);

/* Returns a key that leaves refs[1] and refs[2] unused. */
struct kafka_key kafka_endpoint_key(const struct kafka_endpoint *endpoint);

#endif
