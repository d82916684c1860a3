/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Drives net/reassembly.c with a minimal protocol. All messages have the same size and start with MODEL_MARKER, and
 * each other byte is a function of its offset. The framer checks every byte, and aborts if it gets a message twice.
 */
#ifndef KAFKA_TESTS_FUZZ_STREAM_MODEL_H
#define KAFKA_TESTS_FUZZ_STREAM_MODEL_H

#include "fuzz.h"
#include "net/reassembly.h"

#define MODEL_MARKER 0xff

/* The sequence number of offset 0, shortly before the numbers wrap. */
#define MODEL_ORIGIN (UINT32_MAX - 100)

struct model {
    wmem_allocator_t *scope;
    struct kafka_stream_pool *pool;
    struct kafka_stream *stream;
    uint32_t message_size;
    uint32_t step;       /* the maximum of bytes to wait for; 0 waits for one segment */
    GHashTable *decoded; /* the offsets of the decoded messages */
    uint64_t work;       /* calls of the framer, plus the bytes in them */
    bool is_acknowledged;
};

static inline struct model model_new(uint32_t message_size, size_t limit)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    struct kafka_stream_pool *pool = kafka_stream_pool_new(scope, limit, 1);

    return (struct model){.scope = scope,
                          .pool = pool,
                          .stream = kafka_stream_new(pool),
                          .message_size = message_size,
                          .step = UINT32_MAX,
                          .decoded = g_hash_table_new(NULL, NULL)};
}

static inline void model_free(const struct model *model)
{
    kafka_stream_pool_clear(model->pool);
    wmem_destroy_allocator(model->scope);
    g_hash_table_destroy(model->decoded);
}

static inline uint8_t model_byte(const struct model *model, uint32_t offset)
{
    return offset % model->message_size == 0 ? MODEL_MARKER : (uint8_t)(offset % 251);
}

static inline void model_decode(const struct model *model, const struct kafka_stream_data *data, uint32_t offset)
{
    uint32_t count;
    struct kafka_fragment *fragments = kafka_stream_fragments(data, model->message_size, NULL, &count);
    uint32_t end = offset;

    for (uint32_t i = 0; i < count; i++) {
        REQUIRE(fragments[i].sequence == MODEL_ORIGIN + end && fragments[i].length > 0);
        end += fragments[i].length;
    }
    REQUIRE(end == offset + model->message_size);
    REQUIRE(count == 1 || !kafka_stream_is_in_segment(data, model->message_size));
    REQUIRE(g_hash_table_add(model->decoded, GUINT_TO_POINTER(offset)));
    wmem_free(NULL, fragments);
}

static inline void model_frame(void *context, struct kafka_stream_data *data)
{
    struct model *model = context;
    uint32_t start = data->sequence - MODEL_ORIGIN;
    uint32_t size = model->message_size;

    model->work += 1 + data->captured;
    for (uint32_t i = 0; i < data->captured; i++) {
        REQUIRE(data->bytes[i] == model_byte(model, start + i));
    }
    for (uint32_t i = 0; i < data->captured;) {
        uint32_t available = (uint32_t)data->captured - i;
        uint32_t length = MIN(available, size - (start + i) % size);
        data->has_boundary = data->is_certain = data->bytes[i] == MODEL_MARKER;
        if (data->has_boundary && available < size) {
            data->needed = MIN(size - available, model->step);
            return;
        }
        if (data->has_boundary) {
            model_decode(model, data, start + i);
        }
        kafka_stream_consume(data, length, data->has_boundary);
        i += length;
    }
}

/* Returns whether a limit has affected the `length` bytes at `offset`. */
static inline bool model_has_discarded(const struct kafka_stream *stream, uint32_t offset, uint32_t length)
{
    return kafka_stream_has_discarded(stream, MODEL_ORIGIN + offset, (struct kafka_tcp_span){0, length});
}

/* Adds `length` bytes at `offset`, of which the first `captured` are in the capture. */
static inline void model_add(struct model *model, uint32_t offset, uint32_t length, uint32_t captured)
{
    uint8_t *bytes = g_malloc(captured);
    const struct kafka_stream_segment segment = {.sequence = MODEL_ORIGIN + offset,
                                                 .length = length,
                                                 .captured = captured,
                                                 .in_flight = model->is_acknowledged ? 0 : UINT32_MAX,
                                                 .data = bytes,
                                                 .starts_stream = offset == 0};

    for (uint32_t i = 0; i < captured; i++) {
        bytes[i] = model_byte(model, offset + i);
    }
    kafka_stream_add(model->stream, &segment, model_frame, model);
    g_free(bytes);
}

#endif
