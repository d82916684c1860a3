/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * API-specific results of the first pass. They are stored with the exchange so that every pass shows the same output.
 */
#ifndef KAFKA_HISTORY_EXCHANGE_STATE_H
#define KAFKA_HISTORY_EXCHANGE_STATE_H

#include "history/fetch/sessions.h"
#include "history/produce/transactions.h"
#include "history/decoded.h"

/* Members that do not apply to the exchange are NULL or zero. */
struct kafka_exchange_state {
    struct kafka_fetch_request fetch;           /* Fetch, ShareFetch or ShareAcknowledge request */
    struct kafka_transaction_refs transactions; /* transactions that the request belongs to */
    wmem_array_t *positions;                    /* Fetch response: struct kafka_fetch_position */
    wmem_array_t *blocked;                      /* Fetch response: struct kafka_blocked_fetch */
    wmem_array_t *anomalies;                    /* Produce request: struct kafka_batch_anomaly */
    struct kafka_exchange_attempts *attempts;   /* Produce request: defined in produce/outcome.c */
    struct kafka_schema_writes *schema_writes;  /* Produce request: defined in payload/store/registry.c */
    wmem_array_t *offsets;                   /* response that confirms committed offsets: struct kafka_group_offset */
    wmem_array_t *created;                   /* Metadata response: struct kafka_created_topic */
    wmem_array_t *commits;                   /* offset commit request: struct kafka_group_offset */
    wmem_array_t *markers;                   /* Fetch response: struct kafka_transaction_marker */
    struct kafka_group_exchange *group;      /* JoinGroup or SyncGroup exchange */
    struct kafka_member_event *member_event; /* last join or leave event in the request */
    const struct kafka_member_change *member_change;     /* the response changed a generation or assignment */
    const struct kafka_session_timeout *session_timeout; /* the member timed out before this request */
    struct kafka_forwarded *forwarded;                   /* request embedded in an Envelope */
    struct kafka_secrets *secrets;                       /* request secrets to redact in the response */
    struct kafka_name invalid_request;                   /* a copy, if the exchange has_unknown_secrets; or empty */
    int8_t coordinator_type;                             /* key type of a FindCoordinator request */
};

/* Returns the exchange's state, allocating it on first use. */
struct kafka_exchange_state *kafka_exchange_state_ensure(struct kafka_history *history,
                                                         struct kafka_exchange *exchange);

/* Returns the state of the message's exchange, or an empty one; never NULL. */
const struct kafka_exchange_state *kafka_exchange_state(const struct kafka_decoded *message);

/* Applies a response's error code and session ID (0 if none) to the fetch or share session of its request. */
void kafka_exchange_state_track_session_response(const struct kafka_decoded *message, int16_t error,
                                                 int32_t session_id);

#endif
