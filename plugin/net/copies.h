/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recognizes a connection that was captured before and after address translation, which changes addresses and ports
 * but not sequence numbers. The leg that is nearest to the client is the original. The others are copies: they have
 * their own record, so that they can be decoded, but are not in the list of connections.
 */
#ifndef KAFKA_NET_COPIES_H
#define KAFKA_NET_COPIES_H

#include "net/connections.h"

/* Segments to store for each flow. The first few suffice, because all legs appear at about the same time. */
#define KAFKA_MAX_SIGHTINGS 4

#define KAFKA_COMPARED_BYTES 64

/* What address translation leaves unchanged in a segment. */
struct kafka_sighting {
    int64_t numbers;  /* from kafka_sighting_numbers() */
    uint64_t content; /* its timestamp, or else a fingerprint of its flags and first KAFKA_COMPARED_BYTES */
    bool has_timestamp;
    struct kafka_frame_time at;
};

/* Combines the sequence and the acknowledgment number. */
static inline int64_t kafka_sighting_numbers(const struct kafka_tcp_segment *segment)
{
    return (int64_t)((uint64_t)segment->sequence << 32 | segment->acknowledgment);
}

struct kafka_sighting kafka_sighting_of(const struct kafka_tcp_segment *segment);

/* Returns whether a segment may be a copy of the one that was sighted, by its content and time. */
bool kafka_sighting_matches(const struct kafka_sighting *sighting, const struct kafka_tcp_segment *segment);

/* Returns whether a segment may be a copy of one that kafka_copies_track() has stored. */
bool kafka_copies_has_sighting(const struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment);

/*
 * Links the flow's connection to another one that had the same segment. Either of the two may become the copy. Call
 * after kafka_tcp_track(). Takes amortized constant time.
 */
void kafka_copies_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment);

/* Returns the same direction of the original connection, which is `leg` itself unless that is a copy. */
struct kafka_tcp_flow *kafka_tcp_original(const struct kafka_tcp_flow *leg);

/* Returns whether a connection is a copy. `tcp` may be NULL. */
static inline bool kafka_tcp_is_copy(const struct kafka_tcp *tcp)
{
    return tcp != NULL && tcp->flows[0].leg.original != NULL;
}

#endif
