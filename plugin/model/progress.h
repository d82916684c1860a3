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
    wmem_array_t *owner_assignment;   /* private */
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

/* Where a connection or a group last fetched in a partition, or where a client is about to start. */
struct kafka_position {
    int64_t offset;                  /* to continue at; -1 if unknown */
    int64_t highest;                 /* follows all that was fetched; for a client, only without a known group */
    struct kafka_frame_time at;      /* of the response; frame 0 if there is none */
    const struct kafka_group *group; /* NULL if unknown */
    const struct kafka_connection *connection; /* NULL for a client */
    bool is_rejected;                          /* of a client: `offset` was out of range, and not looked up */
    bool wants_latest;                         /* of a client: it has since asked for the latest offset */
};

/* Returns the position of a connection, group or client, adding a zeroed one if needed. For history/fetch/skips.c. */
struct kafka_position *kafka_position_ensure(struct kafka_model *model, const void *reader,
                                             const struct kafka_partition *partition);

/* Returns the position that is stored under this form of the partition, or NULL. */
struct kafka_position *kafka_position_find(const struct kafka_model *model, const void *reader,
                                           const struct kafka_partition *partition);

#endif
