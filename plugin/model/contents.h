/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The values of a message body that trackers, detectors and tables share, collected in one walk. Offsets in the log
 * that are absent are -1. Lists are NULL if empty, and names point into the message.
 */
#ifndef KAFKA_MODEL_CONTENTS_H
#define KAFKA_MODEL_CONTENTS_H

#include "model/model.h"
#include "wire/body.h"

/* A transaction in one partition, as in the AbortedTransactions list of a Fetch response. */
struct kafka_aborted_transaction {
    int64_t first_offset;
    int64_t producer_id;
};

/* Consecutive offsets in a share group (KIP-932). Both ends are inclusive. */
struct kafka_share_range {
    int64_t first;
    int64_t last;
    int16_t delivery_count; /* of acquired records */
    const uint8_t *types;   /* of acknowledged records: one for each offset, or one for all */
    uint32_t type_count;
};

/* What a message says about one partition. The flags are false for fields that are absent or were not captured. */
struct kafka_item {
    struct kafka_partition *partition; /* never NULL, but its topic may be */
    /* The fetch offset, base offset, committed offset, end offset of a leader epoch, or ListOffsets timestamp. */
    int64_t offset;
    bool has_offset;
    bool has_error;
    bool has_records;
    int16_t error;
    int16_t acknowledge_error; /* of a ShareFetch response */
    int32_t leader;            /* KAFKA_LEADER_UNKNOWN if absent */
    int32_t leader_epoch; /* that of `leader`, or the one in OffsetForLeaderEpoch or a Fetch request; -1 if absent */
    uint32_t isr_count;
    const uint8_t *isr;        /* big-endian 32-bit broker IDs; NULL if absent */
    struct kafka_group *group; /* of an OffsetFetch response that names it */
    int64_t high_watermark;
    int64_t last_stable_offset;
    int64_t log_start_offset;
    int64_t diverging_offset;  /* to which a follower must truncate (KIP-595) */
    int64_t append_time;       /* LogAppendTime in milliseconds since the Unix epoch, or -1 */
    size_t records_field;      /* byte offset of the field, including its length prefix */
    struct kafka_span records; /* may extend past the captured bytes */
    wmem_array_t *aborted;     /* struct kafka_aborted_transaction */
    wmem_array_t *ranges;      /* struct kafka_share_range */
};

/* A broker that a response advertises. */
struct kafka_advertised_broker {
    int32_t id;
    int32_t port; /* not validated */
    struct kafka_name host;
    struct kafka_name rack;
};

/* A topic in a Metadata message. */
struct kafka_topic_status {
    struct kafka_name name;
    const uint8_t *id; /* NULL if absent */
    int16_t error;
};

/* The parameters of a Fetch, ShareFetch or ShareAcknowledge request, and the session ID of a Fetch response. */
struct kafka_fetch_parameters {
    bool has_session_id;
    bool has_epoch;
    bool has_min_bytes; /* and the maximum wait, which precedes it */
    bool reads_committed;
    int32_t session_id;
    int32_t epoch;
    int32_t max_wait; /* milliseconds */
    int32_t min_bytes;
    int32_t replica;         /* broker ID of a follower, or -1 */
    wmem_array_t *forgotten; /* struct kafka_partition * that leave the session */
};

struct kafka_contents {
    enum kafka_walk_result result;
    bool has_misplaced_tag; /* see struct kafka_tag */
    bool has_failed;        /* see kafka_body_valid_end(); no other member is reliable then */
    bool has_errors;        /* some error code is not 0 */
    bool has_error; /* the first error code, `error`, precedes all partitions; in Metadata, it is the first topic's */
    int16_t error;
    bool forbids_auto_create; /* of a Metadata request */
    bool has_acks;
    int16_t acks;               /* of a Produce request */
    struct kafka_name software; /* of an ApiVersions request (KIP-511) */
    struct kafka_name software_version;
    struct kafka_name cluster_id; /* of a Metadata response */
    struct kafka_name rack;       /* of the sender of a request */
    int32_t timeout;              /* milliseconds for which a request lets the broker wait, or 0 */
    int32_t transaction_timeout;  /* of an InitProducerId request, in milliseconds, or 0 */
    struct kafka_topic_ref first_topic;
    struct kafka_fetch_parameters fetch;
    struct kafka_item *items; /* in wire order; one for each struct that has a partition index */
    uint32_t item_count;
    size_t overflow;       /* offset of the first partition that exceeded the limit on items, or 0 */
    wmem_array_t *brokers; /* struct kafka_advertised_broker */
    wmem_array_t *topics;  /* struct kafka_topic_status */
};

/* Walks a body. The lists are allocated in `pool`, and topics, partitions and groups are interned in the model. */
void kafka_contents_read(struct kafka_contents *contents, wmem_allocator_t *pool, struct kafka_model *model,
                         const struct kafka_body *body, bool is_request);

#endif
