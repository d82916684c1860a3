/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state of each group in each partition. Like the facts in partitions.h, it is stored with the form of the topic
 * that the messages use and read from both forms.
 *
 * Commits are always tracked. The rest is tracked only if kafka_events_are_wanted().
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

#endif
