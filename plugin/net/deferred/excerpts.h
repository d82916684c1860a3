/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Selects the few payload bytes that the trackers in net/ read: the start of a stream, the heads of TLS records, and
 * the hellos. With zeros in place of the other bytes, a segment gives the same results.
 */
#ifndef KAFKA_NET_DEFERRED_EXCERPTS_H
#define KAFKA_NET_DEFERRED_EXCERPTS_H

#include "net/segment.h"
#include "wire/tls.h"

/* The state of the selection in one direction. Must be zero-initialized, except for the first two members. */
struct kafka_excerpt_state {
    uint32_t origin;    /* sequence number of the first byte after the SYN, or else of the first captured one */
    bool has_handshake; /* `origin` comes from a SYN or its acknowledgment */
    bool has_gap;       /* a segment of the first 16 KiB was captured before an earlier one */
    bool is_in_hello;   /* the bytes before `next` belong to a Client Hello */
    uint8_t segments;   /* number of segments with data, counted only as far as needed */
    uint32_t end;       /* stream offset after the highest segment; modulo 2^32 like `next` */
    uint32_t next;      /* stream offset of the next byte for `head` */
    struct kafka_tls_head head;
};

/* Returns the stream offset of a segment's first byte, modulo 2^32. */
uint32_t kafka_excerpts_offset(const struct kafka_excerpt_state *state, const struct kafka_tcp_segment *segment);

/*
 * Appends the excerpts of a segment with data to `excerpts`. Call in capture order. Returns whether the segment has the
 * head of a record for which kafka_tls_is_data() holds.
 */
bool kafka_excerpts_select(GByteArray *excerpts, struct kafka_excerpt_state *state,
                           const struct kafka_tcp_segment *segment);

/* Copies one segment's excerpts, which take `size` bytes, to their places in `payload`. */
void kafka_excerpts_restore(uint8_t *payload, const uint8_t *excerpts, size_t size);

#endif
