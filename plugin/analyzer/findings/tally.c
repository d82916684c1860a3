/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/tally.h"

void kafka_tally_add(struct kafka_tally *tally, const struct kafka_occurrence *response)
{
    const struct kafka_broker_peer *broker = &response->connection->broker;
    int32_t partition = response->partition != NULL ? response->partition->index : -1;

    if (tally->count == 0) {
        tally->client = response->client;
        tally->broker = broker;
        tally->partition = partition;
    }
    if (tally->broker != NULL && !kafka_peers_equal(tally->broker, broker)) {
        tally->broker = NULL;
    }
    if (tally->partition != partition) {
        tally->partition = -1;
    }
    tally->has_other_clients |= tally->client != response->client;
    if (response->exchange == NULL || tally->exchange != response->exchange) {
        tally->count++;
    }
    tally->exchange = response->exchange;
    kafka_evidence_add(&tally->evidence, &response->at);
}

const char *kafka_tally_clients(const struct kafka_finding_report *report, const struct kafka_tally *tally)
{
    return wmem_strdup_printf(report->scope, "%s%s", kafka_describe_client(report, tally->client),
                              tally->has_other_clients ? " and other clients" : "");
}

void kafka_tally_describe(const struct kafka_finding_report *report, const struct kafka_tally *tally,
                          struct kafka_finding *finding)
{
    finding->count = tally->count;
    finding->partition = tally->partition;
    finding->client_id = tally->client->id;
    finding->host = tally->client->address;
    const struct kafka_broker_id node = kafka_broker_of(report->history->model, tally->broker).node;
    finding->broker = node.id;
    finding->cluster = node.cluster != NULL ? node.cluster : tally->client->cluster;
}
