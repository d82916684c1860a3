/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/pdu/identify.h"

#include "host/live.h"
#include "view/title.h"

/* The title of an unmatched response lists its candidate APIs only if there are at most this many. */
#define MAX_TITLE_CANDIDATES 3

bool kafka_pdu_may_lack_request(const struct kafka_pdu_view *view)
{
    /* While the capture grows, the request may yet be captured out of order. */
    if (kafka_capture_is_growing() || view->show.pdu->is_intact) {
        return false;
    }
    return view->connection == NULL || kafka_may_lack_request(view->connection, view->show.pdu);
}

/* Builds the title of a response that has no request, and whose API could not be inferred. */
static void identify_unmatched(struct kafka_pdu_view *view)
{
    packet_info *pinfo = view->show.pinfo;
    const struct kafka_assumption *assumption = view->assumption;

    if (kafka_declared_remaining(&view->cursor) < KAFKA_RESPONSE_FIXED_SIZE) {
        kafka_text_string(&view->title, "Response, too short for a header");
    } else if (kafka_need(&view->cursor, KAFKA_RESPONSE_FIXED_SIZE) != KAFKA_OK) {
        kafka_text_string(&view->title, "Response, truncated header");
    } else if (kafka_pdu_violates(view, KAFKA_VIOLATION_UNMATCHED)) {
        kafka_text_string(&view->title, "Response (no such request)");
    } else if (view->show.pdu->is_early) {
        kafka_text_string(&view->title, "Response (captured before its request)");
    } else if (!kafka_pdu_may_lack_request(view)) {
        kafka_text_string(&view->title, "Response (not paired)");
    } else {
        kafka_text_string(&view->title, "Response (request not captured)");
    }
    kafka_text_begin(&view->title);
    if (assumption != NULL && assumption->count <= MAX_TITLE_CANDIDATES) {
        kafka_text_string(&view->title, ": ");
        kafka_text_string(&view->title, kafka_format_candidates(pinfo->pool, assumption, MAX_TITLE_CANDIDATES));
    }
}

void kafka_pdu_identify(struct kafka_pdu_view *view)
{
    packet_info *pinfo = view->show.pinfo;
    const struct kafka_exchange *exchange = view->show.pdu->exchange;

    view->api = NULL;
    enum kafka_pdu_kind kind = view->show.pdu->kind;
    if (kind == KAFKA_PDU_SASL_TOKEN) {
        kafka_text_string(&view->title, "SASL token");
        return;
    }
    bool is_request = kind == KAFKA_PDU_REQUEST;
    view->header_offset = view->cursor.offset;
    view->has_header = is_request && kafka_read_request_header(&view->cursor, &view->header) == KAFKA_OK;
    if (view->has_header) {
        view->show.api_key = view->header.api_key;
        view->version = view->header.api_version;
    } else if (is_request) {
        kafka_text_string(&view->title, "Request, truncated header");
        return;
    } else if (!kafka_response_api(view->show.pdu, view->assumption, &view->show.api_key, &view->version)) {
        identify_unmatched(view);
        return;
    }
    view->api = kafka_api_find(view->show.api_key);
    if (!is_request && exchange == NULL) {
        kafka_text_string(&view->title, kafka_format_candidate(pinfo->pool, &view->assumption->guesses[0]));
        kafka_text_string(&view->title, " Response (assumed)");
        return;
    }
    kafka_title_append(&view->title, pinfo->pool, view->show.api_key, view->version, is_request);
    if (view->show.pdu->has_wrong_id) {
        kafka_text_string(&view->title, " (assumed)");
    }
}
