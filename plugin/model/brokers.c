/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/brokers.h"

#include "containers/hash.h"
#include "wire/schema/schema.h"

/* Values of kafka_broker.id. */
enum { ID_UNKNOWN = -1, ID_AMBIGUOUS = -2 };

/* Maps an endpoint to the broker listening on it. */
struct listener {
    struct kafka_endpoint at;
    int32_t id;       /* -1 if messages conflict */
    const char *host; /* advertised host; NULL if the broker was identified as a partition leader */
};

struct kafka_brokers {
    wmem_allocator_t *scope;
    wmem_map_t *all;      /* struct kafka_endpoint → struct listener */
    wmem_map_t *active;   /* set of struct kafka_endpoint that have answered a request */
    wmem_map_t *racks;    /* broker ID → rack */
    wmem_map_t *interned; /* set of struct kafka_broker */
    uint32_t generation;  /* incremented for each new address */
};

static unsigned hash_broker(const void *key)
{
    const struct kafka_broker *broker = key;

    return KAFKA_HASH_WORDS(broker->id, kafka_endpoint_hash(&broker->endpoint), (uintptr_t)broker->provisional);
}

static gboolean is_same_broker(const void *a, const void *b)
{
    const struct kafka_broker *one = a;
    const struct kafka_broker *other = b;

    return one->id == other->id && one->provisional == other->provisional &&
           kafka_endpoints_equal(&one->endpoint, &other->endpoint);
}

struct kafka_brokers *kafka_brokers_new(wmem_allocator_t *scope)
{
    struct kafka_brokers *brokers = wmem_new0(scope, struct kafka_brokers);

    brokers->scope = scope;
    brokers->all = wmem_map_new(scope, kafka_endpoint_hash, kafka_endpoints_equal);
    brokers->active = wmem_map_new(scope, kafka_endpoint_hash, kafka_endpoints_equal);
    brokers->racks = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
    brokers->interned = wmem_map_new(scope, hash_broker, is_same_broker);
    return brokers;
}

static struct listener *find_address(const struct kafka_brokers *brokers, const struct kafka_endpoint *at)
{
    return at->length > 0 ? wmem_map_lookup(brokers->all, at) : NULL;
}

static const struct listener *find_peer(const struct kafka_brokers *brokers, const struct kafka_broker_peer *peer)
{
    const struct listener *listener = find_address(brokers, &peer->endpoint);

    return listener == NULL && peer->translated != NULL ? find_address(brokers, peer->translated) : listener;
}

bool kafka_brokers_is_known(const struct kafka_brokers *brokers, const struct kafka_endpoint *at)
{
    return find_address(brokers, at) != NULL || wmem_map_contains(brokers->active, at);
}

/* An identified peer is in `all` already. */
void kafka_brokers_mark_active(struct kafka_brokers *brokers, const struct kafka_broker_peer *peer)
{
    if (peer->frame == 0 && peer->endpoint.length > 0 && !kafka_brokers_is_known(brokers, &peer->endpoint)) {
        wmem_map_insert(brokers->active, wmem_memdup(brokers->scope, &peer->endpoint, sizeof peer->endpoint), NULL);
    }
}

void kafka_brokers_add_address(struct kafka_brokers *brokers, const struct kafka_endpoint *at, int32_t id,
                               const char *host)
{
    struct listener *listener = find_address(brokers, at);

    if (listener == NULL) {
        listener = wmem_new(brokers->scope, struct listener);
        *listener = (struct listener){*at, id, host != NULL ? wmem_strdup(brokers->scope, host) : NULL};
        wmem_map_insert(brokers->all, &listener->at, listener);
        brokers->generation++;
    } else if (listener->id != id) {
        listener->id = -1;
    }
}

void kafka_broker_peer_set_id(struct kafka_broker_peer *peer, int32_t id, uint32_t frame)
{
    if (peer->frame == 0) {
        peer->frame = frame;
        peer->id = id;
    } else if (peer->id != id) {
        peer->id = -1;
    }
}

/* Returns whether any broker can serve the API. Clients send these requests while bootstrapping. */
static bool is_bootstrap_api(int16_t api_key)
{
    return api_key == KAFKA_API_API_VERSIONS || api_key == KAFKA_API_SASL_HANDSHAKE ||
           api_key == KAFKA_API_SASL_AUTHENTICATE || api_key == KAFKA_API_METADATA ||
           api_key == KAFKA_API_DESCRIBE_CLUSTER;
}

void kafka_brokers_resolve(const struct kafka_brokers *brokers, struct kafka_broker_peer *peer, int16_t api_key,
                           uint32_t frame)
{
    if (peer->frame != 0 || peer->checked_generation == brokers->generation || is_bootstrap_api(api_key)) {
        return;
    }
    const struct listener *listener = find_peer(brokers, peer);
    peer->checked_generation = brokers->generation;
    if (listener != NULL && listener->id >= 0) {
        kafka_broker_peer_set_id(peer, listener->id, frame);
    }
}

int32_t kafka_brokers_find(const struct kafka_brokers *brokers, const struct kafka_broker_peer *peer, uint32_t frame,
                           bool is_later_pass)
{
    if (peer->frame != 0) {
        return is_later_pass || peer->frame <= frame ? peer->id : -1;
    }
    const struct listener *listener = is_later_pass ? find_peer(brokers, peer) : NULL;
    return listener != NULL ? listener->id : -1;
}
const char *kafka_brokers_host(const struct kafka_brokers *brokers, const struct kafka_endpoint *at, int32_t id)
{
    const struct listener *listener = find_address(brokers, at);

    return listener != NULL && listener->id == id ? listener->host : NULL;
}

void kafka_brokers_set_rack(struct kafka_brokers *brokers, int32_t id, const char *rack)
{
    wmem_map_insert(brokers->racks, GINT_TO_POINTER(id), (void *)rack);
}

const char *kafka_brokers_rack(const struct kafka_brokers *brokers, int32_t id)
{
    return id >= 0 ? wmem_map_lookup(brokers->racks, GINT_TO_POINTER(id)) : NULL;
}

static const struct kafka_broker *intern(struct kafka_brokers *brokers, const struct kafka_endpoint *at, int32_t id,
                                         const struct kafka_broker_peer *provisional)
{
    const struct kafka_broker key = {.endpoint = *at, .id = id, .provisional = provisional};
    struct kafka_broker *broker = wmem_map_lookup(brokers->interned, &key);

    if (broker == NULL) {
        broker = wmem_memdup(brokers->scope, &key, sizeof key);
        broker->address = kafka_format_endpoint(brokers->scope, at);
        wmem_map_insert(brokers->interned, broker, broker);
    }
    return broker;
}

const struct kafka_broker *kafka_broker_intern(struct kafka_brokers *brokers, const struct kafka_broker_peer *peer)
{
    int32_t id = peer->id >= 0 ? peer->id : ID_AMBIGUOUS;

    return intern(brokers, &peer->endpoint, peer->frame != 0 ? id : ID_UNKNOWN, peer->is_provisional ? peer : NULL);
}

const struct kafka_broker *kafka_broker_resolve(struct kafka_brokers *brokers, const struct kafka_broker *broker)
{
    if (broker != NULL && broker->provisional != NULL) {
        broker = intern(brokers, &broker->provisional->endpoint, broker->id, NULL);
    }
    const struct listener *listener =
        broker != NULL && broker->id == ID_UNKNOWN ? find_address(brokers, &broker->endpoint) : NULL;

    return listener != NULL && listener->id >= 0 ? intern(brokers, &broker->endpoint, listener->id, NULL) : broker;
}
