/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "payload/body.h"

#include "wire/payload/avro/decode.h"
#include "wire/payload/json.h"
#include "wire/payload/protobuf/decode.h"

/* Limits the share of the budget that one hostile value can take from the others, and the size of its output. */
#define MAX_WORK_PER_VALUE ((size_t)1 << 20)
#define MAX_WORK_PER_BYTE  8

void kafka_payload_fail(struct kafka_payload *payload, enum kafka_payload_problem problem, const char *error)
{
    payload->is_decodable = false;
    payload->problem = problem;
    payload->error = error;
}

void kafka_payload_add_guess(const struct kafka_payload_input *input, struct kafka_payload *payload, const char *text)
{
    payload->guess = payload->guess != NULL ? wmem_strdup_printf(input->scope, "%s; %s", payload->guess, text) : text;
}

void kafka_payload_skip(struct kafka_payload *payload, size_t size)
{
    payload->body += size;
    payload->body_size -= size;
    payload->body_offset += payload->is_decompressed ? 0 : size;
}

bool kafka_payload_spend(const struct kafka_payload_input *input, struct kafka_payload *payload, size_t units)
{
    if (!kafka_budget_spend(input->history->budget, input->account, units)) {
        kafka_payload_fail(payload, KAFKA_PAYLOAD_LIMIT, KAFKA_BUDGET_ERROR);
        return false;
    }
    return true;
}

bool kafka_payload_decompress(const struct kafka_payload_input *input, struct kafka_payload *payload,
                              enum kafka_codec codec, const uint8_t *bytes, size_t size, struct kafka_buffer *buffer)
{
    struct kafka_budget *budget = input->history->budget;
    struct kafka_options options = kafka_budget_options(budget, input->account);
    struct kafka_decompress_result result;
    bool is_complete = kafka_parser_decompress(&options, &input->account->read, codec, bytes, size, buffer, &result);

    kafka_budget_charge(budget, input->account, result.produced / KAFKA_BYTES_PER_UNIT);
    if (!is_complete) {
        bool is_limit = result.error == KAFKA_DECOMPRESS_LIMIT || result.error == KAFKA_DECOMPRESS_MEMORY ||
                        result.error == KAFKA_DECOMPRESS_WINDOW;
        kafka_payload_fail(payload, is_limit ? KAFKA_PAYLOAD_LIMIT : KAFKA_PAYLOAD_MISMATCH,
                           kafka_decompress_error_text(result.error));
    }
    return is_complete;
}

/*
 * Replaces the payload's body with its zlib-decompressed bytes, allocated in `input->scope`. Returns false on failure.
 */
static bool decompress(const struct kafka_payload_input *input, struct kafka_payload *payload)
{
    struct kafka_buffer buffer = {0};

    payload->is_decompressed =
        kafka_payload_decompress(input, payload, KAFKA_CODEC_ZLIB, payload->body, payload->body_size, &buffer);
    if (payload->is_decompressed) {
        if (buffer.size > 0) {
            payload->body = wmem_memdup(input->scope, buffer.data, buffer.size);
        }
        payload->body_size = buffer.size;
    }
    kafka_buffer_free(&buffer);
    return payload->is_decompressed;
}

bool kafka_payload_unframe(const struct kafka_payload_input *input, struct kafka_payload *payload,
                           const struct kafka_framing *framing)
{
    payload->framing = *framing;
    kafka_payload_skip(payload, framing->prefix_size);
    return !framing->is_compressed || decompress(input, payload);
}

static enum kafka_value_status run_decoder(struct kafka_payload *payload, struct kafka_value_walk *walk)
{
    size_t size = payload->body_size - kafka_window_size(payload->window);

    switch (payload->format) {
    case KAFKA_PAYLOAD_AVRO:
        if (payload->framing.kind == KAFKA_FRAMING_CONFLUENT ||
            payload->framing.kind == KAFKA_FRAMING_CONFLUENT_HEADER) {
            return kafka_avro_decode_confluent(payload->type, payload->body, size, walk);
        }
        if (payload->framing.kind == KAFKA_FRAMING_AVRO_CONTAINER) {
            return kafka_avro_decode_values(payload->type, payload->value_count, payload->body, size, walk);
        }
        return kafka_avro_decode(payload->type, payload->body, size, walk);
    case KAFKA_PAYLOAD_PROTOBUF:
        return kafka_protobuf_decode(payload->type, payload->body, size, walk);
    case KAFKA_PAYLOAD_JSON:
        return kafka_json_decode((json_t *)payload->type, payload->body, size, walk, &payload->is_envelope);
    default:
        return kafka_scalar_walk(payload->format, payload->body, size, walk);
    }
}

bool kafka_payload_decode(const struct kafka_payload_input *input, struct kafka_payload *payload,
                          kafka_value_cb *callback, void *context)
{
    size_t maximum = MAX_WORK_PER_VALUE + MAX_WORK_PER_BYTE * payload->body_size;
    size_t allowed =
        callback != NULL ? maximum : MIN(maximum, kafka_budget_available(input->history->budget, input->account));
    struct kafka_value_walk walk = {.callback = callback, .context = context, .budget = allowed};
    enum kafka_value_status status = run_decoder(payload, &walk);

    if (callback == NULL) {
        payload->work = allowed - walk.budget;
        kafka_budget_charge(input->history->budget, input->account, payload->work);
        if (status == KAFKA_VALUE_LIMIT && walk.budget == 0 && allowed < maximum) {
            input->account->shortfalls++;
            g_strlcpy(walk.error, KAFKA_BUDGET_ERROR, sizeof walk.error);
        }
    }
    payload->is_decodable = status == KAFKA_VALUE_OK;
    payload->unknown_fields = walk.unknown_fields;
    if (callback == NULL && payload->is_decodable && walk.note != NULL) {
        kafka_payload_add_guess(input, payload, walk.note);
    }
    if (!payload->is_decodable) {
        kafka_payload_fail(payload, status == KAFKA_VALUE_LIMIT ? KAFKA_PAYLOAD_LIMIT : KAFKA_PAYLOAD_MISMATCH,
                           wmem_strdup(input->scope, walk.error));
    }
    return payload->is_decodable;
}
