/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks what responses say about the cluster: topic names, listed brokers, leaders and in-sync replicas. */
#ifndef KAFKA_HISTORY_CLUSTER_METADATA_H
#define KAFKA_HISTORY_CLUSTER_METADATA_H

#include "history/decoded.h"

/* Tracks a matched response with a known layout. First pass only. */
void kafka_metadata_track(const struct kafka_decoded *response);

/* Records the pairs of topic ID and name in any message body. First pass only. */
void kafka_metadata_track_names(const struct kafka_decoded *message, const struct kafka_body *body);

#endif
