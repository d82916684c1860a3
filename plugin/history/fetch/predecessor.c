/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tools that only look at a topic do not commit. So a predecessor must have committed offsets, and the new group must
 * commit or keep running. A predecessor is found in two ways:
 * - The same client used that group before, and the group has been silent since the new one started.
 * - All groups that had used the partition have stopped, the last at about the new one's start. A pod has
 *   a new address and often a new client ID, so only this timing links them.
 */
#include "history/fetch/predecessor.h"

#include "history/close.h"

/* A new pod begins to read within this time after the old one has stopped. */
#define MAX_DOWNTIME (120000 * KAFKA_MILLISECOND)

/* A rolling deployment stops the old pod within this time after the new one has begun to read. */
#define MAX_OVERLAP (20000 * KAFKA_MILLISECOND)

/* Only the newest groups of a partition are examined, to bound the time. */
#define MAX_GROUPS 16

/* Returns the active member that the coordinator answered last, or NULL. */
static const struct kafka_member *newest_member(const struct kafka_group *group)
{
    return group->active.tail != NULL ? group->active.tail->data : NULL;
}

struct kafka_frame_time kafka_group_last_seen(const struct kafka_group_position *position)
{
    const struct kafka_member *member = newest_member(position->group);
    const struct kafka_member_event *event = position->group->last_event;
    struct kafka_frame_time last = position->used;

    if (member != NULL && member->answered.frame > last.frame) {
        last = member->answered;
    }
    if (event != NULL && event->at.frame > last.frame) {
        last = event->at;
    }
    return last;
}

static bool has_left(const struct kafka_group *group)
{
    return group->type != KAFKA_GROUP_UNKNOWN && newest_member(group) == NULL;
}

bool kafka_is_renamed(const struct kafka_group_position *position, const struct kafka_jump *start)
{
    return position->client == start->client && kafka_group_last_seen(position).frame < start->since.frame;
}

/* Returns whether the group's members have left, or its process has ended without leaving. */
static bool has_stopped(const struct kafka_group_position *position)
{
    const struct kafka_close_info close = kafka_tcp_close_info(position->connection);

    if (has_left(position->group)) {
        return true;
    }
    return close.by_client && close.frame > kafka_group_last_seen(position).frame;
}

/* Returns whether a group stopped at about the time of the start. */
static bool is_handover(const struct kafka_group_position *position, const struct kafka_jump *start)
{
    const struct kafka_frame_time stopped = kafka_group_last_seen(position);
    int64_t gap = kafka_time_between(&stopped.time, &start->at.time);

    return gap >= -MAX_OVERLAP && gap <= MAX_DOWNTIME;
}

const struct kafka_group_position *kafka_find_predecessor(const struct kafka_jump *start)
{
    const struct kafka_group_position *each = start->earlier;
    const struct kafka_group_position *last = NULL;
    bool is_still_read = false;

    if (has_left(start->group) && !start->group->has_offsets) {
        return NULL;
    }
    for (unsigned i = 0; each != NULL && i < MAX_GROUPS; i++, each = each->earlier) {
        if (each->connection == NULL) {
            continue;
        }
        is_still_read |= !has_stopped(each);
        if (!each->group->has_offsets) {
            continue;
        }
        if (kafka_is_renamed(each, start)) {
            return each;
        }
        if (last == NULL || kafka_group_last_seen(each).frame > kafka_group_last_seen(last).frame) {
            last = each;
        }
    }
    is_still_read |= each != NULL;
    if (last == NULL || is_still_read || !is_handover(last, start)) {
        return NULL;
    }
    return last;
}
