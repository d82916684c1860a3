/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster-mismatch: two clusters claim the same listener.
 *
 * A Metadata response claims for its cluster ID the listeners that it advertises and the one that it came from. A
 * mismatch is a claim that contradicts the previous one to the same client address, if that one is still current
 * (is_current()). A bootstrap address that changes its cluster once is only a note. Two cluster IDs alone prove
 * nothing, because a client such as MirrorMaker uses several clusters on purpose.
 */
#include "analyzer/findings/network/listeners.h"
#include "history/close.h"

/* Older claims are ignored, because the address may have been reassigned. */
#define MAX_AGE (60000 * KAFKA_MILLISECOND)

/* A Metadata response that advertises a listener or comes from it. */
struct claim {
    const char *cluster_id;
    const struct kafka_connection *connection;
    struct kafka_frame_time at;
    bool is_advertised; /* the listener was advertised at any time, so it is not only for bootstrapping */
};

struct mismatch {
    struct claim claims[2];
    struct kafka_advertised listener;
    const struct kafka_client *client;
    struct kafka_evidence evidence;
    bool is_switch; /* a bootstrap address changed its cluster once, as in a migration */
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

/* Returns whether a claim is recent and its broker has not closed the connection, as when a cluster is recreated. */
static bool is_current(const struct claim *claim, const struct kafka_frame_time *now)
{
    const struct kafka_close_info closed = kafka_tcp_close_info(claim->connection);
    int64_t age = kafka_time_between(&claim->at.time, &now->time);

    return age >= 0 && age <= MAX_AGE && (closed.frame == 0 || closed.by_client);
}

/* Records that `claim` contradicts `previous`, the claim to the same listener that the client's host had before. */
static void add_mismatch(const struct clusters *clusters, const struct claim *previous, const struct claim *claim,
                         const struct kafka_advertised *listener, const struct kafka_client *client)
{
    bool is_first = g_strcmp0(claim->cluster_id, previous->cluster_id) < 0;
    const struct kafka_key pair = {.name = is_first ? claim->cluster_id : previous->cluster_id,
                                   .object = is_first ? previous->cluster_id : claim->cluster_id};
    struct mismatch *mismatch = kafka_lru_get(clusters->mismatches, &pair);

    if (mismatch->client == NULL) {
        *mismatch = (struct mismatch){
            .claims = {*previous, *claim}, .listener = *listener, .client = client, .is_switch = true};
    }
    /* A switch concerns only a bootstrap address, ends the connection to the old cluster, and is never reversed. */
    bool is_still_connected = kafka_tcp_close_info(previous->connection).frame == 0;
    bool is_reversed = mismatch->claims[1].cluster_id != claim->cluster_id;
    if (claim->is_advertised || is_still_connected || is_reversed) {
        mismatch->is_switch = false;
    }
    kafka_evidence_add(&mismatch->evidence, &previous->at);
    kafka_evidence_add(&mismatch->evidence, &claim->at);
}

/*
 * Records that a Metadata response assigns a listener to `cluster_id`. Adds a mismatch if the same client host recently
 * saw that listener in another cluster. listener->id is -1 for the address that sent the response.
 */
static void add_claim(const struct clusters *clusters, const struct kafka_decoded *message, const char *cluster_id,
                      const struct kafka_advertised *listener)
{
    const struct kafka_key key = {.address = message->sender->client->address, .name = listener->address};
    struct claim *known = kafka_lru_get(clusters->claims, &key);
    const struct claim claim = {cluster_id, message->connection, message->info.at,
                                known->is_advertised || listener->id >= 0};

    if (known->cluster_id != NULL && known->cluster_id != cluster_id && is_current(known, &claim.at)) {
        add_mismatch(clusters, known, &claim, listener, message->sender->client);
    }
    *known = claim;
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    if (message->info.api_key != KAFKA_API_METADATA || !kafka_response_errors(message)->is_complete) {
        return;
    }
    const char *cluster_id = kafka_model_intern(message->history->model, kafka_contents(message)->cluster_id);
    if (cluster_id == NULL || message->connection->broker.endpoint.length == 0) {
        return;
    }
    for (uint32_t i = 0; i < kafka_advertised_count(message); i++) {
        const struct kafka_advertised broker = kafka_advertised_at(message, i);
        if (broker.host != NULL) {
            add_claim(state, message, cluster_id, &broker);
        }
    }
    add_claim(state, message, cluster_id,
              &(struct kafka_advertised){.id = -1, .address = message->connection->broker.known.address});
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    const struct clusters *clusters = state;

    for (const struct mismatch *mismatch = kafka_lru_next(clusters->mismatches, NULL); mismatch != NULL;
         mismatch = kafka_lru_next(clusters->mismatches, mismatch)) {
        const struct claim *claims = mismatch->claims;
        const struct kafka_advertised *listener = &mismatch->listener;
        struct kafka_finding *finding =
            kafka_finding_add(report, KAFKA_FINDING_CLUSTER_MISMATCH, &(struct kafka_key){.client = mismatch->client},
                              &mismatch->evidence, "Two clusters claim %s", listener->address);
        if (mismatch->is_switch) {
            kafka_finding_observe(report, finding, "It led to cluster %s, and later to cluster %s",
                                  claims[0].cluster_id, claims[1].cluster_id);
            finding->severity = KAFKA_FINDING_NOTE;
            continue;
        }
        const char *sources[] = {claims[0].connection->broker.known.address,
                                 claims[1].connection->broker.known.address};
        if (g_strcmp0(sources[0], sources[1]) == 0) {
            kafka_finding_observe(report, finding, "%s answered for both cluster %s and cluster %s", sources[0],
                                  claims[0].cluster_id, claims[1].cluster_id);
        } else {
            kafka_finding_observe(report, finding,
                                  "It belongs to cluster %s according to %s, but to cluster %s according to %s",
                                  claims[0].cluster_id, sources[0], claims[1].cluster_id, sources[1]);
        }
        finding->broker = listener->id;
    }
}

const struct kafka_detector kafka_cluster_mismatch_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
