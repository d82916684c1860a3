/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the group that a new group has replaced in a partition, as when a deployment changes `group.id`. */
#ifndef KAFKA_HISTORY_FETCH_PREDECESSOR_H
#define KAFKA_HISTORY_FETCH_PREDECESSOR_H

#include "history/fetch/skips.h"

/* Returns the group that the first fetch of a new group (KAFKA_JUMP_FIRST_START) took over from, or NULL. */
const struct kafka_group_position *kafka_find_predecessor(const struct kafka_jump *start);

/* Returns when a group last fetched or committed the partition, sent a heartbeat, joined or left. */
struct kafka_frame_time kafka_group_last_seen(const struct kafka_group_position *position);

/* Returns whether the group's own client came back under another group ID. Otherwise that link is a guess. */
bool kafka_is_renamed(const struct kafka_group_position *position, const struct kafka_jump *start);

#endif
