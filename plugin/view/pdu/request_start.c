/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/pdu/request_start.h"

#include "history/close.h"
#include "host/escape.h"
#include "host/live.h"
#include "host/tree.h"
#include "net/copies.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "view/title.h"

static expert_field ei_interrupted = EI_INIT;

static const char *describe(packet_info *pinfo, const struct kafka_exchange *exchange)
{
    const struct kafka_name *client = &exchange->identity->names[KAFKA_IDENTITY_CLIENT_ID];
    char buffer[128];
    struct kafka_text title;

    kafka_text_init(&title, buffer, sizeof buffer);
    kafka_title_append(&title, pinfo->pool, exchange->api_key, exchange->api_version, true);
    wmem_strbuf_t *text = wmem_strbuf_new(pinfo->pool, "Start of ");
    wmem_strbuf_append(text, buffer);
    /* Every start has a client ID, but the exchange may describe a whole request that has none. */
    if (client->length > 0) {
        wmem_strbuf_append_printf(text, ", client %s", kafka_name_to_text(pinfo->pool, client->bytes, client->length));
    }
    wmem_strbuf_append_printf(text, ", %" PRIu32 " bytes", exchange->request_size - KAFKA_LENGTH_SIZE);
    return kafka_printable(pinfo->pool, wmem_strbuf_get_str(text));
}

void kafka_request_start_show(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree,
                              const struct kafka_request_start *start)
{
    const struct kafka_close_info closed = kafka_tcp_close_info(start->connection);
    bool is_interrupted = kafka_is_final_pass(pinfo) && kafka_is_interrupted(start->exchange, start->connection);
    const char *ending = is_interrupted ? wmem_strdup_printf(pinfo->pool, ", connection %s by the %s",
                                                             closed.description, kafka_close_side(&closed))
                                        : "";

    if (col_get_writable(pinfo->cinfo, COL_INFO)) {
        /* This replaces TCP's text, but not that of earlier messages. */
        col_clear(pinfo->cinfo, COL_INFO);
        const char *info = col_get_text(pinfo->cinfo, COL_INFO);
        /* TCP's notes, such as "[TCP Retransmission] ", end with a space. */
        bool needs_separator = info != NULL && *info != '\0' && !g_str_has_suffix(info, " ");
        col_append_fstr(pinfo->cinfo, COL_INFO, "%s%s%s%s", needs_separator ? " | " : "",
                        kafka_tcp_is_copy(start->connection->tcp) ? "[Copy] " : "", describe(pinfo, start->exchange),
                        ending);
    }
    if (is_interrupted) {
        /* Expert infos are attributed to the current protocol. */
        const char *protocol = pinfo->current_proto;
        proto_item *item = NULL;
        pinfo->current_proto = "Kafka";
        (void)proto_tree_add_subtree_format(kafka_tree_for_note(tree), tvb, 0, 0, ett_kafka, &item, "Kafka (%s)",
                                            describe(pinfo, start->exchange));
        kafka_expert_add_format(pinfo, item, &ei_interrupted,
                                "Incomplete request of %" PRIu32 " bytes: the %s %s the connection in frame %u",
                                start->exchange->request_size - KAFKA_LENGTH_SIZE, kafka_close_side(&closed),
                                closed.description, closed.frame);
        pinfo->current_proto = protocol;
    }
}

void kafka_request_start_register(int proto)
{
    static ei_register_info infos[] = {
        {&ei_interrupted,
         {"kafka.incomplete_request", PI_SEQUENCE, PI_WARN, "The connection ended during this request", EXPFILL}},
    };

    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
}
