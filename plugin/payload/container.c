/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "payload/container.h"

#include "payload/body.h"
#include "payload/store/store.h"
#include "wire/crc.h"
#include "wire/payload/avro/container.h"
#include "wire/payload/json_scan.h"

/* Units of the budget for setting up a decompressor. */
#define BLOCK_COST 64

static bool fail(struct kafka_payload *payload, enum kafka_payload_problem problem, const char *error)
{
    kafka_payload_fail(payload, problem, error);
    return false;
}

static bool append_block(const struct kafka_payload_input *input, struct kafka_payload *payload,
                         const struct kafka_avro_container *container, const struct kafka_avro_block *block,
                         GString *data)
{
    const uint8_t *bytes = container->cursor.data + block->data.offset;
    struct kafka_buffer buffer = {0};

    if (container->codec == KAFKA_CODEC_NONE) {
        g_string_append_len(data, (const char *)bytes, (gssize)block->data.length);
        return true;
    }
    bool is_valid = kafka_payload_spend(input, payload, BLOCK_COST) &&
                    kafka_payload_decompress(input, payload, container->codec, bytes, block->data.length, &buffer);
    if (is_valid && container->codec == KAFKA_CODEC_SNAPPY &&
        kafka_crc(KAFKA_CRC32, buffer.data, buffer.size) != block->crc) {
        is_valid = fail(payload, KAFKA_PAYLOAD_MISMATCH, kafka_decompress_error_text(KAFKA_DECOMPRESS_CHECKSUM));
    }
    if (is_valid) {
        g_string_append_len(data, (const char *)buffer.data, (gssize)buffer.size);
    }
    kafka_buffer_free(&buffer);
    return is_valid;
}

/*
 * Makes the concatenated, decompressed blocks of an Avro container file the payload's body, and counts their values. A
 * single uncompressed block is used in place. Returns false on failure.
 */
static bool read_blocks(const struct kafka_payload_input *input, struct kafka_payload *payload,
                        struct kafka_avro_container *container)
{
    GString *data = g_string_new(NULL);
    struct kafka_avro_block block = {.data.offset = container->cursor.offset};
    size_t count = 0;
    bool is_valid = true;

    for (; is_valid && kafka_declared_remaining(&container->cursor) > 0; count++) {
        is_valid = kafka_avro_container_next(container, &block)
                       ? append_block(input, payload, container, &block, data)
                       : fail(payload, KAFKA_PAYLOAD_MISMATCH, "a block of the Avro container is malformed");
        payload->value_count += is_valid ? (uint64_t)block.count : 0;
    }
    if (is_valid) {
        /* Where possible, the fields refer to the bytes of the record. */
        kafka_payload_skip(payload, block.data.offset);
        payload->is_decompressed = data->len > 0 && (count > 1 || container->codec != KAFKA_CODEC_NONE);
        if (payload->is_decompressed) {
            payload->body = wmem_memdup(input->scope, data->str, data->len);
        }
        payload->body_size = data->len;
    }
    g_string_free(data, TRUE);
    return is_valid;
}

bool kafka_payload_open_container(const struct kafka_payload_input *input, struct kafka_payload *payload)
{
    struct kafka_avro_container container;

    if (!kafka_avro_container_open(&container, payload->body, payload->body_size)) {
        return fail(payload, KAFKA_PAYLOAD_MISMATCH, "the header of the Avro container is malformed");
    }
    const char *text = (const char *)payload->body + container.schema.offset;
    size_t size = container.schema.length;
    /* Every record pays for its schema, so that the result does not depend on which was decoded first. */
    if (!kafka_payload_spend(input, payload, kafka_store_parse_cost(size, kafka_json_count_values(text, size)))) {
        return false;
    }
    payload->format = KAFKA_PAYLOAD_AVRO;
    payload->schema = kafka_store_embed(input->history->schemas, text, size, input->account->frame);
    if (payload->schema == NULL) {
        return fail(payload, KAFKA_PAYLOAD_LIMIT, "the schema of the Avro container exceeds the memory limit");
    }
    if (!container.is_codec_supported) {
        return fail(payload, KAFKA_PAYLOAD_LIMIT, "the codec of the Avro container is not supported");
    }
    return read_blocks(input, payload, &container);
}
