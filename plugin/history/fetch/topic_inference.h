/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Infers the names of topic IDs in captures that lack the metadata. Some messages identify a topic by name and others
 * by ID (KIP-516), and two kinds of evidence connect them:
 *
 * - A broker receives a batch in a Produce request and then returns the same batch in a Fetch response.
 * - A client commits advancing offsets within the range that it fetched from a partition with the same index.
 *
 * Evidence counts only while it pairs one name with one ID. Results go to kafka_topics_infer_name(), and are
 * withdrawn if later evidence is ambiguous.
 *
 * The internal topics of coordinators are named by their contents, as long as every fetched record fits. First pass
 * only.
 */
#ifndef KAFKA_HISTORY_FETCH_TOPIC_INFERENCE_H
#define KAFKA_HISTORY_FETCH_TOPIC_INFERENCE_H

#include "history/exchange_state.h"
#include "wire/record/record_set.h"

/* Tracks an entry of a Produce request or a Fetch response. Only batches are used. */
void kafka_topic_inference_track_entry(const struct kafka_decoded *message, const struct kafka_partition *partition,
                                       const struct kafka_record_set_entry *entry);

/* Tracks an OffsetCommit request. */
void kafka_topic_inference_track_commit(const struct kafka_decoded *message);

#endif
