/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "stream/gaps.h"

#include <string.h>

#include "containers/hash.h"

/* Maximum size of a message tail saved after a gap. If the tail is longer, the message is shown without it. */
#define MAX_TAIL_SIZE 4096

/*
 * Copies the tail of the message that a gap interrupted. Returns NULL if it is too long or not entirely in this call.
 */
static struct kafka_message_tail *save_tail(const struct kafka_call *call)
{
    const struct kafka_direction *direction = call->direction;
    uint32_t size = direction->end - call->sequence;

    if (!direction->awaits_end || size == 0 || size > MAX_TAIL_SIZE || size > call->captured) {
        return NULL;
    }
    struct kafka_message_tail *tail = wmem_alloc(call->connection->scope, sizeof *tail + size);
    *tail = (struct kafka_message_tail){.sequence = direction->next, .size = size};
    memcpy(tail->bytes, call->data, size);
    return tail;
}

/* Replaces the call's data with a copy that has `tail` appended. */
static void append_tail(struct kafka_call *call, const struct kafka_message_tail *tail)
{
    size_t length = call->length + tail->size;
    uint8_t *bytes = wmem_alloc(call->pinfo->pool, length);

    memcpy(bytes, call->data, call->length);
    memcpy(bytes + call->length, tail->bytes, tail->size);
    call->tvb = tvb_new_child_real_data(call->tvb, bytes, (unsigned)length, (int)length);
    add_new_data_source(call->pinfo, call->tvb, "Reassembled out-of-order Kafka message");
    call->data = bytes;
    call->length = length;
    call->captured = length;
}

struct kafka_gap *kafka_gap_find(const struct kafka_call *call)
{
    for (size_t i = 0; i < KAFKA_MAX_GAPS; i++) {
        struct kafka_gap *gap = &call->direction->gaps[i];
        if (gap->is_open && gap->start == call->sequence) {
            return gap;
        }
    }
    return NULL;
}

void kafka_gap_open(const struct kafka_call *call)
{
    struct kafka_direction *direction = call->direction;

    if (call->to_broker) {
        call->connection->request_count_at_loss = call->connection->request_count;
        call->connection->lost_frame = call->pinfo->num;
    }
    struct kafka_gap *gap = &direction->gaps[direction->gap_count++ % KAFKA_MAX_GAPS];
    wmem_free(call->connection->scope, gap->tail);
    *gap = (struct kafka_gap){
        .is_open = true,
        .start = direction->sync != KAFKA_SYNC_LOST ? direction->next : direction->pending_sequence,
        .end = call->sequence,
        .sync = direction->sync,
        .partial_request = direction->partial_request_sequence == direction->next ? direction->partial_request : NULL,
        .tail = save_tail(call),
    };
}

/* Stores a tail under the current frame number for later passes. */
static void store_used_tail(const struct kafka_call *call, struct kafka_message_tail *tail)
{
    struct kafka_connection *connection = call->connection;
    void *frame = GUINT_TO_POINTER(call->pinfo->num);

    if (connection->tails == NULL) {
        connection->tails = wmem_map_new(connection->scope, kafka_direct_hash, g_direct_equal);
    }
    tail->previous = wmem_map_insert(connection->tails, frame, tail);
}

void kafka_gap_enter(struct kafka_call *call, struct kafka_gap *gap)
{
    call->gap = gap;
    call->gap_direction = wmem_new(call->pinfo->pool, struct kafka_direction);
    *call->gap_direction = (struct kafka_direction){
        .sync = gap->sync,
        .next = call->sequence,
        .partial_request = gap->partial_request,
        .partial_request_sequence = call->sequence,
    };
    call->direction = call->gap_direction;
    call->at_segment_start = gap->sync != KAFKA_SYNC_LOST;
    struct kafka_message_tail *tail = gap->tail;
    if (tail != NULL && call->captured == call->length && call->sequence + (uint32_t)call->length == gap->end) {
        gap->tail = NULL;
        store_used_tail(call, tail);
        append_tail(call, tail);
    }
}

void kafka_gap_replay(struct kafka_call *call)
{
    const struct kafka_message_tail *tail =
        call->connection->tails != NULL ? wmem_map_lookup(call->connection->tails, GUINT_TO_POINTER(call->pinfo->num))
                                        : NULL;

    while (tail != NULL && tail->sequence != call->sequence) {
        tail = tail->previous;
    }
    if (tail != NULL) {
        append_tail(call, tail);
    }
}

void kafka_gap_leave(struct kafka_call *call, size_t offset)
{
    struct kafka_direction *direction = &call->connection->directions[call->to_broker ? 1 : 0];
    struct kafka_gap *gap = call->gap;

    if (call->to_broker && call->captured < call->length) {
        call->connection->request_count_at_loss = call->connection->request_count;
    }
    if (gap == NULL) {
        return;
    }
    if (offset < call->length) {
        /* The gap is only partly filled. */
        gap->start = call->sequence + (uint32_t)offset;
        gap->sync = call->gap_direction->sync;
        gap->partial_request = call->gap_direction->partial_request;
        return;
    }
    gap->is_open = false;
    if (call->gap_direction->sync != KAFKA_SYNC_LOST &&
        (direction->sync == KAFKA_SYNC_LOST || (int32_t)(call->gap_direction->next - direction->next) > 0)) {
        direction->sync = call->gap_direction->sync;
        direction->next = call->gap_direction->next;
    }
}
