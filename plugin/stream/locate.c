/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "stream/locate.h"

#include "wire/fit.h"
#include "wire/header.h"
#include "history/coverage.h"
#include "view/capture.h"
#include "view/packet.h"
#include "host/tcp.h"
#include "stream/gaps.h"
#include "stream/probe.h"
#include "stream/claim.h"

/* Reconciles the direction's state with the call's sequence number, handling gaps, overlaps and buffered bytes. */
static void sync_to_sequence(struct kafka_call *call)
{
    struct kafka_direction *direction = call->direction;
    int32_t ahead = (int32_t)(call->sequence - direction->next);
    struct kafka_gap *gap = direction->gap_count > 0 ? kafka_gap_find(call) : NULL;

    if (gap != NULL) {
        kafka_gap_enter(call, gap);
        return;
    }
    bool awaits_more = direction->pending_length > 0;
    if (direction->sync != KAFKA_SYNC_LOST
            ? ahead > 0
            : awaits_more && (int32_t)(call->sequence - direction->pending_sequence - direction->pending_length) > 0) {
        kafka_gap_open(call);
    }
    call->buffered =
        direction->pending_length > 0 && direction->pending_sequence == call->sequence ? direction->pending_length : 0;
    call->at_segment_start = call->buffered == 0 || direction->pending_at_start;
    direction->pending_length = 0;
    if (direction->sync == KAFKA_SYNC_LOST) {
        if (kafka_is_first_message(call)) {
            direction->sync = KAFKA_SYNC_CONFIRMED;
            direction->next = call->sequence;
        }
    } else if (ahead < 0 && direction->sync != KAFKA_SYNC_SUSPECT) {
        uint32_t overlap = direction->next - call->sequence;
        call->start_offset = overlap < call->length ? overlap : call->length;
    } else if (ahead > 0) {
        /* Bytes are missing. If the gap lies within a message of known length, the next boundary is still known. */
        if (direction->awaits_end && (int32_t)(direction->end - call->sequence) >= 0) {
            uint32_t remaining = direction->end - call->sequence;
            direction->next = direction->end;
            call->start_offset = remaining < call->length ? remaining : call->length;
        } else {
            direction->sync = KAFKA_SYNC_LOST;
        }
        direction->awaits_end = false;
    }
}

/* Tests for the common case: the stream is in sync and a complete message starts at `offset`. */
static bool is_complete_next_pdu(const struct kafka_call *call, size_t offset)
{
    if (call->direction->sync != KAFKA_SYNC_CONFIRMED || call->captured < offset + KAFKA_LENGTH_SIZE) {
        return false;
    }
    int32_t length = (int32_t)kafka_load32(call->data + offset);
    if (!kafka_is_possible_length(call, length) || KAFKA_LENGTH_SIZE + (size_t)length > call->length - offset) {
        return false;
    }
    size_t end = offset + KAFKA_LENGTH_SIZE + (size_t)length;
    return kafka_has_known_header(call, offset) && kafka_is_confirmed_end(call, end);
}

bool kafka_locate_begin(struct kafka_call *call)
{
    struct kafka_connection *connection = call->connection;

    if (!call->first_pass) {
        kafka_gap_replay(call);
        return connection->first_frame != 0 && call->pinfo->num >= connection->first_frame;
    }
    call->wait_offset = call->length;
    if (call->has_sequence) {
        sync_to_sequence(call);
    } else if (connection->first_frame != 0) {
        call->direction->sync = KAFKA_SYNC_CONFIRMED;
    }
    struct kafka_direction *direction = call->direction;
    if (call->captured < call->length) {
        direction->truncated_length = (uint32_t)call->captured;
    }
    if (connection->first_frame == 0) {
        if (!kafka_should_claim(call)) {
            return false;
        }
        connection->first_frame = call->pinfo->num;
        connection->lost_frame = kafka_tcp_missed_handshake(call->pinfo) ? call->pinfo->num : 0;
    }
    if (call->buffered > 0 && !is_complete_next_pdu(call, 0)) {
        kafka_adjust_reassembly(call);
    }
    return true;
}

static uint32_t key_of(const struct kafka_call *call, size_t offset)
{
    return call->has_sequence ? call->sequence + (uint32_t)offset : kafka_frame_pdus_shown(call->pinfo);
}

/* Returns the first pass's result for `offset`. If nothing is stored, the first pass requested more data there. */
static struct kafka_boundary lookup_boundary(const struct kafka_call *call, size_t offset)
{
    const struct kafka_pdu *pdu = kafka_pdu_find(call->connection, call->pinfo, key_of(call, offset));
    /* Over TLS, the message may be completed by a later record in the same packet, where it has the same key. */
    bool completes_later =
        pdu != NULL && !call->has_sequence && kafka_can_wait(call) && pdu->size > call->length - offset;

    if (pdu == NULL || completes_later) {
        return (struct kafka_boundary){.kind = KAFKA_BOUNDARY_WAIT, .needed = DESEGMENT_ONE_MORE_SEGMENT};
    }
    switch (pdu->kind) {
    case KAFKA_PDU_SKIP:
        return kafka_boundary_of(KAFKA_BOUNDARY_SKIP, pdu->size);
    case KAFKA_PDU_STUB:
        return kafka_boundary_of(KAFKA_BOUNDARY_TRUNCATED, pdu->size);
    case KAFKA_PDU_BAD_LENGTH:
        return kafka_boundary_of(KAFKA_BOUNDARY_BAD_LENGTH, pdu->size);
    default:
        return (struct kafka_boundary){.kind = KAFKA_BOUNDARY_PDU, .size = pdu->size, .pdu = pdu};
    }
}

static void track_coverage(const struct kafka_call *call, size_t start, size_t end, const struct kafka_pdu *pdu)
{
    const struct kafka_framed framed = {
        .connection = call->connection,
        .flow = call->flow,
        .pdu = pdu,
        .span = {call->flow_offset + (int64_t)start, call->flow_offset + (int64_t)end},
        .has_offsets = call->has_sequence && call->flow != NULL,
        .is_complete = end <= call->captured,
        .is_certain = call->direction->sync == KAFKA_SYNC_CONFIRMED,
        .can_reassemble = call->pinfo->can_desegment > 0 || call->captured < call->length,
    };

    kafka_coverage_track(kafka_capture->coverage, &framed);
}

void kafka_locate_wait(const struct kafka_call *call, size_t offset, uint32_t needed)
{
    track_coverage(call, offset, call->length + (needed == DESEGMENT_ONE_MORE_SEGMENT ? 1 : needed), NULL);
}

struct kafka_pdu *kafka_locate_store(const struct kafka_call *call, size_t offset, enum kafka_pdu_kind kind,
                                     size_t size, struct kafka_exchange *exchange)
{
    struct kafka_pdu *pdu = kafka_pdu_store(call->connection, call->pinfo->num, kind, key_of(call, offset));

    pdu->sequence = kafka_sequence_at(call, offset);
    pdu->size = (uint32_t)size;
    call->direction->framed_bytes += pdu->size;
    pdu->exchange = exchange;
    track_coverage(call, offset, offset + size, pdu);
    return pdu;
}

static void store_non_message(const struct kafka_call *call, size_t offset, const struct kafka_boundary *boundary)
{
    enum kafka_pdu_kind kind = boundary->kind == KAFKA_BOUNDARY_SKIP        ? KAFKA_PDU_SKIP
                               : boundary->kind == KAFKA_BOUNDARY_TRUNCATED ? KAFKA_PDU_STUB
                                                                            : KAFKA_PDU_BAD_LENGTH;

    (void)kafka_locate_store(call, offset, kind, boundary->size, NULL);
}

/* Shortcut for kafka_decide() in the common case. Returns false, with no state changed, if it does not apply. */
static bool try_fast_path(struct kafka_call *call, size_t offset, struct kafka_boundary *boundary)
{
    if (offset < call->start_offset || offset == call->wait_offset || !is_complete_next_pdu(call, offset)) {
        return false;
    }
    *boundary = kafka_advance(call, offset, KAFKA_LENGTH_SIZE + (size_t)kafka_load32(call->data + offset));
    return true;
}

struct kafka_boundary kafka_locate(struct kafka_call *call, size_t offset)
{
    if (!call->first_pass) {
        return lookup_boundary(call, offset);
    }
    struct kafka_boundary boundary;
    if (try_fast_path(call, offset, &boundary)) {
        return boundary;
    }
    boundary = kafka_decide(call, offset);
    if (boundary.kind != KAFKA_BOUNDARY_PDU && boundary.kind != KAFKA_BOUNDARY_WAIT) {
        store_non_message(call, offset, &boundary);
    }
    return boundary;
}

bool kafka_locate_is_doubtful(const struct kafka_call *call, const struct kafka_cursor *bytes)
{
    return call->has_sequence && call->direction->sync != KAFKA_SYNC_CONFIRMED && !kafka_request_has_client_id(bytes) &&
           kafka_fit_request_strict(bytes) < KAFKA_FIT_COMPLETE;
}
