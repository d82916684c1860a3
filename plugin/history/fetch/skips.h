/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows the positions of consumers, and finds their jumps. Offsets are skipped if a consumer jumped over them, and no
 * member of its group can have fetched them. Fetch offsets are compared with the ends of batches, so compaction,
 * markers and aborted records leave no holes. The tables and the offset-reset finding both count from these jumps.
 */
#ifndef KAFKA_HISTORY_FETCH_SKIPS_H
#define KAFKA_HISTORY_FETCH_SKIPS_H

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
    KAFKA_JUMP_NEW_GROUP,    /* a group without a commit took over from `predecessor` */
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
    const struct kafka_group_position *predecessor; /* for KAFKA_JUMP_NEW_GROUP; otherwise NULL */
    const struct kafka_group_position *earlier;     /* for KAFKA_JUMP_FIRST_START: the groups that were there before */
};

/* Tracks an OffsetFetch response or a ListOffsets request. */
void kafka_skips_track_lookup(const struct kafka_decoded *message);

/* Tracks a partition in the response to a member's commit. */
void kafka_skips_track_commit(const struct kafka_decoded *response, const struct kafka_partition *partition);

/*
 * Tracks a partition of a consumer's Fetch response. `offset` is the fetch offset, and `next` follows the last batch;
 * each is -1 if unknown. Returns the jump, which lives as long as the history, or NULL.
 */
const struct kafka_jump *kafka_skips_track_fetch(const struct kafka_decoded *response, const struct kafka_item *item,
                                                 int64_t offset, int64_t next);

static inline bool kafka_jump_is_provisional(const struct kafka_jump *jump)
{
    return jump->cause == KAFKA_JUMP_FIRST_START || jump->cause == KAFKA_JUMP_UNNAMED;
}

/* Returns a copy of the jump. A provisional one is judged by what the capture has shown so far. */
struct kafka_jump kafka_jump_resolve(const struct kafka_model *model, const struct kafka_jump *jump);

#endif
