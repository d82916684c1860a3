/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/sasl/sasl.h"

#include <epan/exceptions.h>
#include <epan/show_exception.h>
#include <epan/to_str.h>

#include <string.h>

#include "history/authentications.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "view/generated.h"
#include "view/packet.h"
#include "view/summary/summary.h"
#include "view/sasl/messages.h"
#include "view/item/string_fields.h"
#include "host/value_items.h"

static int hf_mechanism = -1;
static int hf_previous = -1;
static int hf_session_end = -1;

static int ett_sasl = -1;

expert_field ei_kafka_sasl_failed = EI_INIT;
static expert_field ei_reauthentication = EI_INIT;
expert_field ei_kafka_sasl_malformed = EI_INIT;
expert_field ei_kafka_sasl_wrong_nonce = EI_INIT;

static dissector_handle_t gssapi_handle;

void kafka_sasl_register(int proto)
{
    static int *etts[] = {&ett_sasl};
    static ei_register_info infos[] = {
        {&ei_kafka_sasl_failed, {"kafka.sasl_failed", PI_SECURITY, PI_WARN, "Authentication failed", EXPFILL}},
        {&ei_reauthentication, {"kafka.sasl_reauthentication", PI_SECURITY, PI_NOTE, "Re-authentication", EXPFILL}},
        {&ei_kafka_sasl_malformed, {"kafka.sasl_malformed", PI_MALFORMED, PI_WARN, "Malformed SASL message", EXPFILL}},
        {&ei_kafka_sasl_wrong_nonce,
         {"kafka.sasl_wrong_nonce", PI_SECURITY, PI_NOTE, "Client nonce does not match the broker's", EXPFILL}},
    };
    const struct kafka_field_row rows[] = {
        {&hf_mechanism,
         {"SASL Mechanism", "kafka.sasl_mechanism", FT_STRING, BASE_NONE, NULL, 0, "Name of the SASL mechanism",
          HFILL}},
        {&hf_previous,
         {"Previous Authentication in Frame", "kafka.sasl_previous_authentication", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Frame in which the previous authentication on this connection succeeded", HFILL}},
        {&hf_session_end,
         {"Session Expiry", "kafka.session_end", FT_ABSOLUTE_TIME, ABSOLUTE_TIME_UTC, NULL, 0,
          "Time by which the client must re-authenticate", HFILL}},
    };

    kafka_register_rows(rows, array_length(rows));
    kafka_sasl_messages_register();
    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
    proto_register_subtree_array(etts, array_length(etts));
}

void kafka_sasl_handoff(void)
{
    gssapi_handle = find_dissector_add_dependency("gssapi", proto_kafka);
}

bool kafka_sasl_uses_subdissector(packet_info *pinfo, const struct kafka_pdu *pdu)
{
    if (pdu == NULL || pdu->authentication == 0) {
        return false;
    }
    const struct kafka_authentication *authentication = kafka_get_authentication(kafka_connection_get(pinfo), pdu);

    return authentication != NULL && authentication->family == KAFKA_SASL_GSSAPI;
}

/* Passes the token to Wireshark's GSSAPI dissector without letting it overwrite the columns. */
static void show_gssapi(const struct kafka_sasl_token *token)
{
    packet_info *pinfo = token->show->pinfo;
    size_t captured = kafka_sasl_captured_end(&token->bytes) - token->bytes.offset;
    size_t length = token->bytes.limit - token->bytes.offset;
    bool was_writable = col_get_writable(pinfo->cinfo, -1);

    if (gssapi_handle == NULL || captured == 0) {
        return;
    }
    tvbuff_t *tvb =
        tvb_new_subset_length_caplen(token->show->tvb, (int)token->bytes.offset, (int)captured, (int)length);
    col_set_writable(pinfo->cinfo, -1, false);
    TRY
    {
        call_dissector(gssapi_handle, tvb, pinfo, token->tree);
    }
    CATCH_NONFATAL_ERRORS
    {
        show_exception(tvb, pinfo, token->tree, EXCEPT_CODE, GET_MESSAGE);
    }
    FINALLY
    {
        col_set_writable(pinfo->cinfo, -1, was_writable);
    }
    ENDTRY;
}

/* Adds the token item. It ends before any masked bytes, because some output formats include an item's raw bytes. */
static void add_bytes(struct kafka_sasl_token *token, proto_tree *tree)
{
    struct kafka_show *show = token->show;
    size_t start = token->bytes.offset;
    size_t end = kafka_sasl_captured_end(&token->bytes);
    uint8_t *value = NULL;
    size_t covered = end;

    token->tree = tree;
    token->item = show->item;
    if (!kafka_is_wanted(show, hf_kafka_sasl_token)) {
        return;
    }
    if (!token->mask.is_null) {
        value = wmem_memdup(show->pinfo->pool, show->data + start, end - start);
        memset(value + (token->mask.offset - start), '*', token->mask.length);
        covered = token->mask.offset;
    }
    token->item =
        proto_tree_add_bytes_with_length(tree, hf_kafka_sasl_token, show->tvb, (int)start, (int)(covered - start),
                                         value != NULL ? value : show->data + start, (int)(end - start));
    token->tree = proto_item_add_subtree(token->item, ett_sasl);
    if (start == token->bytes.limit) {
        proto_item_set_text(token->item, "SASL Token: (empty)");
    } else if (value != NULL) {
        proto_item_append_text(token->item, " (%zu bytes masked)", token->mask.length);
    }
}

static void add_mechanism(const struct kafka_sasl_token *token)
{
    if (token->mechanism == NULL) {
        return;
    }
    if (token->show->summary != NULL) {
        kafka_summary_add_name(token->show->summary, "", token->mechanism);
    }
    kafka_generate_string(token->show, token->tree, hf_mechanism, 0, 0, token->mechanism);
}

/* Returns the mechanism from the handshake as valid text, or NULL if unknown. */
static const char *mechanism_of(const struct kafka_show *show, const struct kafka_authentication *authentication)
{
    struct kafka_show handshake = *show;

    if (authentication == NULL || authentication->mechanism == NULL) {
        return NULL;
    }
    handshake.data = (const uint8_t *)authentication->mechanism;
    return kafka_get_display_text(&handshake, (struct kafka_span){.length = strlen(authentication->mechanism)});
}

void kafka_sasl_show(struct kafka_show *show, proto_tree *tree, const struct kafka_span *value)
{
    const struct kafka_authentication *authentication =
        kafka_get_authentication(kafka_connection_get(show->pinfo), show->pdu);
    struct kafka_sasl_token token = {
        .show = show,
        .family = authentication != NULL ? authentication->family : KAFKA_SASL_UNKNOWN,
        .mechanism = mechanism_of(show, authentication),
        .authentication = authentication,
        .to_broker = show->is_request,
        .bytes = {.data = show->data,
                  .offset = value->offset,
                  .limit = value->offset + value->length,
                  .captured = tvb_captured_length(show->tvb)},
    };

    token.mask = kafka_sasl_find_secret(&token);
    add_bytes(&token, tree);
    add_mechanism(&token);
    if (value->length == 0) {
        return;
    }
    if (token.family == KAFKA_SASL_GSSAPI && token.mask.is_null) {
        show_gssapi(&token);
    } else {
        kafka_sasl_show_message(&token);
    }
}

/* Returns the subtree of `item`, or the message tree if `item` is NULL. */
static proto_tree *subtree_of(const struct kafka_show *show, proto_item *item)
{
    return item != NULL ? proto_item_add_subtree(item, ett_sasl) : show->tree;
}

void kafka_sasl_explain_mechanism(struct kafka_show *show, proto_item *item)
{
    const struct kafka_authentication *authentication =
        kafka_get_authentication(kafka_connection_get(show->pinfo), show->pdu);

    if (!show->is_request || authentication == NULL || authentication->previous == NULL) {
        return;
    }
    uint32_t frame = authentication->previous->accepted_frame;
    kafka_generate_uint(show, subtree_of(show, item), hf_previous, 0, 0, frame);
    kafka_expert_add_format(show->pinfo, item != NULL ? item : show->item, &ei_reauthentication,
                            "Re-authentication: this connection was last authenticated in frame %u", frame);
}

/*
 * Brokers reject a nonce mismatch before checking the credentials, so the password may be correct. Releases before
 * 3.7.2, 3.8.1 and 3.9.0 did not verify the nonce (CVE-2024-56128).
 */
static void explain_nonce(struct kafka_show *show, proto_item *item)
{
    const struct kafka_authentication *authentication =
        kafka_get_authentication(kafka_connection_get(show->pinfo), show->pdu);

    if (authentication == NULL || !authentication->is_rejected || authentication->wrong_nonce_frame == 0 ||
        show->pinfo->num < authentication->wrong_nonce_frame) {
        return;
    }
    kafka_expert_add_format(
        show->pinfo, item, &ei_kafka_sasl_wrong_nonce,
        "In frame %u the client did not echo the broker's nonce; newer brokers reject this regardless of the password",
        authentication->wrong_nonce_frame);
    if (show->summary != NULL) {
        kafka_summary_set_cause_frame(show->summary, authentication->wrong_nonce_frame);
    }
}

void kafka_sasl_explain_error(struct kafka_show *show, proto_item *item, struct kafka_span message)
{
    if (show->api_key == KAFKA_API_SASL_AUTHENTICATE) {
        explain_nonce(show, item != NULL ? item : show->item);
    }
    if (show->api_key == KAFKA_API_SASL_AUTHENTICATE && message.length > 0) {
        kafka_expert_add_format(show->pinfo, item != NULL ? item : show->item, &ei_kafka_sasl_failed,
                                "The broker reports: %s", kafka_get_display_text(show, message));
    }
}

void kafka_sasl_explain_error_code(struct kafka_show *show, proto_item *item, int64_t code)
{
    if (code != 0 && show->api_key == KAFKA_API_SASL_HANDSHAKE) {
        kafka_expert_add_format(show->pinfo, item != NULL ? item : show->item, &ei_kafka_sasl_failed,
                                "The broker rejected the SASL handshake");
    }
}

void kafka_sasl_explain_lifetime(struct kafka_show *show, proto_item *item, const struct kafka_leaf *leaf)
{
    if (leaf->integer <= 0) {
        if (item != NULL && leaf->integer == 0) {
            proto_item_append_text(item, " (no expiry)");
        }
        return;
    }
    nstime_t lifetime = kafka_time_of(leaf->integer);
    nstime_t end;
    nstime_sum(&end, &show->pinfo->abs_ts, &lifetime);
    if (item != NULL) {
        proto_item_append_text(item, " (%s)", rel_time_to_str(show->pinfo->pool, &lifetime));
    }
    kafka_generate_time(show, subtree_of(show, item), hf_session_end, leaf->offset, leaf->length, &end);
}
