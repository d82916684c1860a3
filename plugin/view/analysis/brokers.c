/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/brokers.h"

#include "model/clusters.h"
#include "history/history.h"
#include "view/capture.h"
#include "view/item/fields.h"
#include "host/live.h"
#include "host/value_items.h"
#include "view/packet.h"

static int hf_kafka_broker = -1;
static int hf_kafka_broker_evidence = -1;
static int hf_kafka_broker_cluster = -1;

static const value_string rule_names[] = {
    {KAFKA_RULE_SERVER_NAME, "TLS server name"},
    {KAFKA_RULE_ADDRESS, "Advertised address"},
    {KAFKA_RULE_LIST_OFFSETS, "Leader for ListOffsets"},
    {KAFKA_RULE_COORDINATOR, "Group coordinator"},
    {KAFKA_RULE_PRODUCE, "Leader for Produce"},
    {KAFKA_RULE_FETCH, "Leader for Fetch"},
    {KAFKA_RULE_SAME_ADDRESS, "Another connection to this address"},
    {KAFKA_RULE_REPLICA_ID, "Replica ID of this host"},
    {KAFKA_RULE_PORT, "Advertised port"},
    {KAFKA_RULE_DNS, "DNS lookup"},
    {0, NULL},
};

void kafka_brokers_show(struct kafka_show *show)
{
    if (!kafka_is_visible_or_referenced(show, hf_kafka_broker) &&
        !kafka_is_visible_or_referenced(show, hf_kafka_broker_evidence) &&
        !kafka_is_visible_or_referenced(show, hf_kafka_broker_cluster)) {
        return;
    }
    const struct kafka_broker_peer *peer = &kafka_connection_get(show->pinfo)->broker;
    const struct kafka_broker broker = kafka_broker_of(kafka_capture->model, peer);
    const char *cluster = kafka_cluster_to_show(kafka_capture->model, broker.node.cluster);
    /* A bootstrapping client may be about to show that the address now belongs to another cluster. */
    bool is_bootstrapping = !peer->is_working && peer->rule == KAFKA_RULE_NONE && peer->cluster == NULL;
    if (is_bootstrapping && !kafka_is_final_pass(show->pinfo)) {
        return;
    }
    if (broker.node.id >= 0) {
        proto_item_set_generated(kafka_add_int(show->tree, hf_kafka_broker, show->tvb, 0, 0, broker.node.id));
        proto_item_set_generated(
            proto_tree_add_uint(show->tree, hf_kafka_broker_evidence, show->tvb, 0, 0, broker.rule));
    }
    if (cluster != NULL) {
        proto_item_set_generated(proto_tree_add_string(show->tree, hf_kafka_broker_cluster, show->tvb, 0, 0, cluster));
    }
}

void kafka_brokers_register(void)
{
    const struct kafka_field_row fields[] = {
        {&hf_kafka_broker,
         {"Broker", "kafka.broker", FT_INT32, BASE_DEC, NULL, 0,
          "Node ID of the broker on this connection, derived from other messages", HFILL}},
        {&hf_kafka_broker_evidence,
         {"Broker Identified By", "kafka.broker.evidence", FT_UINT8, BASE_DEC, VALS(rule_names), 0,
          "Strongest evidence for the node ID of the broker on this connection", HFILL}},
        {&hf_kafka_broker_cluster,
         {"Cluster", "kafka.broker.cluster", FT_STRING, BASE_NONE, NULL, 0,
          "Cluster ID of the broker on this connection, if the capture has several clusters", HFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
}
