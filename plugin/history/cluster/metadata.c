/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/cluster/metadata.h"

#include "containers/list.h"
#include "model/clusters.h"
#include "model/partitions.h"

/* Leader information expires, because leadership can move without any trace in the capture. */
#define LEADER_TTL (1000 * KAFKA_MILLISECOND)

static void add_name(void *context, const struct kafka_topic_mapping *mapping)
{
    const struct kafka_decoded *message = context;

    kafka_topics_add_name(message->history->model->topics, mapping, NULL, message->info.at.frame);
}

void kafka_metadata_track_names(const struct kafka_decoded *message, const struct kafka_body *body)
{
    const struct kafka_contents *contents = kafka_contents(message);

    if (body->message != kafka_apis[KAFKA_API_METADATA].response || body != &message->info.body) {
        kafka_find_topic_names(body, add_name, (void *)message);
        return;
    }
    struct kafka_model *model = message->history->model;
    const char *cluster = contents->cluster_id.length > 0 ? kafka_model_intern(model, contents->cluster_id) : NULL;
    for (uint32_t i = 0; contents->result != KAFKA_WALK_MALFORMED && i < kafka_list_count(contents->topics); i++) {
        const struct kafka_topic_status *topic = wmem_array_index(contents->topics, i);
        const struct kafka_topic_mapping mapping = {topic->id, (const char *)topic->name.bytes, topic->name.length};
        if (topic->id != NULL && !kafka_topic_id_is_reserved(topic->id) &&
            kafka_is_valid_topic_name(mapping.name, mapping.name_length)) {
            kafka_topics_add_name(model->topics, &mapping, cluster, message->info.at.frame);
        }
    }
}

/* What the brokers in a response mean for the one that sent it. */
struct addresses {
    const char *cluster_id; /* interned, or NULL */
    bool has_host_names;    /* at least one host is not an IP address */
    bool lists_peer;
    bool has_peer_moved; /* the sender is now advertised with a different host */
    int32_t peer_id;
};

static void add_broker(const struct kafka_decoded *response, const struct kafka_advertised_broker *broker,
                       struct addresses *found)
{
    struct kafka_model *model = response->history->model;
    const struct kafka_endpoint *peer = &response->connection->broker.endpoint;
    struct kafka_endpoint at[2];
    char host[256];

    if (broker->id >= 0 && broker->rack.length > 0) {
        kafka_brokers_set_rack(model->brokers, broker->id, kafka_model_intern(model, broker->rack));
    }
    if (broker->id < 0 || broker->port <= 0 || broker->port > UINT16_MAX || broker->host.length == 0 ||
        broker->host.length >= sizeof host) {
        return;
    }
    memcpy(host, broker->host.bytes, broker->host.length);
    host[broker->host.length] = '\0';
    unsigned count = kafka_parse_endpoints(host, (uint16_t)broker->port, at);
    const char *previous_host = kafka_brokers_host(model->brokers, peer, broker->id);
    found->has_host_names |= count == 0;
    found->has_peer_moved |= previous_host != NULL && strcmp(previous_host, host) != 0;
    for (unsigned i = 0; i < count; i++) {
        kafka_brokers_add_address(model->brokers, &at[i], broker->id, host);
        kafka_clusters_add_listener(model, found->cluster_id, &at[i]);
        if (kafka_endpoints_equal(&at[i], peer)) {
            found->peer_id = found->lists_peer && found->peer_id != broker->id ? -1 : broker->id;
            found->lists_peer = true;
        }
    }
}

/* Returns whether the addresses suffice to identify brokers. With a proxy or port mapping, even numeric ones do not. */
static bool track_addresses(const struct kafka_decoded *response)
{
    wmem_array_t *brokers = kafka_contents(response)->brokers;
    struct kafka_broker_peer *peer = &response->connection->broker;
    struct kafka_model *model = response->history->model;
    struct addresses found = {.cluster_id = kafka_model_intern(model, kafka_contents(response)->cluster_id)};

    if (found.cluster_id != NULL) {
        kafka_clusters_add_listener(model, found.cluster_id, &peer->endpoint);
    }
    for (uint32_t i = 0; i < kafka_list_count(brokers); i++) {
        add_broker(response, wmem_array_index(brokers, i), &found);
    }
    if (found.lists_peer || found.has_peer_moved) {
        kafka_broker_peer_set_id(peer, found.lists_peer ? found.peer_id : -1, response->info.at.frame);
    }
    return found.lists_peer && !found.has_host_names;
}

static void track_cluster(const struct kafka_decoded *response)
{
    const struct kafka_contents *contents = kafka_contents(response);
    struct kafka_model *model = response->history->model;

    if (contents->result == KAFKA_WALK_COMPLETE) {
        kafka_clusters_update(model, kafka_model_intern(model, contents->cluster_id), contents->brokers,
                              &response->info.at);
    }
}

static struct kafka_leadership *update_partition(const struct kafka_decoded *response, const struct kafka_item *item)
{
    const struct kafka_leadership_update update = {item->leader, item->leader_epoch, item->isr, item->isr_count,
                                                   &response->connection->broker.endpoint};

    return kafka_partition_update(response->history->model, item->partition, &update, &response->info.at);
}

static void track_leaders(const struct kafka_decoded *response, bool has_addresses)
{
    KAFKA_FOR_EACH_ITEM (item, response) {
        if (item->partition->topic == NULL || item->leader == KAFKA_LEADER_UNKNOWN) {
            continue;
        }
        struct kafka_leadership *leadership = update_partition(response, item);
        if (!has_addresses) {
            leadership->recipient = response->sender->client;
            leadership->received = response->info.at.time;
        }
    }
}

/* A broker that is no longer the leader may name the new one (KIP-951). */
static void track_redirections(const struct kafka_decoded *response)
{
    KAFKA_FOR_EACH_ITEM (item, response) {
        if (item->partition->topic != NULL && item->leader >= 0 &&
            (item->error == KAFKA_ERROR_NOT_LEADER_OR_FOLLOWER || item->error == KAFKA_ERROR_FENCED_LEADER_EPOCH)) {
            (void)update_partition(response, item);
        }
    }
}

/* Returns the leader of a partition from metadata that the sender has just received, or a negative number. */
static int32_t find_leader(const struct kafka_decoded *response, const struct kafka_partition *partition)
{
    const struct kafka_leadership *leadership = kafka_partition_leadership(partition);
    bool is_reliable = leadership->recipient != NULL && leadership->recipient->id == response->sender->client->id &&
                       !leadership->is_disputed &&
                       kafka_time_between(&leadership->received, &response->info.at.time) <= LEADER_TTL;

    /* The name may be in use in several clusters. */
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    for (unsigned i = 0; i < forms.count; i++) {
        const struct kafka_leadership *other = forms.all[i]->leadership;
        if (other != NULL && other->recipient != NULL && other->leader != leadership->leader) {
            return -1;
        }
    }
    return is_reliable ? leadership->leader : -1;
}

/* A broker that accepts records for a partition is its leader. */
static void identify_leader(const struct kafka_decoded *response)
{
    struct kafka_broker_peer *peer = &response->connection->broker;
    int32_t id = -1;

    KAFKA_FOR_EACH_ITEM (item, response) {
        int32_t leader = item->has_error && item->error == 0 ? find_leader(response, item->partition) : -1;
        if (leader >= 0 && id >= 0 && leader != id) {
            return;
        }
        id = MAX(id, leader);
    }
    if (id >= 0) {
        kafka_broker_peer_set_id(peer, id, response->info.at.frame);
        if (peer->endpoint.length > 0) {
            kafka_brokers_add_address(response->history->model->brokers, &peer->endpoint, id, NULL);
        }
        if (peer->translated != NULL && peer->translated->length > 0) {
            kafka_brokers_add_address(response->history->model->brokers, peer->translated, id, NULL);
        }
    }
}

/* Assigns the client and the group that a response is for to the broker's cluster. */
static void label_sender(const struct kafka_decoded *response)
{
    const struct kafka_identity *sender = response->sender;
    const char *cluster = kafka_cluster_at(response->history->model, &response->connection->broker.endpoint);

    sender->client->cluster = kafka_clusters_join(sender->client->cluster, cluster);
    if (sender->group != NULL) {
        sender->group->cluster = kafka_clusters_join(sender->group->cluster, cluster);
    }
}

void kafka_metadata_track(const struct kafka_decoded *response)
{
    int16_t api_key = response->info.api_key;

    kafka_brokers_mark_active(response->history->model->brokers, &response->connection->broker);
    if (api_key == KAFKA_API_PRODUCE && response->connection->broker.frame == 0) {
        identify_leader(response);
    }
    switch (api_key) {
    case KAFKA_API_METADATA:
        track_cluster(response);
        track_leaders(response, track_addresses(response));
        break;
    case KAFKA_API_FIND_COORDINATOR:
    case KAFKA_API_DESCRIBE_CLUSTER:
    case KAFKA_API_SHARE_ACKNOWLEDGE:
        (void)track_addresses(response);
        break;
    case KAFKA_API_PRODUCE:
    case KAFKA_API_FETCH:
    case KAFKA_API_SHARE_FETCH:
        (void)track_addresses(response);
        if (kafka_contents(response)->has_errors) {
            track_redirections(response);
        }
        break;
    default:
        break;
    }
    label_sender(response);
}
