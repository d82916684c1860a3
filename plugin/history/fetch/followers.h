/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks replication progress. A follower's fetch offset confirms that it has all earlier records. The leader responds
 * to a Produce request with acks=all once every in-sync replica has the records.
 */
#ifndef KAFKA_HISTORY_FETCH_FOLLOWERS_H
#define KAFKA_HISTORY_FETCH_FOLLOWERS_H

#include "history/decoded.h"
#include "history/fetch/fetcher.h"

/* Tracks a Fetch request from a follower, and keeps a pointer to `fetcher`. First pass only. */
void kafka_followers_track(const struct kafka_decoded *request, const struct kafka_fetcher *fetcher);

/*
 * Finds the follower that a Produce response waited for: the one that had stopped fetching, or else the last one to
 * replicate the records. The result's kind is KAFKA_CAUSE_NONE if the capture does not show it, as when it lacks the
 * Fetch requests of some in-sync replica. Call it in the first pass, before kafka_times_track_response().
 */
struct kafka_follower_wait kafka_followers_track_produce(const struct kafka_decoded *message);

#endif
