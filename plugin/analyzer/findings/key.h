/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a piece of detector state, or a finding, is about. */
#ifndef KAFKA_ANALYZER_FINDINGS_KEY_H
#define KAFKA_ANALYZER_FINDINGS_KEY_H

#include "model/clients.h"
#include "model/groups.h"

/* Unused members are zero. Strings are interned. Set at most one of `topic` and `partition`, in either form. */
struct kafka_key {
    const struct kafka_topic *topic;
    const struct kafka_partition *partition;
    const struct kafka_client *client;
    const struct kafka_group *group;
    const struct kafka_connection *connection;
    const char *address; /* of a client's host */
    const char *user;
    const char *name;   /* any other string, such as a client ID or a host name */
    const void *object; /* anything else that is compared by pointer, such as a topic whose link is not followed */
    int64_t number;     /* such as an offset, a broker ID or a fingerprint */
    struct kafka_endpoint endpoint;
    int16_t api_key;
    int16_t error;
    uint8_t category;      /* a value of the map owner's enum, such as a cause */
    bool is_client;        /* `endpoint` is a client's */
    bool is_transactional; /* `name` is a transactional ID */
    bool is_earlier;       /* an earlier incident than the one under the same key without this flag */
};

/* Returns the topic of the key or of its partition, or NULL. */
static inline const struct kafka_topic *kafka_key_topic(const struct kafka_key *key)
{
    return key->partition != NULL ? key->partition->topic : key->topic;
}

/* Returns a key for a broker: its cluster and ID, or else its address. */
static inline struct kafka_key kafka_broker_key(const struct kafka_broker *broker)
{
    return (struct kafka_key){.name = broker->node.id >= 0 ? broker->node.cluster : broker->address,
                              .number = broker->node.id};
}

#endif
