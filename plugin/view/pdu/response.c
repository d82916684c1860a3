/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/pdu/response.h"

#include "history/violations/pairing.h"
#include "history/violations/violation.h"
#include "net/time.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/live.h"
#include "host/value_items.h"
#include "view/analysis/times.h"
#include "view/message.h"
#include "view/pdu/identify.h"
#include "view/title.h"

/* Adds the API key and its alias as generated fields; a response does not carry the key on the wire. */
static void add_response_key(struct kafka_pdu_view *view, int16_t api_key)
{
    kafka_pdu_add_alias(view, hf_kafka_response_key, 0, 0, api_key);
    kafka_pdu_add_generated(view, hf_kafka_api_key, api_key);
}

/* Shows the request frame and the response time. */
static void show_response_time(struct kafka_pdu_view *view, const struct kafka_exchange *exchange)
{
    proto_item *time = NULL;
    const nstime_t elapsed = kafka_response_time(exchange, &view->show.pinfo->abs_ts);

    if (kafka_pdu_wants(view, hf_kafka_request_frame)) {
        proto_item_set_generated(
            kafka_add_uint(view->show.tree, hf_kafka_request_frame, view->show.tvb, 0, 0, exchange->request_frame));
    }
    if (kafka_pdu_wants(view, hf_kafka_time)) {
        time = proto_tree_add_time(view->show.tree, hf_kafka_time, view->show.tvb, 0, 0, &elapsed);
        proto_item_set_generated(time);
    }
    if (kafka_pdu_wants(view, hf_kafka_time_ms)) {
        int64_t milliseconds = kafka_time_between(&(nstime_t){0}, &elapsed) / KAFKA_MILLISECOND;
        proto_item *item = kafka_add_int64(view->show.tree, hf_kafka_time_ms, view->show.tvb, 0, 0, milliseconds);
        proto_item_set_generated(item);
        proto_item_set_hidden(item);
    }
    if (!view->is_copy) {
        kafka_times_show(&view->show, time, exchange, &elapsed);
    }
}

/* Shows the fields derived from the matching request. Returns the API version item. */
static proto_item *show_exchange(struct kafka_pdu_view *view, const struct kafka_exchange *exchange)
{
    /* A forwarded message has no timing of its own. */
    if (!view->show.is_inner) {
        show_response_time(view, exchange);
    }
    add_response_key(view, exchange->api_key);
    return kafka_pdu_add_generated(view, hf_kafka_response_version, exchange->api_version);
}

static void show_response_body(struct kafka_pdu_view *view)
{
    int16_t version = kafka_clamp_version(view->api->response, view->version);
    int16_t body_version = version;

    if (view->reading == NULL) {
        body_version = kafka_response_body_version(&view->cursor, view->api, version);
    }
    if (body_version != version) {
        proto_item *item =
            proto_tree_add_int(view->show.tree, hf_kafka_body_version, view->show.tvb, (int)view->cursor.offset,
                               (int)kafka_captured_remaining(&view->cursor), body_version);
        proto_item_set_generated(item);
        kafka_expert_add_format(view->show.pinfo, item, &ei_kafka_other_body_version,
                                "The broker responded to a version %d request with version %d", view->version,
                                body_version);
    }
    kafka_pdu_show_body(view, view->api->response, body_version);
}

/* Shows everything after the correlation ID, once the API and version are determined. */
static void show_known_response(struct kafka_pdu_view *view)
{
    int16_t known = kafka_clamp_version(view->api->response, view->version);
    uint8_t header_version = kafka_response_header_version(view->api, known);

    kafka_pdu_find_readings(view);
    if (view->reading != NULL) {
        header_version = (uint8_t)MAX(view->reading->header.version, 0);
    }
    bool header_complete =
        header_version == 0 || kafka_show_header_tags(&view->show, &view->cursor) == KAFKA_WALK_COMPLETE;

    kafka_pdu_show_header_version(view, header_version);
    if (header_complete) {
        show_response_body(view);
    } else {
        kafka_pdu_show_after_invalid_header(view);
    }
}

/* Shows an unmatched response that has a single candidate API. Several versions may decode it identically. */
static void show_assumed_response(struct kafka_pdu_view *view)
{
    const struct kafka_guess *guess = &view->assumption->guesses[0];
    packet_info *pinfo = view->show.pinfo;
    const char *text = kafka_format_candidate(pinfo->pool, guess);
    proto_item *item = proto_tree_add_string(view->show.tree, hf_kafka_response_assumed, view->show.tvb, 0, 0, text);

    proto_item_set_generated(item);
    kafka_expert_add_format(pinfo, item, &ei_kafka_assumed, "Assumed to be %s: no other API matches", text);
    add_response_key(view, guess->api->key);
    if (kafka_guess_min_version(guess) == kafka_guess_max_version(guess)) {
        kafka_pdu_add_generated(view, hf_kafka_response_version, view->version);
    }
    show_known_response(view);
}

/* Reports a correlation ID that is the broker's mistake. */
static void show_wrong_id(struct kafka_pdu_view *view, proto_item *id)
{
    const struct kafka_cursor bytes = kafka_pdu_view_bytes(view);

    const struct kafka_clause mistake = kafka_explain_correlation_id(view->show.pdu, &bytes);
    kafka_expert_add_format(view->show.pinfo, id, &ei_kafka_wrong_correlation_id, "%s",
                            kafka_clause_capitalize(mistake).text);
}

/* Reports an exchange that a correct broker would not have answered with this response. */
static void check_pairing(struct kafka_pdu_view *view, proto_item *id)
{
    const struct kafka_exchange *exchange = view->show.pdu->exchange;

    if (kafka_pdu_violates(view, KAFKA_VIOLATION_UNMATCHED)) {
        show_wrong_id(view, id);
    }
    if (view->show.pdu->has_wrong_id) {
        kafka_expert_add_format(view->show.pinfo, view->show.item, &ei_kafka_assumed_reading,
                                "Assumed to answer the request in frame %u", exchange->request_frame);
    } else if (kafka_pdu_violates(view, KAFKA_VIOLATION_ACKS_ZERO)) {
        kafka_expert_add_format(view->show.pinfo, id, &ei_kafka_response_to_acks_zero, "Response not allowed: %s",
                                KAFKA_ACKS_ZERO_RULE);
    }
}

/* Shows a response without a request. */
static void show_unmatched_response(struct kafka_pdu_view *view, proto_item *id, int32_t correlation_id)
{
    const struct kafka_assumption *assumption = view->assumption;

    if (kafka_pdu_violates(view, KAFKA_VIOLATION_UNMATCHED)) {
        show_wrong_id(view, id);
    }
    if (kafka_capture_is_growing() || (!view->show.pdu->is_early && !kafka_pdu_may_lack_request(view))) {
        kafka_expert_add_format(view->show.pinfo, id, &ei_kafka_request_missing, "Not paired with a request");
    } else {
        kafka_expert_add_format(view->show.pinfo, id, &ei_kafka_request_missing,
                                view->show.pdu->is_early
                                    ? "The request with correlation ID %d was captured after this response"
                                    : "The capture has no request with correlation ID %d for this response",
                                correlation_id);
    }
    if (assumption != NULL && assumption->count == 1) {
        show_assumed_response(view);
        return;
    }
    for (size_t i = 0; assumption != NULL && i < assumption->count && i < KAFKA_MAX_GUESSES; i++) {
        const char *text = kafka_format_candidate(view->show.pinfo->pool, &assumption->guesses[i]);
        proto_item_set_generated(
            proto_tree_add_string(view->show.tree, hf_kafka_response_candidate, view->show.tvb, 0, 0, text));
    }
    kafka_pdu_show_unparsed(view);
}

void kafka_response_show(struct kafka_pdu_view *view)
{
    const struct kafka_exchange *exchange = view->show.pdu->exchange;
    size_t offset = view->cursor.offset;
    int32_t correlation_id;

    if (kafka_read_int32(&view->cursor, &correlation_id) != KAFKA_OK) {
        if (kafka_pdu_violates(view, KAFKA_VIOLATION_NO_MESSAGE)) {
            kafka_expert_add_format(view->show.pinfo, view->show.item, &ei_kafka_short, "%s", view->violation->defect);
        }
        kafka_pdu_show_unparsed(view);
        return;
    }
    proto_item *id = kafka_pdu_add_int(view, hf_kafka_correlation_id, offset, 4, correlation_id);
    if (exchange == NULL) {
        show_unmatched_response(view, id, correlation_id);
        return;
    }
    proto_item *version = show_exchange(view, exchange);
    if (!view->show.is_inner) {
        check_pairing(view, id);
        kafka_pdu_show_state(view, exchange);
    }
    if (view->api == NULL) {
        kafka_pdu_show_unparsed(view);
        return;
    }
    kafka_pdu_check_version(view, version, view->api->response);
    show_known_response(view);
}
