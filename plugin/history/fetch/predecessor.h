/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the group that a new group has replaced in a partition, as when a deployment changes `group.id`. */
#ifndef KAFKA_HISTORY_FETCH_PREDECESSOR_H
#define KAFKA_HISTORY_FETCH_PREDECESSOR_H

#include "history/fetch/jump.h"

/*
 * These take the first fetch of a new group (KAFKA_JUMP_FIRST_START), and return the old group or NULL.
 *
 * kafka_find_renamed() finds the group that the same application had used before. kafka_find_replaced() finds the last
 * other group, if it stopped at about that time. It may belong to another application.
 */
const struct kafka_group_position *kafka_find_renamed(const struct kafka_jump *start);
const struct kafka_group_position *kafka_find_replaced(const struct kafka_jump *start);

/* Returns when a group last fetched or committed the partition, sent a heartbeat, joined or left. */
struct kafka_frame_time kafka_group_last_seen(const struct kafka_group_position *position);

#endif
