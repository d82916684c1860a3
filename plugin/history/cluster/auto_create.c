/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/cluster/auto_create.h"

#include "containers/hash.h"
#include "containers/list.h"

/*
 * Brokers create a topic immediately and clients retry after 100 ms. A topic that is missing for longer than this is
 * assumed to have been created by other means.
 */
#define MAX_CREATION_TIME (5000 * KAFKA_MILLISECOND)

/* A topic that was reported missing or is being created explicitly. */
struct missing_topic {
    const struct kafka_connection *connection; /* first requester; NULL if no auto-creation is pending */
    const struct kafka_client *client;         /* NULL if it is not distinct */
    struct kafka_frame_time since;
};

struct kafka_auto_create {
    wmem_map_t *missing_topics; /* topic, by name → struct missing_topic */
};

static wmem_map_t *missing_topics(struct kafka_history *history)
{
    if (history->auto_create == NULL) {
        history->auto_create = wmem_new(history->scope, struct kafka_auto_create);
        history->auto_create->missing_topics = wmem_map_new(history->scope, kafka_direct_hash, g_direct_equal);
    }
    return history->auto_create->missing_topics;
}

static void set_missing(struct kafka_history *history, const struct kafka_topic *name, struct missing_topic missing)
{
    wmem_map_insert(missing_topics(history), name, wmem_memdup(history->scope, &missing, sizeof missing));
}

static void on_request_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    const struct kafka_decoded *request = context;
    struct kafka_history *history = request->history;
    bool is_topic = leaf->field->meaning == KAFKA_MEANING_TOPIC_NAME || leaf->field->meaning == KAFKA_MEANING_TOPIC_ID;
    const struct kafka_topic *name =
        is_topic ? kafka_topic_named(kafka_topic_intern(history->model->topics, &ref->topic)) : NULL;

    if (name != NULL && request->info.api_key == KAFKA_API_CREATE_TOPICS) {
        set_missing(history, name, (struct missing_topic){0});
    } else if (name != NULL) {
        wmem_map_remove(missing_topics(history), name);
    }
}

void kafka_auto_create_track_request(const struct kafka_decoded *request)
{
    (void)kafka_walk_partitions(&request->info.body, on_request_leaf, (void *)request);
}

/* A client may send the first request on its bootstrap connection and retry on another one. */
static bool is_requester(const struct missing_topic *missing, const struct kafka_decoded *response)
{
    return missing->connection != NULL &&
           (missing->connection == response->connection || missing->client == response->sender->client);
}

wmem_array_t *kafka_auto_create_track_response(const struct kafka_decoded *response)
{
    struct kafka_history *history = response->history;
    const struct kafka_exchange *exchange = response->exchange;
    wmem_array_t *topics = kafka_contents(response)->topics;
    wmem_array_t *created = NULL;

    for (uint32_t i = 0; i < kafka_list_count(topics); i++) {
        const struct kafka_topic_status *status = wmem_array_index(topics, i);
        bool is_missing = status->error == KAFKA_ERROR_UNKNOWN_TOPIC_OR_PARTITION ||
                          status->error == KAFKA_ERROR_LEADER_NOT_AVAILABLE;
        if (status->name.length == 0 || (!is_missing && history->auto_create == NULL)) {
            continue;
        }
        const struct kafka_topic *name = kafka_topic_intern(
            history->model->topics, &(struct kafka_topic_ref){status->name.bytes, status->name.length, false});
        struct missing_topic *missing = wmem_map_lookup(missing_topics(history), name);
        if (is_missing && missing == NULL && exchange->allows_auto_create) {
            set_missing(history, name,
                        (struct missing_topic){response->connection,
                                               kafka_client_if_distinct(response->sender->client),
                                               {exchange->request_frame, exchange->request_time}});
        } else if (status->error == 0 && missing != NULL && is_requester(missing, response)) {
            const struct kafka_created_topic topic = {name, missing->since.frame};
            missing->connection = NULL;
            if (kafka_time_between(&missing->since.time, &response->info.at.time) < MAX_CREATION_TIME) {
                kafka_list_add(&created, history->scope, &topic, sizeof topic);
            }
        }
    }
    return created;
}
