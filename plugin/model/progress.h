/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The work that each client and group has done in each partition. Like the facts in partitions.h, it is stored with the
 * form of the topic that the messages use and read from both forms.
 *
 * Commits are always tracked. The rest is tracked only if kafka_events_are_wanted().
 */
#ifndef KAFKA_MODEL_PROGRESS_H
#define KAFKA_MODEL_PROGRESS_H

#include "model/clients.h"
#include "model/groups.h"

/* An offset and the latest message that showed it. */
struct kafka_mark {
    int64_t offset;
    struct kafka_frame_time at; /* frame 0 if the offset is unknown */
};

struct kafka_progress {
    /* Of clients and groups: */
    struct kafka_mark position; /* the offset after the records received or, in a share group, acquired */
    /* Of clients: */
    struct kafka_mark written; /* the offset after the latest acknowledged write */
    int64_t written_records;
    /* Of groups: */
    struct kafka_mark committed;       /* in a share group, the offset after the latest accepted record */
    const struct kafka_client *client; /* that last committed or was assigned the partition, or NULL */
    uint32_t client_frame;
    const struct kafka_member *owner; /* NULL if unknown, and in a share group, whose members share partitions */
    wmem_array_t *owner_assignment;   /* private */
    /* Of share groups, in offsets; a record that is delivered again counts again: */
    int64_t acquired;
    int64_t accepted;
    int64_t released;
    int64_t rejected;
};

/* Returns the state to update for a struct kafka_client or struct kafka_group, adding it if needed. For trackers. */
struct kafka_progress *kafka_progress_ensure(struct kafka_model *model, const void *holder,
                                             const struct kafka_partition *partition);

/* These return the current state, which is all zero if nothing is known. */
struct kafka_progress kafka_client_progress(const struct kafka_model *model, const struct kafka_client *client,
                                            const struct kafka_partition *partition);

/*
 * Fetch requests name no group, so except in a share group, the position is that of `client` in the result. It is
 * unknown if that client has several groups.
 */
struct kafka_progress kafka_group_progress(const struct kafka_model *model, const struct kafka_group *group,
                                           const struct kafka_partition *partition);

#endif
