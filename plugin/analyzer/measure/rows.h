/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A meter's raw rows, keyed by the topic form (name or ID) that each message uses. Private to this directory. */
#ifndef KAFKA_ANALYZER_MEASURE_ROWS_H
#define KAFKA_ANALYZER_MEASURE_ROWS_H

#include "containers/list.h"
#include "history/fetch/skips.h"
#include "history/records/offset_set.h"
#include "analyzer/measure/measurements.h"
#include "analyzer/measure/options.h"
#include "model/usage.h"

/* A map whose values start with a struct kafka_row_key, and stay in the order of their insertion. */
struct kafka_rows {
    wmem_allocator_t *scope;
    size_t size; /* of a value */
    wmem_map_t *map;
    wmem_array_t *list;
};

struct kafka_rows kafka_rows_new(wmem_allocator_t *scope, size_t size);

/* Returns the value for a key, or NULL. */
void *kafka_rows_find(const struct kafka_rows *rows, struct kafka_row_key key);

/* Returns the value for a key, adding a zeroed one if needed. */
void *kafka_rows_get(const struct kafka_rows *rows, struct kafka_row_key key);

/* Returns the key of a partition, without resolving its topic. `group` may be NULL. */
static inline struct kafka_row_key kafka_partition_key(const struct kafka_partition *partition,
                                                       const struct kafka_group *group)
{
    return (struct kafka_row_key){.group = group, .topic = partition->topic, .partition = partition->index};
}

/* An offset, and the frame that showed it; frame 0 if it is unknown. */
struct kafka_sample {
    int64_t offset;
    uint32_t frame;
};

/* A topic's number of partitions, and the frame that showed it; frame 0 if it is unknown. */
struct kafka_partition_count {
    int64_t count;
    uint32_t frame;
};

/* The high watermarks of a partition. */
struct kafka_metered_log {
    struct kafka_row_key key;
    struct kafka_sample first; /* high watermark */
    struct kafka_sample latest;
    const struct kafka_connection *source;        /* the connection that reported `latest` */
    struct kafka_partition_count partition_count; /* of the topic; only in partition 0 */
};

/* A committed offset, and the high watermark at that time or -1. */
struct kafka_commit {
    struct kafka_sample committed;
    int64_t watermark;
};

/* The offsets of a group in a partition. */
struct kafka_metered_commits {
    struct kafka_row_key key;
    struct kafka_commit first;
    struct kafka_commit latest;
};

/* The offset after the highest that a group, or a client without one, has received from a partition. */
struct kafka_delivered_end {
    struct kafka_row_key key;
    int64_t offset;
};

/* The requests of a client with one API for one topic, which is NULL if it is unknown. */
struct kafka_metered_topic {
    struct kafka_row_key key;
    struct kafka_activity activity;
    uint64_t counted_message; /* number of the latest message in `activity`; see kafka_meter.messages */
    bool is_replication;
    uint64_t filled_message; /* number of the latest message with records of the topic */
};

/* The record sets or commits of a client with one API in one partition. */
struct kafka_metered_partition {
    struct kafka_row_key key;
    enum kafka_set_origin origin;
    const struct kafka_partition *partition;
    struct kafka_totals totals;
    struct kafka_reading reading;
    struct kafka_metered_topic *topic; /* NULL in a row of commits */
    struct kafka_metered_log *log;     /* NULL until there is a high watermark */
    struct kafka_delivered_end *end;   /* NULL unless the client has sent Fetch requests */
    struct kafka_offset_set delivered; /* only with kafka_meter_options.counts_refetched */
    nstime_t sent;                     /* when the latest batch was produced; zero before the first */
    wmem_array_t *provisional;         /* struct kafka_jump * that `reading` does not count yet, or NULL */
};

struct kafka_metered_client {
    struct kafka_client_row row;
    wmem_array_t *fetched;            /* struct kafka_metered_partition *, or NULL */
    uint32_t group_count;             /* number of the client's groups when all of `fetched` was last updated */
    bool has_producer_id;             /* it has sent InitProducerId */
    const struct kafka_member *agent; /* the member in its latest TxnOffsetCommit, or NULL */
};

struct kafka_metered_member {
    struct kafka_row_key key;
    uint32_t commit_frame; /* of its latest accepted commit, or 0 */
};

struct kafka_meter {
    struct kafka_history *history;
    struct kafka_meter_options options;
    struct kafka_rows clients;    /* struct kafka_metered_client */
    struct kafka_rows members;    /* struct kafka_metered_member */
    struct kafka_rows topics;     /* struct kafka_metered_topic */
    struct kafka_rows partitions; /* struct kafka_metered_partition */
    struct kafka_rows logs;       /* struct kafka_metered_log */
    struct kafka_rows commits;    /* struct kafka_metered_commits */
    struct kafka_rows ends;       /* struct kafka_delivered_end */
    uint64_t messages;
    int64_t unmatched;   /* responses whose request is missing */
    const char *cluster; /* cluster label (model/clusters.h) of the responses that list partitions */
    bool lacks_cluster;  /* a response that lists partitions came from an unknown cluster */

    /* State of the current message and record set: */
    struct kafka_frame_time now;
    uint64_t examined_message; /* the latest message for which `is_held` was determined */
    bool is_late;              /* later responses were counted before the current one, so its offsets may be lower */
    bool is_held;
    struct kafka_row_key sender;
    struct kafka_metered_client *client;
    struct kafka_metered_topic *topic;   /* caches the latest lookup; may be NULL */
    struct kafka_metered_partition *row; /* NULL if the set is ignored */
};

/* Returns whether the meter may have a topic's offsets from several clusters. A filter can limit it to one. */
bool kafka_meter_mixes(const struct kafka_meter *meter, const struct kafka_topic *topic);

/* Returns the latest high watermarks of a partition under all its forms, or NULL. */
const struct kafka_metered_log *kafka_meter_find_log(const struct kafka_meter *meter,
                                                     const struct kafka_partition *partition);

/* Returns a group's offsets under all forms of a partition. Their frames are 0 if there are none. */
struct kafka_metered_commits kafka_meter_find_commits(const struct kafka_meter *meter, const struct kafka_group *group,
                                                      const struct kafka_partition *partition);

/* Returns the only one of a client's groups that has an offset for the partition, or NULL. */
const struct kafka_group *kafka_meter_find_committer(const struct kafka_meter *meter, const struct kafka_client *client,
                                                     const struct kafka_partition *partition);

/* Returns the key under which a row is presented: that of its client and its topic's name, as far as they are known. */
struct kafka_row_key kafka_meter_resolve(const struct kafka_meter *meter, struct kafka_row_key key);

/* Returns whether the key is for unmatched responses on a connection that turned out to be a follower's. */
bool kafka_is_replica_key(struct kafka_row_key key);

/* Returns the topic to display: `form` if it is an ID, so that an inferred name is marked; otherwise `shown`. */
const struct kafka_topic *kafka_shown_topic(const struct kafka_topic *shown, const struct kafka_topic *form);

/* Counts the offsets that a jump skipped. The jump must not be provisional. */
void kafka_reading_add_jump(struct kafka_reading *reading, const struct kafka_jump *jump);

void kafka_setting_merge(struct kafka_setting *sum, struct kafka_setting part);
void kafka_occurrences_merge(struct kafka_occurrences *sum, const struct kafka_occurrences *part);

/* The offset after the highest write that a broker has acknowledged in a partition. */
struct kafka_written_end {
    struct kafka_row_key key;
    int64_t offset;
    const struct kafka_connection *connection;
};

/* Returns a list of struct kafka_partition_row * in the scope of `written`. Fills `written` with the ends of writes. */
wmem_array_t *kafka_meter_read_partitions(const struct kafka_meter *meter, const struct kafka_rows *written);

/* Returns the lags of the group in the partition of a resolved key. */
struct kafka_lags kafka_meter_find_lags(const struct kafka_meter *meter, const struct kafka_rows *written,
                                        struct kafka_row_key key);

#endif
