/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks replication progress. A follower's fetch offset confirms that it has all earlier records. The leader responds
 * to a Produce request with acks=all once every in-sync replica has the records.
 */
#ifndef KAFKA_HISTORY_FETCH_FOLLOWERS_H
#define KAFKA_HISTORY_FETCH_FOLLOWERS_H

#include <wsutil/wmem/wmem.h>

#include "history/fetch/fetcher.h"
#include "history/times.h"
#include "history/topics.h"

struct kafka_followers;

/* Allocates empty state that lives as long as `scope`. Borrows `topics`. */
struct kafka_followers *kafka_followers_new(wmem_allocator_t *scope, struct kafka_topics *topics);

/* Tracks a Fetch request from a follower, and keeps a pointer to `fetcher`. First pass only. */
void kafka_followers_track(struct kafka_followers *followers, const struct kafka_message_info *info,
                           const struct kafka_fetcher *fetcher);

/*
 * Records the ISR sizes in a Metadata response. They reveal whether the capture lacks the Fetch requests of some
 * followers, in which case the slowest one cannot be determined. First pass only.
 */
void kafka_followers_track_isr(struct kafka_followers *followers, const struct kafka_body *body);

/* Sets a partition's ISR size, including the leader. First pass only. */
void kafka_followers_set_isr_size(const struct kafka_followers *followers, const struct kafka_partition_ref *ref,
                                  uint32_t count);

/* Returns whether any follower was seen. */
bool kafka_followers_any_seen(const struct kafka_followers *followers);

/*
 * Finds the follower that a Produce response on `connection` waited for: the one that had stopped fetching, or else the
 * last one to replicate the records. The result's kind is KAFKA_CAUSE_NONE if the capture does not show it. Call it in
 * the first pass, before kafka_times_track_response().
 */
struct kafka_follower_wait kafka_followers_track_produce(struct kafka_followers *followers,
                                                         const struct kafka_connection *connection,
                                                         const struct kafka_exchange *exchange,
                                                         const struct kafka_message_info *info);

#endif
