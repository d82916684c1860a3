/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recognizes the two legs of a TCP relay, such as docker-proxy or a sidecar, by the batches that both carry. They
 * remain separate connections, so whatever passes the relay counts twice.
 */
#ifndef KAFKA_HISTORY_RELAYS_H
#define KAFKA_HISTORY_RELAYS_H

#include "history/decoded.h"

/*
 * Tracks a Produce request or a Fetch response. If another connection has just carried its first batch, updates
 * history->coverage->relay and sets is_from_relay on the leg that leads to the broker. First pass only.
 */
void kafka_relays_track(const struct kafka_decoded *message);

/* Tracks a Produce response. Withdraws the match of two connections if they get different offsets. First pass only. */
void kafka_relays_track_offsets(const struct kafka_decoded *response);

/* Returns whether the client has a loopback address, or the broker's. */
bool kafka_is_on_broker_host(const struct kafka_connection *connection);

#endif
