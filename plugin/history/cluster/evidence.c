/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Records the brokers that responses advertise, and the replica IDs of followers. A successful ListOffsets, Produce or
 * Fetch identifies the connection's broker as the partition's latest known leader. A successful group request
 * identifies it as the coordinator that FindCoordinator named to the same client.
 *
 * The leader or coordinator must have been named within MAX_AGE. If that was more than FRESH_AGE ago and contradicts
 * the broker identified so far, a conflict is recorded instead (see add_evidence() for exceptions). A success is
 * ignored if the leader is disputed, the cluster is ambiguous, or a follower or former leader may have answered.
 */
#include "history/cluster/evidence.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "history/coverage.h"
#include "model/clusters.h"
#include "model/dns.h"
#include "model/partitions.h"
#include "net/copies.h"

/* A leader or coordinator can move without a trace in the capture, so what was said about it expires. */
#define MAX_AGE (30000 * KAFKA_MILLISECOND)

/* Up to this age, it even overrides what other connections have shown about the address. */
#define FRESH_AGE (1000 * KAFKA_MILLISECOND)

/*
 * Records that the connection leads to `node`, which was named as leader or coordinator at time `named`, unless the
 * request is too far from that time. After FRESH_AGE, a contradiction is recorded as a conflict (-1), unless the known
 * ID came from the TLS server name, the port or DNS.
 */
static void add_evidence(const struct kafka_decoded *response, enum kafka_broker_rule rule, struct kafka_broker_id node,
                         const nstime_t *named)
{
    struct kafka_broker_peer *peer = &response->connection->broker;
    int64_t age = kafka_time_between(named, &response->exchange->request_time);
    bool contradicts = peer->known.node.id >= 0 && peer->known.node.id != node.id &&
                       peer->known.rule < KAFKA_RULE_PORT && peer->known.rule != KAFKA_RULE_SERVER_NAME;

    if (node.id >= 0 && age >= -FRESH_AGE && age <= MAX_AGE) {
        if (contradicts && age > FRESH_AGE) {
            node.id = -1;
        }
        kafka_peer_add_evidence(response->history->model, peer, rule, node, response->info.at.frame);
    }
}

/* Returns the cluster label of the connection, or else that of its client. */
static const char *find_cluster(const struct kafka_decoded *response)
{
    const char *cluster = kafka_peer_cluster(response->history->model, &response->connection->broker);

    return cluster != NULL ? cluster : response->sender->client->cluster;
}

/*
 * Returns the latest leadership of a partition in the connection's cluster, or NULL if that is ambiguous. Each form of
 * the partition (by topic name or ID) has two candidates: `leadership`, and `elsewhere` for another cluster.
 */
static const struct kafka_leadership *find_leadership(const struct kafka_decoded *response,
                                                      const struct kafka_partition *partition)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    const struct kafka_leadership *latest = NULL;
    const char *own = find_cluster(response);
    const char *label = NULL;

    for (unsigned i = 0; i < 2 * forms.count; i++) {
        const struct kafka_leadership *each = i % 2 == 0 ? forms.all[i / 2]->leadership : forms.all[i / 2]->elsewhere;
        if (each != NULL && !kafka_clusters_differ(each->cluster, own)) {
            label = kafka_clusters_join(label, each->cluster);
            if (latest == NULL || each->frame > latest->frame) {
                latest = each;
            }
        }
    }
    /* A client that started before the capture may use the same topic name in a cluster whose Metadata is missing. */
    bool may_be_elsewhere = own == NULL && label != NULL && response->connection->lacks_handshake;
    return !kafka_clusters_are_several(label) && !may_be_elsewhere ? latest : NULL;
}

/* Returns whether a former leader may have answered, because it had not yet learned of a change. */
static bool may_be_former_leader(const struct kafka_decoded *response, const struct kafka_leadership *known)
{
    const struct kafka_exchange *request = response->exchange;

    if (request->request_frame < known->named.frame) {
        return true;
    }
    /* Assume that a connection opened after the leader was named goes to that leader. */
    if (response->connection->first_frame >= known->named.frame) {
        return false;
    }
    /* A former leader still serves Fetch v11+ as a follower (KIP-392), unless the epoch is stale (KIP-320). */
    if (request->api_key == KAFKA_API_FETCH && request->api_version >= 11 && !response->connection->broker.has_epochs) {
        return true;
    }
    bool may_have_changed = known->leader_frame != 0 || known->logged.frame != 0;
    return may_have_changed && kafka_time_between(&known->named.time, &request->request_time) < FRESH_AGE;
}

/* Returns whether the leader was reported again after `checked_frame`, and has not changed. 0 means never checked. */
static bool is_reconfirmed(const struct kafka_leadership *known, uint32_t checked_frame)
{
    if (known->frame <= checked_frame) {
        return false;
    }
    return checked_frame == 0 || known->leader_frame < checked_frame;
}

/*
 * Identifies the connection's broker as the leader of the partitions that it served without error, unless a stronger
 * (lower) rule has. Only the first success after each report of a leader counts, when the report is freshest.
 */
static void track_leader(const struct kafka_decoded *response, enum kafka_broker_rule rule)
{
    struct kafka_broker_peer *peer = &response->connection->broker;
    uint32_t checked = peer->rule == rule ? peer->checked_frame : 0;

    if (peer->rule != KAFKA_RULE_NONE && peer->rule < rule) {
        return;
    }
    KAFKA_FOR_EACH_ITEM (item, response) {
        const struct kafka_partition *partition = item->partition;
        if (!item->has_error || item->error != 0 || partition->topic == NULL) {
            continue;
        }
        if (partition->topic->ref.is_id && partition->leadership != NULL && partition->elsewhere == NULL) {
            kafka_peer_set_cluster(response->history->model, peer, partition->leadership->cluster);
        }
        const struct kafka_leadership *known = find_leadership(response, partition);
        if (known == NULL || known->is_disputed) {
            continue;
        }
        if (is_reconfirmed(known, checked) && !may_be_former_leader(response, known)) {
            add_evidence(response, rule, (struct kafka_broker_id){known->cluster, known->leader}, &known->confirmed);
        }
    }
    if (peer->rule == rule) {
        peer->checked_frame = response->info.at.frame;
    }
}

static void track_coordinator(const struct kafka_decoded *response)
{
    const struct kafka_coordinator *named = &response->sender->client->coordinator;
    const struct kafka_contents *contents = kafka_contents(response);

    if (named->group != NULL && named->group == response->sender->group &&
        response->connection->broker.rule != KAFKA_RULE_COORDINATOR &&
        named->at.frame < response->exchange->request_frame && contents->result == KAFKA_WALK_COMPLETE &&
        !contents->has_errors &&
        kafka_clusters_join(named->node.cluster, find_cluster(response)) == kafka_cluster_id(find_cluster(response))) {
        add_evidence(response, KAFKA_RULE_COORDINATOR, named->node, &named->at.time);
    }
}

static void track_advertised(const struct kafka_decoded *response)
{
    const struct kafka_model *model = response->history->model;
    const struct kafka_contents *contents = kafka_contents(response);
    struct kafka_broker_peer *peer = &response->connection->broker;
    bool lists_all =
        response->info.api_key == KAFKA_API_METADATA || response->info.api_key == KAFKA_API_DESCRIBE_CLUSTER;
    bool is_metadata = response->info.api_key == KAFKA_API_METADATA && contents->result == KAFKA_WALK_COMPLETE;
    wmem_map_t *by_id = is_metadata ? wmem_map_new(response->pool, kafka_direct_hash, g_direct_equal) : NULL;
    wmem_array_t *names = NULL;

    kafka_peer_set_cluster(model, peer, kafka_model_intern(model, contents->cluster_id));
    for (uint32_t i = 0; i < kafka_list_count(contents->brokers); i++) {
        const struct kafka_advertised_broker *broker = wmem_array_index(contents->brokers, i);
        const struct kafka_broker_id node = {
            kafka_cluster_id(peer->cluster != NULL ? peer->cluster : peer->known.node.cluster), broker->id};
        struct kafka_hostname *name = kafka_brokers_advertise(model, node, broker->host, broker->port,
                                                              lists_all ? peer : NULL, response->info.at.frame);
        if (name != NULL && is_metadata) {
            kafka_list_add(&names, response->pool, (const void *)&name, sizeof(void *));
            wmem_map_insert(by_id, GINT_TO_POINTER(broker->id), name);
        }
        if (broker->rack.length > 0) {
            kafka_broker_set_rack(model, node, kafka_model_intern(model, broker->rack));
        }
        if (response->info.api_key == KAFKA_API_FIND_COORDINATOR && response->sender->group != NULL) {
            response->sender->client->coordinator =
                (struct kafka_coordinator){response->sender->group, node, response->info.at};
        }
    }
    if (names == NULL) {
        return;
    }
    kafka_hostnames_list(model->dns, names, &response->info.at);
    KAFKA_FOR_EACH_ITEM (item, response) {
        struct kafka_hostname *leader = wmem_map_lookup(by_id, GINT_TO_POINTER(item->leader));
        if (leader != NULL) {
            const struct kafka_leadership *known = find_leadership(response, item->partition);
            leader->led_frame = response->info.at.frame;
            leader->elected_frame =
                MAX(leader->elected_frame, known != NULL && known->leader == item->leader ? known->leader_frame : 0);
        }
    }
}

static void track_response(const struct kafka_decoded *response)
{
    switch (response->info.api_key) {
    case KAFKA_API_METADATA:
    case KAFKA_API_FIND_COORDINATOR:
    case KAFKA_API_DESCRIBE_CLUSTER:
    case KAFKA_API_SHARE_ACKNOWLEDGE:
        track_advertised(response);
        break;
    case KAFKA_API_LIST_OFFSETS:
        track_leader(response, KAFKA_RULE_LIST_OFFSETS);
        break;
    case KAFKA_API_PRODUCE:
        track_leader(response, KAFKA_RULE_PRODUCE);
        track_advertised(response);
        break;
    case KAFKA_API_FETCH:
    case KAFKA_API_SHARE_FETCH:
        if (response->exchange->needs_leader) {
            track_leader(response, KAFKA_RULE_FETCH);
        }
        track_advertised(response);
        break;
    case KAFKA_API_JOIN_GROUP:
    case KAFKA_API_SYNC_GROUP:
    case KAFKA_API_OFFSET_COMMIT:
    case KAFKA_API_OFFSET_FETCH:
    case KAFKA_API_HEARTBEAT:
    case KAFKA_API_CONSUMER_GROUP_HEARTBEAT:
    case KAFKA_API_SHARE_GROUP_HEARTBEAT:
    case KAFKA_API_STREAMS_GROUP_HEARTBEAT:
        track_coordinator(response);
        break;
    default:
        break;
    }
}

static void track_request(const struct kafka_decoded *request)
{
    const struct kafka_contents *contents = kafka_contents(request);
    struct kafka_connection *connection = request->connection;

    if (request->info.api_key == KAFKA_API_FETCH && contents->item_count > 0) {
        connection->broker.has_epochs = contents->items[0].leader_epoch >= 0;
    }
    /* A consumer with a rack may read from a follower (KIP-392). A truncated request may have had a rack. */
    request->exchange->needs_leader = contents->rack.length == 0 && contents->result == KAFKA_WALK_COMPLETE;
    /* A broker also fetches from the controllers, on a port that it does not listen on itself. */
    if (contents->fetch.replica >= 0 && !connection->is_replication && !kafka_client_is_raft(request->sender->client)) {
        kafka_brokers_add_follower(request->history->model, contents->fetch.replica, &connection->client_endpoint,
                                   &connection->broker, request->info.at.frame);
    }
}

/* Returns whether any broker can serve the API. Clients send these requests while bootstrapping. */
static bool is_bootstrap_api(int16_t api_key)
{
    return api_key == KAFKA_API_API_VERSIONS || api_key == KAFKA_API_SASL_HANDSHAKE ||
           api_key == KAFKA_API_SASL_AUTHENTICATE || api_key == KAFKA_API_METADATA ||
           api_key == KAFKA_API_DESCRIBE_CLUSTER;
}

void kafka_track_broker(const struct kafka_decoded *message)
{
    const struct kafka_model *model = message->history->model;
    struct kafka_broker_peer *peer = &message->connection->broker;

    peer->is_working |= !is_bootstrap_api(message->info.api_key);
    kafka_peer_update(model, peer, message->info.at.frame);
    if (message->info.body.message == NULL || kafka_tcp_is_copy(message->connection->tcp)) {
        return;
    }
    if (message->info.is_request) {
        track_request(message);
        return;
    }
    if (peer->rule == KAFKA_RULE_NONE || message->exchange->is_first_of_version) {
        kafka_brokers_add_endpoint(model->brokers, &peer->endpoint);
    }
    track_response(message);
    kafka_peer_update(model, peer, message->info.at.frame);
}

bool kafka_is_presumed_broker(const struct kafka_history *history, const struct kafka_tcp_flow *flow)
{
    const struct kafka_tcp *tcp = flow->tcp;
    const struct kafka_coverage_settings settings = {.is_kafka_port = history->tcp->is_kafka_port};

    if (tcp->client == flow) {
        return false;
    }
    bool carries_kafka = tcp->messages > 0 || tcp->has_request;
    if (tcp->client != NULL && carries_kafka) {
        return true;
    }
    if (kafka_brokers_is_known(history->model->brokers, &flow->sender) ||
        kafka_is_related_port(history->tcp, &settings, flow->sender.port)) {
        return true;
    }
    /* A conventional port suffices only if no payload could have shown the protocol. */
    bool has_no_plaintext = tcp->talker == NULL || tcp->has_tls_handshake || tcp->has_tls_data;
    return has_no_plaintext && kafka_is_conventional_port(flow->sender.port);
}

void kafka_track_server_name(const struct kafka_history *history, struct kafka_tcp *tcp)
{
    if (tcp->server_name != NULL && tcp->client != NULL && !tcp->is_name_tracked &&
        kafka_is_presumed_broker(history, kafka_tcp_peer(tcp->client))) {
        tcp->is_name_tracked = true;
        (void)kafka_hostname_get(history->model->dns,
                                 kafka_strings_intern(history->model->strings, tcp->server_name, false)->text);
    }
}
