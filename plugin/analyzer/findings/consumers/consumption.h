/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows the position and the commit of each consumer in each partition over time. A consumer is a group or, if the
 * capture shows no single group for a client, that client. reads.c and stalls.c evaluate the result.
 */
#ifndef KAFKA_ANALYZER_FINDINGS_CONSUMERS_CONSUMPTION_H
#define KAFKA_ANALYZER_FINDINGS_CONSUMERS_CONSUMPTION_H

#include "analyzer/findings/consumers/trend.h"
#include "analyzer/findings/detector.h"
#include "model/progress.h"

/* From this Fetch version on, a broker returns the first batch even if it exceeds the limits (KIP-74). */
#define KAFKA_FIRST_SOFT_LIMIT_VERSION 3

/* Repeated occurrences of an event at one offset. */
struct kafka_repetition {
    int64_t offset;
    uint32_t count;
    struct kafka_frame_time first;
    struct kafka_frame_time last;
};

/* One consumer in one partition. Times have frame 0, and offsets are -1, if they are unknown or do not apply. */
struct kafka_consumption {
    const struct kafka_partition *partition;
    const struct kafka_client *client;         /* that fetched last; NULL if there are only commits */
    const struct kafka_connection *connection; /* of its latest Fetch request, or NULL */
    const struct kafka_exchange *exchange;     /* that request, or NULL */
    struct kafka_frame_time first;             /* the first Fetch response */
    struct kafka_frame_time seen;              /* the latest Fetch response that listed the partition */
    struct kafka_frame_time forgotten;         /* when it was removed from the fetch session */
    uint32_t seek_frame;                       /* latest request below `committed` whose response was captured first */
    uint32_t delivery_frame;                   /* of the latest batch, or 0 */
    int64_t position;                          /* after the latest batch received */
    int64_t data_end;                          /* like `position`, without markers and aborted batches */
    int64_t highest;                           /* the highest position so far */
    int64_t end;                               /* end of the readable log in the latest response */
    uint32_t end_frame;                        /* of the response that first had this `end` */
    bool is_in_session; /* the broker may omit the partition from responses while nothing changes */
    bool has_error;     /* in the latest response */
    bool is_shared;     /* several consumers with one client ID read it at once */

    struct kafka_repetition empty;   /* the latest responses that had no complete batch, although there are records */
    struct kafka_repetition rewinds; /* the latest returns to an offset that had been received */
    int64_t reread;                  /* offsets received more than once */
    uint32_t repeated_last;          /* restarts at a commit that is the offset of the last record received */
    bool has_moved_on;               /* it has committed or resumed beyond rewinds.offset */
    bool has_reconnected;            /* one of `rewinds` used a new connection */

    uint32_t batches;
    uint8_t codecs;             /* bit set of those received */
    enum kafka_codec new_codec; /* the last to appear, after several batches without it */
    int64_t new_codec_offset;

    struct kafka_mark committed;
    int64_t first_lag;                          /* committed lag relative to `end`, when first known */
    struct kafka_frame_time committed_since;    /* when the committed offset was first seen */
    const struct kafka_client *committer;       /* that sent the latest OffsetCommit request, or NULL */
    const struct kafka_connection *coordinator; /* of the latest OffsetCommit response, or NULL */
    struct kafka_frame_time pending;            /* since when received records have waited for the commit to advance */
    struct kafka_repetition pause;              /* the longest unusual wait that has ended; `count` is 0 or 1 */
};

/* A committed offset that was replaced by a lower one. */
struct kafka_rewind {
    const struct kafka_partition *partition;
    const struct kafka_client *client;
    struct kafka_mark from;
    struct kafka_mark to;
    enum kafka_rewind_origin {
        KAFKA_REWIND_UNSEEN,
        KAFKA_REWIND_TOOL,
        KAFKA_REWIND_UNKNOWN,
        KAFKA_REWIND_RESTART,
        KAFKA_REWIND_SEEK,
        KAFKA_REWIND_MEMBER
    } origin;
};

struct kafka_consumer {
    struct kafka_frame_time advanced; /* when a commit last advanced */
    int64_t commit_interval;          /* the longest usual time for records to be committed, in nanoseconds; or 0 */
    int64_t longest_gap;              /* nanoseconds between advancing commits in any partitions; or 0 */
    struct kafka_frame_time fetched;  /* the latest Fetch response with a partition */
    struct kafka_frame_time started;  /* the first lookup of its offsets, if that preceded all fetching */
    uint32_t rewind_count;            /* responses that showed a lower commit, in any partitions */
    struct kafka_evidence rewound;
    struct kafka_rewind rewind; /* the first one with the highest `origin` */
};

/* The lag of a consumer's fetch positions. */
struct kafka_fetch_trend {
    struct kafka_trend trend;
    const struct kafka_partition *partition; /* that had the highest lag */
    const struct kafka_client *client;
    int64_t peak;
};

#define KAFKA_LOG_MARKS 16

/* The growth of a partition's log, according to acknowledged writes and high watermarks. */
struct kafka_log_growth {
    struct kafka_mark marks[KAFKA_LOG_MARKS]; /* a ring of log ends, some seconds apart */
    uint32_t count;
    struct kafka_frame_time created;        /* the write that was given offset 0 */
    const struct kafka_broker_peer *leader; /* that acknowledged the latest write, or NULL */
    uint32_t joined_frame;                  /* when the latest consumer began to read it */
};

struct kafka_consumptions {
    struct kafka_backlog *backlog;
    struct kafka_lru *consumptions; /* struct kafka_consumption by partition, and group or client */
    struct kafka_lru *consumers;    /* struct kafka_consumer by group or client */
    struct kafka_lru *trends;       /* struct kafka_fetch_trend by group or client, for those that have lagged */
    struct kafka_lru *logs;         /* struct kafka_log_growth by partition */
};

/* These are the hooks of a detector whose state is a struct kafka_consumptions. */
void *kafka_consumptions_create(struct kafka_history *history);
void kafka_consumptions_on_event(void *state, const struct kafka_event *event);
void kafka_consumptions_on_message(void *state, const struct kafka_decoded *message);
void kafka_consumptions_on_set(void *state, const struct kafka_decoded *message, const struct kafka_record_set *set);

/* Returns the first time after `frame` at which the log ended beyond `offset`, or frame 0. `log` may be NULL. */
struct kafka_frame_time kafka_log_find_growth(const struct kafka_log_growth *log, int64_t offset, uint32_t frame);

/* Returns whether the capture has all of the client's messages after `frame`. Call it only after a fetch. */
bool kafka_consumption_is_visible(const struct kafka_consumption *consumption, uint32_t frame);

/* Returns whether the capture would show each commit since consumption->pending, which must be set. */
bool kafka_consumption_shows_commits(const struct kafka_consumption *consumption);

/* Returns the key of the consumer that a consumption belongs to. */
struct kafka_key kafka_consumer_key(const struct kafka_consumption *consumption);

/*
 * Returns the consumer's group, or NULL if it is unknown. Call it only after a fetch. Unlike the group in the key, this
 * covers consumers in several groups that share a client ID.
 */
const struct kafka_group *kafka_consumption_group(const struct kafka_model *model,
                                                  const struct kafka_consumption *consumption);

/* Returns "Group g" or "Consumer c". The report owns the text. */
const char *kafka_describe_consumer(const struct kafka_finding_report *report, const struct kafka_key *consumer);

/*
 * Iterates like kafka_lru_next(). If a topic's name came too late for the backlog, there is an entry under both the
 * name and the ID. Only one is still updated, and the other is skipped.
 */
const struct kafka_consumption *kafka_consumptions_next(const struct kafka_consumptions *state,
                                                        const struct kafka_consumption *consumption);

#endif
