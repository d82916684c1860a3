/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Typed events: the changes that the trackers find during the first pass, in capture order. The model is already
 * updated when an event is published.
 */
#ifndef KAFKA_MODEL_EVENTS_H
#define KAFKA_MODEL_EVENTS_H

#include "model/groups.h"
#include "net/close.h"

struct kafka_exchange;
struct kafka_listing;
struct kafka_violation;

/* Each comment names the member of struct kafka_event that has the details. */
enum kafka_event_kind {
    KAFKA_EVENT_WRITE_ACKNOWLEDGED,  /* write: not for the duplicate of an idempotent batch */
    KAFKA_EVENT_OFFSET_COMMITTED,    /* offset: the coordinator accepted it, or its transaction committed */
    KAFKA_EVENT_OFFSET_FETCHED,      /* offset: the coordinator reported it to a client */
    KAFKA_EVENT_SHARE_ACKNOWLEDGED,  /* acknowledgment: the leader accepted it */
    KAFKA_EVENT_MEMBER_JOINED,       /* request: the coordinator accepted it; also for a rejoin */
    KAFKA_EVENT_MEMBER_LEFT,         /* request: published without waiting for the response, which may never come */
    KAFKA_EVENT_MEMBER_EVICTED,      /* error: the coordinator no longer knows a member that did not leave */
    KAFKA_EVENT_ASSIGNMENT_CHANGED,  /* none; see member->assignment */
    KAFKA_EVENT_REBALANCE_COMPLETED, /* rebalance: as far as the members in the capture are concerned */
    KAFKA_EVENT_LEADER_CHANGED,      /* previous; the new state is kafka_partition_leadership() */
    KAFKA_EVENT_ISR_CHANGED,         /* likewise */
    KAFKA_EVENT_BROKER_LISTED,       /* listing: Metadata has a broker that it lacked before */
    KAFKA_EVENT_BROKER_UNLISTED,     /* listing: the reverse */
    KAFKA_EVENT_CONNECTION_CLOSED,   /* tcp: see kafka_tcp_find_close() */
    KAFKA_EVENT_PROTOCOL_VIOLATED,   /* violation: see history/violations/violation.h */
};

/* Consecutive offsets that a broker assigned to the records of one partition of a Produce request. */
struct kafka_written {
    int64_t first;
    int64_t end;         /* exclusive */
    uint32_t crc;        /* of the last batch; 0 for legacy records */
    bool is_legacy;      /* magic 0 or 1 */
    int64_t producer_id; /* -1 without idempotence */
};

/* Members that do not apply or are unknown are NULL. An event is valid only during the callback. */
struct kafka_event {
    enum kafka_event_kind kind;
    struct kafka_frame_time at;
    const struct kafka_partition *partition; /* in the form that the message uses */
    const struct kafka_group *group;
    const struct kafka_member *member;
    /* The exchange that showed it. Changes of partitions, brokers and connections have none. */
    const struct kafka_identity *sender;
    const struct kafka_connection *connection;
    const struct kafka_exchange *exchange;
    union {
        struct kafka_written write;
        struct {
            int64_t value;
            int64_t previous; /* the group's last known offset, or -1 */
        } offset;
        struct {
            int64_t released; /* offsets */
            int64_t rejected; /* offsets */
        } acknowledgment;
        const struct kafka_member_event *request;
        int16_t error;
        struct {
            /*
             * A join or leave; NULL if the capture does not show it. The second round of a cooperative rebalance
             * (KIP-429) is another event, whose cause is the rejoin of a member that has revoked partitions.
             */
            const struct kafka_member_event *cause;
            /*
             * Nanoseconds from the first join or leave to the last new generation or assignment; -1 if unknown. The
             * event comes later if it takes further heartbeats, or a silent member's expiry, to rule out more changes.
             */
            int64_t duration;
            int64_t epoch; /* or generation */
        } rebalance;
        const struct kafka_leadership *previous;
        const struct kafka_listing *listing;
        const struct kafka_tcp *tcp;             /* its client is known */
        const struct kafka_violation *violation; /* lives as long as the connection */
    };
};

typedef void kafka_event_cb(void *context, const struct kafka_event *event);

/* Registers a callback for the lifetime of the model. Call before the first packet. */
void kafka_events_subscribe(struct kafka_model *model, kafka_event_cb *callback, void *context);

/* Returns whether there is a subscriber. Without one, trackers skip the state that only subscribers read. */
static inline bool kafka_events_are_wanted(const struct kafka_model *model)
{
    return model->subscribers != NULL;
}

void kafka_events_publish(const struct kafka_model *model, const struct kafka_event *event);

#endif
