/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/pdu/pdu.h"

#include "net/copies.h"
#include "net/track/conflicts.h"
#include "history/inference.h"
#include "history/violations/violation.h"
#include "history/forwarded.h"
#include "history/exchange_state.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/label.h"
#include "view/item/field_group.h"
#include "view/analysis/times.h"
#include "view/analysis/unanswered.h"
#include "view/analysis/identity.h"
#include "view/message.h"
#include "view/packet.h"
#include "view/pdu/columns.h"
#include "view/pdu/identify.h"
#include "view/pdu/request.h"
#include "view/pdu/response.h"
#include "host/preferences.h"
#include "host/printed_fields.h"
#include "host/subdissectors.h"
#include "view/sasl/credentials.h"
#include "view/sasl/sasl.h"
#include "view/secrets.h"
#include "view/summary/summary.h"
#include "host/tree.h"

/* Buffer size for a PDU title: API name, version and direction. */
#define TITLE_SIZE 192

/* Space in Info for the reason that a response was slow or is missing. */
#define REASON_SIZE 128

static void show_token(struct kafka_pdu_view *view)
{
    struct kafka_span token = {.offset = view->cursor.offset, .length = kafka_declared_remaining(&view->cursor)};

    if (view->violation != NULL) {
        kafka_expert_add_format(view->show.pinfo, view->show.item, &ei_kafka_not_a_message, "Not a request: %s",
                                view->violation->mistake);
    }
    kafka_pdu_end_header(view);
    kafka_sasl_show(&view->show, view->show.tree, &token);
}

/* Implements kafka_show.show_inner. */
static const char *show_inner(struct kafka_show *inner, struct kafka_cursor *bytes)
{
    if (inner->decoded.message != NULL) {
        (void)kafka_show_body(inner, bytes);
        return inner->decoded.message->name;
    }
    const struct kafka_forwarded *forwarded = inner->state != NULL ? inner->state->forwarded : NULL;
    /* A forwarded request has no frame or timestamp of its own, so use a synthetic exchange. */
    struct kafka_exchange exchange = {0};
    struct kafka_pdu pdu = {.kind = inner->is_request ? KAFKA_PDU_REQUEST : KAFKA_PDU_RESPONSE};
    char title_buffer[TITLE_SIZE];
    struct kafka_pdu_view view = {.show = *inner, .cursor = *bytes, .wants_header = kafka_wants_header(inner->tree)};

    if (!inner->is_request && forwarded != NULL) {
        exchange.api_key = forwarded->api_key;
        exchange.api_version = forwarded->api_version;
        exchange.identity = forwarded->identity;
        pdu.exchange = &exchange;
    }
    view.show.pdu = &pdu;
    view.show.state = NULL;
    view.show.identity = exchange.identity;
    view.show.identity_in_message = 0;
    view.show.is_inner = true;
    kafka_text_init(&view.title, title_buffer, sizeof title_buffer);
    kafka_pdu_identify(&view);
    if (inner->summary != NULL) {
        kafka_summary_add(inner->summary, view.title.bytes);
    }
    if (inner->is_request) {
        kafka_request_show(&view);
    } else {
        kafka_response_show(&view);
    }
    kafka_identity_show(&view.show, view.last_header_item);
    return wmem_strdup(inner->pinfo->pool, view.title.bytes);
}

static void label_root(proto_item *root, const struct kafka_text *title)
{
    struct kafka_text text;

    if (kafka_label_begin(&text, root)) {
        kafka_text_string(&text, kafka_item_name(root));
        kafka_text_string(&text, " (");
        kafka_text_put(&text, title->bytes, title->used);
        kafka_text_put(&text, ")", 1);
    }
}

static void show_length(struct kafka_pdu_view *view)
{
    uint32_t length = tvb_get_ntohl(view->show.tvb, 0);
    uint32_t size = view->show.pdu->size;
    proto_item *item = kafka_pdu_add_int(view, hf_kafka_len, 0, KAFKA_LENGTH_SIZE, (int32_t)length);

    /* The sizes differ only if framing found the length prefix to be wrong. */
    if (size < KAFKA_LENGTH_SIZE || size - KAFKA_LENGTH_SIZE == length) {
        return;
    }
    bool may_be_damaged = view->connection != NULL && kafka_has_conflict(view->connection->tcp, view->show.pdu->frame);
    if (!view->show.pdu->has_wrong_length || may_be_damaged) {
        kafka_expert_add_format(
            view->show.pinfo, item, &ei_kafka_wrong_length,
            "Length prefix of %u bytes does not match the message or the data after it; assuming %u bytes", length,
            size - KAFKA_LENGTH_SIZE);
        return;
    }
    const struct kafka_cursor bytes = kafka_pdu_view_bytes(view);
    const struct kafka_clause mistake = kafka_explain_length(view->show.pdu, &bytes);
    uint32_t limit = view->show.is_request ? kafka_options().max_request_size : kafka_options().max_response_size;
    kafka_expert_add_format(view->show.pinfo, item, length > limit ? &ei_kafka_bad_length : &ei_kafka_wrong_length,
                            "%s", kafka_clause_capitalize(mistake).text);
    kafka_expert_add_format(view->show.pinfo, view->show.item, &ei_kafka_assumed_reading,
                            "Assuming a length of %u bytes", size - KAFKA_LENGTH_SIZE);
}

static void show_message(struct kafka_pdu_view *view)
{
    if (view->cursor.captured >= KAFKA_LENGTH_SIZE) {
        show_length(view);
    }
    switch (view->show.pdu->kind) {
    case KAFKA_PDU_REQUEST:
        if (kafka_pdu_violates(view, KAFKA_VIOLATION_TOKEN)) {
            kafka_expert_add_format(view->show.pinfo, view->show.item, &ei_kafka_wrong_token_form,
                                    "Request not allowed: %s", view->violation->mistake);
        }
        kafka_request_show(view);
        break;
    case KAFKA_PDU_RESPONSE:
        kafka_response_show(view);
        break;
    default:
        show_token(view);
        break;
    }
    kafka_identity_show(&view->show, view->last_header_item);
}

/* Adds the title and summary to the Info column. */
static void add_info(const struct kafka_pdu_view *view, struct kafka_summary *summary)
{
    char info[TITLE_SIZE + KAFKA_LINE_SIZE + REASON_SIZE];
    const struct kafka_exchange *exchange = view->show.pdu->exchange;
    struct kafka_text line;

    kafka_text_init(&line, info, sizeof info);
    kafka_text_string(&line, view->is_copy ? "[Copy] " : "");
    kafka_text_put(&line, view->title.bytes, view->title.used);
    kafka_text_begin(&line);
    kafka_text_string(&line, kafka_summary_end(summary));
    if (view->show.pdu->has_wrong_length) {
        kafka_text_begin(&line);
        kafka_text_string(&line, ", wrong length");
    }
    if (kafka_request_is_unanswered(view)) {
        kafka_text_begin(&line);
        kafka_unanswered_append_reason(&view->show, &line);
    }
    if (view->show.pdu->kind == KAFKA_PDU_RESPONSE && exchange != NULL && !view->is_copy) {
        kafka_times_append_slow_reason(&line, view->show.pinfo, view->show.pdu);
    }
    kafka_columns_add(view->show.pinfo, info);
}

bool kafka_pdu_is_wanted(packet_info *pinfo, proto_tree *tree)
{
    /* A dissector for record values may need the first pass to build its own state. */
    if (kafka_is_tree_unread(pinfo) && !kafka_has_topic_dissectors()) {
        return false;
    }
    return col_get_writable(pinfo->cinfo, COL_INFO) || kafka_wants_fields(pinfo, tree);
}

/* Replaces kafka_columns_add() when Info is not wanted. */
static void set_protocol_column(packet_info *pinfo)
{
    (void)kafka_frame_count_pdu(pinfo);
    col_set_str(pinfo->cinfo, COL_PROTOCOL, "Kafka");
}

void kafka_pdu_show_minimal(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree)
{
    set_protocol_column(pinfo);
    /* Even without a tree, this call would look up the field and check its length. */
    if (tree != NULL) {
        proto_tree_add_item(tree, proto_kafka, tvb, 0, -1, ENC_NA);
    }
}

void kafka_pdu_show(tvbuff_t *packet, packet_info *pinfo, proto_tree *tree, const struct kafka_connection *connection,
                    const struct kafka_pdu *pdu, const struct kafka_assumption *assumption, bool to_broker)
{
    const struct kafka_pdu untracked = {.kind = to_broker ? KAFKA_PDU_REQUEST : KAFKA_PDU_RESPONSE};

    if (pdu == NULL) {
        pdu = &untracked;
    }
    kafka_field_groups_update(pinfo, tree);
    kafka_credentials_queue(pinfo, pdu, to_broker);
    bool wants_info = col_get_writable(pinfo->cinfo, COL_INFO);
    bool wants_fields = kafka_wants_fields(pinfo, tree) || (tree != NULL && kafka_sasl_uses_subdissector(pinfo, pdu));
    if (!wants_info && !wants_fields) {
        kafka_pdu_show_minimal(packet, pinfo, tree);
        return;
    }
    if (!wants_info) {
        set_protocol_column(pinfo);
    }
    tvbuff_t *tvb = kafka_mask_echoed_secrets(packet, pinfo, pdu, assumption, to_broker);
    proto_item *root = proto_tree_add_item(tree, proto_kafka, tvb, 0, -1, ENC_NA);
    size_t captured = tvb_captured_length(tvb);
    struct kafka_summary summary;
    char title_buffer[TITLE_SIZE];
    struct kafka_pdu_view view = {
        .show = {.pinfo = pinfo,
                 .tvb = tvb,
                 .data = tvb_get_ptr(tvb, 0, (int)captured),
                 .tree = wants_fields && tree != NULL ? proto_item_add_subtree(root, ett_kafka) : NULL,
                 .item = root,
                 .summary = wants_info ? &summary : NULL,
                 .max_items = kafka_max_items(),
                 .is_request = pdu->kind == KAFKA_PDU_SASL_TOKEN ? to_broker : pdu->kind == KAFKA_PDU_REQUEST,
                 .wants_expert = wants_fields && kafka_wants_expert(pinfo, tree),
                 .pdu = pdu,
                 .identity = pdu->exchange != NULL ? pdu->exchange->identity : NULL,
                 .show_inner = show_inner},
        .cursor = {.offset = KAFKA_LENGTH_SIZE, .limit = tvb_reported_length(tvb), .captured = captured},
        .connection = connection,
        .violation = kafka_find_violation(connection, pdu),
        .assumption = assumption,
        .is_copy = kafka_tcp_is_copy(connection->tcp),
    };
    view.cursor.data = view.show.data;
    view.wants_header = kafka_wants_header(view.show.tree);
    view.show.wants_text_errors = wants_fields && kafka_wants_text_errors(tree, view.show.wants_expert);
    kafka_summary_begin(&summary, view.show.data, view.show.is_request);
    kafka_text_init(&view.title, title_buffer, sizeof title_buffer);
    kafka_pdu_identify(&view);
    if (kafka_tree_is_visible(tree)) {
        label_root(root, &view.title);
    }
    show_message(&view);
    if (wants_info) {
        add_info(&view, &summary);
    }
}
