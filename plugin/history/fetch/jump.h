/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A change of a consumer's position, as skips.h finds it. */
#ifndef KAFKA_HISTORY_FETCH_JUMP_H
#define KAFKA_HISTORY_FETCH_JUMP_H

#include "history/decoded.h"
#include "model/progress.h"

enum kafka_jump_cause {
    KAFKA_JUMP_NONE,         /* there is no offset to compare with */
    KAFKA_JUMP_SEEK,         /* a running consumer moved forward */
    KAFKA_JUMP_PAST_COMMIT,  /* a member started beyond its group's commit */
    KAFKA_JUMP_OUT_OF_RANGE, /* the previous fetch received OFFSET_OUT_OF_RANGE */
    KAFKA_JUMP_DELETED,      /* the commit that the consumer looked up was below the log start offset */
    KAFKA_JUMP_NO_COMMIT,    /* the group had fetched, but never committed */
    KAFKA_JUMP_LOST_COMMIT,  /* the group no longer found its commit */
    KAFKA_JUMP_NEW_GROUP,    /* the application came back without a commit, under another ID than `predecessor` */
    KAFKA_JUMP_HANDOVER,     /* a group without a commit started when `predecessor` stopped */
    /* These are provisional, and kafka_jump_resolve() replaces them: */
    KAFKA_JUMP_FIRST_START, /* a group without a commit began to read; it may turn out to replace another */
    KAFKA_JUMP_UNNAMED,     /* a first fetch by topic ID; the name may later link it to an expired commit */
};

/* A fetch that does not continue where its consumer had stopped. */
struct kafka_jump {
    enum kafka_jump_cause cause;
    bool is_unexplained; /* it went forward, but the offsets may have been fetched outside the capture */
    bool wants_latest;   /* the client had asked ListOffsets for the latest offset */
    int64_t from;        /* the expected offset, unless the cause is none or provisional */
    int64_t to;          /* the fetch offset */
    int64_t skipped;     /* the offsets between them; 0 if it went back, or if another consumer may have read them */
    int64_t log_start;   /* -1 if unknown */
    struct kafka_frame_time since; /* the lookup, rejection or fetch that preceded the jump */
    struct kafka_frame_time at;    /* the Fetch response */
    const struct kafka_exchange *exchange;
    const struct kafka_client *client;
    const struct kafka_partition *partition;
    const struct kafka_group *group;                /* NULL if unknown */
    const struct kafka_group_position *position;    /* of `group`, or NULL */
    const struct kafka_group_position *predecessor; /* for a new group or a handover; otherwise NULL */
    uint32_t unseen_frame;                          /* up to here, the client may have fetched outside the capture */
};

static inline bool kafka_jump_is_provisional(const struct kafka_jump *jump)
{
    return jump->cause == KAFKA_JUMP_FIRST_START || jump->cause == KAFKA_JUMP_UNNAMED;
}

#endif
