/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Identifies a client across connections by its source address and client ID. */
#ifndef KAFKA_HISTORY_CLIENTS_H
#define KAFKA_HISTORY_CLIENTS_H

#include "history/exchange_state.h"

struct kafka_client_state {
    struct kafka_frame_time last_delivery; /* when the client last received records; frame 0 if never */
};

/*
 * Returns the client of the current exchange, creating it on first use, or NULL if its address or client ID is unknown.
 * First pass only.
 */
struct kafka_client_state *kafka_client_state_get(const struct kafka_tracking *tracking);

#endif
