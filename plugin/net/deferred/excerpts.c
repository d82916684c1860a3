/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/deferred/excerpts.h"

#include <string.h>

#include "net/copies.h"
#include "wire/proxy.h"

/* A TLS handshake usually ends before this stream offset, even with a chain of certificates. */
#define MAX_HANDSHAKE_SIZE 16384

/* Precedes the bytes of each excerpt. */
struct place {
    uint32_t offset; /* in the payload */
    uint32_t size;
};

/* The bytes of a segment that were selected last, and can still be extended. */
struct selection {
    GByteArray *excerpts;
    const struct kafka_tcp_segment *segment;
    int64_t start;
    int64_t end;
    bool has_tls_data;
};

/* Appends the selected bytes. Trailing zeros, such as the padding of a hello, need not be stored. */
static void flush(const struct selection *selection)
{
    const uint8_t *bytes = selection->segment->payload + selection->start;
    struct place place = {(uint32_t)selection->start, (uint32_t)(selection->end - selection->start)};

    while (place.size > 0 && bytes[place.size - 1] == 0) {
        place.size--;
    }
    if (place.size > 0) {
        g_byte_array_append(selection->excerpts, (const uint8_t *)&place, sizeof place);
        g_byte_array_append(selection->excerpts, bytes, place.size);
    }
}

/* Selects up to `size` bytes. `start` must not decrease from call to call, or exceed the captured length. */
static void keep(struct selection *selection, int64_t start, int64_t size)
{
    /* Bridge a short distance, because a second excerpt would take more space. */
    if (start > selection->end + (int64_t)sizeof(struct place)) {
        flush(selection);
        selection->start = start;
    }
    selection->end = MIN(MAX(selection->end, start + size), selection->segment->captured);
}

/* Returns how many bytes after a complete head the trackers read. */
static int64_t needed_body_size(const struct kafka_tls_head *head)
{
    const uint8_t *message = head->bytes + KAFKA_TLS_HEADER_SIZE;

    if (head->bytes[0] != KAFKA_TLS_HANDSHAKE || head->size < sizeof head->bytes) {
        return 0;
    }
    if (message[0] != KAFKA_TLS_CLIENT_HELLO && message[0] != KAFKA_TLS_SERVER_HELLO) {
        return 0;
    }
    return MIN(kafka_load32(message) & 0xffffff, kafka_tls_head_remaining(head));
}

/* Selects the head of each TLS record, and the hellos. Like net/tls.c, tries the segment's start after a loss. */
static void keep_records(struct selection *selection, struct kafka_excerpt_state *state, uint32_t offset)
{
    const struct kafka_tcp_segment *segment = selection->segment;
    struct kafka_tls_head *head = &state->head;
    int64_t position = (int32_t)(state->next - offset);

    if (position < 0) {
        position = 0;
        head->size = 0;
    }
    if (state->is_in_hello) {
        keep(selection, 0, position);
    }
    while (position < segment->captured) {
        state->is_in_hello = false;
        if (!kafka_tls_head_add(head, segment->payload[position])) {
            break;
        }
        keep(selection, position, 1);
        position++;
        if (kafka_tls_head_is_complete(head)) {
            int64_t needed = needed_body_size(head);
            keep(selection, position, needed);
            selection->has_tls_data |= kafka_tls_is_data(head->bytes);
            state->is_in_hello = needed > 0 && head->bytes[KAFKA_TLS_HEADER_SIZE] == KAFKA_TLS_CLIENT_HELLO;
            position += kafka_tls_head_remaining(head);
            head->size = 0;
        }
    }
    state->next = offset + (uint32_t)position;
}

/* Selects the first bytes of a stream, and skips a PROXY protocol header. */
static void keep_opening(struct selection *selection, struct kafka_excerpt_state *state)
{
    const struct kafka_tcp_segment *segment = selection->segment;
    struct kafka_proxy_header header;
    size_t header_size = kafka_proxy_header_read(segment->payload, segment->captured, &header);

    keep(selection, 0, (int64_t)MAX(header_size, sizeof state->head.bytes));
    if (state->next == 0) {
        state->next = (uint32_t)header_size;
    }
}

uint32_t kafka_excerpts_offset(const struct kafka_excerpt_state *state, const struct kafka_tcp_segment *segment)
{
    return segment->sequence + ((segment->flags & KAFKA_TCP_SYN) != 0) - state->origin;
}

bool kafka_excerpts_select(GByteArray *excerpts, struct kafka_excerpt_state *state,
                           const struct kafka_tcp_segment *segment)
{
    struct selection selection = {.excerpts = excerpts, .segment = segment};
    uint32_t offset = kafka_excerpts_offset(state, segment);
    bool may_be_handshake = state->has_handshake && offset < MAX_HANDSHAKE_SIZE;
    bool is_compared = !state->has_handshake && !segment->has_timestamp && state->segments < KAFKA_MAX_SIGHTINGS;

    state->has_gap |= may_be_handshake && offset > state->end;
    state->end = MAX(state->end, offset + segment->length);
    /* net/tls.c puts a handshake in order before reading it, so any byte after a gap may be part of a head. */
    if (may_be_handshake && state->has_gap) {
        keep(&selection, 0, segment->captured);
    }
    /* With neither a SYN nor timestamps, only the payload shows that two connections are copies. */
    if (is_compared) {
        keep(&selection, 0, KAFKA_COMPARED_BYTES);
        state->segments++;
    }
    if (offset == 0) {
        keep_opening(&selection, state);
    }
    if (kafka_is_tls_record(segment->payload, segment->captured)) {
        keep(&selection, 0, KAFKA_TLS_HEADER_SIZE);
    }
    keep_records(&selection, state, offset);
    flush(&selection);
    return selection.has_tls_data;
}

void kafka_excerpts_restore(uint8_t *payload, const uint8_t *excerpts, size_t size)
{
    struct place place;

    for (size_t offset = 0; offset < size; offset += sizeof place + place.size) {
        memcpy(&place, excerpts + offset, sizeof place);
        memcpy(payload + place.offset, excerpts + offset + sizeof place, place.size);
    }
}
