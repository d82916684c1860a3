/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes key field extraction. The first three bytes are the API key and version for parsing a response. */
#include "fuzz.h"
#include "wire/key_fields.h"

static void check_key_fields(const struct kafka_cursor *frame, const struct kafka_key_fields *fields)
{
    touch_span(frame->data, &fields->group_id, frame->captured);
    touch_span(frame->data, &fields->protocol_type, frame->captured);
    touch_span(frame->data, &fields->protocol_name, frame->captured);
    touch_span(frame->data, &fields->sasl_mechanism, frame->captured);
    REQUIRE(fields->sasl_bytes.is_null || fields->sasl_bytes.offset + fields->sasl_bytes.length <= frame->limit);
    REQUIRE(fields->envelope_request.is_null ||
            fields->envelope_request.offset + fields->envelope_request.length <= frame->limit);
    REQUIRE(fields->has_error || fields->error == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_cursor frame;
    struct kafka_key_fields fields;
    struct kafka_body body;

    if (size < 3 || !open_input(data + 3, size - 3, &frame)) {
        return 0;
    }
    if (kafka_find_request_body(&frame, &body)) {
        kafka_key_fields_read(&body, &fields);
        check_key_fields(&frame, &fields);
    }
    const struct kafka_api *api = kafka_api_find((int16_t)kafka_load16(data));
    if (api != NULL && kafka_find_response_body(&frame, api, (int8_t)data[2], &body)) {
        kafka_key_fields_read(&body, &fields);
        check_key_fields(&frame, &fields);
    }
    return 0;
}
