/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The results of a meter, under the names known so far. Unknown counts are -1, and unknown pointers are NULL. */
#ifndef KAFKA_ANALYZER_MEASURE_MEASUREMENTS_H
#define KAFKA_ANALYZER_MEASURE_MEASUREMENTS_H

#include "containers/list.h"
#include "containers/histogram.h"
#include "analyzer/measure/totals.h"
#include "model/groups.h"

/* Identifies a row. It is compared as bytes, so unused members must be zero, and there must be no padding. */
struct kafka_row_key {
    const struct kafka_client *client;   /* NULL in a log file */
    struct kafka_connection *connection; /* only inside a meter: replaces the client if the request is missing */
    const struct kafka_member *member;   /* only inside a meter */
    const struct kafka_group *group;     /* a share group, or the group of a commit */
    const struct kafka_topic *topic;
    int32_t partition;
    int16_t api_key;
    int16_t role; /* only while a meter is read: producer or consumer */
};

/* The range of the values that requests had in one field. */
struct kafka_setting {
    bool is_known;
    int32_t lowest;
    int32_t highest;
};

/* How often something happened, and when. */
struct kafka_occurrences {
    int64_t count;
    struct kafka_frame_time first;
    struct kafka_frame_time last;
};

/* What a client did with one topic. */
struct kafka_activity {
    struct kafka_setting acks;
    struct kafka_setting is_idempotent;
    struct kafka_setting is_transactional;
    struct kafka_setting reads_committed;
    struct kafka_setting min_bytes;
    struct kafka_setting max_wait;         /* milliseconds */
    struct kafka_occurrences lookups;      /* Metadata requests */
    struct kafka_occurrences requests;     /* Produce, Fetch or ShareFetch requests */
    struct kafka_occurrences commits;      /* commits that the coordinator accepted */
    int64_t single_commits;                /* commits that advanced by one offset */
    int64_t responses;                     /* to Fetch or ShareFetch requests */
    int64_t filled;                        /* responses with batches of the topic */
    struct kafka_histogram ages;           /* milliseconds from the first timestamp of each record's batch */
    struct kafka_histogram response_times; /* of Produce requests, in nanoseconds */

    /* Fetch responses that waited for the minimum bytes, or produced batches that were open for long. */
    struct kafka_occurrences held;
    bool has_created;    /* one of `lookups` made the broker create the topic */
    bool has_advanced;   /* a commit was above the previous one */
    bool lacks_records;  /* a truncated message may hide records */
    bool lacks_requests; /* a session's topics were not counted: it was too large, or another sender's */
};

/* How a client has read one partition. */
struct kafka_reading {
    int64_t fetch_lag;                       /* in the latest response without an error */
    int64_t refetched;                       /* records that this client had received before */
    int64_t redelivered;                     /* records that its group had received before */
    int64_t skipped;                         /* offsets; see history/fetch/skips.h */
    struct kafka_connection *connections[2]; /* the current and the previous one */
    int64_t max_age;                         /* milliseconds, if `has_age` */
    bool has_age;
    uint32_t lag_frame;    /* of `fetch_lag` */
    uint32_t frame;        /* of the latest record set or commit */
    bool is_concurrent;    /* two connections alternated, so the row may cover several consumers */
    bool may_have_skipped; /* `skipped` omits a jump that the capture does not explain */
};

/* A group's lag: the number of offsets between its commit and the end of the log. */
struct kafka_lags {
    int64_t first;  /* at the first offset that it committed or looked up */
    int64_t latest; /* at the last offset that it committed or looked up */
    int64_t end;    /* at the end of the capture */
};

/* The record sets or commits of one client with one API in one partition. */
struct kafka_partition_row {
    struct kafka_row_key key;
    enum kafka_set_origin origin;
    const struct kafka_topic *shown; /* key.topic, or the ID that it was resolved from */
    struct kafka_totals totals;
    struct kafka_reading reading;
    struct kafka_lags lags;
    wmem_array_t *groups;                   /* struct kafka_group * that the client may be consuming for */
    struct kafka_metered_partition *source; /* private */
    bool has_offsets;                       /* `groups` have committed offsets for the partition */
    bool is_commit;                         /* the row counts commits instead of record sets */
    bool is_covered;                        /* a row of commits whose consumer has a Fetch row */
    bool is_replication;
};

/* A producer or a consumer of one topic, which is NULL if it is unknown. */
struct kafka_topic_row {
    struct kafka_row_key key;
    const struct kafka_topic *shown; /* key.topic, or the ID that it was resolved from */
    struct kafka_activity activity;
    struct kafka_totals totals;
    int64_t records;     /* kafka_totals_records(), unless it may be incomplete */
    int64_t partitions;  /* of the topic, according to Metadata */
    int64_t used;        /* partitions in its Produce requests or Fetch responses */
    int64_t top_records; /* in the busiest partition */
    bool is_idle;        /* the client only requested the topic's metadata */

    /* Producers only, in records: */
    int64_t failed;
    int64_t unanswered;
    int64_t retried;

    /* Consumers only: */
    const struct kafka_group *group;
    bool is_group_unknown; /* `group` is NULL, but it may be any of the client's */
    int64_t members;       /* group size when the client was last a member */
    int64_t assigned;      /* partitions of the topic in its latest assignment */
    bool is_member;        /* the client is still a member at the end of the capture */
    int64_t redelivered;
    int64_t skipped;       /* offsets */
    bool may_have_skipped; /* as in struct kafka_reading */
    int64_t fetches;
    int64_t empty_fetches;
    int64_t commits;
    int64_t owned;     /* partitions assigned to it, or else last fetched or committed by it */
    int64_t start_lag; /* start_lag, end_lag and fetch_lag are sums over the partitions that it owns */
    int64_t end_lag;
    int64_t fetch_lag;
    int64_t lag_unknown; /* partitions that are missing from end_lag */
};

/* All requests of a client, including those without a topic. */
struct kafka_client_row {
    struct kafka_row_key key;
    int64_t requests;
    int64_t without_acks; /* Produce requests with acks=0; included in `requests` */
    int64_t responses;
    int64_t errors;             /* error codes, except routine ones */
    int64_t routine;            /* error codes that healthy clients also receive */
    int64_t slowest;            /* longest processing time in nanoseconds; see kafka_times_processing() */
    int16_t slowest_api;        /* valid if `slowest` is positive */
    int64_t slowest_round_trip; /* of the slowest request, in nanoseconds; -1 if unknown and part of `slowest` */
    bool slowest_includes_network;
};

/* A group, and those of its members that are active at the end. */
struct kafka_group_row {
    struct kafka_row_key key;
    int64_t members;
    int64_t idle;                       /* members known to have no partitions */
    int64_t stable;                     /* nanoseconds since the last rebalance, or since the start */
    int64_t committing;                 /* non-idle members with an accepted commit during `stable` */
    bool has_left;                      /* it has no members, and the last one left or was evicted */
    uint32_t answered_frame;            /* of the latest response to a member */
    const struct kafka_member *fullest; /* the member with the most partitions, or NULL */
};

/* The consumers of one topic in one group, or one consumer without a group. */
struct kafka_subscription_row {
    struct kafka_row_key key;
    int64_t records;
    int64_t partitions;  /* in their Fetch responses */
    int64_t top_records; /* records in the busiest partition */
    int32_t top_partition;
    int64_t fetch_lag;     /* sum of the partitions' known fetch lags, in offsets */
    int64_t top_fetch_lag; /* fetch lag of `top_partition` */
    int64_t written;       /* partitions of the topic with acknowledged writes */
    int64_t read;          /* written partitions that the consumers fetched, committed or were assigned */
    int64_t commits;
    int64_t single_commits;
};

/* All results. The lists hold pointers; iterate with KAFKA_FOR_EACH. */
struct kafka_measurements {
    wmem_array_t *partitions;    /* struct kafka_partition_row, in the order of their first messages */
    wmem_array_t *producers;     /* struct kafka_topic_row, busiest first */
    wmem_array_t *consumers;     /* struct kafka_topic_row, busiest first */
    wmem_array_t *subscriptions; /* struct kafka_subscription_row */
    wmem_array_t *clients;       /* struct kafka_client_row */
    wmem_array_t *groups;        /* struct kafka_group_row */
    int64_t unmatched;           /* responses whose request is missing */
    nstime_t last_time;          /* of the latest message */
};

struct kafka_meter;

/* Returns the numbers so far, which live as long as `scope` and the meter. Takes time linear in the rows. */
const struct kafka_measurements *kafka_meter_read(const struct kafka_meter *meter, wmem_allocator_t *scope);

/* Returns the percentage of a row's records that are in its busiest partition, or -1. It is 100 only if all are. */
int64_t kafka_top_share(const struct kafka_topic_row *row);

/* Returns whether one of several partitions has at least 80 % of 100 records or more. */
static inline bool kafka_is_skewed(int64_t top_records, int64_t records, int64_t partitions)
{
    return partitions > 1 && records >= 100 && top_records >= records - records / 5;
}

/* Returns whether some members commit, and others that may have partitions have not for 10 s. */
static inline bool kafka_has_silent_members(const struct kafka_group_row *group)
{
    return group->stable >= 10000 * KAFKA_MILLISECOND && group->committing > 0 &&
           group->committing < group->members - group->idle;
}

#endif
