/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that CRC computation and decompression leave the upper halves of the vector registers clear. See
 * wire/codec/vector_state.h for the rationale.
 */
#include "builder.h"

#include <zlib.h>

#include "wire/codec/decompress.h"

#define SIZE 20000 /* ISA-L uses wide registers for inputs of 256 bytes or more */

static uint8_t text[SIZE];

#if defined __x86_64__

#include <cpuid.h>
#include <immintrin.h>

/* XINUSE bits for the upper halves of the YMM registers and of ZMM0-15. */
#define UPPER_HALVES ((1U << 2) | (1U << 6))

static bool upper_halves_in_use(void)
{
    unsigned low;
    unsigned high;

    __asm__ volatile("xgetbv" : "=a"(low), "=d"(high) : "c"(1));
    return (low & UPPER_HALVES) != 0;
}

/* Deliberately not target("avx"), which would make the compiler emit vzeroupper on return. */
static void dirty_upper_halves(void)
{
    __asm__ volatile("vpcmpeqd %%xmm0, %%xmm0, %%xmm0\n\tvinsertf128 $1, %%xmm0, %%ymm0, %%ymm0" ::: "xmm0");
}

__attribute__((target("avx"))) static void clear_upper_halves(void)
{
    _mm256_zeroupper();
}

/* Returns whether the CPU accurately reports register use through XINUSE. */
static bool supports_xinuse(void)
{
    unsigned eax;
    unsigned ebx;
    unsigned ecx;
    unsigned edx;

    if (!__builtin_cpu_supports("avx") || __get_cpuid_count(0xd, 1, &eax, &ebx, &ecx, &edx) == 0 ||
        (eax & (1U << 2)) == 0) {
        return false;
    }
    dirty_upper_halves();
    bool is_detected = upper_halves_in_use();
    clear_upper_halves();
    return is_detected && !upper_halves_in_use();
}

#else

static bool upper_halves_in_use(void)
{
    return false;
}

static void clear_upper_halves(void)
{
}

static bool supports_xinuse(void)
{
    return false;
}

#endif

static void test_checksums(void **state)
{
    (void)state;
    if (!supports_xinuse()) {
        skip();
    }
    for (size_t size = 1; size < sizeof text; size = 2 * size + 1) {
        (void)kafka_crc(KAFKA_CRC32, text, size);
        assert_false(upper_halves_in_use());
        (void)kafka_crc(KAFKA_CRC32C, text, size);
        assert_false(upper_halves_in_use());
    }
}

static void test_gzip(void **state)
{
    uint8_t compressed[2 * SIZE];
    z_stream stream = {.next_in = text, .avail_in = SIZE, .next_out = compressed, .avail_out = sizeof compressed};
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    if (!supports_xinuse()) {
        skip();
    }
    assert_int_equal(deflateInit2(&stream, 9, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
    assert_int_equal(deflate(&stream, Z_FINISH), Z_STREAM_END);
    size_t size = sizeof compressed - stream.avail_out;
    assert_int_equal(deflateEnd(&stream), Z_OK);
    clear_upper_halves();
    struct kafka_decompress_limits limits = {.output = SIZE, .zstd_window_log = 20};
    assert_true(kafka_decompress(KAFKA_CODEC_GZIP, compressed, size, &limits, &output, &result));
    assert_false(upper_halves_in_use());
    assert_int_equal(output.size, SIZE);
    kafka_buffer_free(&output);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_checksums),
        cmocka_unit_test(test_gzip),
    };

    for (size_t i = 0; i < sizeof text; i++) {
        text[i] = (uint8_t)(i * i % 251 % 17);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
