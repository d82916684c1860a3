/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds consumers that report their rack but are served from another, although an in-sync replica is in their own
 * (KIP-392). It counts such responses with records for each client and partition, and reports at MIN_RESPONSES. The
 * count restarts if the broker changes, or if the client's rack no longer has an in-sync replica.
 */
#include "analyzer/findings/detector.h"
#include "model/partitions.h"

/* Consecutive responses for a partition. The leader may serve a few until the follower has caught up. */
#define MIN_RESPONSES 4

/* Only this many replicas are examined, to bound the time per response. Real partitions have far fewer. */
#define MAX_REPLICAS 64

/* A Fetch response with records for a partition. */
struct fetch {
    struct kafka_occurrence response;
    const char *rack;
    const char *broker_rack;
    struct kafka_broker_id broker;
    int32_t nearby;     /* an in-sync replica in `rack`, or -1 */
    uint32_t isr_frame; /* 0 if the ISR is unknown */
};

/* The responses that a client has received for a partition from one broker in another rack. */
struct route {
    struct fetch first;
    int64_t responses;
    struct kafka_evidence evidence;
};

struct state {
    struct kafka_backlog *backlog;
    const struct kafka_model *model;
    struct kafka_lru *routes; /* by partition and client */
};

/* Looks for an in-sync replica in the client's rack. Ignores an ISR that was listed after the response. */
static void find_replica(const struct state *state, struct fetch *fetch)
{
    const struct kafka_leadership *leadership = kafka_partition_leadership(fetch->response.wire);

    if (leadership->isr_frame > fetch->response.at.frame) {
        return;
    }
    fetch->isr_frame = leadership->isr_frame;
    for (uint32_t i = 0; i < MIN(leadership->isr_count, MAX_REPLICAS); i++) {
        if (kafka_broker_rack(state->model, (struct kafka_broker_id){fetch->broker.cluster, leadership->isr[i]}) ==
            fetch->rack) {
            fetch->nearby = leadership->isr[i];
        }
    }
}

static void process(void *context, const void *input)
{
    const struct state *state = context;
    struct fetch fetch = *(const struct fetch *)input;
    const struct kafka_key key = {.partition = fetch.response.partition, .client = fetch.response.client};

    if (fetch.isr_frame == 0) {
        find_replica(state, &fetch);
    }
    if (fetch.rack == fetch.broker_rack || fetch.nearby < 0) {
        kafka_lru_remove(state->routes, kafka_lru_find(state->routes, &key));
        return;
    }
    struct route *route = kafka_lru_get(state->routes, &key);
    if (route->responses == 0 || route->first.broker.id != fetch.broker.id) {
        *route = (struct route){.first = fetch};
        kafka_evidence_add_frame(&route->evidence, fetch.isr_frame);
        kafka_evidence_add_frame(&route->evidence, fetch.response.exchange->request_frame);
    }
    route->responses++;
    kafka_evidence_add(&route->evidence, &fetch.response.at);
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct fetch), process, state);
    state->model = history->model;
    state->routes = kafka_lru_new(history, sizeof(struct route), KAFKA_LRU_LIMIT);
    return state;
}

static void on_set(void *context, const struct kafka_decoded *message, const struct kafka_record_set *set)
{
    const struct state *state = context;
    const char *rack = message->sender->client->rack;

    if (rack == NULL || set->origin != KAFKA_SET_FETCH || set->is_replication ||
        kafka_declared_remaining(&set->records) == 0) {
        return;
    }
    const struct kafka_broker_id broker = message->connection->broker.known.node;
    struct fetch fetch = {kafka_occurrence_in(message, set->partition), rack, kafka_broker_rack(state->model, broker),
                          broker, .nearby = -1};
    if (fetch.broker_rack != NULL) {
        find_replica(state, &fetch);
        kafka_backlog_add(state->backlog, &fetch);
    }
}

/*
 * Reports the client and partition with the most fetches from another rack, and counts the rest in `others`. One
 * finding is enough, because the replica selector is a cluster setting.
 */
static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    const struct route *worst = NULL;
    int others = -1;

    for (const struct route *each = NULL; (each = kafka_lru_next(state->routes, each)) != NULL;) {
        if (each->responses >= MIN_RESPONSES) {
            if (worst == NULL || each->responses > worst->responses) {
                worst = each;
            }
            others++;
        }
    }
    if (worst == NULL) {
        return;
    }
    const struct kafka_key *key = kafka_lru_key(worst);
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_CROSS_RACK_FETCH, key, &worst->evidence, "%s in rack %s fetches from rack %s",
        kafka_name_client(key->client), worst->first.rack, worst->first.broker_rack);
    kafka_finding_observe(report, finding,
                          "%s fetched %s from broker %d %" PRId64
                          " times, although broker %d in its own rack was in sync",
                          kafka_describe_client(report, key->client), kafka_describe_partition(report, key->partition),
                          worst->first.broker.id, worst->responses, worst->first.nearby);
    if (others > 0) {
        kafka_finding_observe(report, finding, "The same holds for %s",
                              kafka_describe_count(report, others, "more assignment"));
    }
    finding->broker = worst->first.broker.id;
    finding->count = worst->responses;
}

const struct kafka_detector kafka_cross_rack_fetch_detector = {
    .create = create,
    .on_set = on_set,
    .report = report_findings,
};
