/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests decompression of valid, corrupt and truncated input, and its limits. */
#include "builder.h"

#include <lz4frame.h>
#include <malloc.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>

#include "wire/codec/decompress.h"

static const struct kafka_decompress_limits default_limits = {KAFKA_DECOMPRESS_DEFAULT_OUTPUT,
                                                              KAFKA_DECOMPRESS_DEFAULT_ZSTD_WINDOW_LOG};

/* Test data that compresses about as well as real records, with no run longer than a compression window. */
#define TEXT_SIZE ((size_t)400000)
static uint8_t text[TEXT_SIZE];

struct compressed {
    uint8_t data[2 << 20];
    size_t size;
};

static struct compressed compressed;

static int make_text(void **state)
{
    uint32_t random = 7;

    (void)state;
    for (size_t i = 0; i < TEXT_SIZE; i++) {
        random = random * 1664525 + 1013904223;
        text[i] = (uint8_t)("abcdefgh"[random >> 29]);
    }
    return 0;
}

static void add_gzip(const uint8_t *data, size_t size)
{
    z_stream stream = {0};

    assert_int_equal(deflateInit2(&stream, 6, Z_DEFLATED, 31, 8, Z_DEFAULT_STRATEGY), Z_OK);
    stream.next_in = (Bytef *)data;
    stream.avail_in = (uInt)size;
    stream.next_out = compressed.data + compressed.size;
    stream.avail_out = (uInt)(sizeof compressed.data - compressed.size);
    assert_int_equal(deflate(&stream, Z_FINISH), Z_STREAM_END);
    compressed.size += stream.total_out;
    assert_int_equal(deflateEnd(&stream), Z_OK);
}

static void add_snappy_block(const uint8_t *data, size_t size)
{
    size_t written = sizeof compressed.data - compressed.size;

    assert_int_equal(snappy_compress((const char *)data, size, (char *)compressed.data + compressed.size, &written),
                     SNAPPY_OK);
    compressed.size += written;
}

static void add(const void *data, size_t size)
{
    memcpy(compressed.data + compressed.size, data, size);
    compressed.size += size;
}

static void add_xerial(const uint8_t *data, size_t size, size_t block_size, const char *version_words)
{
    add("\x82SNAPPY\0", 8);
    add(version_words, 8);
    for (size_t at = 0; at < size; at += block_size) {
        size_t length_at = compressed.size;
        size_t part = size - at < block_size ? size - at : block_size;
        compressed.size += 4;
        add_snappy_block(data + at, part);
        size_t length = compressed.size - length_at - 4;
        for (int i = 0; i < 4; i++) {
            compressed.data[length_at + (size_t)i] = (uint8_t)(length >> (24 - 8 * i));
        }
    }
}

static void add_lz4(const uint8_t *data, size_t size, LZ4F_preferences_t *preferences)
{
    size_t written = LZ4F_compressFrame(compressed.data + compressed.size, sizeof compressed.data - compressed.size,
                                        data, size, preferences);

    assert_false(LZ4F_isError(written));
    compressed.size += written;
}

static void add_zstd(const uint8_t *data, size_t size, bool with_content_size, bool with_checksum)
{
    ZSTD_CCtx *context = ZSTD_createCCtx();
    ZSTD_inBuffer in = {data, size, 0};
    ZSTD_outBuffer out = {compressed.data + compressed.size, sizeof compressed.data - compressed.size, 0};

    (void)ZSTD_CCtx_setParameter(context, ZSTD_c_contentSizeFlag, with_content_size);
    (void)ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, with_checksum);
    if (with_content_size) {
        (void)ZSTD_CCtx_setPledgedSrcSize(context, size);
    } else {
        /* Feed half the input first, so that the size is unknown when the frame header is written. */
        ZSTD_inBuffer first = {data, size / 2, 0};
        while (first.pos < first.size) {
            assert_false(ZSTD_isError(ZSTD_compressStream2(context, &out, &first, ZSTD_e_continue)));
        }
        in.pos = first.pos;
    }
    assert_int_equal(ZSTD_compressStream2(context, &out, &in, ZSTD_e_end), 0);
    compressed.size += out.pos;
    (void)ZSTD_freeCCtx(context);
}

/* Decompresses a heap copy of the first `size` compressed bytes and checks that the result is consistent. */
static bool decompress_prefix(enum kafka_codec codec, size_t size, const struct kafka_decompress_limits *limits,
                              struct kafka_buffer *output, struct kafka_decompress_result *result)
{
    uint8_t *copy = malloc(size > 0 ? size : 1);

    memcpy(copy, compressed.data, size);
    bool ok = kafka_decompress(codec, copy, size, limits, output, result);
    free(copy);
    assert_int_equal(ok, result->error == KAFKA_DECOMPRESS_NONE);
    assert_true(result->consumed <= size);
    assert_true(result->error_offset <= size);
    return ok;
}

/* Asserts that the compressed data decompresses to the first `size` bytes of `text`. */
static void check_round_trip(enum kafka_codec codec, size_t size, unsigned parts, unsigned notes)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    assert_true(decompress_prefix(codec, compressed.size, &default_limits, &output, &result));
    assert_int_equal(output.size, size);
    if (size > 0) {
        assert_memory_equal(output.data, text, size);
    }
    assert_int_equal(result.parts, parts);
    assert_int_equal(result.notes, notes);
    kafka_buffer_free(&output);
}

/* A limit equal to the output size succeeds. Any smaller limit fails and frees the output buffer. */
static void check_limit(enum kafka_codec codec, size_t size)
{
    struct kafka_decompress_limits limits = default_limits;
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    limits.output = size;
    assert_true(decompress_prefix(codec, compressed.size, &limits, &output, &result));
    assert_int_equal(output.size, size);
    limits.output = size - 1;
    assert_false(decompress_prefix(codec, compressed.size, &limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_LIMIT);
    assert_null(output.data);
    assert_int_equal(output.size, 0);
    limits.output = 0;
    assert_false(decompress_prefix(codec, compressed.size, &limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_LIMIT);
    kafka_buffer_free(&output);
}

/*
 * Truncates the input at many lengths. Each must be reported as truncated and produce a prefix of `text`, and the
 * longest prefix must have at least `min_output` bytes.
 */
static void check_truncated(enum kafka_codec codec, size_t min_output)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;
    size_t max_output = 0;

    for (size_t size = 0; size < compressed.size; size++) {
        bool is_edge = size < 64 || compressed.size - size <= 64;
        if (!is_edge && size % 997 != 0) {
            continue;
        }
        assert_false(decompress_prefix(codec, size, &default_limits, &output, &result));
        assert_int_equal(result.error, KAFKA_DECOMPRESS_TRUNCATED);
        assert_true(output.size <= TEXT_SIZE);
        if (output.size > 0) {
            assert_memory_equal(output.data, text, output.size);
        }
        max_output = output.size > max_output ? output.size : max_output;
    }
    assert_true(max_output >= min_output);
    kafka_buffer_free(&output);
}

/* Corrupts the last quarter of the input and asserts that the first half of `text` is still recovered. */
static void check_corrupt(enum kafka_codec codec)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;
    size_t at = compressed.size - compressed.size / 4;

    memset(compressed.data + at, 0xff, 64);
    assert_false(decompress_prefix(codec, compressed.size, &default_limits, &output, &result));
    assert_int_not_equal(result.error, KAFKA_DECOMPRESS_LIMIT);
    assert_true(output.size >= TEXT_SIZE / 2);
    assert_memory_equal(output.data, text, TEXT_SIZE / 2);
    assert_true(result.error_offset <= compressed.size);
    kafka_buffer_free(&output);
}

static void test_names(void **state)
{
    (void)state;
    assert_string_equal(kafka_codec_name(KAFKA_CODEC_ZSTD), "zstd");
    assert_string_equal(kafka_codec_name((enum kafka_codec)5), "unknown");
    assert_string_equal(kafka_decompress_error_text(KAFKA_DECOMPRESS_NONE), "no error");
    assert_string_equal(kafka_decompress_error_text((enum kafka_decompress_error)99), "unknown error");
}

static void test_none_and_unknown(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    assert_true(kafka_decompress(KAFKA_CODEC_NONE, text, 10, &default_limits, &output, &result));
    assert_int_equal(output.size, 0);
    for (int codec = 5; codec < 8; codec++) {
        assert_false(kafka_decompress((enum kafka_codec)codec, text, 10, &default_limits, &output, &result));
        assert_int_equal(result.error, KAFKA_DECOMPRESS_UNKNOWN_CODEC);
    }
    assert_null(output.data);
}

static void test_gzip(void **state)
{
    (void)state;
    compressed.size = 0;
    add_gzip(text, TEXT_SIZE);
    check_round_trip(KAFKA_CODEC_GZIP, TEXT_SIZE, 1, 0);
    check_limit(KAFKA_CODEC_GZIP, TEXT_SIZE);
    check_truncated(KAFKA_CODEC_GZIP, TEXT_SIZE);
    check_corrupt(KAFKA_CODEC_GZIP);
}

/* The error offset must never point past the end of the input. */
static void test_gzip_garbage(void **state)
{
    static const uint8_t header[] = {0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3};
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;
    uint32_t random = 1;

    (void)state;
    for (int run = 0; run < 20000; run++) {
        compressed.size = 0;
        add(header, sizeof header);
        size_t size = sizeof header + 1 + (size_t)run % 24;
        while (compressed.size < size) {
            random = random * 1664525 + 1013904223;
            compressed.data[compressed.size++] = (uint8_t)(random >> 24);
        }
        (void)decompress_prefix(KAFKA_CODEC_GZIP, compressed.size, &default_limits, &output, &result);
    }
    kafka_buffer_free(&output);
}

/*
 * The output must not depend on uninitialized memory. The inputs are random dynamic Huffman blocks, many with
 * incomplete codes. mallopt() has no effect under sanitizers.
 */
static void test_gzip_is_deterministic(void **state)
{
    static const uint8_t header[] = {0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3};
    struct kafka_buffer outputs[2] = {{0}, {0}};
    struct kafka_decompress_result results[2];
    uint32_t random = 1;

    (void)state;
    for (int run = 0; run < 20000; run++) {
        compressed.size = 0;
        add(header, sizeof header);
        size_t size = sizeof header + 16 + (size_t)run % 64;
        while (compressed.size < size) {
            random = random * 1664525 + 1013904223;
            compressed.data[compressed.size++] = (uint8_t)(random >> 24);
        }
        /* Make it a final block with dynamic Huffman codes. */
        compressed.data[sizeof header] = (uint8_t)(compressed.data[sizeof header] & 0xf8) | 5;
        for (int i = 0; i < 2; i++) {
            (void)mallopt(M_PERTURB, i == 0 ? 0x55 : 0xaa);
            (void)decompress_prefix(KAFKA_CODEC_GZIP, compressed.size, &default_limits, &outputs[i], &results[i]);
        }
        assert_int_equal(results[0].error, results[1].error);
        assert_int_equal(results[0].error_offset, results[1].error_offset);
        assert_int_equal(outputs[0].size, outputs[1].size);
        assert_true(outputs[0].size == 0 || memcmp(outputs[0].data, outputs[1].data, outputs[0].size) == 0);
    }
    (void)mallopt(M_PERTURB, 0);
    kafka_buffer_free(&outputs[0]);
    kafka_buffer_free(&outputs[1]);
}

static void test_gzip_members(void **state)
{
    (void)state;
    compressed.size = 0;
    add_gzip(text, 1000);
    add_gzip(text + 1000, 0);
    add_gzip(text + 1000, 500);
    check_round_trip(KAFKA_CODEC_GZIP, 1500, 3, 0);
    add("rest", 4);
    check_round_trip(KAFKA_CODEC_GZIP, 1500, 3, KAFKA_DECOMPRESS_NOTE_TRAILING_BYTES);
}

static void test_gzip_checksum(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add_gzip(text, 1000);
    compressed.data[compressed.size - 8] ^= 1;
    assert_false(decompress_prefix(KAFKA_CODEC_GZIP, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CHECKSUM);
    assert_int_equal(output.size, 1000);
    compressed.data[0] = 0;
    assert_false(decompress_prefix(KAFKA_CODEC_GZIP, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CORRUPT);
    assert_non_null(result.detail);
    kafka_buffer_free(&output);
}

/* 100 MiB of zeros compress to about 100 KB. */
static void test_gzip_bomb(void **state)
{
    static uint8_t zeros[1 << 20];
    z_stream stream = {0};
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    assert_int_equal(deflateInit2(&stream, 9, Z_DEFLATED, 31, 8, Z_DEFAULT_STRATEGY), Z_OK);
    stream.next_out = compressed.data;
    stream.avail_out = sizeof compressed.data;
    for (int i = 0; i < 100; i++) {
        stream.next_in = zeros;
        stream.avail_in = sizeof zeros;
        (void)deflate(&stream, i == 99 ? Z_FINISH : Z_NO_FLUSH);
    }
    compressed.size = stream.total_out;
    (void)deflateEnd(&stream);
    assert_true(compressed.size < 200000);
    assert_false(decompress_prefix(KAFKA_CODEC_GZIP, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_LIMIT);
    assert_null(output.data);
}

static void test_snappy_raw(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add_snappy_block(text, TEXT_SIZE);
    check_round_trip(KAFKA_CODEC_SNAPPY, TEXT_SIZE, 1, 0);
    check_limit(KAFKA_CODEC_SNAPPY, TEXT_SIZE);
    assert_false(decompress_prefix(KAFKA_CODEC_SNAPPY, compressed.size - 1, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CORRUPT);
    assert_int_equal(output.size, 0);
    compressed.size = 0;
    assert_false(decompress_prefix(KAFKA_CODEC_SNAPPY, 0, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_TRUNCATED);
    kafka_buffer_free(&output);
}

static void test_snappy_implausible_length(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add("\xff\xff\xff\x0f\x00x", 6); /* declares 32 MiB but contains one byte */
    assert_false(decompress_prefix(KAFKA_CODEC_SNAPPY, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CORRUPT);
    assert_null(output.data);
}

/* A run of identical bytes has the highest possible ratio, which must not be rejected as implausible. */
static void test_snappy_best_ratio(void **state)
{
    static uint8_t zeros[1 << 20];
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add_snappy_block(zeros, sizeof zeros);
    assert_true(decompress_prefix(KAFKA_CODEC_SNAPPY, compressed.size, &default_limits, &output, &result));
    assert_int_equal(output.size, sizeof zeros);
    kafka_buffer_free(&output);
}

static void test_snappy_xerial(void **state)
{
    static const size_t block_sizes[] = {TEXT_SIZE, 32768, 1024, 33};

    (void)state;
    for (size_t i = 0; i < sizeof block_sizes / sizeof block_sizes[0]; i++) {
        size_t blocks = (TEXT_SIZE + block_sizes[i] - 1) / block_sizes[i];
        compressed.size = 0;
        add_xerial(text, TEXT_SIZE, block_sizes[i], "\0\0\0\1\0\0\0\1");
        check_round_trip(KAFKA_CODEC_SNAPPY, TEXT_SIZE, (unsigned)blocks, KAFKA_DECOMPRESS_NOTE_XERIAL);
        check_limit(KAFKA_CODEC_SNAPPY, TEXT_SIZE);
    }
    compressed.size = 0;
    add_xerial(text, 5000, 1000, "\1\0\0\0\1\0\0\0");
    check_round_trip(KAFKA_CODEC_SNAPPY, 5000, 5, KAFKA_DECOMPRESS_NOTE_XERIAL | KAFKA_DECOMPRESS_NOTE_XERIAL_SWAPPED);
    add_xerial(text + 5000, 1000, 1000, "\0\0\0\1\0\0\0\1"); /* concatenated stream */
    check_round_trip(KAFKA_CODEC_SNAPPY, 6000, 6, KAFKA_DECOMPRESS_NOTE_XERIAL | KAFKA_DECOMPRESS_NOTE_XERIAL_SWAPPED);
    compressed.size = 0;
    add_xerial(text, 0, 1, "\0\0\0\1\0\0\0\1");
    check_round_trip(KAFKA_CODEC_SNAPPY, 0, 0, KAFKA_DECOMPRESS_NOTE_XERIAL);
}

static void test_snappy_xerial_errors(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add_xerial(text, 5000, 1000, "\0\0\0\1\0\0\0\1");
    assert_false(decompress_prefix(KAFKA_CODEC_SNAPPY, compressed.size - 1, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_TRUNCATED);
    assert_int_equal(output.size, 4000);
    assert_memory_equal(output.data, text, 4000);
    assert_int_equal(result.parts, 4);
    assert_false(decompress_prefix(KAFKA_CODEC_SNAPPY, 15, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_TRUNCATED);
    assert_false(decompress_prefix(KAFKA_CODEC_SNAPPY, 18, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_TRUNCATED);
    compressed.data[16] = 0x80;
    assert_false(decompress_prefix(KAFKA_CODEC_SNAPPY, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CORRUPT);
    compressed.size = 0;
    add_xerial(text, TEXT_SIZE, 32768, "\0\0\0\1\0\0\0\1");
    check_corrupt(KAFKA_CODEC_SNAPPY);
    kafka_buffer_free(&output);
}

static void test_snappy_framing(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add("\xff\x06\x00\x00sNaPpY", 10);
    assert_false(decompress_prefix(KAFKA_CODEC_SNAPPY, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_SNAPPY_FRAMING);
}

static void test_lz4(void **state)
{
    (void)state;
    for (int i = 0; i < 16; i++) {
        LZ4F_preferences_t preferences = LZ4F_INIT_PREFERENCES;
        preferences.frameInfo.blockMode = (i & 1) != 0 ? LZ4F_blockIndependent : LZ4F_blockLinked;
        preferences.frameInfo.contentChecksumFlag = (i & 2) != 0 ? LZ4F_contentChecksumEnabled : LZ4F_noContentChecksum;
        preferences.frameInfo.blockChecksumFlag = (i & 4) != 0 ? LZ4F_blockChecksumEnabled : LZ4F_noBlockChecksum;
        preferences.frameInfo.contentSize = (i & 8) != 0 ? TEXT_SIZE : 0;
        compressed.size = 0;
        add_lz4(text, TEXT_SIZE, &preferences);
        check_round_trip(KAFKA_CODEC_LZ4, TEXT_SIZE, 1, 0);
        check_limit(KAFKA_CODEC_LZ4, TEXT_SIZE);
        check_truncated(KAFKA_CODEC_LZ4, TEXT_SIZE);
        if ((i & 6) != 0) { /* corrupt literals are undetectable without a checksum */
            check_corrupt(KAFKA_CODEC_LZ4);
        }
    }
}

static void test_lz4_frames(void **state)
{
    (void)state;
    compressed.size = 0;
    add_lz4(text, 1000, NULL);
    add_lz4(text + 1000, 500, NULL);
    check_round_trip(KAFKA_CODEC_LZ4, 1500, 2, KAFKA_DECOMPRESS_NOTE_LZ4_LATER_FRAME);
    add("rest", 4);
    check_round_trip(KAFKA_CODEC_LZ4, 1500, 2,
                     KAFKA_DECOMPRESS_NOTE_LZ4_LATER_FRAME | KAFKA_DECOMPRESS_NOTE_TRAILING_BYTES);
    compressed.size = 0;
    add_lz4(text, 0, NULL);
    check_round_trip(KAFKA_CODEC_LZ4, 0, 1, 0);
}

/* Old clients write the header checksum 0x1a instead of 0x82. Any other value is an error. */
static void test_lz4_legacy_checksum(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;
    LZ4F_preferences_t preferences = LZ4F_INIT_PREFERENCES;

    (void)state;
    preferences.frameInfo.blockMode = LZ4F_blockIndependent;
    compressed.size = 0;
    add_lz4(text, 1000, &preferences);
    assert_memory_equal(compressed.data, "\x04\x22\x4d\x18\x60\x40\x82", 7);
    compressed.data[6] = 0x1a;
    check_round_trip(KAFKA_CODEC_LZ4, 1000, 1, KAFKA_DECOMPRESS_NOTE_LZ4_OLD_CHECKSUM);
    compressed.data[6] = 0x1b;
    assert_false(decompress_prefix(KAFKA_CODEC_LZ4, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CHECKSUM);
    assert_int_equal(output.size, 0);
    kafka_buffer_free(&output);
}

static void test_lz4_errors(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;
    LZ4F_preferences_t preferences = LZ4F_INIT_PREFERENCES;

    (void)state;
    preferences.frameInfo.contentChecksumFlag = LZ4F_contentChecksumEnabled;
    compressed.size = 0;
    add_lz4(text, 1000, &preferences);
    compressed.data[compressed.size - 1] ^= 1;
    assert_false(decompress_prefix(KAFKA_CODEC_LZ4, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CHECKSUM);
    assert_int_equal(output.size, 1000);
    compressed.data[0] = 0;
    assert_false(decompress_prefix(KAFKA_CODEC_LZ4, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CORRUPT);
    assert_int_equal(output.size, 0);
    kafka_buffer_free(&output);
}

static void test_zstd(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        compressed.size = 0;
        add_zstd(text, TEXT_SIZE, (i & 1) != 0, (i & 2) != 0);
        check_round_trip(KAFKA_CODEC_ZSTD, TEXT_SIZE, 1, 0);
        check_limit(KAFKA_CODEC_ZSTD, TEXT_SIZE);
        check_truncated(KAFKA_CODEC_ZSTD, (i & 2) != 0 ? TEXT_SIZE : TEXT_SIZE / 2);
        check_corrupt(KAFKA_CODEC_ZSTD);
    }
}

static void test_zstd_frames(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add_zstd(text, 1000, false, false);
    add("\x50\x2a\x4d\x18\x03\0\0\0xyz", 11); /* skippable frame */
    add_zstd(text + 1000, 500, true, true);
    check_round_trip(KAFKA_CODEC_ZSTD, 1500, 3, 0);
    compressed.data[compressed.size - 1] ^= 1;
    assert_false(decompress_prefix(KAFKA_CODEC_ZSTD, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CHECKSUM);
    assert_int_equal(output.size, 1500);
    compressed.data[compressed.size - 1] ^= 1;
    size_t rest = compressed.size;
    add("rest", 4);
    assert_false(decompress_prefix(KAFKA_CODEC_ZSTD, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CORRUPT);
    assert_int_equal(result.error_offset, rest);
    assert_int_equal(output.size, 1500);
    kafka_buffer_free(&output);
}

/* The output of a valid block is preserved when the next block header is invalid. */
static void test_bad_block_header(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add("\x28\xb5\x2f\xfd\x00\x00", 6);
    add("\x20\x00\x00half", 7); /* raw block, 4 bytes */
    add("\x06\x00\x00rest", 7); /* reserved block type */
    assert_false(decompress_prefix(KAFKA_CODEC_ZSTD, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CORRUPT);
    assert_int_equal(output.size, 4);
    assert_memory_equal(output.data, "half", 4);

    compressed.size = 0;
    add("\x04\x22\x4d\x18\x60\x40\x82", 7);
    add("\x04\x00\x00\x80half", 8); /* uncompressed block, 4 bytes */
    add("\xff\xff\xff\x7frest", 8); /* exceeds the maximum block size */
    assert_false(decompress_prefix(KAFKA_CODEC_LZ4, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CORRUPT);
    assert_int_equal(output.size, 4);
    assert_memory_equal(output.data, "half", 4);
    kafka_buffer_free(&output);
}

static void test_zstd_window(void **state)
{
    struct kafka_decompress_limits limits = default_limits;
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add("\x28\xb5\x2f\xfd\x00\x88\x01\x00\x00", 9); /* window size 2^27, empty block */
    check_round_trip(KAFKA_CODEC_ZSTD, 0, 1, 0);
    limits.zstd_window_log = 26;
    assert_false(decompress_prefix(KAFKA_CODEC_ZSTD, compressed.size, &limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_WINDOW);
    compressed.data[5] = 0x90; /* 2^28 */
    assert_false(decompress_prefix(KAFKA_CODEC_ZSTD, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_WINDOW);
    kafka_buffer_free(&output);
}

/* The frame declares 256 bytes of content, but its only block is empty. */
static void test_zstd_wrong_content_size(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add("\x28\xb5\x2f\xfd\x60\x00\x00\x01\x00\x00", 10);
    assert_false(decompress_prefix(KAFKA_CODEC_ZSTD, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_CORRUPT);
    kafka_buffer_free(&output);
}

/* Nothing is decompressed if the declared content size exceeds the limit. */
static void test_zstd_declared_too_large(void **state)
{
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add("\x28\xb5\x2f\xfd\xe0\xff\xff\xff\xff\xff\xff\xff\x0f\x01\x00\x00", 16);
    assert_false(decompress_prefix(KAFKA_CODEC_ZSTD, compressed.size, &default_limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_LIMIT);
    assert_null(output.data);
}

/* The buffer is reused across batches, and a limit below its capacity is still enforced. */
static void test_buffer_is_reused(void **state)
{
    struct kafka_decompress_limits limits = default_limits;
    struct kafka_buffer output = {0};
    struct kafka_decompress_result result;

    (void)state;
    compressed.size = 0;
    add_zstd(text, TEXT_SIZE, false, false);
    assert_true(decompress_prefix(KAFKA_CODEC_ZSTD, compressed.size, &default_limits, &output, &result));
    uint8_t *data = output.data;
    compressed.size = 0;
    add_lz4(text, 1000, NULL);
    limits.output = 1000;
    assert_true(decompress_prefix(KAFKA_CODEC_LZ4, compressed.size, &limits, &output, &result));
    assert_ptr_equal(output.data, data);
    assert_int_equal(output.size, 1000);
    limits.output = 999;
    assert_false(decompress_prefix(KAFKA_CODEC_LZ4, compressed.size, &limits, &output, &result));
    assert_int_equal(result.error, KAFKA_DECOMPRESS_LIMIT);
    assert_null(output.data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_none_and_unknown),
        cmocka_unit_test(test_gzip),
        cmocka_unit_test(test_gzip_garbage),
        cmocka_unit_test(test_gzip_is_deterministic),
        cmocka_unit_test(test_gzip_members),
        cmocka_unit_test(test_gzip_checksum),
        cmocka_unit_test(test_gzip_bomb),
        cmocka_unit_test(test_snappy_raw),
        cmocka_unit_test(test_snappy_implausible_length),
        cmocka_unit_test(test_snappy_best_ratio),
        cmocka_unit_test(test_snappy_xerial),
        cmocka_unit_test(test_snappy_xerial_errors),
        cmocka_unit_test(test_snappy_framing),
        cmocka_unit_test(test_lz4),
        cmocka_unit_test(test_lz4_frames),
        cmocka_unit_test(test_lz4_legacy_checksum),
        cmocka_unit_test(test_lz4_errors),
        cmocka_unit_test(test_zstd),
        cmocka_unit_test(test_zstd_frames),
        cmocka_unit_test(test_bad_block_header),
        cmocka_unit_test(test_zstd_window),
        cmocka_unit_test(test_zstd_wrong_content_size),
        cmocka_unit_test(test_zstd_declared_too_large),
        cmocka_unit_test(test_buffer_is_reused),
    };

    return cmocka_run_group_tests(tests, make_text, NULL);
}
