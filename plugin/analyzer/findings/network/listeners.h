/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks when each broker listener sent no responses, and whether clients still needed it then. Each response ends a
 * silence and starts the next. The longest silences of at least KAFKA_MIN_SILENCE are kept, along with what Metadata
 * reported about the listener during them.
 */
#ifndef KAFKA_ANALYZER_FINDINGS_NETWORK_LISTENERS_H
#define KAFKA_ANALYZER_FINDINGS_NETWORK_LISTENERS_H

#include "analyzer/findings/detector.h"

/* Shorter silences are normal: a Fetch request waits up to 500 ms by default (fetch.max.wait.ms). */
#define KAFKA_MIN_SILENCE (2000 * KAFKA_MILLISECOND)
#define KAFKA_SILENCES    16

/* A broker in a Metadata response. */
struct kafka_advertised {
    int32_t id;
    const char *host;               /* interned; NULL if the entry is invalid */
    const char *address;            /* from kafka_listener_name() */
    struct kafka_endpoint endpoint; /* only the port, if `host` is a name */
    uint32_t led;                   /* number of partitions in the response that the broker leads */
    const struct kafka_partition *first_led[3];
    bool is_remote_loopback; /* a loopback address that was advertised to another host */
};

/* Returns the number of brokers in a complete Metadata response, and 0 for any other message. */
uint32_t kafka_advertised_count(const struct kafka_decoded *message);

/* Returns a broker of a Metadata response, without its partitions. */
struct kafka_advertised kafka_advertised_at(const struct kafka_decoded *message, uint32_t index);

/* The time between two responses. An event that was not captured has frame 0. */
struct kafka_silence {
    struct kafka_frame_time start;
    struct kafka_frame_time end;
    struct kafka_frame_time listed; /* latest Metadata response in it that advertises the listener */
    struct kafka_frame_time led;    /* latest Metadata response in it that names the broker as a leader */
    struct kafka_advertised leader; /* the partitions that it led in this time, or else before */
    const struct kafka_tcp *tcp;    /* carried the response at `start`; may be NULL */
    bool is_abrupt;                 /* it was serving Fetch requests and had not given up any partitions */
};

/* One listener. The key's name is kafka_broker.listener. A key with only a port covers all host names on that port. */
struct kafka_listener {
    const struct kafka_broker_peer *peer; /* of the latest response, or NULL */
    struct kafka_advertised advertised;   /* preferably as a leader; `host` is NULL if it never was */
    const struct kafka_client *recipient; /* of `advertised` */
    uint32_t advertised_frame;            /* first frame that advertised the listener */
    uint32_t last_advertised_frame;
    const struct kafka_broker_peer *source; /* sender of `last_advertised_frame` */
    bool is_shared;                         /* advertised for several brokers */
    bool is_only_broker;
    struct kafka_frame_time first_fetch; /* Fetch responses, except those of the metadata quorum */
    struct kafka_frame_time last_fetch;
    struct kafka_frame_time handover;              /* latest error that shows a leader change */
    struct kafka_silence silences[KAFKA_SILENCES]; /* [0] is ongoing; the others are the longest that have ended */
};

/* Detector hooks. The state is a struct kafka_lru of struct kafka_listener. */
void *kafka_listeners_new(struct kafka_history *history);
void kafka_listeners_on_error(void *state, const struct kafka_decoded *message,
                              const struct kafka_response_error *error);
void kafka_listeners_on_message(void *state, const struct kafka_decoded *message);

#endif
