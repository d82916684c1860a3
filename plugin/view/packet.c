/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/packet.h"

#include <epan/conversation.h>
#include <epan/proto_data.h>

#include "view/item/fields.h"
#include "host/live.h"
#include "host/tcp.h"
#include "host/tcp_hook.h"

/*
 * Key for conversation and packet data. The protocol ID cannot be used: the built-in dissector stores different data
 * under it and may see the same packets, when called by name or during a profile switch. A field ID never collides with
 * a protocol ID.
 */
#define PROTO_DATA_KEY hf_kafka_no_response

/* Key of a conversation's tree of connections by first frame. It exists only if the conversation has had several. */
#define SUCCESSION_KEY hf_kafka_len

/* State of one frame during one pass. */
struct frame_state {
    const struct kafka_connection *connection; /* connection of the most recently found PDU */
    uint32_t found;                            /* index of the most recently found PDU */
    struct kafka_connection *chosen;           /* by kafka_frame_set_connection(), or NULL */
    uint32_t pdu_count;
    bool has_producer;
    int64_t producer_id;
    struct kafka_frame_budget budget;
};

/*
 * The first pass visits each frame once, in order, so one static state suffices. The number of a frame that a read
 * filter rejects is reused for the next frame, so the file offset is compared as well.
 */
static struct frame_state first_pass;
static uint32_t first_pass_frame;
static int64_t first_pass_offset;

static void reset_first_pass(void)
{
    first_pass_frame = 0;
}

void kafka_packets_handoff(void)
{
    register_init_routine(reset_first_pass);
}

/* Later passes can visit the same frame twice in a row, so their state is stored in packet scope. */
static struct frame_state *get_revisit_state(packet_info *pinfo)
{
    struct frame_state *state = p_get_proto_data(pinfo->pool, pinfo, PROTO_DATA_KEY, 0);

    if (state == NULL) {
        state = wmem_new0(pinfo->pool, struct frame_state);
        p_add_proto_data(pinfo->pool, pinfo, PROTO_DATA_KEY, 0, state);
    }
    return state;
}

static struct frame_state *get_frame_state(packet_info *pinfo)
{
    if (pinfo->fd->visited) {
        return get_revisit_state(pinfo);
    }
    if (first_pass_frame != pinfo->num || first_pass_offset != pinfo->fd->file_off) {
        first_pass_frame = pinfo->num;
        first_pass_offset = pinfo->fd->file_off;
        first_pass = (struct frame_state){0};
    }
    return &first_pass;
}

void kafka_frame_set_connection(packet_info *pinfo, struct kafka_connection *connection)
{
    get_frame_state(pinfo)->chosen = connection;
}

/*
 * Assigns the conversation to the state of `tcp` from `frame` on, and returns that state. TCP starts a new conversation
 * on reused ports only at a SYN, so one conversation can hold the segments of several connections.
 */
static struct kafka_connection *switch_connection(conversation_t *conversation, struct kafka_connection *latest,
                                                  const struct kafka_tcp *tcp, uint32_t frame)
{
    wmem_tree_t *succession = conversation_get_proto_data(conversation, SUCCESSION_KEY);
    struct kafka_connection *next = tcp->connection != NULL ? tcp->connection : kafka_connection_new(latest->scope);

    if (succession == NULL) {
        succession = wmem_tree_new(latest->scope);
        wmem_tree_insert32(succession, 0, latest);
        conversation_add_proto_data(conversation, SUCCESSION_KEY, succession);
    }
    wmem_tree_insert32(succession, frame, next);
    conversation_add_proto_data(conversation, PROTO_DATA_KEY, next);
    return next;
}

/* Returns whether a segment of `tcp` belongs to another connection than `latest`, which may have no messages yet. */
static bool is_other_connection(const struct kafka_connection *latest, const struct kafka_tcp *tcp)
{
    if (latest->tcp != NULL) {
        return latest->tcp != tcp;
    }
    return tcp->replaced != NULL && tcp->connection != NULL;
}

struct kafka_connection *kafka_connection_get(packet_info *pinfo)
{
    struct kafka_connection *chosen = get_frame_state(pinfo)->chosen;

    if (chosen != NULL) {
        return chosen;
    }
    conversation_t *conversation = kafka_conversation_get(pinfo);
    wmem_tree_t *succession = pinfo->fd->visited ? conversation_get_proto_data(conversation, SUCCESSION_KEY) : NULL;
    if (succession != NULL) {
        return wmem_tree_lookup32_le(succession, pinfo->num);
    }
    struct kafka_connection *connection = conversation_get_proto_data(conversation, PROTO_DATA_KEY);
    const struct kafka_tcp_flow *flow = kafka_tcp_hook_flow(pinfo);
    if (connection != NULL && flow != NULL && is_other_connection(connection, flow->tcp)) {
        return switch_connection(conversation, connection, flow->tcp, pinfo->num);
    }
    /*
     * TCP may split a connection into two conversations, which then share their state: if it is redirected, or, since
     * Wireshark 4.4, if one side's FIN is captured before the other's SYN. A stray SYN does the same.
     */
    bool is_split = flow != NULL && (flow->tcp->is_redirected || connection == NULL);
    struct kafka_connection *shared = is_split ? flow->tcp->connection : NULL;

    if (connection == NULL || (shared != NULL && shared != connection)) {
        connection = shared != NULL ? shared : kafka_connection_new(wmem_file_scope());
        connection->tcp_analysis = NULL;
        conversation_add_proto_data(conversation, PROTO_DATA_KEY, connection);
    }
    return connection;
}

bool kafka_knows_outcome(const packet_info *pinfo, const struct kafka_exchange *exchange)
{
    bool is_open = exchange != NULL && (exchange->response_frame == 0 || exchange->partial_response != NULL);

    return is_open ? kafka_is_final_pass(pinfo) : pinfo->fd->visited;
}

void kafka_frame_set_pdu(packet_info *pinfo, const struct kafka_connection *connection, uint32_t index)
{
    struct frame_state *state = get_revisit_state(pinfo);

    state->connection = connection;
    state->found = index;
}

struct kafka_pdu *kafka_pdu_find(const struct kafka_connection *connection, packet_info *pinfo, uint32_t key)
{
    struct frame_state *state = get_revisit_state(pinfo);
    uint32_t *found = state->connection == connection ? &state->found : NULL;
    uint32_t index = kafka_connection_find_pdu(connection, pinfo->num, key, found);

    if (index == KAFKA_NO_PDU) {
        return NULL;
    }
    kafka_frame_set_pdu(pinfo, connection, index);
    return kafka_connection_pdu(connection, index);
}

const struct kafka_pdu *kafka_frame_pdu(packet_info *pinfo, uint32_t index_from_end)
{
    const struct frame_state *state = get_revisit_state(pinfo);

    if (state->connection == NULL || state->found < index_from_end) {
        return NULL;
    }
    const struct kafka_pdu *pdu = kafka_connection_pdu(state->connection, state->found - index_from_end);
    return pdu->frame == pinfo->num ? pdu : NULL;
}

void kafka_frame_set_producer(packet_info *pinfo, int64_t producer_id)
{
    struct frame_state *state = get_frame_state(pinfo);

    if (!state->has_producer && producer_id >= 0) {
        state->has_producer = true;
        state->producer_id = producer_id;
    }
}

int64_t kafka_frame_producer(packet_info *pinfo)
{
    const struct frame_state *state = get_revisit_state(pinfo);

    return state->has_producer ? state->producer_id : -1;
}

struct kafka_frame_budget *kafka_frame_budget(packet_info *pinfo)
{
    return &get_frame_state(pinfo)->budget;
}

/* Wireshark walks the whole list of data sources to append one, and to find the bytes of a field. */
#define MAX_DATA_SOURCES 5000

void kafka_frame_add_source(packet_info *pinfo, tvbuff_t *tvb, const char *name)
{
    struct kafka_frame_budget *budget = kafka_frame_budget(pinfo);

    if (budget->data_sources < MAX_DATA_SOURCES) {
        budget->data_sources++;
        add_new_data_source(pinfo, tvb, name);
    }
}

uint32_t kafka_frame_count_pdu(packet_info *pinfo)
{
    return get_frame_state(pinfo)->pdu_count++;
}

uint32_t kafka_frame_pdus_shown(packet_info *pinfo)
{
    return get_frame_state(pinfo)->pdu_count;
}
