/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster-mismatch: two clusters claim the same listener. Two cluster IDs alone prove nothing, because a client such as
 * MirrorMaker uses several clusters on purpose.
 */
#include "findings/detector.h"
#include "findings/cluster/metadata.h"
#include "history/close.h"

/* Longer ago, the address may have been reassigned since. */
#define MAX_AGE (60000 * KAFKA_MILLISECOND)

/* A Metadata response that advertises a listener or comes from it. */
struct claim {
    const char *cluster_id;
    const struct kafka_connection *connection;
    struct kafka_frame_time at;
};

struct mismatch {
    struct claim claims[2];
    struct kafka_advertised listener;
    const struct kafka_sender *sender;
    struct kafka_evidence evidence;
};

struct clusters {
    struct kafka_lru *claims;     /* by listener and client address */
    struct kafka_lru *mismatches; /* by pair of cluster IDs */
};

static void *create(struct kafka_history *history)
{
    struct clusters *clusters = wmem_new(history->scope, struct clusters);

    clusters->claims = kafka_lru_new(history, sizeof(struct claim), KAFKA_LRU_LIMIT);
    clusters->mismatches = kafka_lru_new(history, sizeof(struct mismatch), KAFKA_LRU_LIMIT);
    return clusters;
}

/* A cluster that was shut down and created again has a new ID, but the two never existed together. */
static bool is_current(const struct claim *claim, const struct kafka_frame_time *now)
{
    const struct kafka_close_info closed = kafka_tcp_close_info(claim->connection);
    int64_t age = kafka_time_between(&claim->at.time, &now->time);

    return age >= 0 && age <= MAX_AGE && (closed.frame == 0 || closed.by_client);
}

static void add_claim(const struct clusters *clusters, const struct kafka_observation *seen, const char *cluster_id,
                      const struct kafka_advertised *listener)
{
    const struct claim claim = {cluster_id, seen->connection, seen->info.at};
    struct kafka_key key = kafka_endpoint_key(&listener->endpoint);

    key.refs[1] = listener->endpoint.length == 0 ? listener->host : NULL;
    key.refs[2] = seen->sender->address;
    struct claim *known = kafka_lru_get(clusters->claims, &key);
    if (known->cluster_id != NULL && known->cluster_id != cluster_id && is_current(known, &claim.at)) {
        bool is_first = g_strcmp0(cluster_id, known->cluster_id) < 0;
        const struct kafka_key pair = {
            .refs = {is_first ? cluster_id : known->cluster_id, is_first ? known->cluster_id : cluster_id}};
        struct mismatch *mismatch = kafka_lru_get(clusters->mismatches, &pair);
        if (mismatch->sender == NULL) {
            *mismatch = (struct mismatch){.claims = {*known, claim}, .listener = *listener, .sender = seen->sender};
        }
        kafka_evidence_add(&mismatch->evidence, &known->at);
        kafka_evidence_add(&mismatch->evidence, &claim.at);
    }
    *known = claim;
}

static void on_message(void *state, const struct kafka_observation *seen)
{
    const struct kafka_metadata metadata = kafka_metadata_read(seen);

    if (metadata.cluster_id == NULL || seen->connection->broker.endpoint.length == 0) {
        return;
    }
    for (uint32_t i = 0; i < metadata.count; i++) {
        add_claim(state, seen, metadata.cluster_id, &metadata.brokers[i]);
    }
    add_claim(state, seen, metadata.cluster_id,
              &(struct kafka_advertised){.id = -1, .endpoint = seen->connection->broker.endpoint});
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    const struct clusters *clusters = state;

    for (const struct mismatch *mismatch = kafka_lru_next(clusters->mismatches, NULL); mismatch != NULL;
         mismatch = kafka_lru_next(clusters->mismatches, mismatch)) {
        const struct claim *claims = mismatch->claims;
        const struct kafka_advertised *listener = &mismatch->listener;
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_CLUSTER_MISMATCH, &mismatch->evidence,
            "%s belongs to cluster %s according to %s, but to cluster %s according to %s",
            listener->endpoint.length != 0 ? kafka_describe_endpoint(report, &listener->endpoint) : listener->host,
            claims[0].cluster_id, kafka_describe_endpoint(report, &claims[0].connection->broker.endpoint),
            claims[1].cluster_id, kafka_describe_endpoint(report, &claims[1].connection->broker.endpoint));
        finding->client_id = mismatch->sender->client_id;
        finding->broker = listener->id;
    }
}

const struct kafka_detector kafka_cluster_mismatch_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
