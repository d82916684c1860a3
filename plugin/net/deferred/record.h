/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The little that is known about a connection that is not tracked (deferred.h). A SYN flood creates one per packet. */
#ifndef KAFKA_NET_DEFERRED_RECORD_H
#define KAFKA_NET_DEFERRED_RECORD_H

#include "net/deferred/journal.h"

enum kafka_deferral { KAFKA_DEFERRED, KAFKA_IGNORED, KAFKA_TRACKED };

/* The arrays are indexed by side. Side 0 sent the first captured packet. */
struct kafka_deferred_record {
    struct kafka_endpoint ends[2];          /* the key of the record, so it must come first */
    struct kafka_deferred_record *older[2]; /* the previous record with the same port, or NULL */
    struct kafka_deferred_record *sibling;  /* a ring of the legs and halves of one connection; itself if it is alone */
    struct kafka_deferred_record *replaced; /* the one that had these endpoints before it, or NULL */
    struct kafka_journal *journal;
    struct kafka_deferred_data *data; /* NULL until there is a payload */
    uint32_t origins[2];              /* sequence number of the first byte, according to the handshake */
    uint32_t first_frame;             /* of the first connection between these endpoints */
    unsigned state : 2;               /* enum kafka_deferral */
    unsigned senders : 2;             /* bit set of the sides that have sent a packet */
    unsigned known_origins : 2;       /* bit set of the valid `origins` */
    unsigned has_client : 1;
    unsigned client : 1; /* its side */
    unsigned is_tls : 1;
    unsigned is_counted_elsewhere : 1; /* a sibling was captured first */
    unsigned sightings : 4;            /* segments that were offered for comparison */
};

/* Returns the side that sent a segment of the connection. */
static inline unsigned kafka_deferred_side(const struct kafka_deferred_record *record,
                                           const struct kafka_tcp_segment *segment)
{
    return kafka_endpoints_equal(&record->ends[0], &segment->source) ? 0 : 1;
}

/* Returns the client's side. If it is unknown, that is the side with the higher port. */
unsigned kafka_deferred_client(const struct kafka_deferred_record *record);

/* Returns whether a segment is the SYN of another connection between the same endpoints. */
bool kafka_deferred_is_reused(const struct kafka_deferred_record *record, const struct kafka_tcp_segment *segment);

/* Returns whether a part of the client's first data, which may be Kafka, is missing before a segment not yet added. */
bool kafka_deferred_lacks_opening(const struct kafka_deferred_record *record, const struct kafka_tcp_segment *segment);

/* Returns whether a segment, which has not been added yet, may end a TLS handshake with a failure. */
bool kafka_deferred_may_fail(const struct kafka_deferred_record *record, const struct kafka_tcp_segment *segment);

/* Adds a segment to a deferred record, or ignores the connection if it is not Kafka. `scratch` is overwritten. */
void kafka_deferred_add(struct kafka_deferred_record *record, const struct kafka_tcp_segment *segment,
                        GByteArray *scratch);

/* Frees the journal and the state of the payload, and sets a state other than KAFKA_DEFERRED. */
void kafka_deferred_end(struct kafka_deferred_record *record, enum kafka_deferral state);

#endif
