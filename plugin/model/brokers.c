/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stores the evidence for the rules in brokers.h as facts. A fact maps a key, such as an advertised host and port, to a
 * broker. It stops identifying one once two brokers have claimed it. Facts from connections to an endpoint include its
 * restart count in their key, because another broker may take over the address.
 *
 * kafka_broker_of() takes the first applicable fact in the table of look_up() whose cluster does not conflict with the
 * connection's. The connection's own evidence overrides it if its rule is at least as strong. kafka_peer_update()
 * caches the result until a fact changes.
 */
#include "model/brokers.h"

#include "containers/hash.h"
#include "model/clusters.h"
#include "model/dns.h"
#include "net/connections.h"
#include "net/deferred/deferred.h"
#include "net/track/sources.h"

/* What a fact is about. Each comment gives the text and the number of its key. */
enum subject {
    ADVERTISED, /* a host name or IP address, or NULL for any name; the port, or 0 for any */
    FOLLOWER,   /* a follower's IP address; the port that it fetches from */
    SERVER,     /* an IP address; the port and the number of restarts. The fact comes from connections to it. */
    RESOLVED,   /* as for SERVER, but from connections that only DNS identifies */
    HOST,       /* a host; 0. The fact comes from connections to any of its ports that are not advertised by address. */
    MEMBER,     /* a host, or NULL for any; as for SERVER, or 0 for any port. The fact has only the cluster. */
    NODE_ID,    /* NULL; an ID. The fact has the clusters that use it. */
    LISTENER,   /* a cluster ID, or NULL for any; the node ID and a port */
    LOCATION,   /* as for LISTENER, but the text is an advertised IP address */
    RACK,       /* a cluster ID, or NULL for any; the node ID */
};

struct key {
    enum subject subject;
    const char *text; /* interned */
    uint64_t number;
};

struct fact {
    struct key key;
    struct kafka_broker_id node; /* the ID is negative after a conflict, and the cluster is a label */
    uint32_t frame;              /* of the first evidence */
    uint32_t conflict_frame;     /* 0 if there was no conflict */
    /* The value of a LISTENER, LOCATION or RACK; a SERVER's TLS server name; an ADVERTISED broker's former address. */
    const char *text;
};

struct kafka_brokers {
    wmem_allocator_t *scope;
    struct kafka_deferred *deferred;
    wmem_map_t *facts;     /* struct key → struct fact */
    wmem_map_t *endpoints; /* set of struct kafka_endpoint */
    uint32_t generation;   /* incremented when a fact changes */
};

static unsigned hash_key(const void *data)
{
    const struct key *key = data;

    return KAFKA_HASH_WORDS(key->subject, (uintptr_t)key->text, key->number);
}

static gboolean keys_equal(const void *one, const void *other)
{
    const struct key *a = one;
    const struct key *b = other;

    return a->subject == b->subject && a->text == b->text && a->number == b->number;
}

struct kafka_brokers *kafka_brokers_new(wmem_allocator_t *scope, struct kafka_deferred *deferred)
{
    const struct kafka_brokers brokers = {
        .scope = scope,
        .deferred = deferred,
        .facts = wmem_map_new(scope, hash_key, keys_equal),
        .endpoints = wmem_map_new(scope, kafka_endpoint_hash, kafka_endpoints_equal),
        .generation = 1,
    };

    return wmem_memdup(scope, &brokers, sizeof brokers);
}

/* Never returns NULL: an unknown fact has frame 0 and no ID. */
static const struct fact *find(const struct kafka_model *model, struct key key)
{
    static const struct fact unknown = {.node.id = -1};
    const struct fact *fact = wmem_map_lookup(model->brokers->facts, &key);

    return fact != NULL ? fact : &unknown;
}

static bool nodes_conflict(struct kafka_broker_id one, struct kafka_broker_id other)
{
    return one.id != other.id || kafka_clusters_differ(one.cluster, other.cluster);
}

/* Adds a fact, or merges `node` into it. A `text` other than NULL replaces the previous one. */
static void record(const struct kafka_model *model, struct key key, struct kafka_broker_id node, const char *text,
                   uint32_t frame)
{
    struct kafka_brokers *brokers = model->brokers;
    struct fact *fact = wmem_map_lookup(brokers->facts, &key);

    if (fact == NULL) {
        fact = wmem_memdup(model->scope, &(struct fact){key, node, frame, .text = text}, sizeof *fact);
        wmem_map_insert(brokers->facts, &fact->key, fact);
        brokers->generation++;
    }
    const struct fact old = *fact;
    if (old.node.id >= 0 && nodes_conflict(old.node, node)) {
        fact->node.id = -1;
        fact->conflict_frame = frame;
    }
    fact->node.cluster = kafka_clusters_join(old.node.cluster, node.cluster);
    fact->text = text != NULL ? text : old.text;
    brokers->generation +=
        fact->node.id != old.node.id || fact->node.cluster != old.node.cluster || fact->text != old.text;
}

/* Interns and frees `text`, which may be NULL. `is_quoted` is true if it comes from a Kafka message. */
static const char *intern(const struct kafka_model *model, char *text, bool is_quoted)
{
    const char *interned = text != NULL ? kafka_strings_intern(model->strings, text, is_quoted)->text : NULL;

    wmem_free(NULL, text);
    return interned;
}

static const char *ip_address(const struct kafka_model *model, const struct kafka_endpoint *at)
{
    return intern(model, kafka_format_address(NULL, at), false);
}

/* Returns the interned "host:port", or NULL without a host. `is_quoted` is true if it comes from a Kafka message. */
static const char *with_port(const struct kafka_model *model, const char *host, uint16_t port, bool is_quoted)
{
    /* Use the real text, even while the name is hidden. */
    host = kafka_name_key(host);
    if (host == NULL) {
        return NULL;
    }
    bool is_ipv6 = strchr(host, ':') != NULL;
    return intern(model, wmem_strdup_printf(NULL, is_ipv6 ? "[%s]:%u" : "%s:%u", host, port), is_quoted);
}

/* An advertised host: a name, an IP address, or the two addresses of "localhost". */
struct host {
    const char *name; /* interned, in the form of a TLS server name; NULL if there are addresses */
    unsigned count;
    struct kafka_endpoint addresses[2];
};

/* The result is empty if the host or port is invalid. */
static struct host parse_host(const struct kafka_model *model, struct kafka_name name, int32_t port)
{
    struct host host = {0};
    char text[KAFKA_HOST_SIZE] = {0};

    if (port <= 0 || port > UINT16_MAX || name.length == 0 || name.length >= sizeof text) {
        return host;
    }
    for (size_t i = 0; i < name.length; i++) {
        text[i] = g_ascii_tolower((char)name.bytes[i]);
    }
    host.count = kafka_parse_endpoints(text, (uint16_t)port, host.addresses);
    if (host.count == 0) {
        /* A server name has no trailing dot (RFC 6066, section 3). Without it, "10.0.0.1." would be an address. */
        bool has_dot = name.length > 1 && text[name.length - 1] == '.' && !g_ascii_isdigit(text[name.length - 2]);
        host.name = kafka_model_intern(model, (struct kafka_name){(const uint8_t *)text, name.length - has_dot});
    }
    return host;
}

const char *kafka_listener_name(const struct kafka_model *model, struct kafka_name host, int32_t port)
{
    const struct host parsed = parse_host(model, host, port);

    return with_port(model, parsed.count > 0 ? ip_address(model, parsed.addresses) : parsed.name, (uint16_t)port,
                     parsed.count == 0);
}

static const char *server_name(const struct kafka_broker_peer *peer)
{
    return peer->flow != NULL ? kafka_tcp_server_name(peer->flow) : NULL;
}

/* Interns a TLS server name. Returns NULL for NULL, for an IP address and for "localhost". */
static const char *intern_name(const struct kafka_model *model, const char *name)
{
    struct kafka_endpoint unused[2];

    if (name == NULL || kafka_parse_endpoints(name, 0, unused) != 0) {
        return NULL;
    }
    return kafka_strings_intern(model->strings, name, false)->text;
}

/* Returns the peer's interned server name, or else its IP address. */
static const char *host_of(const struct kafka_model *model, const struct kafka_broker_peer *peer)
{
    const char *name = intern_name(model, server_name(peer));

    return name != NULL ? name : ip_address(model, &peer->endpoint);
}

static struct key server_key(enum subject subject, const char *host, const struct kafka_broker_peer *peer)
{
    uint64_t restarts = peer->flow != NULL ? peer->flow->restarts : 0;

    return (struct key){subject, host, restarts << 16 | peer->endpoint.port};
}

static struct key node_key(enum subject subject, struct kafka_broker_id node, uint16_t port)
{
    return (struct key){subject, node.cluster, (uint64_t)(uint32_t)node.id << 16 | port};
}

/* Records a text for a broker, and also for its ID alone, in case a connection's cluster is unknown. */
static void set_text(const struct kafka_model *model, struct key key, struct kafka_broker_id node, const char *text)
{
    record(model, key, node, text, 0);
    key.text = NULL;
    record(model, key, node, text, 0);
}

static const char *find_text(const struct kafka_model *model, struct key key)
{
    const struct fact *fact = find(model, key);

    return fact->node.id >= 0 ? fact->text : NULL;
}

void kafka_brokers_add_endpoint(struct kafka_brokers *brokers, const struct kafka_endpoint *at)
{
    if (at->length > 0 && !kafka_brokers_is_known(brokers, at)) {
        wmem_map_insert(brokers->endpoints, wmem_memdup(brokers->scope, at, sizeof *at), NULL);
        kafka_deferred_follow_port(brokers->deferred, at->port);
    }
}

bool kafka_brokers_is_known(const struct kafka_brokers *brokers, const struct kafka_endpoint *at)
{
    return wmem_map_contains(brokers->endpoints, at);
}

struct kafka_hostname *kafka_brokers_advertise(const struct kafka_model *model, struct kafka_broker_id node,
                                               struct kafka_name host, int32_t port, struct kafka_broker_peer *sender,
                                               uint32_t frame)
{
    if (node.id < 0) {
        return NULL;
    }
    const struct host parsed = parse_host(model, host, port);
    record(model, (struct key){NODE_ID, NULL, (uint64_t)node.id}, node, NULL, frame);
    if (parsed.name != NULL) {
        kafka_deferred_follow_port(model->brokers->deferred, (uint16_t)port);
        record(model, (struct key){ADVERTISED, parsed.name, (uint16_t)port}, node, NULL, frame);
        record(model, (struct key){ADVERTISED, parsed.name, 0}, node, NULL, frame);
        record(model, (struct key){ADVERTISED, NULL, (uint16_t)port}, node, NULL, frame);
        set_text(model, node_key(LISTENER, node, (uint16_t)port), node,
                 with_port(model, parsed.name, (uint16_t)port, true));
    }
    const struct key location = node_key(LOCATION, node, (uint16_t)port);
    const char *before = find(model, location)->text;
    const char *now = ip_address(model, parsed.addresses);
    record(model, location, node, now, frame);
    for (const struct kafka_endpoint *at = parsed.addresses; at < parsed.addresses + parsed.count; at++) {
        kafka_brokers_add_endpoint(model->brokers, at);
        record(model, (struct key){ADVERTISED, ip_address(model, at), at->port}, node, before != now ? before : NULL,
               frame);
        /* A broker that lists its own address is identified even if others have had that address. */
        if (sender != NULL && kafka_endpoints_equal(at, &sender->endpoint)) {
            kafka_peer_add_evidence(model, sender, KAFKA_RULE_ADDRESS, node, frame);
        }
    }
    return parsed.name != NULL ? kafka_hostname_get(model->dns, parsed.name) : NULL;
}

void kafka_brokers_add_follower(const struct kafka_model *model, int32_t id, const struct kafka_endpoint *client,
                                const struct kafka_broker_peer *leader, uint32_t frame)
{
    if (!kafka_addresses_equal(client, &leader->endpoint) && !kafka_endpoint_is_loopback(client)) {
        record(model, (struct key){FOLLOWER, ip_address(model, client), leader->endpoint.port},
               (struct kafka_broker_id){leader->known.node.cluster, id}, NULL, frame);
    }
}

void kafka_peer_add_evidence(const struct kafka_model *model, struct kafka_broker_peer *peer,
                             enum kafka_broker_rule rule, struct kafka_broker_id node, uint32_t frame)
{
    if (peer->rule != KAFKA_RULE_NONE && rule > peer->rule) {
        return;
    }
    if (rule == peer->rule && nodes_conflict(peer->node, node)) {
        node.id = -1;
    }
    peer->rule = rule;
    peer->node = node;
    peer->generation = 0;
    if (peer->endpoint.length == 0) {
        return;
    }
    record(model, server_key(SERVER, ip_address(model, &peer->endpoint), peer), node,
           intern_name(model, server_name(peer)), frame);
    if (node.id >= 0 && rule != KAFKA_RULE_ADDRESS) {
        record(model, (struct key){HOST, host_of(model, peer), 0}, node, NULL, frame);
    }
    /* If an advertised port leads to another broker, ports are mapped, and that one identifies nothing. */
    const struct key port = {ADVERTISED, NULL, peer->endpoint.port};
    if (node.id >= 0 && find(model, port)->node.id >= 0) {
        record(model, port, node, NULL, frame);
    }
}

void kafka_peer_set_cluster(const struct kafka_model *model, struct kafka_broker_peer *peer, const char *cluster)
{
    if (cluster == NULL || cluster == peer->cluster) {
        return;
    }
    peer->cluster = kafka_clusters_join(peer->cluster, cluster);
    peer->generation = 0;
    const char *host = host_of(model, peer);
    if (host != NULL) {
        record(model, server_key(MEMBER, host, peer), (struct kafka_broker_id){cluster, -1}, NULL, 0);
        record(model, (struct key){MEMBER, host, 0}, (struct kafka_broker_id){cluster, -1}, NULL, 0);
        record(model, (struct key){MEMBER, NULL, 0}, (struct kafka_broker_id){cluster, -1}, NULL, 0);
    }
}

/* Returns the broker name that the client had resolved to the server's address, or NULL. */
static const char *resolved_name(const struct kafka_tcp_flow *server)
{
    const struct kafka_dns_query *answer = server != NULL ? server->tcp->dns_answer : NULL;

    if (answer == NULL) {
        return NULL;
    }
    /* If the broker has left Metadata between the lookup and the connection, another may have taken its address. */
    const struct kafka_hostname *name = answer->lookups->name;
    uint32_t left = kafka_hostname_listed_since(name) != 0 ? name->left.frame : name->listed.frame;
    bool is_stale = left != 0 && left < server->tcp->first.frame &&
                    (answer->listed_since == 0 || answer->listed_since != kafka_hostname_listed_since(name));
    return is_stale && server->has_origin ? NULL : name->text;
}

/*
 * Returns whether a router may have chosen the broker, by a server name or a proxy handshake. It can do so once the
 * client has sent data. `flow` may be NULL.
 */
static bool may_have_router(const struct kafka_tcp_flow *flow, bool has_server_name)
{
    if (flow == NULL || flow->tcp->talker == NULL) {
        return false;
    }
    bool has_proxy_handshake = flow->has_preamble && !flow->tcp->has_tls_handshake;
    return has_server_name || has_proxy_handshake;
}

/* Returns whether a connection began after `frame`, to a server that has never sent anything. `flow` may be NULL. */
static bool is_unanswered_attempt(const struct kafka_tcp_flow *flow, uint32_t frame)
{
    return flow != NULL && flow->tcp->first.frame > frame && !flow->source->has_sent && flow->tcp->talker == NULL;
}

/*
 * Identifies a peer's broker by the rules that need no message on the connection itself. The first match sets the ID.
 * `name` is the TLS server name, or NULL. In a key, NULL stands for any host and 0 for any port.
 */
static void look_up(const struct kafka_model *model, const struct kafka_broker_peer *peer, const char *name,
                    struct kafka_broker *broker)
{
    const struct kafka_tcp *tcp = peer->flow != NULL ? peer->flow->tcp : NULL;
    const char *ip = ip_address(model, &peer->endpoint);
    uint16_t port = peer->endpoint.port;
    uint32_t start = tcp != NULL ? tcp->first.frame : UINT32_MAX;
    /* A redirect usually leads to one proxy for all brokers. */
    const struct kafka_endpoint *translated =
        tcp != NULL && !tcp->is_redirected && tcp->translated.length > 0 ? &tcp->translated : &peer->endpoint;
    const struct fact *advertised = find(model, (struct key){ADVERTISED, ip, port});
    const struct fact *server = find(model, server_key(SERVER, ip, peer));
    const struct fact *by_port = find(model, (struct key){ADVERTISED, NULL, port});
    bool may_be_routed = may_have_router(peer->flow, name != NULL || server->text != NULL);
    bool is_reassigned = server->frame < advertised->conflict_frame && advertised->conflict_frame < start;
    /* A connection from before the capture that gets no packet back may have led to a previous owner of the address. */
    bool is_dead = tcp != NULL && peer->flow->last.frame == 0 && kafka_tcp_peer(peer->flow)->syn.frame == 0 &&
                   start < server->frame;
    /* If a broker has moved to this address, the connections that had ended by then led to its predecessor. */
    bool precedes_move =
        advertised->text != NULL && tcp != NULL && MAX(start, peer->flow->last_payload.frame) < advertised->frame;
    /* Only Metadata lists all brokers, and so shows that a name or a port is unique. */
    bool has_metadata = find(model, (struct key){MEMBER, NULL, 0})->node.cluster != NULL;
    /* Other clusters use the same ports: the host must have sent Metadata, or be one that was tried afterward. */
    bool is_related = find(model, (struct key){MEMBER, ip, 0})->node.cluster != NULL ||
                      is_unanswered_attempt(peer->flow, by_port->frame);
    bool has_sent_payload = tcp != NULL && peer->flow->last_payload.frame != 0;
    const char *resolved = resolved_name(peer->flow);
    const struct {
        const struct fact *fact;
        enum kafka_broker_rule rule;
        bool applies;
    } rules[] = {
        {find(model, (struct key){ADVERTISED, name, port}), KAFKA_RULE_SERVER_NAME, name != NULL},
        {find(model, (struct key){ADVERTISED, name, 0}), KAFKA_RULE_SERVER_NAME, name != NULL && has_metadata},
        {advertised, KAFKA_RULE_ADDRESS, !precedes_move},
        {find(model, (struct key){ADVERTISED, ip_address(model, translated), translated->port}), KAFKA_RULE_ADDRESS,
         translated != &peer->endpoint},
        {server, KAFKA_RULE_SAME_ADDRESS, !may_be_routed && !is_reassigned && !is_dead},
        {find(model, (struct key){FOLLOWER, ip, port}), KAFKA_RULE_REPLICA_ID, !may_be_routed && server->frame == 0},
        {by_port, KAFKA_RULE_PORT, !may_be_routed && has_metadata && is_related},
        {find(model, (struct key){ADVERTISED, resolved, port}), KAFKA_RULE_DNS,
         resolved != NULL && !may_be_routed && server->conflict_frame == 0},
        {find(model, server_key(RESOLVED, ip, peer)), KAFKA_RULE_DNS,
         !may_be_routed && server->frame == 0 && has_sent_payload},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rules); i++) {
        const struct kafka_broker_id node = rules[i].fact->node;
        if (rules[i].applies && node.id >= 0 && !kafka_clusters_differ(node.cluster, broker->node.cluster)) {
            if (node.cluster != NULL) {
                broker->node.cluster = node.cluster;
            }
            broker->node.id = node.id;
            broker->rule = rules[i].rule;
            return;
        }
    }
    if (broker->node.cluster == NULL) {
        broker->node.cluster = kafka_cluster_id(advertised->node.cluster);
    }
}

/* Derives the broker's addresses from its host and its ID. */
static void set_addresses(const struct kafka_model *model, const struct kafka_broker_peer *peer, const char *ip,
                          struct kafka_broker *broker)
{
    uint16_t port = peer->endpoint.port;
    const char *sent = intern_name(model, peer->flow != NULL ? peer->flow->tcp->server_name : NULL);
    /* A port alone does not show that the client used the advertised name, which may be the one that fails. */
    bool is_by_name = broker->rule > KAFKA_RULE_ADDRESS && broker->rule != KAFKA_RULE_PORT;
    const char *advertised = is_by_name ? kafka_broker_listener(model, broker->node, port) : NULL;

    broker->endpoint = with_port(model, ip, port, false);
    broker->address = broker->host != ip ? with_port(model, broker->host, port, false) : broker->endpoint;
    broker->target = sent != NULL ? with_port(model, sent, port, false) : broker->endpoint;
    broker->listener = advertised != NULL ? advertised : broker->address;
    if (find(model, (struct key){HOST, broker->host, 0})->conflict_frame != 0) {
        broker->host = broker->address;
    }
}

static bool is_current(const struct kafka_model *model, const struct kafka_broker_peer *peer)
{
    return peer->generation == model->brokers->generation && peer->server_name == server_name(peer);
}

struct kafka_broker kafka_broker_of(const struct kafka_model *model, const struct kafka_broker_peer *peer)
{
    if (peer == NULL) {
        return (struct kafka_broker){.node.id = -1};
    }
    if (is_current(model, peer)) {
        return peer->known;
    }
    const char *name = intern_name(model, server_name(peer));
    const char *ip = ip_address(model, &peer->endpoint);
    const char *host = name != NULL ? name : ip;
    const char *cluster = kafka_cluster_id(
        peer->cluster != NULL ? peer->cluster : find(model, server_key(MEMBER, host, peer))->node.cluster);
    struct kafka_broker broker = {.node = {cluster, -1}};

    if (peer->endpoint.length > 0) {
        look_up(model, peer, name, &broker);
    }
    /* A lower rule is stronger. */
    bool own_evidence_wins =
        peer->rule != KAFKA_RULE_NONE && (broker.rule == KAFKA_RULE_NONE || peer->rule <= broker.rule);
    if (own_evidence_wins && !kafka_clusters_differ(peer->node.cluster, cluster)) {
        if (peer->node.cluster != NULL) {
            broker.node.cluster = peer->node.cluster;
        }
        broker.node.id = peer->node.id;
        broker.rule = peer->rule;
    }
    broker.node = kafka_broker_id_resolve(model, broker.node);
    broker.host = broker.rule == KAFKA_RULE_ADDRESS ? ip : host;
    set_addresses(model, peer, ip, &broker);
    return broker;
}

void kafka_peer_update(const struct kafka_model *model, struct kafka_broker_peer *peer, uint32_t frame)
{
    if (!is_current(model, peer)) {
        peer->known = kafka_broker_of(model, peer);
        peer->generation = model->brokers->generation;
        peer->server_name = server_name(peer);
        if (peer->known.rule == KAFKA_RULE_DNS) {
            record(model, server_key(RESOLVED, ip_address(model, &peer->endpoint), peer), peer->known.node, NULL,
                   frame);
        }
    }
    /* Keep a match by address, in case that is reassigned. A bootstrapping client may be in a new cluster. */
    enum kafka_broker_rule rule = peer->known.rule;
    if (peer->is_working && rule != peer->rule && rule == KAFKA_RULE_ADDRESS) {
        kafka_peer_add_evidence(model, peer, rule, peer->known.node, frame);
    }
}

bool kafka_brokers_equal(const struct kafka_broker *one, const struct kafka_broker *other)
{
    return !kafka_clusters_differ(one->node.cluster, other->node.cluster) &&
           (one->node.id >= 0 && other->node.id >= 0 ? one->node.id == other->node.id : one->address == other->address);
}

struct kafka_broker_id kafka_broker_id_resolve(const struct kafka_model *model, struct kafka_broker_id node)
{
    if (node.cluster == NULL && node.id >= 0) {
        node.cluster = kafka_cluster_id(find(model, (struct key){NODE_ID, NULL, (uint64_t)node.id})->node.cluster);
    }
    return node;
}

struct kafka_broker_id kafka_broker_by_name(const struct kafka_model *model, const char *name)
{
    return find(model, (struct key){ADVERTISED, name, 0})->node;
}

const char *kafka_broker_listener(const struct kafka_model *model, struct kafka_broker_id node, uint16_t port)
{
    return find_text(model, node_key(LISTENER, node, port));
}

void kafka_broker_set_rack(const struct kafka_model *model, struct kafka_broker_id node, const char *rack)
{
    set_text(model, node_key(RACK, node, 0), node, rack);
}

const char *kafka_broker_rack(const struct kafka_model *model, struct kafka_broker_id node)
{
    return find_text(model, node_key(RACK, node, 0));
}
