/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "stream/plaintext.h"

#include <epan/exceptions.h>
#include <epan/show_exception.h>

#include "containers/scope.h"
#include "history/violations/violation.h"
#include "host/live.h"
#include "host/preferences.h"
#include "host/printed_fields.h"
#include "net/connections.h"
#include "net/reassembly.h"
#include "stream/claim.h"
#include "stream/framing.h"
#include "stream/locate.h"
#include "stream/probe.h"
#include "stream/roles.h"
#include "view/capture.h"
#include "view/packet.h"
#include "view/pdu/fragments.h"
#include "wire/header.h"

/* Shows the message's segments, and returns a copy of `call` whose bytes are the message. */
static struct kafka_call show_reassembled(const struct kafka_call *call, const struct kafka_reassembled *message)
{
    struct kafka_call result = *call;

    result.tvb = kafka_fragments_show(call->tvb, call->pinfo, kafka_tree_unless_full(call), message);
    result.reassembled = message;
    result.data = message->bytes;
    result.length = message->length;
    result.captured = message->captured;
    result.sequence = message->fragments[0].sequence;
    return result;
}

/* Copies the next `length` bytes of `data`, which are at `offset`. The copy outlives the packet only if it must. */
static const struct kafka_reassembled *reassemble(const struct kafka_call *call, const struct kafka_stream_data *data,
                                                  size_t offset, size_t length)
{
    wmem_allocator_t *scope = kafka_is_single_pass() ? call->pinfo->pool : call->connection->scope;
    struct kafka_reassembled *message = wmem_new(scope, struct kafka_reassembled);
    size_t captured = MIN(length, data->captured - offset);

    *message = (struct kafka_reassembled){.frame = call->pinfo->num,
                                          .length = (uint32_t)length,
                                          .captured = (uint32_t)captured,
                                          .bytes = wmem_memdup(scope, data->bytes + offset, captured),
                                          .to_broker = call->to_broker};
    message->fragments = kafka_stream_fragments(data, length, scope, &message->fragment_count);
    if (!kafka_is_single_pass()) {
        kafka_fragments_track(call->connection, message);
    }
    return message;
}

/* Shows the skipped bytes that this segment was the first to carry. Only those can become its fragments later. */
static void show_skipped(struct kafka_call *segment, const struct kafka_stream_data *data, struct kafka_boundary skip)
{
    uint32_t count;
    const struct kafka_fragment *parts = kafka_stream_fragments(data, skip.size, segment->pinfo->pool, &count);

    for (uint32_t i = 0; i < count; i++) {
        size_t offset = parts[i].sequence - segment->sequence;
        /* The frame number alone is not unique under a read filter. */
        if (parts[i].at.frame == segment->pinfo->num && offset < segment->length) {
            skip.size = MIN(parts[i].length, segment->length - offset);
            kafka_show_boundary(segment, offset, &skip);
            skip.is_intact = false;
        }
    }
}

/* Shows what was located at `offset` in `call`: from the segment if that has all of it, and otherwise from a copy. */
static void show_located(struct kafka_call *segment, const struct kafka_call *call,
                         const struct kafka_stream_data *data, size_t offset, struct kafka_boundary boundary)
{
    /* A wrong length prefix is shown whole, even if the next message starts inside it. */
    size_t length = MIN(MAX(boundary.size, KAFKA_LENGTH_SIZE), call->length - offset);

    segment->direction = call->direction;
    if (boundary.kind == KAFKA_BOUNDARY_SKIP) {
        /* Bytes after a gap in a known message are ordinary segments of it. Others are shown in their own frame. */
        bool is_awaited = offset < call->start_offset && call->direction->is_interrupted && kafka_can_wait(call);
        if (!is_awaited) {
            show_skipped(segment, data, boundary);
        }
    } else if (kafka_stream_is_in_segment(data, length)) {
        kafka_show_boundary(segment, call->sequence + (uint32_t)offset - segment->sequence, &boundary);
    } else if (offset < call->captured) {
        struct kafka_call message = show_reassembled(segment, reassemble(call, data, offset, length));
        kafka_show_boundary(&message, 0, &boundary);
    }
}

static void frame_messages(struct kafka_call *segment, struct kafka_call *call, struct kafka_stream_data *data)
{
    const struct kafka_direction *direction = call->direction;
    size_t offset = 0;

    while (offset < call->length) {
        const struct kafka_boundary boundary = kafka_locate(call, offset);
        if (boundary.kind == KAFKA_BOUNDARY_WAIT) {
            kafka_show_boundary(call, offset, &boundary);
            data->needed = boundary.needed != DESEGMENT_ONE_MORE_SEGMENT ? boundary.needed : 0;
            break;
        }
        size_t length = MIN(boundary.size, call->length - offset);
        bool is_message = boundary.kind == KAFKA_BOUNDARY_PDU;
        if (!is_message || !kafka_stream_is_repeated(data)) {
            show_located(segment, call, data, offset, boundary);
        }
        kafka_stream_consume(data, length, is_message);
        offset += length;
    }
    data->has_boundary = direction->sync != KAFKA_SYNC_LOST && direction->next == call->sequence + (uint32_t)offset;
    data->is_certain = data->has_boundary && direction->sync == KAFKA_SYNC_CONFIRMED;
    call->connection->is_confirmed |= direction->sync >= KAFKA_SYNC_CONFIRMED;
}

/*
 * Returns whether buffered bytes end at their declared length inside the segment, but no message seems to follow there.
 * The length may be too small, which only the rest of the segment can show.
 */
static bool needs_rest_of_segment(const struct kafka_call *segment, const struct kafka_stream_data *data)
{
    size_t end = data->sequence + (uint32_t)data->length - segment->sequence;
    bool is_inside = end > 0 && end < segment->captured;
    bool is_buffered = end < data->length && !data->is_final;
    /* Otherwise, the segment fills a gap, and other bytes may follow these. */
    bool is_last_run = data->state == kafka_stream_last_state(segment->connection->streams[segment->to_broker]);

    if (!is_inside || !is_buffered || !is_last_run) {
        return false;
    }
    return segment->connection->is_intact && kafka_can_wait(segment) && !kafka_is_identified(segment, end);
}

/* The kafka_framer. `context` is the call for the current segment, which has no tvbuff if it is only buffered. */
static void frame(void *context, struct kafka_stream_data *data)
{
    struct kafka_call *segment = context;
    struct kafka_call call = *segment;

    call.direction = data->state;
    call.sequence = data->sequence;
    call.data = data->bytes;
    call.length = data->length;
    call.captured = data->captured;
    call.can_reassemble = !data->is_final;
    if (data->bytes == NULL) {
        kafka_locate_skip_decoded(&call);
        return;
    }
    if (call.tvb != NULL && needs_rest_of_segment(segment, data)) {
        return;
    }
    if (call.tvb == NULL || !kafka_locate_begin(&call)) {
        kafka_stream_consume(data, data->length, false);
        return;
    }
    TRY
    {
        frame_messages(segment, &call, data);
    }
    CATCH_ALL
    {
        data->is_final = true;
        show_exception(segment->tvb, segment->pinfo, segment->tree, EXCEPT_CODE, GET_MESSAGE);
    }
    ENDTRY;
}

static kafka_wmem_result on_capture_freed(wmem_allocator_t *scope _U_, wmem_cb_event_t event _U_, void *pool)
{
    kafka_stream_pool_clear(pool);
    return false;
}

static struct kafka_stream *ensure_stream(const struct kafka_call *call)
{
    struct kafka_stream **stream = &call->connection->streams[call->to_broker ? 1 : 0];

    if (kafka_capture->streams == NULL) {
        kafka_capture->streams =
            kafka_stream_pool_new(kafka_capture->scope, kafka_max_reassembly_size(), sizeof(struct kafka_direction));
        wmem_register_callback(kafka_capture->scope, on_capture_freed, kafka_capture->streams);
    }
    if (*stream == NULL) {
        *stream = kafka_stream_new(kafka_capture->streams);
    }
    return *stream;
}

static void add_segment(struct kafka_call *call)
{
    struct kafka_stream *stream = ensure_stream(call);
    const struct kafka_tcp_flow *flow = call->flow;
    int64_t in_flight = flow != NULL ? kafka_flow_offset(call, 0) - flow->acknowledged : UINT32_MAX;
    const struct kafka_stream_segment segment = {
        .at = kafka_get_frame_time(call->pinfo),
        .sequence = call->sequence,
        .length = (uint32_t)call->length,
        .captured = (uint32_t)call->captured,
        .in_flight = (uint32_t)CLAMP(in_flight, 0, UINT32_MAX),
        .data = call->data,
        .is_isolated = !call->can_reassemble && call->captured == call->length,
        .starts_stream = kafka_is_stream_start(call, 0),
        .follows_gap = flow != NULL && flow->syn.frame != 0 && !flow->has_preamble,
    };

    if (flow != NULL && flow->has_undone_jump) {
        kafka_stream_truncate(stream, flow->origin + (uint32_t)flow->sent.end);
    }
    if (kafka_locate_disproves_guess(call, kafka_stream_last_state(stream))) {
        kafka_stream_abandon(stream, segment.sequence);
    }
    kafka_stream_add(stream, &segment, frame, call);
    /* TCP will withhold the segment that fills the gap, so no proxy dissector will show where the tunnel leads. */
    if (call->tvb != NULL && flow != NULL && flow->has_preamble && flow->tcp->connection == NULL &&
        kafka_tcp_lacks(flow, flow->sent)) {
        flow->tcp->candidate = call->connection;
        kafka_connection_set_client(call->connection, call->pinfo, call->to_broker);
    }
    if (call->to_broker) {
        kafka_connection_update_lost_frame(call->connection, kafka_stream_last_state(stream));
        if (call->captured < call->length) {
            call->connection->request_count_at_loss = call->connection->request_count;
        }
    }
}

void kafka_plaintext_hold(tvbuff_t *payload, packet_info *pinfo, struct kafka_tcp_flow *flow)
{
    struct kafka_call call = {.pinfo = pinfo, .connection = kafka_connection_get(pinfo), .flow = flow};

    call.length = call.captured = tvb_captured_length(payload);
    call.data = tvb_get_ptr(payload, 0, (int)call.captured);
    call.sequence = flow->origin + (uint32_t)flow->segment_end - tvb_reported_length(payload);
    call.to_broker = call.has_sequence = call.can_reassemble = true;
    if (flow->tcp->held_frame == 0) {
        flow->tcp->held_frame = pinfo->num;
    }
    kafka_connection_set_client(call.connection, pinfo, true);
    add_segment(&call);
}

static struct kafka_segment_range range_of(const struct kafka_call *segment, uint32_t sequence, size_t length)
{
    return (struct kafka_segment_range){segment->connection, segment->to_broker, sequence, length};
}

/* Shows a PDU in a later pass. `reassembled` has its bytes, or is NULL if the segment has all of them. */
static void show_stored(struct kafka_call *segment, const struct kafka_pdu *pdu,
                        const struct kafka_reassembled *reassembled)
{
    const struct kafka_boundary boundary = kafka_boundary_of_pdu(pdu);
    const struct kafka_segment_range range = range_of(segment, pdu->sequence, pdu->size);
    size_t offset = pdu->sequence - segment->sequence;

    if (reassembled != NULL) {
        struct kafka_call message = show_reassembled(segment, reassembled);
        kafka_show_boundary(&message, 0, &boundary);
    } else if (pdu->kind == KAFKA_PDU_SKIP) {
        /* Once their message has been reassembled, these bytes are an ordinary segment of it. */
        if (kafka_fragments_show_links(segment->tvb, segment->pinfo, NULL, &range) < pdu->size) {
            kafka_show_boundary(segment, offset, &boundary);
        }
    } else if (pdu->kind == KAFKA_PDU_STUB || offset + KAFKA_LENGTH_SIZE <= segment->captured) {
        kafka_show_boundary(segment, offset, &boundary);
    }
}

/* Shows the message whose bytes are still pending at the end of the stream. */
static void show_overlong(struct kafka_call *segment, const struct kafka_pdu *pdu)
{
    const struct kafka_stream *stream = segment->connection->streams[segment->to_broker];
    struct kafka_reassembled message = kafka_stream_copy_pending(stream, segment->pinfo->pool);

    message.to_broker = segment->to_broker;
    show_stored(segment, pdu, message.fragment_count > 1 ? &message : NULL);
}

static bool ends_in_segment(const struct kafka_pdu *pdu, const struct kafka_call *segment)
{
    return pdu->sequence + pdu->size == segment->sequence + (uint32_t)segment->length;
}

/* Shows a segment in a later pass. Returns whether it has a part of a message that a later frame shows. */
static bool revisit(struct kafka_call *segment)
{
    const struct kafka_connection *connection = segment->connection;
    const struct kafka_segment_range range = range_of(segment, segment->sequence, segment->length);
    uint32_t frame_number = segment->pinfo->num;

    for (uint32_t i = kafka_connection_frame_end(connection, frame_number - 1);
         i < connection->pdu_count && kafka_connection_pdu(connection, i)->frame == frame_number; i++) {
        const struct kafka_pdu *pdu = kafka_connection_pdu(connection, i);
        /* The frame number of a packet that a read filter dropped is reused. */
        if (pdu->key == segment->sequence && pdu->to_broker == segment->to_broker) {
            kafka_frame_set_pdu(segment->pinfo, connection, i);
            show_stored(segment, pdu, pdu->reassembled);
        }
    }
    const struct kafka_overlong *overlong =
        kafka_is_final_pass_or_retap(segment->pinfo) ? kafka_find_overlong(connection, segment->to_broker) : NULL;
    if (overlong != NULL && overlong->pdu.frame == frame_number && ends_in_segment(&overlong->pdu, segment)) {
        show_overlong(segment, &overlong->pdu);
    }
    return kafka_fragments_show_links(segment->tvb, segment->pinfo, segment->tree, &range) > 0;
}

bool kafka_plaintext_dissect(struct kafka_call *segment)
{
    packet_info *pinfo = segment->pinfo;
    bool is_fragment = false;

    if (segment->first_pass) {
        add_segment(segment);
    } else {
        is_fragment = revisit(segment);
    }
    if (!is_fragment && !kafka_is_claimed(segment)) {
        return false;
    }
    if (kafka_frame_pdus_shown(pinfo) == 0) {
        col_append_sep_str(pinfo->cinfo, COL_INFO, " ", "[Kafka fragment]");
    }
    return true;
}
