/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/tcp_fields.h"

#include "host/printed_fields.h"
#include "host/tcp.h"
#include "host/tree.h"

static const char *const names[KAFKA_TCP_FIELDS] = {
    [KAFKA_TCP_PDU_SIZE] = "tcp.pdu.size",
    [KAFKA_TCP_SEGMENTS] = "tcp.segments",
    [KAFKA_TCP_SEGMENT] = "tcp.segment",
    [KAFKA_TCP_SEGMENT_COUNT] = "tcp.segment.count",
    [KAFKA_TCP_REASSEMBLED_LENGTH] = "tcp.reassembled.length",
    [KAFKA_TCP_REASSEMBLED_DATA] = "tcp.reassembled.data",
    [KAFKA_TCP_REASSEMBLED_IN] = "tcp.reassembled_in",
};

static struct {
    const header_field_info *info; /* NULL if TCP has no such field */
    bool is_printed;
} fields[KAFKA_TCP_FIELDS];

static void find_fields(void)
{
    for (size_t i = 0; i < KAFKA_TCP_FIELDS; i++) {
        fields[i].info = proto_registrar_get_byname(names[i]);
        fields[i].is_printed = kafka_is_printed_field(fields[i].info);
    }
}

void kafka_tcp_fields_handoff(void)
{
    register_init_routine(find_fields);
}

bool kafka_wants_tcp_field(enum kafka_tcp_field field)
{
    const header_field_info *info = fields[field].info;

    return info != NULL && (fields[field].is_printed || kafka_field_is_referenced(info));
}

void kafka_add_tcp_field(proto_tree *tree, const packet_info *pinfo, enum kafka_tcp_field field, tvbuff_t *tvb,
                         uint32_t value)
{
    const header_field_info *info = fields[field].info;

    if (tree == NULL || !kafka_wants_tcp_field(field) || kafka_tcp_count_layers(pinfo) == 0) {
        return;
    }
    proto_tree *parent = kafka_tree_last_subtree(tree);
    int length = (int)tvb_captured_length(tvb);
    bool is_number = info->type == FT_UINT32 || info->type == FT_FRAMENUM;
    proto_item *item = is_number ? proto_tree_add_uint(parent, info->id, tvb, 0, length, value)
                                 : proto_tree_add_item(parent, info->id, tvb, 0, length, ENC_NA);
    proto_item_set_generated(item);
    proto_item_set_hidden(item);
}
