/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the pseudo-header that accompanies each chunk of a segment. */
#include "builder.h"

#include "wire/segment/pseudo_header.h"

/* A header survives a round trip, and every truncated prefix is rejected. */
static void test_round_trip(void **state)
{
    static const uint8_t index[] = {1, 2, 3};
    const struct kafka_pseudo_header header = {.kind = KAFKA_CHUNK_HOLE,
                                               .partition = 7,
                                               .position = (int64_t)1 << 33,
                                               .size = INT64_MAX,
                                               .base_offset = -1,
                                               .topic_length = 6,
                                               .topic = "orders",
                                               .index_size = sizeof index,
                                               .index = index};
    struct kafka_pseudo_header parsed;
    uint8_t bytes[KAFKA_PSEUDO_HEADER_MAX_SIZE];
    size_t size = kafka_pseudo_header_write(&header, bytes);

    (void)state;
    assert_int_equal(kafka_pseudo_header_read(bytes, sizeof bytes, &parsed), size);
    assert_int_equal(parsed.kind, header.kind);
    assert_int_equal(parsed.partition, header.partition);
    assert_int_equal(parsed.position, header.position);
    assert_int_equal(parsed.size, header.size);
    assert_int_equal(parsed.topic_length, header.topic_length);
    assert_memory_equal(parsed.topic, header.topic, header.topic_length);
    assert_int_equal(parsed.base_offset, header.base_offset);
    assert_int_equal(parsed.index_size, sizeof index);
    assert_memory_equal(parsed.index, index, sizeof index);
    for (size_t length = 0; length < size; length++) {
        assert_int_equal(kafka_pseudo_header_read(bytes, length, &parsed), 0);
    }
}

/* Fields appended by a newer plugin are skipped, but an unknown version or chunk kind is rejected. */
static void test_forward_compatibility(void **state)
{
    const struct kafka_pseudo_header header = {.kind = KAFKA_CHUNK_ENTRY, .partition = -1};
    struct kafka_pseudo_header parsed;
    uint8_t bytes[KAFKA_PSEUDO_HEADER_MAX_SIZE];
    size_t size = kafka_pseudo_header_write(&header, bytes);

    (void)state;
    bytes[KAFKA_PSEUDO_HEADER_LENGTH + 1] = (uint8_t)(size + 9);
    assert_int_equal(kafka_pseudo_header_read(bytes, sizeof bytes, &parsed), size + 9);
    bytes[KAFKA_PSEUDO_HEADER_LENGTH + 1] = (uint8_t)(size - 1);
    assert_int_equal(kafka_pseudo_header_read(bytes, sizeof bytes, &parsed), 0);
    bytes[KAFKA_PSEUDO_HEADER_LENGTH + 1] = (uint8_t)size;
    bytes[KAFKA_PSEUDO_HEADER_KIND] = KAFKA_CHUNK_KINDS;
    assert_int_equal(kafka_pseudo_header_read(bytes, sizeof bytes, &parsed), 0);
    bytes[KAFKA_PSEUDO_HEADER_KIND] = 0;
    bytes[KAFKA_PSEUDO_HEADER_VERSION] = 2;
    assert_int_equal(kafka_pseudo_header_read(bytes, sizeof bytes, &parsed), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_forward_compatibility),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
