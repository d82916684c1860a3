/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stores the segments of one TCP connection in 32 bytes each, plus excerpts of their payloads (excerpts.h). */
#ifndef KAFKA_NET_DEFERRED_JOURNAL_H
#define KAFKA_NET_DEFERRED_JOURNAL_H

#include "net/segment.h"

/* A single allocation; release it with g_free(). NULL is an empty journal. */
struct kafka_journal;

/* Number of segments that this process has stored, for tests. */
extern uint64_t kafka_stored_segments;

/* Appends a segment that was sent by side 0 or 1 of the connection. The journal may move. */
void kafka_journal_append(struct kafka_journal **journal, const struct kafka_tcp_segment *segment, unsigned side,
                          const GByteArray *excerpts);

struct kafka_journal_cursor {
    const struct kafka_journal *journal;
    const struct kafka_endpoint *ends; /* the two sides */
    size_t offset;                     /* of the next segment; initially 0 */
};

/* A segment that was read from a journal. Its pointers refer to the other members. */
struct kafka_restored_segment {
    struct kafka_tcp_segment segment;
    struct kafka_icmp error;
    GByteArray *payload; /* set by the caller, and resized as needed */
};

/* Returns the frame and time of the next segment, or frame 0 if there is none. */
struct kafka_frame_time kafka_journal_peek(const struct kafka_journal_cursor *cursor);

/*
 * Reads the next segment, which must exist. Its payload has zeros between the excerpts, its window is 0 or 1, and its
 * time is limited to the years 1970 to 2106, as in a pcap file.
 */
void kafka_journal_read(struct kafka_journal_cursor *cursor, struct kafka_restored_segment *restored);

#endif
