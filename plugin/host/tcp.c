/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "host/tcp.h"

#include <epan/conversation.h>
#include <epan/dissectors/packet-tcp.h>
#include <epan/proto_data.h>

#include "host/preferences.h"
#include "host/registration.h"
#include "net/connections.h"

static int tcp_protocol(void)
{
    static int id = -1;

    if (id == -1) {
        id = proto_get_id_by_filter_name("tcp");
    }
    return id;
}

unsigned kafka_tcp_count_layers(const packet_info *pinfo)
{
    unsigned count = 0;

    for (wmem_list_frame_t *layer = wmem_list_head(pinfo->layers); layer != NULL; layer = wmem_list_frame_next(layer)) {
        count += GPOINTER_TO_INT(wmem_list_frame_data(layer)) == tcp_protocol();
    }
    return count;
}

static uint32_t key_of(const packet_info *pinfo, enum kafka_segment_mark mark)
{
    return kafka_tcp_count_layers(pinfo) * KAFKA_SEGMENT_MARKS + mark;
}

void kafka_segment_set_mark(packet_info *pinfo, enum kafka_segment_mark mark, void *data)
{
    p_add_proto_data(wmem_file_scope(), pinfo, proto_kafka, key_of(pinfo, mark), data);
}

void *kafka_segment_get_mark(packet_info *pinfo, enum kafka_segment_mark mark)
{
    return p_get_proto_data(wmem_file_scope(), pinfo, proto_kafka, key_of(pinfo, mark));
}

bool kafka_should_annotate(packet_info *pinfo, const void *subject)
{
    wmem_list_t *shown = p_get_proto_data(pinfo->pool, pinfo, proto_kafka, KAFKA_KEY_ANNOTATIONS);

    if (shown == NULL) {
        shown = wmem_list_new(pinfo->pool);
        p_add_proto_data(pinfo->pool, pinfo, proto_kafka, KAFKA_KEY_ANNOTATIONS, shown);
    }
    if (wmem_list_find(shown, subject) != NULL) {
        return false;
    }
    wmem_list_append(shown, (void *)subject);
    return true;
}

struct conversation *kafka_conversation_get(packet_info *pinfo)
{
    bool saved_override = pinfo->use_conv_addr_port_endpoints;

    pinfo->use_conv_addr_port_endpoints = false;
    conversation_t *conversation = find_or_create_conversation(pinfo);
    pinfo->use_conv_addr_port_endpoints = saved_override;
    return conversation;
}

/*
 * Returns NULL inside an HTTP tunnel, whose conversation TCP does not know. There, get_tcp_conversation_data() would
 * create the state and use up a tcp.stream number.
 */
static const struct tcp_analysis *find_analysis(packet_info *pinfo)
{
    return conversation_get_proto_data(kafka_conversation_get(pinfo), tcp_protocol());
}

static const struct tcp_analysis *analysis_of(struct kafka_connection *connection, packet_info *pinfo)
{
    /* The halves of a redirected connection are two conversations. */
    if (connection->tcp_analysis == NULL || (connection->tcp != NULL && connection->tcp->is_redirected)) {
        connection->tcp_analysis = find_analysis(pinfo);
    }
    return connection->tcp_analysis;
}

/* TCP learns the server's port from a SYN or a SYN-ACK. */
static bool has_handshake(const struct tcp_analysis *tcp)
{
    return tcp != NULL && tcp->fwd != NULL && tcp->server_port != 0;
}

bool kafka_tcp_missed_handshake(packet_info *pinfo)
{
    return pinfo->ptype == PT_TCP && !has_handshake(find_analysis(pinfo));
}

uint16_t kafka_tcp_server_port(struct kafka_connection *connection, packet_info *pinfo)
{
    const struct tcp_analysis *tcp = pinfo->ptype == PT_TCP ? analysis_of(connection, pinfo) : NULL;

    return has_handshake(tcp) ? tcp->server_port : 0;
}

bool kafka_tcp_is_first_byte(struct kafka_connection *connection, packet_info *pinfo, uint32_t sequence)
{
    const struct tcp_analysis *tcp = analysis_of(connection, pinfo);

    return has_handshake(tcp) && sequence == tcp->fwd->base_seq + 1;
}

uint32_t kafka_tcp_absolute_sequence(struct kafka_connection *connection, packet_info *pinfo, uint32_t sequence)
{
    const struct tcp_analysis *tcp = analysis_of(connection, pinfo);

    return tcp != NULL && kafka_tcp_uses_relative_sequence() ? sequence + tcp->fwd->base_seq : sequence;
}
