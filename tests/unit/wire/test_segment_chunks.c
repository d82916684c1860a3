/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests splitting segment files into chunks, including truncated, corrupt and sparse files. */
#include "builder.h"

#include "memory_file.h"
#include "wire/segment/chunks.h"

#define BATCHES 4

/* One letter per chunk kind: entry, bad (corrupt), hole, unused. */
static const char kinds[] = "ebhu";

/* Builds a segment of equally sized batches. Returns the batch size. */
static size_t put_segment(struct builder *builder)
{
    builder->size = 0;
    for (int i = 0; i < BATCHES; i++) {
        const struct batch_values values = {
            .base_offset = 256 * (int64_t)i, .producer_id = -1, .base_sequence = -1, .record_count = 1};
        struct builder records = {.size = 0};
        put_record(&records, 0, 0, "key", "some value");
        put_batch(builder, &values, records.data, records.size);
    }
    return builder->size / BATCHES;
}

/* Asserts that the chunks have the expected kinds and cover every byte exactly once. */
static void assert_buffer_chunks(const uint8_t *data, size_t size, const char *expected)
{
    struct memory_file file = {.data = data, .size = size, .max_read = 1000};
    struct kafka_chunk_reader chunks;
    struct kafka_chunk chunk;
    char found[64] = "";
    int64_t position = 0;

    kafka_chunk_reader_init(&chunks, memory_file_read, &file);
    for (size_t i = 0; kafka_chunk_reader_next(&chunks, &chunk); i++) {
        assert_true(i < sizeof found - 1);
        found[i] = kinds[chunk.kind];
        assert_int_equal(chunk.position, position);
        assert_true(chunk.size > 0);
        if (kafka_chunk_has_bytes(chunk.kind)) {
            assert_memory_equal(chunk.data, data + position, (size_t)chunk.size);
        }
        position += chunk.size;
    }
    assert_int_equal(position, size);
    assert_string_equal(found, expected);
    kafka_chunk_reader_free(&chunks);
}

static void assert_chunks(const struct builder *builder, const char *expected)
{
    assert_buffer_chunks(builder->data, builder->size, expected);
}

static void test_valid_segment(void **state)
{
    struct builder builder;

    (void)state;
    put_segment(&builder);
    assert_chunks(&builder, "eeee");
    put_legacy_record(&builder, 0, 9999, 0, 0, "key", "old", 3);
    put_legacy_record(&builder, 1, 10000, 0, 5, NULL, NULL, -1);
    assert_chunks(&builder, "eeeeee");
    builder.size = 0;
    assert_chunks(&builder, "");
}

/* A truncated final batch is still an entry. */
static void test_truncated(void **state)
{
    struct builder builder;
    size_t size = put_segment(&builder);

    (void)state;
    for (size_t length = 1; length < size; length++) {
        builder.size = (BATCHES - 1) * size + length;
        /* The leading zeros of the base offset are indistinguishable from unused space. */
        assert_chunks(&builder, length < 7 ? "eeeu" : "eeee");
    }
}

/* A corrupt length does not affect the other batches, whatever its value. */
static void test_wrong_length(void **state)
{
    struct builder builder;
    size_t size = put_segment(&builder);

    (void)state;
    for (int bit = 0; bit < 32; bit++) {
        put_segment(&builder);
        builder.data[size + KAFKA_BATCH_LENGTH + (size_t)(3 - bit / 8)] ^= (uint8_t)(1 << bit % 8);
        assert_chunks(&builder, "ebee");
    }
}

/* Outside the length field, only a bad magic or a negative base offset makes the chunk corrupt. */
static void test_bit_flips(void **state)
{
    struct builder builder;
    size_t size = put_segment(&builder);

    (void)state;
    for (size_t at = 0; at < size; at++) {
        if (at >= KAFKA_BATCH_LENGTH && at < KAFKA_BATCH_LEADER_EPOCH) {
            continue;
        }
        put_segment(&builder);
        builder.data[size + at] ^= 0x80;
        assert_chunks(&builder, at == 0 || at == KAFKA_BATCH_MAGIC ? "ebee" : "eeee");
    }
}

static void test_zeros(void **state)
{
    struct builder builder;
    size_t size = put_segment(&builder);

    (void)state;
    /* Preallocated space. */
    memset(builder.data + builder.size, 0, 30000);
    builder.size += 30000;
    assert_chunks(&builder, "eeeeu");
    /* A hole that replaces one batch, then a hole that straddles two. */
    put_segment(&builder);
    memset(builder.data + size, 0, size);
    assert_chunks(&builder, "ehee");
    put_segment(&builder);
    memset(builder.data + size + 30, 0, size);
    assert_chunks(&builder, "eehbe");
    /* A file of only zeros. */
    memset(builder.data, 0, builder.size);
    assert_chunks(&builder, "u");
    builder.size = 5;
    assert_chunks(&builder, "u");
}

static void test_garbage(void **state)
{
    struct builder builder;
    size_t size = put_segment(&builder);

    (void)state;
    memset(builder.data + size, 0xff, size);
    assert_chunks(&builder, "ebee");
    /* Garbage at the start of the file, then at the end. */
    put_segment(&builder);
    memset(builder.data, 'x', size);
    assert_chunks(&builder, "beee");
    put_segment(&builder);
    memset(builder.data + 3 * size, 'x', size);
    assert_chunks(&builder, "eeeb");
}

/* A long corrupt region is split into chunks small enough for Wireshark to save. */
static void test_large_garbage(void **state)
{
    static uint8_t data[3 << 20];
    struct builder builder;
    size_t size = put_segment(&builder);

    (void)state;
    memset(data, 'x', sizeof data);
    memcpy(data, builder.data, size);
    memcpy(data + (300 << 10), builder.data, size);
    memcpy(data + sizeof data - size, builder.data, size);
    assert_buffer_chunks(data, sizeof data, "ebbebbbbbbbbbbbbbbe");
}

static void test_format_detection(void **state)
{
    struct builder builder;
    size_t size = put_segment(&builder);

    (void)state;
    assert_true(kafka_is_plausible_entry(builder.data, KAFKA_BATCH_RECORDS));
    for (int good = 0; good < 2; good++) {
        struct memory_file file = {.data = builder.data, .size = builder.size, .max_read = 100};
        struct kafka_chunk_reader chunks;
        builder.data[size - 1] ^= good != 0 ? 0 : 1;
        kafka_chunk_reader_init(&chunks, memory_file_read, &file);
        assert_int_equal(kafka_chunk_reader_probe_entry(&chunks), good);
        kafka_chunk_reader_free(&chunks);
        builder.data[size - 1] ^= good != 0 ? 0 : 1;
    }
    assert_false(kafka_is_plausible_entry((const uint8_t *)"2026-12-20 10:00:00 INFO Starting the server", 44));
    memset(builder.data, 0, KAFKA_BATCH_RECORDS);
    assert_false(kafka_is_plausible_entry(builder.data, KAFKA_BATCH_RECORDS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_valid_segment), cmocka_unit_test(test_truncated),
        cmocka_unit_test(test_wrong_length),  cmocka_unit_test(test_bit_flips),
        cmocka_unit_test(test_zeros),         cmocka_unit_test(test_garbage),
        cmocka_unit_test(test_large_garbage), cmocka_unit_test(test_format_detection),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
