/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests CRC-32 and CRC-32C. */
#include "builder.h"

/* Bitwise reference implementation. */
static uint32_t reference_crc(uint32_t polynomial, const uint8_t *data, size_t size)
{
    uint32_t crc = UINT32_MAX;

    for (size_t i = 0; i < size; i++) {
        crc ^= data[i];
        for (int bit = 0; bit < 8; bit++) {
            crc = crc >> 1 ^ (polynomial & (0U - (crc & 1)));
        }
    }
    return ~crc;
}

static void test_check_values(void **state)
{
    (void)state;
    assert_int_equal(kafka_crc(KAFKA_CRC32C, (const uint8_t *)"123456789", 9), 0xe3069283);
    assert_int_equal(kafka_crc(KAFKA_CRC32, (const uint8_t *)"123456789", 9), 0xcbf43926);
}

static void test_empty(void **state)
{
    (void)state;
    assert_int_equal(kafka_crc(KAFKA_CRC32C, NULL, 0), 0);
    assert_int_equal(kafka_crc(KAFKA_CRC32, NULL, 0), 0);
}

/* Covers sizes up to several SIMD blocks, at varying alignments. */
static void test_sizes_and_alignments(void **state)
{
    static uint8_t data[1100];
    uint32_t random = 1;

    (void)state;
    for (size_t i = 0; i < sizeof data; i++) {
        random = random * 1664525 + 1013904223;
        data[i] = (uint8_t)(random >> 24);
    }
    for (size_t size = 0; size < 1000; size += size < 300 ? 1 : 37) {
        const uint8_t *p = data + size % 17;
        assert_int_equal(kafka_crc(KAFKA_CRC32C, p, size), reference_crc(0x82f63b78, p, size));
        assert_int_equal(kafka_crc(KAFKA_CRC32, p, size), reference_crc(0xedb88320, p, size));
    }
}

static void test_detects_bit_flips(void **state)
{
    uint8_t data[] = "some bytes of a batch";
    uint32_t original = kafka_crc(KAFKA_CRC32C, data, sizeof data);

    (void)state;
    for (size_t bit = 0; bit < 8 * sizeof data; bit++) {
        data[bit / 8] ^= (uint8_t)(1U << bit % 8);
        assert_int_not_equal(kafka_crc(KAFKA_CRC32C, data, sizeof data), original);
        data[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_check_values),
        cmocka_unit_test(test_empty),
        cmocka_unit_test(test_sizes_and_alignments),
        cmocka_unit_test(test_detects_bit_flips),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
