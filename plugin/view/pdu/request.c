/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/pdu/request.h"

#include "history/violations/violation.h"
#include "wire/schema/removed.h"
#include "view/packet.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "view/item/string_fields.h"
#include "host/live.h"
#include "host/value_items.h"
#include "view/analysis/unanswered.h"
#include "view/analysis/identity.h"
#include "view/message.h"
#include "host/preferences.h"
#include "view/problems.h"
#include "view/secrets.h"

/* Reports, once per connection, an API version that a later Kafka release removed (KIP-896). */
static void check_removed_version(struct kafka_pdu_view *view, proto_item *item)
{
    const struct kafka_exchange *exchange = view->show.pdu->exchange;
    const char *release = exchange != NULL && exchange->is_first_of_version && !view->show.is_inner
                              ? kafka_removed_in(exchange->api_key, exchange->api_version)
                              : NULL;

    if (release == NULL) {
        return;
    }
    /* Fetch before v4 cannot carry magic 2 batches, which brokers have stored since 0.11 (KIP-98). */
    kafka_expert_add_format(view->show.pinfo, item, &ei_kafka_removed_version, "Kafka %s removed version %d of %s%s",
                            release, exchange->api_version, view->api->name,
                            exchange->api_key == KAFKA_API_FETCH
                                ? "; brokers since 0.11 must down-convert every batch for this version"
                                : "");
}

static bool has_misread_client_id(const struct kafka_pdu_view *view)
{
    const struct kafka_cursor bytes = kafka_pdu_view_bytes(view);
    bool is_corrected = view->reading != NULL && view->reading->kind == KAFKA_READING_HEADER;

    return !is_corrected && kafka_pdu_has_misread_client_id(view->show.pdu, &bytes);
}

static void show_invalid_client_id_length(struct kafka_pdu_view *view, size_t offset)
{
    const struct kafka_show *show = &view->show;
    bool has_readings = view->readings != NULL && view->readings->count > 0;
    proto_item *item = proto_tree_add_item(show->tree, hf_kafka_problem, show->tvb, (int)offset, 2, ENC_NA);
    struct kafka_clause defect = {""};

    kafka_clause_append(&defect, "The client ID has invalid length %d: %zu bytes remain",
                        tvb_get_ntohis(show->tvb, (int)offset), kafka_declared_remaining(&view->cursor) - 2);
    const char *mistake = has_readings ? view->readings->mistake.text : "";
    kafka_label_problem(show, item, has_readings ? mistake : defect.text);
    kafka_expert_add_format(show->pinfo, item, &ei_kafka_bad_string_length, "%s%s%s", defect.text,
                            has_readings ? "; " : "", mistake);
}

/* Shows the client ID, or an expert info if it could not be parsed. */
static void show_client_id(struct kafka_pdu_view *view)
{
    const struct kafka_span *value = &view->header.client_id;
    size_t offset = view->header_offset + KAFKA_REQUEST_FIXED_SIZE;
    proto_item *item = view->show.item;

    kafka_identity_mark_shown(&view->show, KAFKA_IDENTITY_CLIENT_ID);
    if (has_misread_client_id(view)) {
        kafka_add_raw(view->show.pinfo, view->show.tree, hf_kafka_undecoded, view->show.tvb, value->offset,
                      value->length);
    } else if (view->header.client_id_status == KAFKA_OK) {
        if (kafka_shows_string_lengths() && kafka_is_wanted(&view->show, hf_kafka_bytes_length)) {
            kafka_add_bytes_length(view->show.tree, view->show.tvb, "Client ID", offset, value);
        }
        if (kafka_is_wanted(&view->show, hf_kafka_client_id) || kafka_is_wanted(&view->show, hf_kafka_null) ||
            kafka_should_report_text(&view->show, *value)) {
            kafka_add_string(&view->show, view->show.tree, hf_kafka_client_id, offset, *value);
        }
    } else if (view->api == NULL) {
        return;
    } else if (view->header.client_id_status == KAFKA_TRUNCATED) {
        kafka_expert_add_format(view->show.pinfo, item, &ei_kafka_truncated, "%s the client ID",
                                kafka_truncated_reason(view->show.pinfo));
    } else if (view->header.client_id_status == KAFKA_SHORT) {
        kafka_expert_add_format(view->show.pinfo, item, &ei_kafka_short,
                                "Message too short: it ends inside the header");
    } else {
        show_invalid_client_id_length(view, offset);
    }
}

bool kafka_request_is_unanswered(const struct kafka_pdu_view *view)
{
    const struct kafka_exchange *exchange = view->show.pdu->exchange;

    return view->show.is_request && exchange != NULL && kafka_awaits_response(exchange) &&
           kafka_is_final_pass(view->show.pinfo);
}

/* Returns the response to the request if it has a length that is too large, and was therefore never completed. */
static const struct kafka_overlong *find_overlong_response(const struct kafka_pdu_view *view)
{
    const struct kafka_exchange *exchange = view->show.pdu->exchange;

    if (exchange->partial_response == NULL) {
        return NULL;
    }
    const struct kafka_overlong *overlong = kafka_find_overlong(kafka_connection_get(view->show.pinfo), false);
    return overlong != NULL && overlong->pdu.exchange == exchange ? overlong : NULL;
}

static void show_request_links(struct kafka_pdu_view *view)
{
    const struct kafka_exchange *exchange = view->show.pdu->exchange;

    if (exchange == NULL) {
        return;
    }
    kafka_pdu_show_state(view, exchange);
    if (!kafka_knows_outcome(view->show.pinfo, exchange)) {
        return;
    }
    const struct kafka_overlong *overlong = find_overlong_response(view);
    uint32_t response_frame = overlong != NULL ? overlong->pdu.frame : exchange->response_frame;
    if (response_frame != 0 && kafka_pdu_wants(view, hf_kafka_response_frame)) {
        proto_item_set_generated(
            kafka_add_uint(view->show.tree, hf_kafka_response_frame, view->show.tvb, 0, 0, response_frame));
    }
    if (overlong != NULL) {
        return;
    }
    if (exchange->partial_response != NULL) {
        kafka_unanswered_show_partial(&view->show, exchange->partial_response);
    } else if (kafka_request_is_unanswered(view)) {
        kafka_unanswered_show(&view->show);
    } else if (!exchange->expects_response && response_frame == 0) {
        kafka_unanswered_show_rejection(&view->show);
    }
}

/* Header items that expert infos are attached to. */
struct request_items {
    proto_item *key;
    proto_item *version;
};

/* Shows the first 8 bytes of the request header, which are common to all header versions. */
static struct request_items show_fixed_header(struct kafka_pdu_view *view)
{
    struct request_items items;
    size_t offset = view->header_offset;

    kafka_pdu_add_alias(view, hf_kafka_request_key, offset, 2, view->show.api_key);
    items.key = kafka_pdu_add_int(view, hf_kafka_api_key, offset, 2, view->show.api_key);
    kafka_pdu_add_alias(view, hf_kafka_request_version, offset + 2, 2, view->version);
    items.version = kafka_pdu_add_int(view, hf_kafka_api_version, offset + 2, 2, view->version);
    kafka_pdu_add_int(view, hf_kafka_correlation_id, offset + 4, 4, view->header.correlation_id);
    return items;
}

void kafka_request_show(struct kafka_pdu_view *view)
{
    const struct kafka_request_header *header = &view->header;

    if (!view->has_header) {
        kafka_expert_add_format(
            view->show.pinfo, view->show.item,
            kafka_declared_remaining(&view->cursor) < KAFKA_REQUEST_FIXED_SIZE ? &ei_kafka_short : &ei_kafka_truncated,
            "Incomplete request header");
        kafka_pdu_show_unknown(view);
        return;
    }
    struct request_items items = show_fixed_header(view);
    if (header->api == NULL) {
        kafka_expert_add_format(view->show.pinfo, items.key, &ei_kafka_unknown_api_key, "Unknown API key %d",
                                header->api_key);
        show_request_links(view);
        show_client_id(view);
        kafka_pdu_show_unparsed(view);
        return;
    }
    kafka_pdu_check_version(view, items.version, header->api->request);
    check_removed_version(view, items.version);
    kafka_pdu_find_readings(view);
    if (view->reading != NULL) {
        view->header.version = (uint8_t)view->reading->header.version;
        view->header.client_id = view->reading->header.client_id;
        view->header.client_id_status = KAFKA_OK;
    }
    bool lacks_client_id =
        view->reading != NULL && view->reading->header.fields_end == view->header_offset + KAFKA_REQUEST_FIXED_SIZE;
    if (header->version > 0 && !lacks_client_id) {
        show_client_id(view);
    }
    bool header_complete = header->client_id_status == KAFKA_OK;
    if (header_complete && header->version == 2) {
        header_complete = kafka_show_header_tags(&view->show, &view->cursor) == KAFKA_WALK_COMPLETE;
    }
    kafka_pdu_show_header_version(view, header->version);
    show_request_links(view);
    if (header_complete) {
        kafka_pdu_show_body(view, header->api->request, header->known_version);
    } else {
        kafka_pdu_show_after_invalid_header(view);
    }
}
