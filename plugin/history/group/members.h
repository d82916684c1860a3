/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks members joining and leaving groups, in order to explain the errors that members receive later. */
#ifndef KAFKA_HISTORY_GROUP_MEMBERS_H
#define KAFKA_HISTORY_GROUP_MEMBERS_H

#include <wsutil/wmem/wmem.h>

#include "history/message_info.h"
#include "history/identity.h"

struct kafka_connection;

/* One member's request to join or leave a group. Absent strings are NULL. */
struct kafka_member_event {
    bool is_leave;
    bool is_removal;    /* a leave that another client requested, such as an admin client */
    const char *member; /* member ID; for a first join, taken from the response */
    const char *instance;
    const char *reason;
    const char *protocols; /* protocols offered in a join, e.g. "range, sticky" */
    const struct kafka_identity *identity;
    const struct kafka_connection *connection;
    struct kafka_frame_time at;
    struct kafka_frame_time last_delivery; /* when a leaving client last received records; frame 0 if never */
    int64_t session_timeout;               /* timeout requested in a join, in milliseconds, or 0 */
    int64_t rebalance_timeout;             /* likewise */
    uint32_t response_frame;               /* 0 until the response is seen */
    bool is_rejected;                      /* the response has an error for this member */
    uint32_t index;                        /* position among the members in the request */
    struct kafka_member_event *previous;   /* previous event in the same group, or NULL */
};

struct kafka_members;

/* Allocates empty state that lives as long as `scope`. */
struct kafka_members *kafka_members_new(wmem_allocator_t *scope);

/*
 * Tracks a JoinGroup or LeaveGroup request, or a group heartbeat that joins or leaves (KIP-848). Returns the last event
 * in the request, or NULL if there is none. First pass only.
 */
struct kafka_member_event *kafka_members_track(struct kafka_members *members, const struct kafka_message_info *info,
                                               const struct kafka_identity *identity,
                                               const struct kafka_connection *connection);

/* Tracks a response. `last` is the non-NULL result of kafka_members_track() for its request. First pass only. */
void kafka_members_track_response(struct kafka_members *members, const struct kafka_message_info *info,
                                  struct kafka_member_event *last);

/* A member that received an error. An empty member ID selects the last member that left on `connection`. */
struct kafka_member_ref {
    const struct kafka_name *group;
    const struct kafka_name *member;
    const struct kafka_connection *connection;
    uint32_t frame; /* frame of the error; only earlier events are considered */
};

/* Returns the event in which the member left the group, or NULL. */
const struct kafka_member_event *kafka_members_find_leave(const struct kafka_members *members,
                                                          const struct kafka_member_ref *ref);

/* Returns the join that fenced the member by taking over its instance ID (KIP-345), or NULL. */
const struct kafka_member_event *kafka_members_find_fencing_join(const struct kafka_members *members,
                                                                 const struct kafka_member_ref *ref);

/* Returns the latest successful join of another member with the given instance ID, or NULL. */
const struct kafka_member_event *kafka_members_find_instance_owner(const struct kafka_members *members,
                                                                   const struct kafka_member_ref *ref,
                                                                   const char *instance);

/* Returns the latest join or leave of another member, the likely cause of a rebalance, or NULL. */
const struct kafka_member_event *kafka_members_find_rebalance_cause(const struct kafka_members *members,
                                                                    const struct kafka_member_ref *ref);

/* Returns the latest successful join of another member, which shows the group's protocols, or NULL. */
const struct kafka_member_event *kafka_members_find_other_join(const struct kafka_members *members,
                                                               const struct kafka_member_ref *ref);

/* Returns the session timeout that the member joined with, in milliseconds, or 0 if unknown. */
int64_t kafka_members_session_timeout(const struct kafka_members *members, const struct kafka_member_ref *ref);

#endif
