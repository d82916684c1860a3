/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Detects topics created as a side effect of a Metadata request (auto.create.topics.enable): the topic is missing in
 * one response and present in a later one, and no CreateTopics request accounts for it.
 */
#ifndef KAFKA_HISTORY_CLUSTER_AUTO_CREATE_H
#define KAFKA_HISTORY_CLUSTER_AUTO_CREATE_H

#include "history/decoded.h"

struct kafka_created_topic {
    const struct kafka_topic *topic;
    uint32_t frame; /* frame of the first request for the topic */
};

/* Tracks a CreateTopics or DeleteTopics request. First pass only. */
void kafka_auto_create_track_request(const struct kafka_decoded *request);

/*
 * Tracks a Metadata response. Returns the auto-created topics (struct kafka_created_topic) that appear for the first
 * time and whose creation this client triggered, or NULL if there are none. First pass only.
 */
wmem_array_t *kafka_auto_create_track_response(const struct kafka_decoded *response);

#endif
