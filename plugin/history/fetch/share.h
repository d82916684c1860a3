/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks the records that share groups acquire and acknowledge (KIP-932), if kafka_events_are_wanted(). */
#ifndef KAFKA_HISTORY_FETCH_SHARE_H
#define KAFKA_HISTORY_FETCH_SHARE_H

#include "history/decoded.h"

/* These track a ShareFetch or ShareAcknowledge message. First pass only. */
void kafka_share_track_request(const struct kafka_decoded *request);
void kafka_share_track_response(const struct kafka_decoded *response);

#endif
