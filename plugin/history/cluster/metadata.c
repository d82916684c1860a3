/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/cluster/metadata.h"

#include "containers/list.h"
#include "model/clusters.h"
#include "model/partitions.h"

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

static void track_cluster(const struct kafka_decoded *response)
{
    const struct kafka_contents *contents = kafka_contents(response);
    struct kafka_model *model = response->history->model;

    if (contents->result == KAFKA_WALK_COMPLETE) {
        kafka_clusters_update(model, kafka_model_intern(model, contents->cluster_id), contents->brokers,
                              &response->info.at);
    }
}

static void update_partition(const struct kafka_decoded *response, const struct kafka_item *item)
{
    const struct kafka_leadership_update update = {item->leader, item->leader_epoch, item->isr, item->isr_count,
                                                   &response->connection->broker};

    (void)kafka_partition_update(response->history->model, item->partition, &update, &response->info.at);
}

static void track_leaders(const struct kafka_decoded *response)
{
    KAFKA_FOR_EACH_ITEM (item, response) {
        if (item->partition->topic != NULL && item->leader != KAFKA_LEADER_UNKNOWN) {
            update_partition(response, item);
        }
    }
}

/* A broker that is no longer the leader may name the new one (KIP-951). */
static void track_redirections(const struct kafka_decoded *response)
{
    KAFKA_FOR_EACH_ITEM (item, response) {
        if (item->partition->topic != NULL && item->leader >= 0 &&
            (item->error == KAFKA_ERROR_NOT_LEADER_OR_FOLLOWER || item->error == KAFKA_ERROR_FENCED_LEADER_EPOCH)) {
            update_partition(response, item);
        }
    }
}

/* Assigns the client and the group that a response is for to the broker's cluster. */
static void label_sender(const struct kafka_decoded *response)
{
    const struct kafka_identity *sender = response->sender;
    const char *cluster = kafka_peer_cluster(response->history->model, &response->connection->broker);

    sender->client->cluster = kafka_clusters_join(sender->client->cluster, cluster);
    if (sender->group != NULL) {
        sender->group->cluster = kafka_clusters_join(sender->group->cluster, cluster);
    }
}

void kafka_metadata_track(const struct kafka_decoded *response)
{
    int16_t api_key = response->info.api_key;

    if (api_key == KAFKA_API_METADATA) {
        track_cluster(response);
        track_leaders(response);
    } else if (kafka_contents(response)->has_errors &&
               (api_key == KAFKA_API_PRODUCE || api_key == KAFKA_API_FETCH || api_key == KAFKA_API_SHARE_FETCH)) {
        track_redirections(response);
    }
    label_sender(response);
}
