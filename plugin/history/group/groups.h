/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks each group's protocol type and name per connection, because not every group message contains them. */
#ifndef KAFKA_HISTORY_GROUP_GROUPS_H
#define KAFKA_HISTORY_GROUP_GROUPS_H

#include <stdbool.h>

#include <wsutil/wmem/wmem.h>

#include "wire/body.h"

/* A group's protocol type and name. Immutable: a change creates a new instance. */
struct kafka_classic_protocol {
    const char *type; /* NULL if unknown */
    const char *name;
};

/* The group state of one exchange. */
struct kafka_group_exchange {
    const char *group_id;
    const struct kafka_classic_protocol *group;
    bool waits; /* the coordinator delays the response for the other members or the group leader */
};

/*
 * Tracks a JoinGroup or SyncGroup message. *groups is the connection's map from group ID to struct
 * kafka_classic_protocol, and *state belongs to the exchange. Both are initially NULL and are allocated in `scope` as
 * needed. First pass only.
 */
void kafka_groups_track(wmem_map_t **groups, wmem_allocator_t *scope, const struct kafka_body *body, bool is_request,
                        struct kafka_group_exchange **state);

#endif
