/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/item/fields.h"

#include "host/value_names.h"
#include "host/label.h"
#include "host/tree.h"

int hf_kafka_len = -1;
int hf_kafka_api_key = -1;
int hf_kafka_request_key = -1;
int hf_kafka_response_key = -1;
int hf_kafka_api_version = -1;
int hf_kafka_request_version = -1;
int hf_kafka_response_version = -1;
int hf_kafka_response_assumed = -1;
int hf_kafka_response_candidate = -1;
int hf_kafka_correlation_id = -1;
int hf_kafka_client_id = -1;
static int hf_consumer_group = -1;
static int hf_group_id = -1;
int hf_kafka_header_version = -1;
int hf_kafka_body_version = -1;
int hf_kafka_request_frame = -1;
int hf_kafka_response_frame = -1;
int hf_kafka_time = -1;
int hf_kafka_time_ms = -1;
int hf_kafka_no_response = -1;
int hf_kafka_null = -1;
int hf_kafka_uuid = -1;
int hf_kafka_timestamp = -1;
int hf_kafka_tagged_fields_count = -1;
int hf_kafka_tagged_field = -1;
int hf_kafka_tagged_field_tag = -1;
int hf_kafka_tagged_field_size = -1;
int hf_kafka_tagged_field_data = -1;
int hf_kafka_records_size = -1;
int hf_kafka_bytes_length = -1;
int hf_kafka_problem = -1;
int hf_kafka_undecoded = -1;
int hf_kafka_unknown_body = -1;
int hf_kafka_continuation = -1;
int hf_kafka_proxy_header = -1;
int hf_kafka_sasl_token = -1;

int ett_kafka = -1;
int ett_kafka_leaf = -1;
int ett_kafka_null = -1;
struct kafka_subtrees ett_kafka_array;
struct kafka_subtrees ett_kafka_struct;
struct kafka_subtrees ett_kafka_records;
struct kafka_subtrees ett_kafka_tags;
struct kafka_subtrees ett_kafka_tag;
static int ett_authorized_operations = -1;

int *hf_kafka_displays;
struct kafka_display_infos *kafka_display_infos;

/* Bit n of an authorized operations mask is ACL operation n (KIP-430). Bits 0 to 2 are never set. */
#define FIRST_OPERATION 3
#define LAST_OPERATION  15
static int hf_operations[LAST_OPERATION - FIRST_OPERATION + 1];

static enum ftenum wireshark_type(enum kafka_display_type type)
{
    switch (type) {
    case KAFKA_DISPLAY_BOOLEAN:
        return FT_BOOLEAN;
    case KAFKA_DISPLAY_INT8:
        return FT_INT8;
    case KAFKA_DISPLAY_INT16:
        return FT_INT16;
    case KAFKA_DISPLAY_INT32:
        return FT_INT32;
    case KAFKA_DISPLAY_INT64:
        return FT_INT64;
    case KAFKA_DISPLAY_UINT8:
        return FT_UINT8;
    case KAFKA_DISPLAY_UINT16:
        return FT_UINT16;
    case KAFKA_DISPLAY_UINT32:
        return FT_UINT32;
    case KAFKA_DISPLAY_UINT64:
        return FT_UINT64;
    case KAFKA_DISPLAY_DOUBLE:
        return FT_DOUBLE;
    case KAFKA_DISPLAY_GUID:
        return FT_GUID;
    case KAFKA_DISPLAY_STRING:
        return FT_STRING;
    case KAFKA_DISPLAY_BYTES:
        return FT_BYTES;
    case KAFKA_DISPLAY_TIME:
        return FT_ABSOLUTE_TIME;
    case KAFKA_DISPLAY_NONE:
        break;
    }
    return FT_NONE;
}

static struct kafka_value_style style_of(const struct kafka_display *display)
{
    struct kafka_value_style plain = {BASE_NONE, NULL};

    switch (display->type) {
    case KAFKA_DISPLAY_BOOLEAN:
    case KAFKA_DISPLAY_DOUBLE:
    case KAFKA_DISPLAY_GUID:
    case KAFKA_DISPLAY_STRING:
    case KAFKA_DISPLAY_BYTES:
    case KAFKA_DISPLAY_NONE:
        return plain;
    case KAFKA_DISPLAY_TIME:
        plain.base = ABSOLUTE_TIME_UTC;
        return plain;
    case KAFKA_DISPLAY_INT64:
    case KAFKA_DISPLAY_UINT64: {
        struct kafka_value_style style = kafka_value_style(display->meaning);
        return (style.base & BASE_UNIT_STRING) != 0 ? style : (struct kafka_value_style){BASE_DEC, NULL};
    }
    default: {
        struct kafka_value_style style = kafka_value_style(display->meaning);
        bool is_signed = display->type == KAFKA_DISPLAY_INT8 || display->type == KAFKA_DISPLAY_INT16 ||
                         display->type == KAFKA_DISPLAY_INT32;
        if (is_signed && style.base == BASE_HEX) {
            style.base = BASE_DEC;
        }
        return style;
    }
    }
}

static void register_displays(void)
{
    hf_kafka_displays = wmem_alloc_array(wmem_epan_scope(), int, kafka_display_count);
    kafka_display_infos = wmem_alloc0_array(wmem_epan_scope(), struct kafka_display_infos, kafka_display_count);
    for (size_t i = 0; i < kafka_display_count; i++) {
        const struct kafka_display *display = &kafka_displays[i];
        struct kafka_value_style style = style_of(display);
        header_field_info info = {display->label,
                                  display->filter,
                                  wireshark_type(display->type),
                                  style.base,
                                  style.strings,
                                  0,
                                  display->description,
                                  HFILL};
        hf_kafka_displays[i] = -1;
        kafka_register_rows(&(struct kafka_field_row){&hf_kafka_displays[i], info}, 1);
        kafka_display_infos[i].primary = proto_registrar_get_nth((unsigned)hf_kafka_displays[i]);
    }
    for (size_t i = 0; i < kafka_display_count; i++) {
        uint16_t alias = kafka_displays[i].alias;
        kafka_display_infos[i].alias = alias != KAFKA_NO_ALIAS ? kafka_display_infos[alias].primary : NULL;
    }
}

static void register_operations(void)
{
    for (int i = FIRST_OPERATION; i <= LAST_OPERATION; i++) {
        const char *name = kafka_value_name(KAFKA_MEANING_ACL_OPERATION, i);
        char *lower = g_ascii_strdown(name, -1);
        char *filter = wmem_strdup_printf(wmem_epan_scope(), "kafka.authorized_operations.%s", lower);
        g_free(lower);
        char *blurb = wmem_strdup_printf(wmem_epan_scope(), "The client is authorized for the %s operation", name);
        header_field_info info = {name, filter, FT_BOOLEAN, 32, NULL, UINT64_C(1) << i, blurb, HFILL};
        hf_operations[i - FIRST_OPERATION] = -1;
        kafka_register_rows(&(struct kafka_field_row){&hf_operations[i - FIRST_OPERATION], info}, 1);
    }
}

static void register_fixed(void)
{
    struct kafka_value_style api = kafka_value_style(KAFKA_MEANING_API_KEY);
    const struct kafka_field_row fixed[] = {
        {&hf_kafka_len,
         {"Length", "kafka.len", FT_INT32, BASE_DEC, NULL, 0,
          "Message length in bytes, excluding the 4-byte length prefix", HFILL}},
        {&hf_kafka_api_key,
         {"API Key", "kafka.api_key", FT_INT16, api.base, api.strings, 0,
          "API of the message; for a response, derived from its request", HFILL}},
        {&hf_kafka_request_key,
         {"Request API Key", "kafka.request_key", FT_INT16, api.base, api.strings, 0,
          "API of the message; present in requests only", HFILL}},
        {&hf_kafka_response_key,
         {"Response API Key", "kafka.response_key", FT_INT16, api.base, api.strings, 0,
          "API of the message; present in responses only", HFILL}},
        {&hf_kafka_api_version,
         {"API Version", "kafka.api_version", FT_INT16, BASE_DEC, NULL, 0, "API version in the request header", HFILL}},
        {&hf_kafka_request_version,
         {"Request API Version", "kafka.request.version", FT_INT16, BASE_DEC, NULL, 0,
          "API version of the message; present in requests only", HFILL}},
        {&hf_kafka_response_version,
         {"API Version", "kafka.response.version", FT_INT16, BASE_DEC, NULL, 0,
          "API version of a response, derived from its request", HFILL}},
        {&hf_kafka_response_assumed,
         {"Assumed", "kafka.response.assumed", FT_STRING, BASE_NONE, NULL, 0,
          "API and version assumed for a response whose request was not captured, when only one API matches", HFILL}},
        {&hf_kafka_response_candidate,
         {"Candidate", "kafka.response.candidate", FT_STRING, BASE_NONE, NULL, 0,
          "Possible API and version of a response whose request was not captured, when several match", HFILL}},
        {&hf_kafka_correlation_id,
         {"Correlation ID", "kafka.correlation_id", FT_INT32, BASE_DEC, NULL, 0,
          "Client-chosen number that matches a response to its request", HFILL}},
        {&hf_kafka_client_id,
         {"Client ID", "kafka.client_id", FT_STRING, BASE_NONE, NULL, 0,
          "Name that identifies the client application (client.id)", HFILL}},
        {&hf_consumer_group,
         {"Consumer Group", "kafka.consumer_group", FT_STRING, BASE_NONE, NULL, 0,
          "ID of the group that the message refers to", HFILL}},
        {&hf_group_id,
         {"Group ID", "kafka.group_id", FT_STRING, BASE_NONE, NULL, 0, "ID of the group that the message refers to",
          HFILL}},
        {&hf_kafka_header_version,
         {"Header Version", "kafka.header_version", FT_UINT8, BASE_DEC, NULL, 0,
          "Version of the request or response header, derived from the API and its version", HFILL}},
        {&hf_kafka_body_version,
         {"Body Version", "kafka.body_version", FT_INT16, BASE_DEC, NULL, 0,
          "Version used to decode the body, if it differs from the API version", HFILL}},
        {&hf_kafka_request_frame,
         {"Request in Frame", "kafka.request_frame", FT_FRAMENUM, BASE_NONE, FRAMENUM_TYPE(FT_FRAMENUM_REQUEST), 0,
          "Frame that contains the matching request", HFILL}},
        {&hf_kafka_response_frame,
         {"Response in Frame", "kafka.response_frame", FT_FRAMENUM, BASE_NONE, FRAMENUM_TYPE(FT_FRAMENUM_RESPONSE), 0,
          "Frame that contains the matching response", HFILL}},
        {&hf_kafka_time,
         {"Time Since Request", "kafka.time", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time from the last packet of the request to the last packet of the response", HFILL}},
        {&hf_kafka_time_ms,
         {"Time Since Request (ms)", "kafka.time.ms", FT_INT64, BASE_DEC, NULL, 0,
          "kafka.time in whole milliseconds, for a narrow column", HFILL}},
        {&hf_kafka_no_response,
         {"No Response", "kafka.no_response", FT_BOOLEAN, BASE_NONE, NULL, 0,
          "The request expects a response, but the capture contains none", HFILL}},
        {&hf_kafka_null,
         {"Null", "kafka.null", FT_NONE, BASE_NONE, NULL, 0, "Marks a field whose value is null", HFILL}},
        {&hf_kafka_uuid,
         {"Base64", "kafka.uuid", FT_STRING, BASE_NONE, NULL, 0, "UUID in the URL-safe Base64 form that Kafka uses",
          HFILL}},
        {&hf_kafka_timestamp,
         {"Timestamp", "kafka.timestamp", FT_ABSOLUTE_TIME, ABSOLUTE_TIME_UTC, NULL, 0,
          "Millisecond timestamp as a date and time", HFILL}},
        {&hf_kafka_tagged_fields_count,
         {"Tagged Fields", "kafka.tagged_fields_count", FT_UINT32, BASE_DEC, NULL, 0,
          "Number of tagged fields in a tag section (KIP-482)", HFILL}},
        {&hf_kafka_tagged_field,
         {"Tagged Field", "kafka.tagged_field", FT_STRING, BASE_NONE, NULL, 0, "Name of a tagged field", HFILL}},
        {&hf_kafka_tagged_field_tag,
         {"Tag", "kafka.tagged_field_tag", FT_UINT64, BASE_DEC, NULL, 0,
          "Number that identifies a tagged field within its structure", HFILL}},
        {&hf_kafka_tagged_field_size,
         {"Size", "kafka.tagged_field_size", FT_UINT32, BASE_DEC | BASE_UNIT_STRING,
          kafka_value_style(KAFKA_MEANING_SIZE_BYTES).strings, 0, "Size of a tagged field's data in bytes", HFILL}},
        {&hf_kafka_tagged_field_data,
         {"Data", "kafka.tagged_field_data", FT_BYTES, BASE_NONE, NULL, 0, "Raw data of an unknown tagged field",
          HFILL}},
        {&hf_kafka_records_size,
         {"Size", "kafka.records_size", FT_INT32, BASE_DEC | BASE_UNIT_STRING,
          kafka_value_style(KAFKA_MEANING_SIZE_BYTES).strings, 0, "Size of a record set in bytes, or -1 for null",
          HFILL}},
        {&hf_kafka_bytes_length,
         {"Length", "kafka.bytes_length", FT_INT32, BASE_DEC, NULL, 0,
          "Length prefix of a bytes or string value, or -1 for null", HFILL}},
        {&hf_kafka_problem,
         {"Problem", "kafka.problem", FT_BYTES, BASE_NONE, NULL, 0, "Bytes at which a decoding problem was detected",
          HFILL}},
        {&hf_kafka_undecoded,
         {"Undecoded", "kafka.undecoded", FT_BYTES, BASE_NONE, NULL, 0, "Bytes that could not be decoded", HFILL}},
        {&hf_kafka_unknown_body,
         {"Body", "kafka.body", FT_BYTES, BASE_NONE, NULL, 0,
          "Raw message body, shown when the API is unknown or the header cannot be decoded", HFILL}},
        {&hf_kafka_proxy_header,
         {"PROXY Protocol Header", "kafka.proxy_header", FT_STRING, BASE_NONE, NULL, 0,
          "Connection details that a load balancer sends before the client's data, in PROXY protocol v1 notation",
          HFILL}},
        {&hf_kafka_continuation,
         {"Continuation", "kafka.continuation", FT_BYTES, BASE_NONE, NULL, 0,
          "Part of a message whose start was not captured or that was not reassembled", HFILL}},
        {&hf_kafka_sasl_token,
         {"SASL Token", "kafka.sasl_authentication", FT_BYTES, BASE_NONE, NULL, 0,
          "Mechanism-specific SASL authentication data", HFILL}},
    };

    kafka_register_rows(fixed, array_length(fixed));
}

void kafka_fields_register(void)
{
    static int *etts[] = {&ett_kafka, &ett_kafka_leaf, &ett_kafka_null, &ett_authorized_operations};
    struct kafka_subtrees *const pools[] = {&ett_kafka_array, &ett_kafka_struct, &ett_kafka_records, &ett_kafka_tags,
                                            &ett_kafka_tag};

    kafka_values_init();
    register_displays();
    register_fixed();
    register_operations();
    proto_register_subtree_array(etts, array_length(etts));
    for (size_t i = 0; i < array_length(pools); i++) {
        kafka_subtrees_register(pools[i]);
    }
}

bool kafka_wants_authorized_operations(proto_tree *tree)
{
    for (size_t i = 0; i < array_length(hf_operations); i++) {
        if (proto_field_is_referenced(tree, hf_operations[i])) {
            return true;
        }
    }
    return false;
}

void kafka_add_authorized_operations(proto_item *parent, tvbuff_t *tvb, int offset, int32_t value)
{
    if (value == INT32_MIN) {
        proto_item_append_text(parent, " (not requested)");
        return;
    }
    proto_tree *tree = proto_item_add_subtree(parent, ett_authorized_operations);

    for (int i = FIRST_OPERATION; i <= LAST_OPERATION; i++) {
        proto_tree_add_boolean(tree, hf_operations[i - FIRST_OPERATION], tvb, offset, 4, (uint32_t)value);
        if ((uint32_t)value >> i & 1) {
            proto_item_append_text(parent, " %s", kafka_value_name(KAFKA_MEANING_ACL_OPERATION, i));
        }
    }
}

proto_item *kafka_add_bytes_length(proto_tree *tree, tvbuff_t *tvb, const char *label, size_t offset,
                                   const struct kafka_span *value)
{
    int32_t length = value->is_null ? -1 : (int32_t)value->length;
    proto_item *item =
        proto_tree_add_int(tree, hf_kafka_bytes_length, tvb, (int)offset, (int)(value->offset - offset), length);
    struct kafka_text text;

    if (item != NULL && kafka_tree_is_visible(tree) && kafka_label_begin(&text, item)) {
        kafka_text_string(&text, label);
        kafka_text_string(&text, " Length: ");
        kafka_text_number(&text, length);
    }
    return item;
}
