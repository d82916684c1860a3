/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Groups and their members, for all group protocols. Their offsets are in progress.h. */
#ifndef KAFKA_MODEL_GROUPS_H
#define KAFKA_MODEL_GROUPS_H

#include "net/drops_state.h"
#include "model/model.h"
#include "net/time.h"

struct kafka_connection;

enum kafka_group_type {
    KAFKA_GROUP_UNKNOWN, /* the capture shows no accepted request of a member */
    KAFKA_GROUP_CLASSIC,
    KAFKA_GROUP_CONSUMER, /* KIP-848 */
    KAFKA_GROUP_SHARE,    /* KIP-932 */
    KAFKA_GROUP_STREAMS,  /* KIP-1071 */
};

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

/* A member was idle for longer than its session timeout. */
struct kafka_session_timeout {
    uint32_t last_frame; /* frame of the last message from or to the member */
    int64_t idle_ms;     /* time from last_frame to the member's next request */
    int64_t timeout_ms;
};

/* A partition, or an active Kafka Streams task (KIP-1071). */
struct kafka_assigned {
    struct kafka_partition_ref ref; /* for a task, the "topic" is the subtopology ID */
    bool is_task;
};

/* The latest generation or epoch that a join or leave started. One rebalance may span several. */
struct kafka_rebalance {
    const struct kafka_member_event *trigger; /* the earliest accepted request; NULL if none was captured */
    int64_t target;                           /* the generation that it leads to */
    uint32_t frame;                           /* of its first response */
};

struct kafka_group {
    struct kafka_name name;
    const char *id;       /* interned text of `name` */
    const char *cluster;  /* label (clusters.h) of its coordinators */
    wmem_array_t *usages; /* see usage.h */
    enum kafka_group_type type;
    wmem_map_t *members; /* struct kafka_name → struct kafka_member, including former ones; or NULL */
    GQueue active;       /* the current struct kafka_member, least recently answered first */
    struct kafka_member_event *last_event; /* NULL if there is none */
    wmem_tree_t *events;                   /* frame number → the last struct kafka_member_event in it; or NULL */
    wmem_map_t *subtopologies;             /* Streams: ID → array of its source topics; or NULL */
    int64_t epoch;                         /* highest known */
    int64_t stable_epoch;                  /* that of the latest completed rebalance; 0 if unknown */
    struct kafka_rebalance rebalance;
    struct kafka_frame_time changed; /* when a member last received a new generation or assignment */
    /* Since when the capture has shown its coordinator; frame 0 if it does not, or the coordinator has moved away. */
    struct kafka_frame_time coordinated;
    struct kafka_drops unreadable; /* of the clients that name it (clients.h) */
    uint32_t unseen_frame;         /* of the latest assignment that may have come from a member outside the capture */
    wmem_array_t *roster; /* classic: the interned IDs of all members, as last sent to the group leader; or NULL */
    int32_t roster_generation;
    bool has_unseen_members;             /* classic: in the stable generation */
    bool has_offsets;                    /* a commit or a lookup has shown a committed offset */
    struct kafka_group_tracker *tracker; /* defined in history/group/rebalances.c; NULL until needed */
};

struct kafka_member {
    struct kafka_name name;
    const char *id; /* interned text of `name` */
    struct kafka_group *group;
    struct kafka_client *client; /* of its latest membership request, or NULL */
    /* Accepted by the coordinator, and not known to have left, been evicted or been silent for a session timeout. */
    bool is_active;
    bool is_gone;    /* it has left or been evicted since it was last active */
    bool is_classic; /* it uses the classic protocol, which a KIP-848 group also accepts */
    bool has_generation;
    int32_t generation;                     /* or member epoch */
    wmem_array_t *assignment;               /* struct kafka_assigned; NULL if unknown */
    wmem_array_t *last_assignment;          /* the latest known one, which outlasts the membership; or NULL */
    uint32_t group_size;                    /* active members when the coordinator last renewed its session */
    const struct kafka_member_event *join;  /* its latest one, even if rejected or unanswered; or NULL */
    struct kafka_frame_time answered;       /* when the coordinator last renewed its session */
    struct kafka_frame_time notified;       /* of a classic rebalance that it has not joined yet; otherwise frame 0 */
    wmem_array_t *subscription;             /* const struct kafka_topic *, by name; NULL if unknown */
    uint32_t resubscribed_frame;            /* of the latest request that changed a known subscription, or 0 */
    uint64_t subscription_digest;           /* of the latest subscription, in any order of its topics; 0 if unknown */
    bool is_pending;                        /* its last membership request has no complete response */
    GList link;                             /* in group->active */
    struct kafka_member_tracker *tracker;   /* defined in history/group/rebalances.c; NULL until needed */
    struct kafka_member_activity *activity; /* defined in history/group/members.c; NULL until needed */
};

/* Returns the active member that the coordinator answered last, or NULL. */
static inline const struct kafka_member *kafka_group_newest_member(const struct kafka_group *group)
{
    return group->active.tail != NULL ? group->active.tail->data : NULL;
}

/* Returns "classic", "consumer", "share" or "streams", or NULL if the type is unknown. */
const char *kafka_group_type_name(enum kafka_group_type type);

/* These return the object, adding it if needed. They return NULL for an empty name or a NULL group. */
struct kafka_group *kafka_group_intern(struct kafka_model *model, struct kafka_name name);
struct kafka_member *kafka_member_intern(struct kafka_model *model, struct kafka_group *group, struct kafka_name name);

#endif
