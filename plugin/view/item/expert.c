/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/item/expert.h"

#include <stdarg.h>

#include "host/escape.h"
#include "view/packet.h"

/* Wireshark queues at most 5,000 tap entries per packet and warns on stderr about each additional one. */
#define MAX_EXPERTS 4000

/* Extra allowance for expert infos that report omitted fields or records. */
#define OMISSION_RESERVE 500

expert_field ei_kafka_truncated = EI_INIT;
expert_field ei_kafka_short = EI_INIT;
expert_field ei_kafka_pdu_length_mismatch = EI_INIT;
expert_field ei_kafka_bad_varint = EI_INIT;
expert_field ei_kafka_bad_string_length = EI_INIT;
expert_field ei_kafka_bad_bytes_length = EI_INIT;
expert_field ei_kafka_bad_array_length = EI_INIT;
expert_field ei_kafka_unexpected_null = EI_INIT;
expert_field ei_kafka_bad_presence = EI_INIT;
expert_field ei_kafka_bad_boolean = EI_INIT;
expert_field ei_kafka_bad_utf8 = EI_INIT;
expert_field ei_kafka_nul_in_string = EI_INIT;
expert_field ei_kafka_bad_tag_order = EI_INIT;
expert_field ei_kafka_bad_tag_size = EI_INIT;
expert_field ei_kafka_unknown_api_key = EI_INIT;
expert_field ei_kafka_unsupported_api_version = EI_INIT;
expert_field ei_kafka_removed_version = EI_INIT;
expert_field ei_kafka_other_body_version = EI_INIT;
expert_field ei_kafka_stray_bytes = EI_INIT;
expert_field ei_kafka_request_missing = EI_INIT;
expert_field ei_kafka_assumed = EI_INIT;
expert_field ei_kafka_loopback_host = EI_INIT;
expert_field ei_kafka_no_brokers = EI_INIT;
expert_field ei_kafka_bad_length = EI_INIT;
expert_field ei_kafka_wrong_length = EI_INIT;
expert_field ei_kafka_wrong_header = EI_INIT;
expert_field ei_kafka_wrong_correlation_id = EI_INIT;
expert_field ei_kafka_response_to_acks_zero = EI_INIT;
expert_field ei_kafka_misplaced_tag = EI_INIT;
expert_field ei_kafka_wrong_token_form = EI_INIT;
expert_field ei_kafka_not_a_message = EI_INIT;
expert_field ei_kafka_assumed_reading = EI_INIT;
expert_field ei_kafka_other_protocol = EI_INIT;
expert_field ei_kafka_continuation = EI_INIT;
expert_field ei_kafka_items_omitted = EI_INIT;
expert_field ei_kafka_trial_limit = EI_INIT;
expert_field ei_kafka_records_omitted = EI_INIT;
static expert_field ei_kafka_experts_omitted = EI_INIT;

void kafka_expert_register(int proto)
{
    static ei_register_info infos[] = {
        {&ei_kafka_truncated, {"kafka.truncated", PI_UNDECODED, PI_NOTE, "Truncated message", EXPFILL}},
        {&ei_kafka_short, {"kafka.message_short", PI_MALFORMED, PI_ERROR, "Message too short", EXPFILL}},
        {&ei_kafka_pdu_length_mismatch,
         {"kafka.pdu_length_mismatch", PI_MALFORMED, PI_WARN, "Trailing bytes after the last field", EXPFILL}},
        {&ei_kafka_bad_varint, {"kafka.bad_varint", PI_MALFORMED, PI_ERROR, "Invalid varint", EXPFILL}},
        {&ei_kafka_bad_string_length,
         {"kafka.bad_string_length", PI_MALFORMED, PI_ERROR, "Invalid string length", EXPFILL}},
        {&ei_kafka_bad_bytes_length,
         {"kafka.bad_bytes_length", PI_MALFORMED, PI_ERROR, "Invalid bytes field length", EXPFILL}},
        {&ei_kafka_bad_array_length,
         {"kafka.bad_array_length", PI_MALFORMED, PI_ERROR, "Invalid array length", EXPFILL}},
        {&ei_kafka_unexpected_null,
         {"kafka.unexpected_null", PI_PROTOCOL, PI_WARN, "Null is not allowed in this version", EXPFILL}},
        {&ei_kafka_bad_presence,
         {"kafka.bad_presence", PI_PROTOCOL, PI_WARN, "Presence byte is neither -1 nor 1", EXPFILL}},
        {&ei_kafka_bad_boolean, {"kafka.bad_boolean", PI_PROTOCOL, PI_WARN, "Boolean is neither 0 nor 1", EXPFILL}},
        {&ei_kafka_bad_utf8, {"kafka.bad_utf8", PI_PROTOCOL, PI_WARN, "String is not UTF-8", EXPFILL}},
        {&ei_kafka_nul_in_string,
         {"kafka.nul_in_string", PI_PROTOCOL, PI_NOTE, "String has NUL characters, shown as U+2400", EXPFILL}},
        {&ei_kafka_bad_tag_order,
         {"kafka.bad_tag_order", PI_PROTOCOL, PI_WARN, "Tags are not in ascending order", EXPFILL}},
        {&ei_kafka_bad_tag_size, {"kafka.bad_tag_size", PI_MALFORMED, PI_ERROR, "Invalid tagged field size", EXPFILL}},
        {&ei_kafka_unknown_api_key, {"kafka.unknown_api_key", PI_UNDECODED, PI_WARN, "Unknown API key", EXPFILL}},
        {&ei_kafka_unsupported_api_version,
         {"kafka.unsupported_api_version", PI_UNDECODED, PI_NOTE, "Unknown API version", EXPFILL}},
        {&ei_kafka_removed_version,
         {"kafka.removed_version", PI_PROTOCOL, PI_NOTE, "API version removed in a later Kafka release", EXPFILL}},
        {&ei_kafka_other_body_version,
         {"kafka.other_body_version", PI_PROTOCOL, PI_NOTE, "Response version differs from request version", EXPFILL}},
        {&ei_kafka_stray_bytes,
         {"kafka.stray_bytes", PI_PROTOCOL, PI_NOTE,
          "Four stray zero bytes after ApiVersions, as sent by librdkafka before 1.0", EXPFILL}},
        {&ei_kafka_request_missing,
         {"kafka.request_missing", PI_UNDECODED, PI_NOTE, "The response is not paired with a request", EXPFILL}},
        {&ei_kafka_assumed,
         {"kafka.response.assumed.expert", PI_ASSUMPTION, PI_NOTE, "API and version are assumed", EXPFILL}},
        {&ei_kafka_loopback_host,
         {"kafka.loopback_host", PI_PROTOCOL, PI_NOTE,
          "The broker advertises a loopback address, which remote clients cannot reach (advertised.listeners)",
          EXPFILL}},
        {&ei_kafka_no_brokers,
         {"kafka.no_brokers", PI_PROTOCOL, PI_NOTE, "The Metadata response lists no brokers", EXPFILL}},
        {&ei_kafka_bad_length, {"kafka.bad_length", PI_MALFORMED, PI_ERROR, "Invalid message length", EXPFILL}},
        {&ei_kafka_wrong_length,
         {"kafka.wrong_length", PI_MALFORMED, PI_ERROR, "Length prefix does not match the message", EXPFILL}},
        {&ei_kafka_wrong_header,
         {"kafka.wrong_header", PI_MALFORMED, PI_ERROR, "Wrong header for this API version", EXPFILL}},
        {&ei_kafka_wrong_correlation_id,
         {"kafka.wrong_correlation_id", PI_PROTOCOL, PI_ERROR, "The correlation ID matches no pending request",
          EXPFILL}},
        {&ei_kafka_response_to_acks_zero,
         {"kafka.response_to_acks_zero", PI_PROTOCOL, PI_ERROR, "Response to a request with acks=0", EXPFILL}},
        {&ei_kafka_wrong_token_form,
         {"kafka.wrong_token_form", PI_PROTOCOL, PI_ERROR, "The handshake does not allow a SASL token in this form",
          EXPFILL}},
        {&ei_kafka_misplaced_tag,
         {"kafka.tag_not_allowed", PI_PROTOCOL, PI_ERROR, "The tagged field belongs to another version", EXPFILL}},
        {&ei_kafka_not_a_message,
         {"kafka.not_a_message", PI_MALFORMED, PI_ERROR, "Data is not a Kafka message", EXPFILL}},
        {&ei_kafka_assumed_reading,
         {"kafka.assumed", PI_ASSUMPTION, PI_NOTE, "Invalid data is shown as its sender probably meant it", EXPFILL}},
        {&ei_kafka_other_protocol,
         {"kafka.other_protocol", PI_PROTOCOL, PI_WARN, "Data from another protocol", EXPFILL}},
        {&ei_kafka_continuation,
         {"kafka.continuation.expert", PI_REASSEMBLE, PI_NOTE, "Continuation of an earlier message", EXPFILL}},
        {&ei_kafka_items_omitted, {"kafka.items_omitted", PI_UNDECODED, PI_NOTE, "Fields omitted", EXPFILL}},
        {&ei_kafka_trial_limit,
         {"kafka.trial_limit", PI_UNDECODED, PI_WARN, "Not fully analyzed: the limit on trial parsing was reached",
          EXPFILL}},
        {&ei_kafka_records_omitted, {"kafka.records_omitted", PI_UNDECODED, PI_NOTE, "Records omitted", EXPFILL}},
        {&ei_kafka_experts_omitted,
         {"kafka.experts_omitted", PI_UNDECODED, PI_NOTE, "Further expert infos for this packet omitted", EXPFILL}},
    };

    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
}

/* Counts one expert info against the limit. Returns false if it is reached, and reports that once on `item`. */
static bool reserve_expert(packet_info *pinfo, proto_item *item, uint32_t limit)
{
    struct kafka_frame_budget *budget = kafka_frame_budget(pinfo);

    if (budget->experts < limit) {
        budget->experts++;
        return true;
    }
    if (!budget->expert_limit_reported) {
        budget->expert_limit_reported = true;
        expert_add_info(pinfo, item, &ei_kafka_experts_omitted);
    }
    return false;
}

void kafka_expert_add(packet_info *pinfo, proto_item *item, expert_field *ei)
{
    if (reserve_expert(pinfo, item, MAX_EXPERTS)) {
        expert_add_info(pinfo, item, ei);
    }
}

void kafka_expert_add_format(packet_info *pinfo, proto_item *item, expert_field *ei, const char *format, ...)
{
    va_list arguments;

    bool is_omitted = ei == &ei_kafka_items_omitted || ei == &ei_kafka_records_omitted;
    if (!reserve_expert(pinfo, item, is_omitted ? MAX_EXPERTS + OMISSION_RESERVE : MAX_EXPERTS)) {
        return;
    }
    va_start(arguments, format);
    char *text = wmem_strdup_vprintf(pinfo->pool, format, arguments);
    va_end(arguments);
    expert_add_info_format(pinfo, item, ei, "%s", kafka_printable_label(pinfo->pool, text));
}
