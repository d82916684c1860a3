/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks fetch sessions (KIP-227) and share sessions (KIP-932). An incremental request lists only changes, so the full
 * set of partitions must be reconstructed from earlier requests.
 */
#ifndef KAFKA_HISTORY_FETCH_SESSIONS_H
#define KAFKA_HISTORY_FETCH_SESSIONS_H

#include "history/decoded.h"

/* Opaque state per capture, per connection and per session. */
struct kafka_sessions;
struct kafka_connection_sessions;

struct kafka_session;

/* The state of a session at the time of one exchange. */
struct kafka_session_snapshot {
    struct kafka_session *session;
    int32_t id; /* fetch session ID; 0 until the broker assigns it */
    bool is_share;
    uint32_t first_frame; /* frame of the session's first captured request */
    uint32_t clock;       /* logical time: number of fetch requests in the session so far */
    uint32_t changed_at;  /* value of `clock` when a partition was last added or removed */
    struct kafka_session_entry_list *entry_list;
    uint32_t partition_count; /* number of partitions in the session */
    int32_t epoch;
    int32_t expected_epoch;  /* 0 if any epoch is acceptable */
    uint32_t previous_frame; /* frame of the session's previous request, or 0 */
    bool is_complete;        /* the full set of partitions is known */
    bool has_other_sender;   /* the request's client ID or group differs from that of the session's first request */
    bool is_opening;
    bool is_open;  /* the response confirmed the new session */
    int16_t error; /* session error in the response, or 0 */
};

/* The fetch offsets of a sessionless request. Freed when the Fetch response is tracked. */
struct kafka_fetch_offsets;

/* Parameters of a Fetch, ShareFetch or ShareAcknowledge request. Absent values are NULL or 0 unless noted. */
struct kafka_fetch_request {
    struct kafka_session_snapshot *session;
    struct kafka_fetch_offsets *offsets;
    int32_t max_wait;     /* maximum time to wait for data, in milliseconds */
    int32_t min_bytes;    /* amount of data that ends the wait */
    int32_t replica;      /* broker ID of the follower, or -1 for a consumer */
    bool is_consumer;     /* certainly not a replica, whose ID may be at the end of the request (KIP-903) */
    bool reads_committed; /* reads up to the last stable offset instead of the high watermark */
};

/* The partitions of a session, grouped by topic. */
struct kafka_session_partitions {
    uint32_t topic_count;
    struct kafka_session_topic {
        const struct kafka_topic *topic;
        uint32_t end; /* exclusive end index in `partitions`; the next topic starts there */
    } * topics;
    int32_t *partitions;
    uint32_t count;
};

/* Allocates empty state that lives as long as `scope`. */
struct kafka_sessions *kafka_sessions_new(wmem_allocator_t *scope);

/* Tracks a Fetch, ShareFetch or ShareAcknowledge request. First pass only. */
struct kafka_fetch_request kafka_sessions_track_request(const struct kafka_decoded *message);

/*
 * Applies a response's error code and session ID (0 if none). If the broker declined to open a fetch session, frees
 * `snapshot` and returns false. First pass only.
 */
bool kafka_sessions_track_response(struct kafka_sessions *sessions, struct kafka_connection_sessions *connection,
                                   struct kafka_session_snapshot *snapshot, int16_t error, int32_t session_id);

/*
 * Finds the fetch offset requested for a partition: in `requested` or, if that is NULL, in `snapshot` (may also be
 * NULL). Returns false if the offset is unknown. First pass only.
 */
bool kafka_sessions_fetch_offset(const struct kafka_sessions *sessions, const struct kafka_session_snapshot *snapshot,
                                 struct kafka_fetch_offsets *requested, const struct kafka_partition *partition,
                                 int64_t *offset);

/* Returns the frame of the request that added a partition to the session, or 0 if the snapshot lacks it. */
uint32_t kafka_session_find_added_frame(const struct kafka_sessions *sessions,
                                        const struct kafka_session_snapshot *snapshot,
                                        const struct kafka_partition *partition);

/*
 * Returns up to `limit` partitions of a snapshot, grouped by topic in order of first appearance. The result belongs to
 * the session and is valid until the next call for that session.
 */
const struct kafka_session_partitions *kafka_session_list(const struct kafka_sessions *sessions,
                                                          const struct kafka_session_snapshot *snapshot,
                                                          uint32_t limit);

#endif
