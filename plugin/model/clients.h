/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Clients. A client is identified across its connections by its source address and client ID. */
#ifndef KAFKA_MODEL_CLIENTS_H
#define KAFKA_MODEL_CLIENTS_H

#include "net/drops_state.h"
#include "model/brokers.h"
#include "net/endpoint.h"
#include "net/time.h"

/* A client that names more groups than this is attributed to none of them. */
#define KAFKA_MAX_CLIENT_GROUPS 100

/* A FindCoordinator response for one group. */
struct kafka_coordinator {
    const struct kafka_group *group; /* NULL if there was no such response */
    struct kafka_broker_id node;
    struct kafka_frame_time at;
};

/* Strings are interned, and NULL if unknown. */
struct kafka_client {
    const char *address; /* without the port */
    const char *id;
    const char *software;                  /* name of the library, from the latest ApiVersions request that has one */
    const char *version;                   /* of the library */
    const char *rack;                      /* from any request that has a rack ID */
    const char *cluster;                   /* label (clusters.h) of the brokers that have answered it */
    struct kafka_coordinator coordinator;  /* the latest that it looked up */
    struct kafka_frame_time last_delivery; /* when it last received records; frame 0 if never */
    struct kafka_frame_time last_fetch;    /* its latest Fetch request; frame 0 if there was none */
    uint32_t partial_fetch_frame;          /* of its latest Fetch response that was not decoded to the end, or 0 */
    struct kafka_drops unreadable;         /* of its connections (net/connections.h); for the detectors */
    /* The struct kafka_group * that its requests name, up to one more than KAFKA_MAX_CLIENT_GROUPS; or NULL. */
    wmem_array_t *groups;
};

/* Links an identity to the model's objects, creating them as needed. `source` is the client's end of the connection. */
void kafka_model_identify(struct kafka_model *model, struct kafka_identity *identity,
                          const struct kafka_endpoint *source);

/* Returns `client` if both its address and its ID are known, so that it is unlikely to stand for several; else NULL. */
static inline struct kafka_client *kafka_client_if_distinct(struct kafka_client *client)
{
    return client->address != NULL && client->id != NULL ? client : NULL;
}

/* Returns whether the client is a node that replicates the metadata log (KIP-595). */
static inline bool kafka_client_is_raft(const struct kafka_client *client)
{
    return client->id != NULL && g_str_has_prefix(client->id, "raft-client-");
}

/* Returns the client's group, or NULL if it has none or several. Fetch requests do not name it. */
const struct kafka_group *kafka_client_group(const struct kafka_client *client);

#endif
