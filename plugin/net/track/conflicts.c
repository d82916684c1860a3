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

/* Adds `bytes` at `piece`, a part of a digest's span, to its copy. Returns whether a whole copy differs. */
static bool differs(struct digest *digest, wmem_allocator_t *scope, const uint8_t *bytes, struct kafka_tcp_span piece)
{
    int64_t end = digest->start + digest->length;

    if (piece.end - piece.start == digest->length) {
        return linear_crc(bytes, digest->length, 0) != digest->crc;
    }
    if (digest->copy == NULL) {
        digest->copy = wmem_new0(scope, struct copy);
    }
    struct copy *copy = digest->copy;
    /* Each byte must count once, so remove the known ones at both ends. */
    struct kafka_tcp_span fresh = {kafka_ranges_next_gap(&copy->captured, piece.start), piece.end};
    fresh.end -= kafka_ranges_overlap(&copy->captured, fresh);
    if (fresh.start >= fresh.end || kafka_ranges_overlap(&copy->captured, fresh) > 0) {
        return false;
    }
    kafka_ranges_add(&copy->captured, scope, fresh);
    copy->crc ^=
        linear_crc(bytes + (fresh.start - piece.start), (size_t)(fresh.end - fresh.start), (size_t)(end - fresh.end));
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

/* Adds a digest for `span`, a part of the segment. */
static void add_digest(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, struct kafka_tcp_span span)
{
    const uint8_t *bytes = segment->payload + (span.start - (flow->segment_end - segment->length));
    uint32_t length = (uint32_t)(span.end - span.start);

    if (span.end <= span.start) {
        return;
    }
    if (flow->digests == NULL) {
        flow->digests = wmem_new0(flow->tcp->all->scope, struct kafka_digests);
    }
    struct kafka_digests *digests = flow->digests;
    if (digests->count == digests->capacity) {
        make_room(digests, flow);
    }
    digests->all[digests->count++] = (struct digest){
        .start = span.start, .length = length, .frame = segment->at.frame, .crc = linear_crc(bytes, length, 0)};
}

/* Adds digests for the parts of a segment at `span` that are not `known`, because reassembly uses only those. */
static void add_new_digests(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                            struct kafka_tcp_span span, const struct kafka_ranges *known)
{
    for (uint32_t i = 0; i < known->count; i++) {
        add_digest(flow, segment, (struct kafka_tcp_span){span.start, known->spans[i].start});
        span.start = known->spans[i].end;
    }
    add_digest(flow, segment, span);
}

/* Compares a segment at `span` with the digests that it overlaps, and adds their spans to `known`. */
static void compare(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, struct kafka_tcp_span span,
                    struct kafka_ranges *known)
{
    struct kafka_tcp *tcp = flow->tcp;

    for (uint32_t i = 0; flow->digests != NULL && i < flow->digests->count; i++) {
        struct digest *digest = &flow->digests->all[i];
        const struct kafka_tcp_span piece = {MAX(span.start, digest->start),
                                             MIN(span.end, digest->start + digest->length)};
        /* A keep-alive repeats the position of the last byte, with any value. It cannot begin a copy. */
        bool may_be_keep_alive = segment->length == 1 && span.end == flow->sent.end && digest->copy == NULL;
        if (piece.start >= piece.end || may_be_keep_alive) {
            continue;
        }
        kafka_ranges_add(known, NULL, piece);
        if (differs(digest, tcp->all->scope, segment->payload + (piece.start - span.start), piece) &&
            !kafka_has_conflict(tcp, digest->frame)) {
            tcp->conflict_frame = digest->frame;
        }
    }
}

void kafka_conflicts_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    bool has_data =
        segment->length > 0 && segment->captured == segment->length && (segment->flags & KAFKA_TCP_RST) == 0;
    /* The byte of a window probe may have any value. */
    bool is_probe = segment->length == 1 && flow->probe_end == flow->segment_end;

    /* TLS detects damaged bytes by itself. */
    if (!has_data || is_probe || flow->tcp->has_tls_handshake) {
        return;
    }
    const struct kafka_tcp_span span = {flow->segment_end - segment->length, flow->segment_end};
    struct kafka_ranges known = {0};
    bool has_new_bytes = flow->last_payload.frame == segment->at.frame;
    if (!has_new_bytes || flow->defects.late_frame == segment->at.frame) {
        compare(flow, segment, span, &known);
    }
    if (has_new_bytes) {
        add_new_digests(flow, segment, span, &known);
    }
    wmem_free(NULL, known.spans);
}
