/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/cluster/tally.h"

#include <string.h>

void kafka_tally_add(struct kafka_tally *tally, const struct kafka_observation *seen, int32_t partition)
{
    const struct kafka_broker_peer *broker = &seen->connection->broker;

    if (tally->count == 0) {
        tally->sender = seen->sender;
        tally->broker = broker;
        tally->partition = partition;
    }
    if (tally->broker != NULL && !kafka_endpoints_equal(&tally->broker->endpoint, &broker->endpoint)) {
        tally->broker = NULL;
    }
    tally->partition = tally->partition == partition ? partition : -1;
    tally->has_other_clients |=
        tally->sender->client_id != seen->sender->client_id || tally->sender->address != seen->sender->address;
    if (tally->exchange != seen->exchange) {
        tally->count++;
    }
    tally->exchange = seen->exchange;
    kafka_evidence_add(&tally->evidence, &seen->info.at);
}

const char *kafka_tally_clients(const struct kafka_finding_report *report, const struct kafka_tally *tally)
{
    return wmem_strdup_printf(report->scope, "%s%s", kafka_describe_client(report, tally->sender),
                              tally->has_other_clients ? " and other clients" : "");
}

void kafka_tally_describe(const struct kafka_finding_report *report, const struct kafka_tally *tally,
                          struct kafka_finding *finding)
{
    finding->count = tally->count;
    finding->partition = tally->partition;
    finding->client_id = tally->sender->client_id;
    finding->broker = kafka_finding_broker_id(report, tally->broker);
}
