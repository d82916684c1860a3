/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the checksums of a flow's recent segments, and compares them with the bytes of a retransmission. That may be
 * split into pieces that arrive in any order. A CRC without its initial and final inversion is linear, so the checksum
 * of the whole is the XOR of those of the pieces, each padded with zeros to the end of the original.
 */
#include "net/track/conflicts.h"

#include <string.h>

#include "wire/crc.h"

/* A flow keeps the digests of its unacknowledged segments, within these limits. */
#define MIN_DIGESTS 64
#define MAX_DIGESTS 4096

/* The pieces of a retransmission so far. */
struct copy {
    struct kafka_ranges captured;
    uint32_t crc;
};

struct digest {
    int64_t start; /* stream offset */
    uint32_t length;
    uint32_t frame;
    uint32_t crc;
    struct copy *copy; /* NULL unless a part of the segment was captured again */
};

struct kafka_digests {
    struct digest *all; /* in capture order */
    uint32_t count;
    uint32_t capacity;
};

/* Returns the linear CRC of `size` bytes that `padding` zeros follow. */
static uint32_t linear_crc(const uint8_t *bytes, size_t size, size_t padding)
{
    static const uint8_t zeros[4096];
    uint32_t crc = kafka_crc_extend(KAFKA_CRC32C, UINT32_MAX, bytes, size);

    while (padding > 0) {
        size_t step = MIN(padding, sizeof zeros);
        crc = kafka_crc_extend(KAFKA_CRC32C, crc, zeros, step);
        padding -= step;
    }
    return ~crc;
}

/* Adds the bytes of a segment at stream offset `start` to a digest's copy. Returns whether a whole copy differs. */
static bool differs(struct digest *digest, wmem_allocator_t *scope, const struct kafka_tcp_segment *segment,
                    int64_t start)
{
    int64_t end = digest->start + digest->length;
    struct kafka_tcp_span piece = {MAX(start, digest->start), MIN(start + segment->length, end)};

    if (piece.start >= piece.end) {
        return false;
    }
    if (piece.end - piece.start == digest->length) {
        return linear_crc(segment->payload + (piece.start - start), digest->length, 0) != digest->crc;
    }
    if (digest->copy == NULL) {
        digest->copy = wmem_new0(scope, struct copy);
    }
    struct copy *copy = digest->copy;
    /* Each byte must count once. */
    piece.start = kafka_ranges_next_gap(&copy->captured, piece.start);
    piece.end -= piece.start < piece.end ? kafka_ranges_overlap(&copy->captured, piece) : 0;
    if (piece.start >= piece.end || kafka_ranges_overlap(&copy->captured, piece) > 0) {
        return false;
    }
    kafka_ranges_add(&copy->captured, scope, piece);
    copy->crc ^= linear_crc(segment->payload + (piece.start - start), (size_t)(piece.end - piece.start),
                            (size_t)(end - piece.end));
    return kafka_ranges_next_gap(&copy->captured, digest->start) == end && copy->crc != digest->crc;
}

/* Makes room for another digest, by dropping the older half or else by growing. */
static void make_room(struct kafka_digests *digests, const struct kafka_tcp_flow *flow)
{
    uint32_t half = digests->capacity / 2;
    bool is_half_acknowledged = half >= MIN_DIGESTS && digests->all[half].start <= flow->acknowledged;

    if (is_half_acknowledged || half >= MAX_DIGESTS) {
        memmove(digests->all, digests->all + half, half * sizeof *digests->all);
        digests->count = half;
        return;
    }
    digests->capacity = MAX(2 * digests->capacity, 2);
    digests->all = wmem_realloc(flow->tcp->all->scope, digests->all, digests->capacity * sizeof *digests->all);
}

static void add_digest(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t start)
{
    if (flow->digests == NULL) {
        flow->digests = wmem_new0(flow->tcp->all->scope, struct kafka_digests);
    }
    struct kafka_digests *digests = flow->digests;
    if (digests->count == digests->capacity) {
        make_room(digests, flow);
    }
    digests->all[digests->count++] = (struct digest){
        .start = start,
        .length = segment->length,
        .frame = segment->at.frame,
        .crc = linear_crc(segment->payload, segment->length, 0),
    };
}

void kafka_conflicts_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp *tcp = flow->tcp;
    /* A single byte may be the arbitrary payload of a keep-alive or a window probe. */
    bool has_data = segment->length > 1 && segment->captured == segment->length;

    /* TLS detects damaged bytes by itself. */
    if (!has_data || (segment->flags & KAFKA_TCP_RST) != 0 || tcp->has_tls_handshake) {
        return;
    }
    int64_t start = flow->segment_end - segment->length;
    bool has_new_bytes = flow->last_payload.frame == segment->at.frame;
    bool may_overlap = !has_new_bytes || flow->defects.late_frame == segment->at.frame;
    for (uint32_t i = 0; may_overlap && flow->digests != NULL && i < flow->digests->count; i++) {
        struct digest *digest = &flow->digests->all[i];
        if (differs(digest, tcp->all->scope, segment, start) && !kafka_has_conflict(tcp, digest->frame)) {
            tcp->conflict_frame = digest->frame;
        }
    }
    if (has_new_bytes) {
        add_digest(flow, segment, start);
    }
}
