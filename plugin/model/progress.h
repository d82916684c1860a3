/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state of each group in each partition. Like the facts in partitions.h, it is stored with the form of the topic
 * that the messages use and read from both forms.
 *
 * Commits and positions are always tracked. The rest is tracked only if kafka_events_are_wanted().
 */
#ifndef KAFKA_MODEL_PROGRESS_H
#define KAFKA_MODEL_PROGRESS_H

#include "model/groups.h"

/* An offset and the latest message that showed it. */
struct kafka_mark {
    int64_t offset;
    struct kafka_frame_time at; /* frame 0 if the offset is unknown */
};

struct kafka_progress {
    struct kafka_mark committed;
    const struct kafka_member *owner; /* NULL if unknown, and in a share group, whose members share partitions */
    wmem_array_t *owner_assignment;   /* the owner's at that time; a new assignment voids `owner` */
    /* Of share groups, in offsets; a record that is delivered again counts again: */
    int64_t acquired;
    int64_t released;
    int64_t rejected;
};

/* Returns the state to update, adding it if needed. For trackers. */
struct kafka_progress *kafka_progress_ensure(struct kafka_model *model, const struct kafka_group *group,
                                             const struct kafka_partition *partition);

/* Returns the current state, which is all zero if nothing is known. */
struct kafka_progress kafka_group_progress(const struct kafka_model *model, const struct kafka_group *group,
                                           const struct kafka_partition *partition);

/* The latest fetch of a partition, on one connection or by any member of a group. */
struct kafka_position {
    int64_t offset;                  /* to continue at; -1 if unknown */
    int64_t highest;                 /* follows all that the group, or else the client, had fetched by then */
    struct kafka_frame_time at;      /* of the response; frame 0 if there is none */
    const struct kafka_group *group; /* NULL if unknown */
    const struct kafka_connection *connection;
};

/* A group's use of a partition. */
struct kafka_group_position {
    const struct kafka_group *group;
    struct kafka_position fetched;
    struct kafka_frame_time used; /* its latest fetch or commit */
    /* Of its latest fetch or member's commit, or NULL: */
    const struct kafka_connection *connection;
    const struct kafka_client *client;
    const struct kafka_group_position *earlier; /* the group that came to the partition before it, or NULL */
};

/* What a client has learned about where to start in a partition. The next fetch clears all but `ungrouped`. */
struct kafka_start {
    struct kafka_position ungrouped; /* its latest fetch without a known group */
    int64_t offset;                  /* the commit that it looked up, or the rejected offset; -1 if there is none */
    struct kafka_frame_time at;      /* of the response; frame 0 if there is none */
    const struct kafka_group *group; /* of the lookup; NULL if unknown */
    bool is_rejected;                /* a fetch at `offset` received OFFSET_OUT_OF_RANGE */
    bool wants_latest;               /* it has since asked for the latest offset */
};

/* These return the state to update, adding it if needed. The model owns it. For history/fetch/skips.c. */
struct kafka_position *kafka_connection_position(struct kafka_model *model, const struct kafka_connection *connection,
                                                 const struct kafka_partition *partition);
struct kafka_group_position *kafka_group_position(struct kafka_model *model, const struct kafka_group *group,
                                                  const struct kafka_partition *partition);
struct kafka_start *kafka_start_ensure(struct kafka_model *model, const struct kafka_client *client,
                                       const struct kafka_partition *partition);

/* Returns the group for which a connection last fetched a partition, or NULL if that is unknown. */
const struct kafka_group *kafka_fetching_group(const struct kafka_model *model,
                                               const struct kafka_connection *connection,
                                               const struct kafka_partition *partition);

/* Returns whether any other group has fetched or committed the partition. */
bool kafka_has_other_group(const struct kafka_model *model, const struct kafka_group *group,
                           const struct kafka_partition *partition);

/* Returns the start that is stored under this form of the partition, or NULL. */
const struct kafka_start *kafka_start_find(const struct kafka_model *model, const struct kafka_client *client,
                                           const struct kafka_partition *partition);

#endif
