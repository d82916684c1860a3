/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests compression to an exact size. */
#include "builder.h"

#include <glib.h>

#include "analyzer/redact/compress.h"
#include "wire/codec/decompress.h"

static const struct kafka_decompress_limits limits = {(size_t)1 << 24, KAFKA_DECOMPRESS_DEFAULT_ZSTD_WINDOW_LOG};

static const struct variant {
    enum kafka_codec codec;
    unsigned notes;
    uint8_t header[16]; /* of the original */
} variants[] = {
    {KAFKA_CODEC_GZIP, 0, {0}},
    {KAFKA_CODEC_ZSTD, 0, {0}},
    {KAFKA_CODEC_SNAPPY, 0, {0}},
    {KAFKA_CODEC_SNAPPY, KAFKA_DECOMPRESS_NOTE_XERIAL, {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0}},
    {KAFKA_CODEC_LZ4, 0, {0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82}},
    {KAFKA_CODEC_LZ4, 0, {0x04, 0x22, 0x4d, 0x18, 0x64, 0x40, 0xa7}},
    {KAFKA_CODEC_LZ4, KAFKA_DECOMPRESS_NOTE_LZ4_OLD_CHECKSUM, {0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x1a}},
};

/* Returns whether the input fits. If so, it must decompress from exactly that size. */
static bool round_trip(struct kafka_compressor *compressor, const struct variant *variant, const GString *input,
                       size_t size)
{
    uint8_t *original = g_malloc0(size);
    const struct kafka_compression job = {
        variant->codec, (const uint8_t *)input->str, input->len, original, g_malloc(size), size};
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    memcpy(original, variant->header, MIN(size, sizeof variant->header));
    bool fits = kafka_compress_exactly(compressor, &job);
    if (fits) {
        assert_true(kafka_decompress(job.codec, job.output, size, &limits, &output, &result));
        assert_int_equal(result.consumed, size);
        assert_int_equal(result.notes, variant->notes);
        assert_int_equal(result.parts, 1);
        assert_int_equal(output.size, input->len);
        assert_memory_equal(output.data, input->str, input->len);
    }
    kafka_buffer_free(&output);
    g_free(job.output);
    g_free(original);
    return fits;
}

static GString *make_records(int count)
{
    GString *text = g_string_new(NULL);

    for (int i = 0; i < count; i++) {
        g_string_append_printf(text, "%06dxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", i);
    }
    return text;
}

/* The largest sizes are those of incompressible data. */
static void test_every_size(void **state)
{
    struct kafka_compressor *compressor = kafka_compressor_new();
    GString *input = make_records(20);

    (void)state;
    for (size_t i = 0; i < G_N_ELEMENTS(variants); i++) {
        for (size_t size = 1; size < input->len + 100; size++) {
            bool fits = round_trip(compressor, &variants[i], input, size);
            assert_true(size < 30 ? !fits : size < input->len / 4 || fits);
        }
    }
    g_string_free(input, TRUE);
    kafka_compressor_free(compressor);
}

static void test_several_blocks(void **state)
{
    struct kafka_compressor *compressor = kafka_compressor_new();
    GString *input = make_records(6000);

    (void)state;
    for (size_t i = 0; i < G_N_ELEMENTS(variants); i++) {
        for (size_t size = input->len + 60; size > input->len / 4; size -= size > input->len ? 7 : 20011) {
            assert_true(round_trip(compressor, &variants[i], input, size));
        }
    }
    g_string_free(input, TRUE);
    kafka_compressor_free(compressor);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_size),
        cmocka_unit_test(test_several_blocks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
