/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decompresses gzip members, or a zlib or deflate stream, with ISA-L, which is about three times as fast as zlib. */
#include "wire/codec/decompressor.h"

#include <isa-l/igzip_lib.h>
#include <stdlib.h>
#include <string.h>

#include "wire/codec/vector_state.h"

static uint32_t clamp_to_uint32(size_t size)
{
    return size < UINT32_MAX ? (uint32_t)size : UINT32_MAX;
}

/* Returns whether a gzip member starts here. Java's decoder, and therefore Kafka, ignores any other trailing bytes. */
static bool is_member(const uint8_t *data, size_t size)
{
    static const uint8_t magic[] = {0x1f, 0x8b};

    return size >= sizeof magic && memcmp(data, magic, sizeof magic) == 0;
}

static const char *error_detail(int status)
{
    switch (status) {
    case ISAL_INVALID_BLOCK:
        return "invalid block";
    case ISAL_INVALID_SYMBOL:
        return "invalid symbol";
    case ISAL_INVALID_LOOKBACK:
        return "distance too far back";
    case ISAL_INVALID_WRAPPER:
        return "invalid header";
    case ISAL_UNSUPPORTED_METHOD:
        return "unknown compression method";
    case ISAL_INCORRECT_CHECKSUM:
        return "wrong checksum or length";
    default:
        return NULL;
    }
}

/*
 * Inflates the input, including any concatenated gzip members. Other trailing bytes are only noted. Records an error
 * and returns false on failure.
 */
static bool inflate_all(struct kafka_decompressor *decompressor, struct inflate_state *state)
{
    struct kafka_buffer *output = decompressor->output;

    for (;;) {
        size_t available = kafka_decompressor_reserve(decompressor, 1);
        if (available == 0) {
            return false;
        }
        uint32_t in = clamp_to_uint32(decompressor->size - decompressor->offset);
        uint32_t out = clamp_to_uint32(available);
        state->next_in = (uint8_t *)decompressor->input + decompressor->offset;
        state->avail_in = in;
        state->next_out = output->data + output->size;
        state->avail_out = out;
        int status = isal_inflate(state);
        size_t produced = out - state->avail_out;
        /* After an error at the end of the input, ISA-L may report more remaining input than it was given. */
        size_t consumed = state->avail_in <= in ? in - state->avail_in : in;
        size_t start = decompressor->offset;
        output->size += produced;
        decompressor->offset += consumed;
        if (status < 0) {
            enum kafka_decompress_error error =
                status == ISAL_INCORRECT_CHECKSUM ? KAFKA_DECOMPRESS_CHECKSUM : KAFKA_DECOMPRESS_CORRUPT;
            return kafka_decompressor_fail(decompressor, error, decompressor->offset, error_detail(status));
        }
        if (state->block_state == ISAL_BLOCK_FINISH) {
            decompressor->result->parts++;
            if (decompressor->offset == decompressor->size) {
                return true;
            }
            if (state->crc_flag != ISAL_GZIP ||
                !is_member(decompressor->input + decompressor->offset, decompressor->size - decompressor->offset)) {
                decompressor->result->notes |= KAFKA_DECOMPRESS_NOTE_TRAILING_BYTES;
                return true;
            }
            isal_inflate_reset(state);
            state->crc_flag = ISAL_GZIP;
        } else if (produced == 0 && consumed == 0) {
            /* Output space was available, so a lack of progress means that the input is exhausted. */
            return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_TRUNCATED, start, NULL);
        }
    }
}

static bool decompress(struct kafka_decompressor *decompressor, uint32_t wrapper)
{
    /* Must be zeroed: with an incomplete Huffman code, ISA-L reads table entries that it never initialized. */
    struct inflate_state *state = calloc(1, sizeof *state);

    if (state == NULL) {
        return kafka_decompressor_fail(decompressor, KAFKA_DECOMPRESS_MEMORY, 0, NULL);
    }
    isal_inflate_init(state);
    state->crc_flag = wrapper;
    bool ok = inflate_all(decompressor, state);
    kafka_reset_vector_state();
    free(state);
    return ok;
}

bool kafka_decompress_gzip(struct kafka_decompressor *decompressor)
{
    return decompress(decompressor, ISAL_GZIP);
}

bool kafka_decompress_zlib(struct kafka_decompressor *decompressor)
{
    return decompress(decompressor, ISAL_ZLIB);
}

bool kafka_decompress_deflate(struct kafka_decompressor *decompressor)
{
    return decompress(decompressor, ISAL_DEFLATE);
}
