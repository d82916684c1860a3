/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A consumer reports its rack but is served from another, although an in-sync replica is in its own (KIP-392). */
#include <inttypes.h>

#include "history/fetch/racks.h"
#include "findings/detector.h"

/* Consecutive responses for a partition. The leader may serve a few until the follower has caught up. */
#define MIN_RESPONSES 4

/* The latest Metadata response that listed an in-sync replica of a partition in one rack, or in any. */
struct placement {
    const struct kafka_pdu *response;
    int32_t replica;
};

/* The responses with records that a client has received for a partition from one broker in another rack. */
struct route {
    const struct kafka_sender *sender;
    struct kafka_topic_partition at;
    const char *rack;
    const char *broker_rack;
    int32_t broker;
    int32_t nearby; /* the in-sync replica in `rack` */
    int64_t responses;
    struct kafka_evidence evidence;
};

struct detector {
    struct kafka_lru *racks;      /* connection or broker ID → interned rack */
    struct kafka_lru *placements; /* topic, rack or NULL, and partition → struct placement */
    struct kafka_lru *routes;
    bool has_client_racks;
};

struct walk {
    struct detector *detector;
    const struct kafka_observation *seen;
    struct kafka_topic_cache topic;
    bool has_broker_racks;
};

static void *create(struct kafka_history *history)
{
    struct detector *detector = wmem_new0(history->scope, struct detector);

    detector->racks = kafka_lru_new(history, sizeof(const char *), KAFKA_LRU_LIMIT);
    detector->placements = kafka_lru_new(history, sizeof(struct placement), 4 * KAFKA_LRU_LIMIT);
    detector->routes = kafka_lru_new(history, sizeof(struct route), KAFKA_LRU_LIMIT);
    return detector;
}

/* Returns the rack of a connection's client (with broker 0) or of a broker (with no connection), or NULL. */
static const char *find_rack(const struct detector *detector, const struct kafka_connection *connection, int32_t broker)
{
    const char **rack = (const char **)kafka_lru_find(detector->racks, &(struct kafka_key){{connection}, {broker}});

    return rack != NULL ? *rack : NULL;
}

static void on_rack(void *context, int32_t broker, struct kafka_name rack)
{
    struct walk *walk = context;
    bool is_client = walk->seen->info.is_request;
    const struct kafka_key key = {{is_client ? walk->seen->connection : NULL}, {is_client ? 0 : broker}};

    *(const char **)kafka_lru_get(walk->detector->racks, &key) = kafka_subject_intern(walk->seen->history, rack);
    walk->detector->has_client_racks |= is_client;
    walk->has_broker_racks = !is_client;
}

static void on_metadata_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct walk *walk = context;

    if (leaf->field->meaning != KAFKA_MEANING_IN_SYNC_REPLICA) {
        return;
    }
    const struct placement placement = {walk->seen->pdu, (int32_t)leaf->integer};
    const struct kafka_topic *topic =
        kafka_topic_intern_cached(walk->seen->history->model->topics, &walk->topic, &ref->topic);
    struct kafka_key key = {{topic}, {ref->partition}};
    *(struct placement *)kafka_lru_get(walk->detector->placements, &key) = placement;
    key.refs[1] = find_rack(walk->detector, NULL, placement.replica);
    *(struct placement *)kafka_lru_get(walk->detector->placements, &key) = placement;
}

static void on_message(void *state, const struct kafka_observation *seen)
{
    struct walk walk = {.detector = state, .seen = seen};

    /* A client's rack does not change between requests. */
    if (seen->info.is_request ? seen->info.api_key == KAFKA_API_FETCH && seen->exchange->is_first_of_version
                              : seen->info.api_key == KAFKA_API_METADATA) {
        kafka_each_rack(&seen->info.body, on_rack, &walk);
    }
    if (walk.has_broker_racks) {
        (void)kafka_walk_partitions(&seen->info.body, on_metadata_leaf, &walk);
    }
}

/* Returns a replica in `rack` that is still in sync, or NULL. */
static const struct placement *find_replica(const struct detector *detector, const struct kafka_topic *topic,
                                            int32_t partition, const char *rack)
{
    const struct placement *latest = kafka_lru_find(detector->placements, &(struct kafka_key){{topic}, {partition}});
    const struct placement *nearby =
        kafka_lru_find(detector->placements, &(struct kafka_key){{topic, rack}, {partition}});

    return latest != NULL && nearby != NULL && nearby->response == latest->response ? nearby : NULL;
}

static void on_set(void *state, const struct kafka_observation *seen, const struct kafka_record_set *set,
                   const struct kafka_topic *topic)
{
    const struct detector *detector = state;

    if (!detector->has_client_racks || set->origin != KAFKA_SET_FETCH || set->is_replication ||
        kafka_remaining(&set->records) == 0) {
        return;
    }
    const char *rack = find_rack(detector, seen->connection, 0);
    int32_t broker =
        kafka_brokers_find(seen->history->model->brokers, &seen->connection->broker, seen->info.at.frame, true);
    const char *broker_rack = find_rack(detector, NULL, broker);
    if (rack == NULL || broker_rack == NULL) {
        return;
    }
    const struct kafka_key key = {{seen->sender->address, seen->sender->client_id, topic}, {set->ref.partition}};
    const struct placement *nearby = find_replica(detector, topic, set->ref.partition, rack);
    if (rack == broker_rack || nearby == NULL) {
        kafka_lru_remove(detector->routes, &key);
        return;
    }
    struct route *route = kafka_lru_get(detector->routes, &key);
    if (route->responses == 0 || route->broker != broker) {
        *route = (struct route){.sender = seen->sender,
                                .at = {topic, set->ref.partition},
                                .rack = rack,
                                .broker_rack = broker_rack,
                                .broker = broker,
                                .nearby = nearby->replica};
        kafka_evidence_add_frame(&route->evidence, nearby->response->frame);
        kafka_evidence_add_frame(&route->evidence, seen->exchange->request_frame);
    }
    route->responses++;
    kafka_evidence_add(&route->evidence, &seen->info.at);
}

/* The replica selector is a cluster setting, so there is one finding, with the busiest route as its subject. */
static void report_findings(const void *state, struct kafka_finding_report *report)
{
    const struct detector *detector = state;
    const struct route *worst = NULL;
    int others = -1;

    for (const struct route *each = NULL; (each = kafka_lru_next(detector->routes, each)) != NULL;) {
        if (each->responses >= MIN_RESPONSES) {
            worst = worst == NULL || each->responses > worst->responses ? each : worst;
            others++;
        }
    }
    if (worst == NULL) {
        return;
    }
    const char *topic = kafka_describe_topic(report, worst->at.topic);
    const char *more =
        wmem_strdup_printf(report->scope, " (and %d more such assignment%s)", others, kafka_plural(others));
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_CROSS_RACK_FETCH, &worst->evidence,
                          "%s in rack %s fetched %s from broker %d in rack %s %" PRId64
                          " times, although broker %d in its own rack was in sync%s",
                          kafka_describe_client(report, worst->sender), worst->rack,
                          kafka_describe_partition(report, worst->at.topic, worst->at.partition), worst->broker,
                          worst->broker_rack, worst->responses, worst->nearby, others > 0 ? more : "");
    finding->topic = topic;
    finding->partition = worst->at.partition;
    finding->client_id = worst->sender->client_id;
    finding->broker = worst->broker;
    finding->count = worst->responses;
}

const struct kafka_detector kafka_cross_rack_fetch_detector = {
    .create = create,
    .on_message = on_message,
    .on_set = on_set,
    .report = report_findings,
};
