/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Detects topics created as a side effect of a Metadata request (auto.create.topics.enable): the topic is missing in
 * one response and present in a later one, and no CreateTopics request accounts for it.
 */
#ifndef KAFKA_HISTORY_AUTO_CREATE_H
#define KAFKA_HISTORY_AUTO_CREATE_H

#include <wsutil/wmem/wmem.h>

#include "history/message_info.h"
#include "history/in_flight.h"

struct kafka_connection;
struct kafka_topic;
struct kafka_topics;

struct kafka_created_topic {
    const struct kafka_topic *topic;
    uint32_t frame; /* frame of the first request for the topic */
};

struct kafka_auto_create;

/* Allocates empty state that lives as long as `scope`. Borrows `topics`. */
struct kafka_auto_create *kafka_auto_create_new(wmem_allocator_t *scope, struct kafka_topics *topics);

/* Returns whether a Metadata request allows automatic topic creation. */
bool kafka_auto_create_is_allowed(const struct kafka_auto_create *auto_create, const struct kafka_body *metadata);

/* Tracks a CreateTopics or DeleteTopics request. First pass only. */
void kafka_auto_create_track_request(struct kafka_auto_create *auto_create, const struct kafka_message_info *info);

/*
 * Tracks a Metadata response. Returns the auto-created topics (struct kafka_created_topic) that appear for the first
 * time and whose creation this client triggered, or NULL if there are none. First pass only.
 */
wmem_array_t *kafka_auto_create_track_response(struct kafka_auto_create *auto_create,
                                               const struct kafka_message_info *info,
                                               const struct kafka_connection *connection,
                                               const struct kafka_exchange *exchange);

#endif
