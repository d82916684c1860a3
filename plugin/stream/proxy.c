/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "stream/proxy.h"
#include "host/escape.h"
#include "host/tcp.h"
#include "host/tcp_hook.h"
#include "view/packet.h"

#include <epan/address.h>
#include <epan/to_str.h>

#include "wire/proxy.h"
#include "stream/foreign.h"
#include "view/item/fields.h"
#include "view/pdu/columns.h"

static int proto_proxy = -1;

void kafka_proxy_handoff(void)
{
    proto_proxy = proto_get_id_by_filter_name("proxy");
}

bool kafka_proxy_is_builtin(dissector_handle_t handle)
{
    return handle != NULL && dissector_handle_get_protocol_index(handle) == proto_proxy;
}

bool kafka_proxy_is_caller(const packet_info *pinfo)
{
    wmem_list_frame_t *current = wmem_list_tail(pinfo->layers);
    wmem_list_frame_t *caller = current != NULL ? wmem_list_frame_prev(current) : NULL;

    return caller != NULL && GPOINTER_TO_INT(wmem_list_frame_data(caller)) == proto_proxy;
}

static size_t read_header(tvbuff_t *tvb, struct kafka_proxy_header *header)
{
    size_t captured = tvb_captured_length(tvb);

    return captured > 0 ? kafka_proxy_header_read(tvb_get_ptr(tvb, 0, (int)captured), captured, header) : 0;
}

size_t kafka_proxy_header_size(tvbuff_t *tvb)
{
    struct kafka_proxy_header header;

    return read_header(tvb, &header);
}

bool kafka_proxy_is_at_start(const struct kafka_connection *connection, const packet_info *pinfo)
{
    return connection->first_frame == 0 || connection->first_frame >= pinfo->num;
}

bool kafka_proxy_wait(tvbuff_t *tvb, packet_info *pinfo)
{
    size_t length = tvb_captured_length(tvb);

    return length > 0 && kafka_proxy_header_is_prefix(tvb_get_ptr(tvb, 0, (int)length), length) &&
           kafka_proxy_is_at_start(kafka_connection_get(pinfo), pinfo) && kafka_request_next_segment(tvb, pinfo);
}

static const char *address_text(wmem_allocator_t *scope, const struct kafka_proxy_header *header, int index)
{
    address addr;
    int length = (int)header->address_length;

    set_address(&addr, length == 4 ? AT_IPv4 : AT_IPv6, length, header->addresses + (size_t)(index * length));
    return address_to_str(scope, &addr);
}

/* Formats the header in the text format of PROXY protocol version 1. */
static const char *header_text(tvbuff_t *tvb, packet_info *pinfo, const struct kafka_proxy_header *header)
{
    static const size_t line_end = 2;

    if (header->version == 1) {
        return (const char *)tvb_get_string_enc(pinfo->pool, tvb, 0, (int)(header->length - line_end), ENC_ASCII);
    }
    if (header->address_length == 0) {
        return "PROXY UNKNOWN";
    }
    return wmem_strdup_printf(pinfo->pool, "PROXY TCP%d %s %s %u %u", header->address_length == 4 ? 4 : 6,
                              address_text(pinfo->pool, header, 0), address_text(pinfo->pool, header, 1),
                              header->ports[0], header->ports[1]);
}

/* Returns whether the packet's payload can be the first bytes of the connection. `tcp` may be NULL. */
static bool may_start_connection(struct kafka_connection *connection, packet_info *pinfo, const struct tcpinfo *tcp)
{
    uint32_t end;

    if (kafka_proxy_is_at_start(connection, pinfo)) {
        return true;
    }
    /* The first bytes may have been captured after later ones. */
    if (tcp == NULL || !kafka_tcp_hook_payload_end(pinfo, &end)) {
        return false;
    }
    return kafka_tcp_is_first_byte(connection, pinfo, end + tcp->seq - tcp->nxtseq);
}

size_t kafka_proxy_show(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, const struct tcpinfo *tcp)
{
    struct kafka_proxy_header header;

    if (read_header(tvb, &header) == 0) {
        return 0;
    }
    struct kafka_connection *connection = kafka_connection_get(pinfo);
    if (connection == NULL || !may_start_connection(connection, pinfo, tcp)) {
        return 0;
    }
    if (!pinfo->fd->visited) {
        connection->proxy_size = (uint32_t)header.length;
    }
    const char *text = kafka_printable(pinfo->pool, header_text(tvb, pinfo, &header));
    proto_item *root = proto_tree_add_item(tree, proto_kafka, tvb, 0, (int)header.length, ENC_NA);
    proto_item_append_text(root, " (%s)", text);
    proto_tree_add_string(proto_item_add_subtree(root, ett_kafka), hf_kafka_proxy_header, tvb, 0, (int)header.length,
                          text);
    kafka_columns_add(pinfo, text);
    return header.length;
}
