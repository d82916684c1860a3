/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/redaction.h"

#include <stdlib.h>

#include <epan/stat_tap_ui.h>
#include <epan/tap.h>

#include "analyzer/analyzer.h"
#include "analyzer/redact/message.h"
#include "history/inference.h"
#include "host/preferences.h"
#include "host/process.h"
#include "stream/call.h"
#include "stream/foreign.h"
#include "view/capture.h"
#include "view/secrets.h"

/* Increment this and the one in kafka-pcap if the format changes. */
#define FORMAT_VERSION 2

static struct kafka_redactor redactor;
static GString *hosts; /* of the current message */
static bool is_active;

struct item {
    uint32_t frame;
    uint32_t sequence;
    uint32_t size;
    uint32_t request_sequence;
    size_t kept;
};

static void write_item(const struct item *item, const void *data, size_t size)
{
    const uint32_t header[] = {g_htonl(item->frame),          g_htonl(item->sequence),
                               g_htonl(item->size),           g_htonl(item->request_sequence),
                               g_htonl((uint32_t)item->kept), g_htonl((uint32_t)size),
                               g_htonl((uint32_t)hosts->len)};

    if (fwrite(header, sizeof header, 1, stdout) != 1 || fwrite(data, 1, size, stdout) != size ||
        fwrite(hosts->str, 1, hosts->len, stdout) != hosts->len) {
        exit(EXIT_FAILURE); /* kafka-pcap has exited */
    }
    g_string_truncate(hosts, 0);
}

void kafka_analyzer_redact(const struct kafka_call *call, size_t offset, tvbuff_t *tvb, const struct kafka_pdu *pdu,
                           const struct kafka_assumption *assumption)
{
    if (!is_active || !call->first_pass || !call->has_sequence) {
        return;
    }
    size_t captured = tvb_captured_length(tvb);
    tvbuff_t *masked = kafka_mask_echoed_secrets(tvb, call->pinfo, pdu, assumption, call->to_broker);
    const struct kafka_unredacted message = {
        .history = kafka_capture,
        .connection = call->connection,
        .pdu = pdu,
        .assumption = assumption,
        .bytes = {tvb_get_ptr(masked, 0, (int)captured), KAFKA_LENGTH_SIZE, tvb_reported_length(tvb), captured},
        .to_broker = call->to_broker,
    };
    uint8_t *out = wmem_alloc(call->pinfo->pool, captured);
    uint32_t sequence = kafka_sequence_at(call, offset);
    bool is_paired = pdu->kind == KAFKA_PDU_RESPONSE && pdu->exchange != NULL;
    const struct item item = {call->pinfo->num, sequence, tvb_reported_length(tvb),
                              is_paired ? pdu->exchange->request_sequence : sequence,
                              kafka_redact_message(&redactor, &message, out, hosts)};
    write_item(&item, out, captured);
}

void kafka_analyzer_redact_start(const struct kafka_call *call, size_t offset, bool has_valid_length)
{
    if (!is_active || !call->first_pass || call->captured < offset + KAFKA_LENGTH_SIZE) {
        return;
    }
    uint32_t length = has_valid_length ? (uint32_t)kafka_length_at(call, offset) : 0;
    if (length > kafka_size_limit(call->to_broker) || (has_valid_length && call->direction->sync == KAFKA_SYNC_LOST)) {
        return;
    }
    if (kafka_foreign_protocol(call->data + offset, call->captured - offset) != NULL) {
        return;
    }
    struct kafka_cursor bytes = kafka_pdu_at(call, offset, (int32_t)length);
    struct kafka_pdu pdu = {.kind = call->to_broker ? KAFKA_PDU_REQUEST : KAFKA_PDU_RESPONSE};
    if (!has_valid_length || call->connection->sasl_tokens) {
        pdu.kind = KAFKA_PDU_SKIP;
    } else if (call->to_broker) {
        pdu.has_doubtful_client_id = kafka_connection_doubts_client_id(call->connection, &bytes);
    } else {
        pdu.exchange = kafka_connection_find_request(call->connection, &bytes);
    }
    tvbuff_t *tvb = tvb_new_child_real_data(call->tvb, call->data + offset, (unsigned)(bytes.captured - offset),
                                            (int)(bytes.limit - offset));
    kafka_analyzer_redact(call, offset, tvb, &pdu, NULL);
}

static void on_draw(void *data _U_)
{
    char *text =
        g_strdup_printf("{\"version\": %d, \"compressed\": %" PRIu64 ", \"without_serials\": %" PRIu64
                        ", \"without_header_names\": %" PRIu64 ", \"unreadable\": %" PRIu64 ", \"restarts\": %u}",
                        FORMAT_VERSION, redactor.compressed, redactor.without_serials, redactor.without_header_names,
                        redactor.unreadable, redactor.serials.restarts);

    write_item(&(struct item){0}, text, strlen(text));
    g_free(text);
}

static void on_remove(void *data _U_)
{
    is_active = false;
    kafka_redactor_clear(&redactor);
    g_string_free(hosts, TRUE);
}

static void start(const char *argument _U_, void *data _U_)
{
    const struct kafka_options options = kafka_options();

    if (is_active) {
        return;
    }
    /* A listener makes tshark dissect the packets, and the dissector infer the layouts of responses. */
    GString *error =
        register_tap_listener("kafka", &redactor, NULL, TL_REQUIRES_NOTHING, NULL, NULL, on_draw, on_remove);
    g_assert(error == NULL);
    kafka_redactor_init(&redactor, &options);
    hosts = g_string_new(NULL);
    kafka_set_binary_mode(stdout);
    is_active = true;
}

KAFKA_TABLE_CALLBACK(on_argument, start)

void kafka_redaction_register(void)
{
    static stat_tap_ui ui = {
        .group = REGISTER_PACKET_STAT_GROUP_UNSORTED, .cli_string = "kafka,redaction", .tap_init_cb = on_argument};

    if (!kafka_has_gui()) {
        register_stat_tap_ui(&ui, NULL);
    }
}
