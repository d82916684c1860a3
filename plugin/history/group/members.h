/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks members joining and leaving groups, in order to explain the errors that members receive later. */
#ifndef KAFKA_HISTORY_GROUP_MEMBERS_H
#define KAFKA_HISTORY_GROUP_MEMBERS_H

#include <wsutil/wmem/wmem.h>

#include "history/decoded.h"

/*
 * Tracks a JoinGroup or LeaveGroup request, or a group heartbeat that joins or leaves (KIP-848). Returns the last event
 * in the request, or NULL if there is none. First pass only.
 */
struct kafka_member_event *kafka_members_track(const struct kafka_decoded *request);

/* Tracks a response. `last` is the non-NULL result of kafka_members_track() for its request. First pass only. */
void kafka_members_track_response(const struct kafka_decoded *response, struct kafka_member_event *last);

/* A member that received an error. An empty member ID selects the last member that left on `connection`. */
struct kafka_member_ref {
    const struct kafka_group *group;
    const struct kafka_name *member;
    const struct kafka_connection *connection;
    uint32_t frame; /* frame of the error; only earlier events are considered */
};

/* Returns the event in which the member left the group, or NULL. */
const struct kafka_member_event *kafka_members_find_leave(const struct kafka_member_ref *ref);

/* Returns the join that fenced the member by taking over its instance ID (KIP-345), or NULL. */
const struct kafka_member_event *kafka_members_find_fencing_join(const struct kafka_member_ref *ref);

/* Returns the latest successful join of another member with the given instance ID, or NULL. */
const struct kafka_member_event *kafka_members_find_instance_owner(const struct kafka_member_ref *ref,
                                                                   const char *instance);

/*
 * Returns the latest join or leave of another member, the likely cause of a rebalance, or NULL. Unlike the cause in
 * KAFKA_EVENT_REBALANCE_COMPLETED, it is available for any frame and for a rebalance that never completes.
 */
const struct kafka_member_event *kafka_members_find_rebalance_cause(const struct kafka_member_ref *ref);

/* Returns the latest successful join of another member, which shows the group's protocols, or NULL. */
const struct kafka_member_event *kafka_members_find_other_join(const struct kafka_member_ref *ref);

/*
 * Tracks a message that keeps a member's session alive. For a request, returns the session timeout that expired before
 * it, or NULL; that continues until the coordinator accepts a request. First pass only.
 */
const struct kafka_session_timeout *kafka_members_track_activity(const struct kafka_decoded *message);

#endif
