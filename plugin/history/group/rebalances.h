/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks the members of each group, their generations and assignments, and rebalances. */
#ifndef KAFKA_HISTORY_GROUP_REBALANCES_H
#define KAFKA_HISTORY_GROUP_REBALANCES_H

#include "history/group/membership.h"
#include "history/exchange_state.h"

/* A member's state after a response that changed it. */
struct kafka_member_change {
    struct kafka_membership membership; /* completed with what earlier messages said */
    int64_t duration; /* nanoseconds since the join or leave request that started the rebalance; negative if unknown */
};

/*
 * Tracks a JoinGroup, SyncGroup, LeaveGroup or heartbeat message, after members.h and groups.h have. Sets
 * kafka_exchange_state.member_change and kafka_member_event.is_removal, and publishes the events of groups. First pass
 * only.
 */
void kafka_rebalances_track(const struct kafka_decoded *message);

/* Tracks what any response from the coordinator means for the membership of its sender. First pass only. */
void kafka_rebalances_track_answer(const struct kafka_decoded *response);

/* Returns the first join or leave since the group was last stable, or NULL if there is none or it was rejected. */
const struct kafka_member_event *kafka_rebalances_pending(const struct kafka_group *group);

#endif
