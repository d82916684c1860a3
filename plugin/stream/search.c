/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Probes each byte offset in turn, and takes the first match. Record data can resemble a message, so a match is
 * rejected if an anchor (kafka_is_anchor()) starts inside it, unless it is an anchor itself.
 */
#include "compat.h"

#include "stream/search.h"

#include "wire/header.h"
#include "wire/walk.h"

enum kafka_hint kafka_hint_at(const struct kafka_call *call, size_t offset)
{
    bool starts_segment = offset == 0 ? call->at_segment_start : offset == call->buffered;

    return starts_segment ? KAFKA_HINT_SEGMENT : KAFKA_HINT_NONE;
}

/* Counts one more offset, and returns whether the connection's budget allows probing it. */
static bool may_try_offset(const struct kafka_call *call)
{
    kafka_bytes_examined++;
    return kafka_trials_allow(&call->connection->trials);
}

/* Returns whether an anchor starts at `offset` and ends within the bytes that no earlier call has seen. */
static bool starts_new_anchor(struct kafka_call *call, size_t offset)
{
    bool is_complete = (uint32_t)kafka_length_at(call, offset) <= call->length - offset - KAFKA_LENGTH_SIZE;
    int32_t length;

    if (!is_complete || kafka_probe_length(call, offset, &length) != KAFKA_MATCH_YES) {
        return false;
    }
    size_t end = offset + KAFKA_LENGTH_SIZE + (size_t)length;
    if (end <= call->buffered) {
        return false;
    }
    return kafka_probe(call, offset, KAFKA_HINT_NONE) == KAFKA_MATCH_YES && kafka_is_anchor(call, offset, length);
}

size_t kafka_find_anchor(struct kafka_call *call, size_t from, size_t end)
{
    size_t last = MIN(call->captured, end + KAFKA_LENGTH_SIZE);

    if (!call->to_broker && !kafka_connection_awaits_response(call->connection)) {
        return end;
    }
    for (size_t offset = from; offset + KAFKA_LENGTH_SIZE < last && may_try_offset(call); offset++) {
        if (starts_new_anchor(call, offset)) {
            return offset;
        }
    }
    return end;
}

/* Returns whether an anchor starts inside the candidate at `offset`. False if the candidate is itself an anchor. */
static bool overlaps_anchor(struct kafka_call *call, size_t offset)
{
    int32_t length;

    if (kafka_probe_length(call, offset, &length) != KAFKA_MATCH_YES) {
        return false;
    }
    size_t end = offset + KAFKA_LENGTH_SIZE + (size_t)length;
    if (end <= call->length && kafka_is_anchor(call, offset, length)) {
        return false;
    }
    end = MIN(end, call->captured);
    return kafka_find_anchor(call, offset + 1, end) < end;
}

size_t kafka_search(struct kafka_call *call, size_t from, enum kafka_hint hint, size_t *unsure)
{
    *unsure = call->length;
    for (size_t offset = from; offset < call->captured && may_try_offset(call); offset++) {
        bool is_hinted = offset == from && hint != KAFKA_HINT_NONE;
        enum kafka_match match = kafka_probe(call, offset, is_hinted ? hint : kafka_hint_at(call, offset));
        if (match == KAFKA_MATCH_YES && !overlaps_anchor(call, offset)) {
            return offset;
        }
        if (match == KAFKA_MATCH_UNSURE && *unsure == call->length) {
            *unsure = offset;
        }
    }
    return call->length;
}
