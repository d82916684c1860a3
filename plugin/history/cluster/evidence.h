/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds evidence for the broker of a connection in its messages (model/brokers.h). Only a leader or coordinator serves
 * certain requests, so a success identifies the broker that was last named for that role.
 */
#ifndef KAFKA_HISTORY_CLUSTER_EVIDENCE_H
#define KAFKA_HISTORY_CLUSTER_EVIDENCE_H

#include "history/decoded.h"

/* Tracks a request or a matched response, before the other trackers. First pass only. */
void kafka_track_broker(const struct kafka_decoded *message);

/* Returns whether the flow's sender is a broker or controller, according to Kafka messages or its port. */
bool kafka_is_presumed_broker(const struct kafka_history *history, const struct kafka_tcp_flow *flow);

/* Makes the TLS server name of a connection to a broker known to model/dns.h. Call after each segment. */
void kafka_track_server_name(const struct kafka_history *history, struct kafka_tcp *tcp);

#endif
