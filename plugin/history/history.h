/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Capture-wide state, shared by all connections. The first pass builds it in capture order (track.h) and any pass may
 * query it.
 *
 * Each module allocates from the scope passed to its constructor. Unless documented otherwise, that scope owns the
 * pointers a module returns, and callers do not free them.
 */
#ifndef KAFKA_HISTORY_HISTORY_H
#define KAFKA_HISTORY_HISTORY_H

#include <stdint.h>

#include <wsutil/wmem/wmem.h>

#include "model/model.h"

/* Keys, values and headers that may be poison pills, but could not be checked. Must be zero-initialized. */
struct kafka_unchecked {
    uint64_t count;
    uint32_t first_frame;
    char first_reason[320];
};

struct kafka_history {
    wmem_allocator_t *scope; /* owns all tracked state */
    struct kafka_model *model;
    const struct kafka_identity *unknown_sender; /* its client has neither an address nor an ID */
    struct kafka_tcp_connections *tcp;
    struct kafka_deferred *deferred;   /* the TCP connections that are not tracked */
    struct kafka_stream_pool *streams; /* NULL until there is plaintext */
    struct kafka_coverage *coverage;   /* only the counts that are final at once; see kafka_coverage_count() */
    struct kafka_sessions *sessions;
    struct kafka_producers *producers;
    struct kafka_transactions *transactions;
    struct kafka_transaction_log *transaction_log;
    struct kafka_internal_log *internal;
    bool is_redacted;           /* kafka-pcap redact has replaced the contents of records */
    bool has_followers;         /* a follower has sent a Fetch request */
    wmem_array_t *blocks;       /* struct kafka_block * (fetch/blocked.h), or NULL */
    wmem_map_t *request_starts; /* frame → struct kafka_request_start; NULL until there is one */
    /* The layers above keep their state here, so that it has the same lifetime. */
    struct kafka_findings *findings;           /* NULL unless the detectors run */
    uint64_t findings_dropped;                 /* items that a detector forgot or ignored because of a bound */
    struct kafka_unchecked findings_unchecked; /* keys and values that the detectors could not check */
    struct kafka_read_cache *read_cache;       /* borrowed; for the batches of the current packet; may be NULL */
    struct kafka_schemas *schemas;             /* borrowed, because it can outlive `scope`; may be NULL */
    struct kafka_budget *budget;               /* the store's; needed to resolve payloads */

    /* The state of single modules, which define these structs. Each is NULL until its module needs it. */
    struct kafka_auto_create *auto_create;             /* cluster/auto_create.c */
    struct kafka_topic_inference *topic_inference;     /* fetch/topic_inference.c */
    struct kafka_assignments *assignments;             /* group/assignments.c */
    struct kafka_outcomes *outcomes;                   /* produce/outcome.c */
    struct kafka_log_transactions *log_transactions;   /* records/log_transactions.c */
    struct kafka_relay_candidate *relay_candidates;    /* relays.c */
    struct kafka_unconfirmed *unconfirmed;             /* unconfirmed.c */
    struct kafka_payload_baselines *payload_baselines; /* payload/baseline.c */
    struct kafka_payload_rules *payload_rules;         /* payload/rules.c */
    struct kafka_backlog *findings_backlogs;           /* analyzer/findings/backlog.c */
    struct kafka_preview *findings_preview;            /* analyzer/findings/lru.c */
};

#endif
