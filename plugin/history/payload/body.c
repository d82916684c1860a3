/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/payload/body.h"

#include "wire/codec/decompress.h"
#include "wire/payload/avro/decode.h"
#include "wire/payload/json.h"
#include "wire/payload/protobuf/decode.h"

/*
 * Each value may do work in proportion to its size, so that a hostile one cannot starve ordinary ones. Anything
 * beyond that comes from a reserve that the packet shares.
 */
#define WORK_PER_VALUE     128
#define WORK_PER_BYTE      8
#define RESERVE_PER_VALUE  ((size_t)1 << 20)
#define RESERVE_PER_PACKET ((size_t)16 << 20)

#define DECOMPRESSED_PER_VALUE  ((size_t)8 << 20)
#define DECOMPRESSED_PER_PACKET ((size_t)64 << 20)

void kafka_payload_fail(struct kafka_payload *payload, enum kafka_payload_problem problem, const char *error)
{
    payload->is_decodable = false;
    payload->problem = problem;
    payload->error = error;
}

void kafka_payload_skip(struct kafka_payload *payload, size_t size)
{
    payload->body += size;
    payload->body_size -= size;
    payload->body_offset += payload->is_decompressed ? 0 : size;
}

static bool decompress(const struct kafka_payload_input *input, struct kafka_payload *payload)
{
    size_t remaining = DECOMPRESSED_PER_PACKET - input->budget->decompressed;
    const struct kafka_decompress_limits limits = {.output = MIN(remaining, DECOMPRESSED_PER_VALUE)};
    struct kafka_buffer buffer = {0};
    struct kafka_decompress_result result;

    payload->is_decompressed =
        kafka_decompress(KAFKA_CODEC_ZLIB, payload->body, payload->body_size, &limits, &buffer, &result);
    input->budget->decompressed += MIN(remaining, result.produced);
    if (payload->is_decompressed) {
        payload->body = buffer.size > 0 ? wmem_memdup(input->scope, buffer.data, buffer.size) : payload->body;
        payload->body_size = buffer.size;
    } else {
        bool is_limit = result.error == KAFKA_DECOMPRESS_LIMIT || result.error == KAFKA_DECOMPRESS_MEMORY;
        kafka_payload_fail(payload, is_limit ? KAFKA_PAYLOAD_LIMIT : KAFKA_PAYLOAD_MISMATCH,
                           kafka_decompress_error_text(result.error));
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
    size_t reserve =
        callback != NULL ? RESERVE_PER_VALUE : MIN(RESERVE_PER_VALUE, RESERVE_PER_PACKET - input->budget->work);
    struct kafka_value_walk walk = {.callback = callback,
                                    .context = context,
                                    .budget = WORK_PER_VALUE + WORK_PER_BYTE * payload->body_size + reserve};
    enum kafka_value_status status = run_decoder(payload, &walk);

    if (callback == NULL && walk.budget < reserve) {
        input->budget->work += reserve - walk.budget;
    }
    payload->is_decodable = status == KAFKA_VALUE_OK;
    payload->unknown_fields = walk.unknown_fields;
    payload->guess = payload->guess != NULL ? payload->guess : walk.note;
    if (!payload->is_decodable) {
        kafka_payload_fail(payload, status == KAFKA_VALUE_LIMIT ? KAFKA_PAYLOAD_LIMIT : KAFKA_PAYLOAD_MISMATCH,
                           wmem_strdup(input->scope, walk.error));
        payload->error_offset = walk.error_offset;
    }
    return payload->is_decodable;
}
