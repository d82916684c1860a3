/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/pdu/context.h"

#include <string.h>

#include "wire/fit.h"
#include "wire/mistakes/problem.h"
#include "wire/secret.h"
#include "history/exchange_state.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/label.h"
#include "host/preferences.h"
#include "host/value_items.h"
#include "view/analysis/brokers.h"
#include "view/analysis/copies.h"
#include "view/analysis/auto_create.h"
#include "view/analysis/sessions.h"
#include "view/analysis/times.h"
#include "view/analysis/transactions.h"
#include "view/message.h"
#include "view/problems.h"
#include "view/secrets.h"
#include "view/summary/summary.h"
#include "host/tree.h"

proto_item *kafka_pdu_add_int(struct kafka_pdu_view *view, int hf, size_t offset, size_t length, int32_t value)
{
    if (!kafka_pdu_wants(view, hf)) {
        return view->show.item;
    }
    return kafka_add_int(view->show.tree, hf, view->show.tvb, offset, length, value);
}

proto_item *kafka_pdu_add_generated(struct kafka_pdu_view *view, int hf, int32_t value)
{
    proto_item *item = kafka_pdu_add_int(view, hf, 0, 0, value);

    if (kafka_pdu_wants(view, hf)) {
        proto_item_set_generated(item);
    }
    return item;
}

void kafka_pdu_add_alias(const struct kafka_pdu_view *view, int hf, size_t offset, int length, int32_t value)
{
    if (!kafka_pdu_wants(view, hf)) {
        return;
    }
    proto_item *item = proto_tree_add_int(view->show.tree, hf, view->show.tvb, (int)offset, length, value);

    proto_item_set_hidden(item);
    if (length == 0) {
        proto_item_set_generated(item);
    }
}

void kafka_pdu_end_header(struct kafka_pdu_view *view)
{
    if (!view->show.is_inner) {
        kafka_brokers_show(&view->show);
    }
    if (view->is_copy) {
        kafka_copies_show(&view->show);
    }
    view->last_header_item = kafka_tree_last_item(view->show.tree);
}

void kafka_pdu_show_unknown(struct kafka_pdu_view *view)
{
    size_t length = kafka_captured_remaining(&view->cursor);

    kafka_pdu_end_header(view);
    if (length > 0) {
        kafka_add_raw(view->show.pinfo, view->show.tree, hf_kafka_unknown_body, view->show.tvb, view->cursor.offset,
                      length);
    }
}

void kafka_pdu_show_after_invalid_header(struct kafka_pdu_view *view)
{
    if (view->readings != NULL && view->readings->count > 0 && view->show.summary != NULL) {
        kafka_summarize_mistake(&view->show, view->readings->mistake.text);
    }
    kafka_pdu_show_unknown(view);
}

void kafka_pdu_show_unparsed(struct kafka_pdu_view *view)
{
    kafka_pdu_show_unknown(view);
    if (view->cursor.captured < view->cursor.limit) {
        kafka_expert_add_format(view->show.pinfo, view->show.item, &ei_kafka_truncated, "%s byte %zu",
                                kafka_truncated_reason(view->show.pinfo), view->cursor.captured);
    }
}

void kafka_pdu_check_version(struct kafka_pdu_view *view, proto_item *item, const struct kafka_message *message)
{
    if (!kafka_versions_has(message->versions, view->version)) {
        kafka_expert_add_format(view->show.pinfo, item, &ei_kafka_unsupported_api_version,
                                "Unknown %s version %d (known: %d to %d); decoded as version %d", view->api->name,
                                view->version, message->versions.first, message->versions.last,
                                kafka_clamp_version(message, view->version));
    }
}

/*
 * Returns whether to show a message under its first reading. A change to one field is too weak a guess to be used, or
 * to keep another reading from being used. A request whose parse does not fail is shown as the broker reads it.
 */
static bool is_assumed(const struct kafka_pdu *pdu, const struct kafka_readings *readings)
{
    if (!readings->is_first_preferred) {
        return false;
    }
    return readings->first.kind == KAFKA_READING_HEADER || pdu->valid_size != 0;
}

void kafka_pdu_find_readings(struct kafka_pdu_view *view)
{
    const struct kafka_pdu *pdu = view->show.pdu;
    const struct kafka_cursor bytes = kafka_pdu_view_bytes(view);

    if (!pdu->is_invalid) {
        return;
    }
    struct kafka_readings *readings = wmem_new0(view->show.pinfo->pool, struct kafka_readings);
    /* This repeats a search that was within the connection's budget in the first pass. */
    if (pdu->has_readings && kafka_is_reliable(view->connection, pdu)) {
        const struct kafka_message_type type = {view->api, view->version, view->show.is_request, pdu->has_wrong_id};
        *readings = kafka_find_readings(&bytes, type, NULL);
    }
    view->readings = readings;
    view->show.decoded.mistake = readings->mistake.text;
    if (is_assumed(pdu, readings)) {
        view->reading = &readings->first;
        view->cursor.offset = view->reading->header.fields_end;
    }
}

/* Reports the mistake that view->reading corrects, at the bytes where it first shows. */
static void show_corrected_mistake(struct kafka_pdu_view *view)
{
    struct kafka_show *show = &view->show;
    const struct kafka_cursor bytes = kafka_pdu_view_bytes(view);
    struct kafka_body body;

    bool has_valid_header = show->is_request ? kafka_find_request_body(&bytes, &body)
                                             : kafka_find_response_body(&bytes, view->api, view->version, &body);
    if (view->reading->kind != KAFKA_READING_HEADER && has_valid_header) {
        const struct kafka_defect defect = kafka_find_defect(&body);
        show->decoded.version = body.version;
        kafka_show_problem(show, show->tree, &defect.problem, bytes.captured);
    } else {
        size_t size = view->cursor.offset - view->header_offset;
        proto_item *item =
            proto_tree_add_item(show->tree, hf_kafka_problem, show->tvb, (int)view->header_offset, (int)size, ENC_NA);
        kafka_label_problem(show, item, view->readings->mistake.text);
        kafka_expert_add_format(show->pinfo, item, &ei_kafka_wrong_header, "%s",
                                kafka_clause_capitalize(view->readings->mistake).text);
    }
    char **possibilities = kafka_split_possibilities(show->decoded.mistake);
    const char *first = possibilities != NULL ? possibilities[0] : show->decoded.mistake;
    const char *text = wmem_strdup(show->pinfo->pool, first + strlen(KAFKA_SENT));
    g_strfreev(possibilities);
    kafka_expert_add_format(show->pinfo, show->item, &ei_kafka_assumed_reading, "Decoded %s (assumed)", text);
}

/* Returns whether to mask all values, because a secret may be in the place of any. Call after setting has_failed. */
static bool should_mask_values(const struct kafka_pdu_view *view, const struct kafka_message *message)
{
    if (kafka_options().show_passwords) {
        return false;
    }
    if (view->show.is_request) {
        const struct kafka_cursor bytes = kafka_pdu_view_bytes(view);
        return kafka_has_unknown_secrets(&bytes);
    }
    return view->show.has_failed && kafka_has_secret_fields(message->body);
}

/* Ends the header, and shows the body that show.decoded describes. */
static void show_values(struct kafka_pdu_view *view)
{
    struct kafka_show *show = &view->show;

    kafka_pdu_end_header(view);
    if (show->masks_values && kafka_tree_is_visible(show->tree)) {
        proto_item *note = kafka_add_label(show->tree, show->tvb, 0, 0);
        proto_item_set_text(note,
                            "Values are masked, because any may be a secret. To see them, set kafka.show_passwords");
        proto_item_set_generated(note);
    }
    kafka_show_body(show, &view->cursor);
}

static void show_assumed_body(struct kafka_pdu_view *view, const struct kafka_message *schema)
{
    struct kafka_show *show = &view->show;
    const struct kafka_reading *reading = view->reading;

    /* After a wrong header, the body is exactly what its version calls for. */
    show->has_failed = reading->kind != KAFKA_READING_HEADER;
    show->masks_values = should_mask_values(view, schema);
    show_corrected_mistake(view);
    show->decoded.message = reading->kind == KAFKA_READING_ENCODING ? &reading->layout : schema;
    show->decoded.version = reading->version;
    show->decoded.declared_version = view->version;
    show->decoded.start = view->cursor.offset;
    show_values(view);
    if (!show->has_failed && show->summary != NULL) {
        kafka_summarize_mistake(show, show->decoded.mistake);
    }
}

void kafka_pdu_show_header_version(struct kafka_pdu_view *view, uint8_t version)
{
    if (kafka_pdu_wants(view, hf_kafka_header_version)) {
        proto_item_set_generated(
            kafka_add_uint(view->show.tree, hf_kafka_header_version, view->show.tvb, 0, 0, version));
    }
}

void kafka_pdu_show_body(struct kafka_pdu_view *view, const struct kafka_message *message, int16_t version)
{
    if (view->reading != NULL) {
        show_assumed_body(view, message);
        return;
    }
    view->show.decoded = (struct kafka_decode_info){
        .message = kafka_fit_layout(&view->cursor, message, version),
        .version = version,
        .declared_version = view->version,
        .start = view->cursor.offset,
        .mistake = view->readings != NULL ? view->readings->mistake.text : NULL,
    };
    if (view->show.is_inner || view->version != version) {
        /* The first pass has not checked this body. A newer version may end with more fields, like a request. */
        const struct kafka_body body = {view->show.decoded.message, version, view->cursor};
        bool may_have_more = view->show.is_request || kafka_is_newer_than_schema(&view->show.decoded);
        view->show.has_failed |= kafka_body_valid_end(&body, may_have_more) != SIZE_MAX;
    } else {
        view->show.has_failed = view->show.pdu->valid_size != 0;
    }
    view->show.masks_values = should_mask_values(view, message);
    show_values(view);
}

static void show_tracked(struct kafka_pdu_view *view, const struct kafka_exchange_state *state)
{
    view->show.state = state;
    if (state != NULL && state->fetch.session != NULL) {
        kafka_sessions_show(&view->show, state->fetch.session);
    }
    if (state != NULL && state->transactions.all != NULL) {
        kafka_transactions_show(&view->show, state->transactions.all);
    }
    if (state != NULL && state->created != NULL && !view->show.is_request) {
        kafka_auto_create_show(&view->show, state->created);
    }
}

void kafka_pdu_show_state(struct kafka_pdu_view *view, const struct kafka_exchange *exchange)
{
    kafka_times_show_in_flight(&view->show, view->show.is_request ? exchange->in_flight_after_request
                                                                  : exchange->in_flight_after_response);
    show_tracked(view, exchange->state);
}
