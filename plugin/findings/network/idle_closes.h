/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows the Produce requests that a client sends on a connection that the broker's side has already closed. They
 * cannot succeed, so their records are lost unless the client retries. Any prompt write to the same listener counts as
 * a retry, because clients may form new batches.
 */
#ifndef KAFKA_FINDINGS_NETWORK_CLOSED_WRITES_H
#define KAFKA_FINDINGS_NETWORK_CLOSED_WRITES_H

#include "findings/network/links.h"

/* Clients retry within this time; their default backoff is 100 ms to 1 s. */
#define KAFKA_MAX_RETRY_DELAY (2000 * KAFKA_MILLISECOND)

/* Allocates the state, which lives as long as `history`. */
struct kafka_lru *kafka_closed_writes_new(struct kafka_history *history);

/* Tracks a Produce request. */
void kafka_closed_writes_track(struct kafka_lru *writes, const struct kafka_decoded *request);

/* Returns whether the link's client gave up such a write to the link's listener. */
bool kafka_has_abandoned_write(const struct kafka_lru *writes, const struct kafka_link *link);

#endif
