/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects the evidence about connections that the broker's side closes while they are idle:
 * - A Produce request on such a connection cannot succeed, so its records are lost unless the client retries. Any
 *   prompt write to the same topic counts as a retry, because clients may form new batches and change the leader.
 * - A silence that a connection survives is shorter than the idle timeout.
 */
#ifndef KAFKA_ANALYZER_FINDINGS_NETWORK_IDLE_CLOSES_H
#define KAFKA_ANALYZER_FINDINGS_NETWORK_IDLE_CLOSES_H

#include "analyzer/findings/network/links.h"

/* Clients retry within this time; their default backoff is 100 ms to 1 s. */
#define KAFKA_MAX_RETRY_DELAY (2000 * KAFKA_MILLISECOND)

struct kafka_idle_closes {
    struct kafka_lru *writers;  /* by client and topic */
    struct kafka_lru *silences; /* int64_t, by client and listener */
};

/* Allocates the maps, which live as long as `history`. */
void kafka_idle_closes_init(struct kafka_idle_closes *closes, struct kafka_history *history);

/* Tracks any request or response. */
void kafka_idle_closes_track(const struct kafka_idle_closes *closes, const struct kafka_decoded *message);

/* Returns whether the link's client gave up a write on a closed connection, to the topic of the link's last request. */
bool kafka_has_abandoned_write(const struct kafka_idle_closes *closes, const struct kafka_link *link);

/* Returns the longest silence after which the link's listener answered its client, in nanoseconds; 0 if unknown. */
int64_t kafka_survived_silence(const struct kafka_idle_closes *closes, const struct kafka_link *link);

#endif
