/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests parsing legacy records (magic 0 and 1) and their wrappers. */
#include "builder.h"

#include "wire/record/legacy.h"

static void test_magic_0(void **state)
{
    struct builder builder = {.size = 0};
    struct kafka_legacy_record record;

    (void)state;
    put_legacy_record(&builder, 0, 5, 0, 0, NULL, "Hello!", 6);
    struct kafka_cursor cursor = open_complete(&builder);
    assert_int_equal(kafka_legacy_record_read(&cursor, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(record.parts, KAFKA_LEGACY_PARTS);
    assert_int_equal(record.offset, 5);
    assert_int_equal(record.size, 20);
    assert_int_equal(record.total_size, 32);
    assert_int_equal(record.magic, 0);
    assert_int_equal(record.timestamp, -1);
    assert_int_equal(record.bounds[KAFKA_LEGACY_TIMESTAMP], 18);
    assert_int_equal(record.bounds[KAFKA_LEGACY_KEY_LENGTH], 18);
    assert_int_equal(record.bounds[KAFKA_LEGACY_VALUE], 26);
    assert_int_equal(record.bounds[KAFKA_LEGACY_PARTS], 32);
    assert_span(cursor.data, &record.key, NULL);
    assert_span(cursor.data, &record.value, "Hello!");
    assert_true(kafka_legacy_record_can_verify_crc(&record));
    assert_int_equal(kafka_legacy_record_compute_crc(&record, cursor.data), record.crc);
    close_cursor(&cursor);
}

/* This record comes from a real client, so its CRC is independent of our implementation. */
static void test_real_client_record(void **state)
{
    static const uint8_t bytes[] = {0, 0, 0,    0,    0,    0,    0, 0, 0, 0, 0,    0x14, 0x8d, 0xc7, 0x95, 0xa2,
                                    0, 0, 0xff, 0xff, 0xff, 0xff, 0, 0, 0, 6, 0x48, 0x65, 0x6c, 0x6c, 0x6f, 0x21};
    struct kafka_cursor cursor = {.data = bytes, .limit = sizeof bytes, .captured = sizeof bytes};
    struct kafka_legacy_record record;

    (void)state;
    assert_int_equal(kafka_legacy_record_read(&cursor, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(record.crc, 0x8dc795a2);
    assert_int_equal(kafka_legacy_record_compute_crc(&record, bytes), 0x8dc795a2);
}

static void test_magic_1(void **state)
{
    struct builder builder = {.size = 0};
    struct kafka_legacy_record record;

    (void)state;
    put_legacy_record(&builder, 1, -1, 8, 1234567890123, "key", "", 0);
    struct kafka_cursor cursor = open_complete(&builder);
    assert_int_equal(kafka_legacy_record_read(&cursor, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(record.offset, -1);
    assert_int_equal(record.attributes, 8);
    assert_int_equal(record.timestamp, 1234567890123);
    assert_span(cursor.data, &record.key, "key");
    assert_span(cursor.data, &record.value, "");
    close_cursor(&cursor);
}

static void test_truncated_and_partial(void **state)
{
    struct builder builder = {.size = 0};
    struct kafka_legacy_record record;

    (void)state;
    put_legacy_record(&builder, 1, 9, 0, 77, "key", "value", 5);
    size_t full_size = builder.size;
    for (size_t size = 0; size < full_size; size++) {
        builder.size = full_size;
        struct kafka_cursor cursor = open_truncated(&builder, size);
        assert_int_equal(kafka_legacy_record_read(&cursor, &record), KAFKA_ITEM_TRUNCATED);
        assert_int_equal(record.captured, size);
        assert_int_equal(record.present, full_size);
        assert_int_equal(record.timestamp, size >= 26 ? 77 : -1);
        assert_false(kafka_legacy_record_can_verify_crc(&record));
        /* A truncated value is limited to its captured bytes. */
        assert_int_equal(record.value.length, size > 37 ? size - 37 : 0);
        close_cursor(&cursor);

        builder.size = size;
        cursor = open_complete(&builder);
        assert_int_equal(kafka_legacy_record_read(&cursor, &record), KAFKA_ITEM_PARTIAL);
        assert_int_equal(record.present, size);
        assert_int_equal(record.total_size, size >= 12 ? full_size : 0);
        close_cursor(&cursor);
    }
}

/* A down-converting broker pads the record set with an empty record whose size exceeds the remaining bytes. */
static void test_down_conversion_padding(void **state)
{
    uint8_t bytes[341] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0, 0, 1, 0x62};
    struct kafka_cursor cursor = {.data = bytes, .limit = sizeof bytes, .captured = sizeof bytes};
    struct kafka_legacy_record record;

    (void)state;
    assert_int_equal(kafka_legacy_record_read(&cursor, &record), KAFKA_ITEM_PARTIAL);
    assert_int_equal(record.error, KAFKA_RECORD_ERROR_NONE);
    assert_int_equal(record.offset, -1);
    assert_int_equal(record.present, sizeof bytes);
    assert_int_equal(record.total_size, 366);
}

static void check_malformed(const struct builder *builder, enum kafka_record_error error, size_t error_offset)
{
    struct kafka_cursor cursor = open_complete(builder);
    struct kafka_legacy_record record;

    assert_int_equal(kafka_legacy_record_read(&cursor, &record), KAFKA_ITEM_MALFORMED);
    assert_int_equal(record.error, error);
    assert_int_equal(record.error_offset, error_offset);
    close_cursor(&cursor);
}

static void test_malformed(void **state)
{
    struct builder builder = {.size = 0};

    (void)state;
    put_legacy_record(&builder, 1, 9, 0, 77, "key", "value", 5);
    set_big_endian(&builder, 8, 13, 4);
    check_malformed(&builder, KAFKA_RECORD_ERROR_LENGTH_TOO_SMALL, 8);
    set_big_endian(&builder, 8, 21, 4); /* large enough only for magic 0 */
    check_malformed(&builder, KAFKA_RECORD_ERROR_LENGTH_TOO_SMALL, 8);
    set_big_endian(&builder, 8, (uint64_t)-1, 4);
    check_malformed(&builder, KAFKA_RECORD_ERROR_LENGTH_TOO_SMALL, 8);

    builder.size = 0;
    put_legacy_record(&builder, 0, 9, 0, 0, NULL, NULL, -1);
    set_big_endian(&builder, 8, 13, 4);
    check_malformed(&builder, KAFKA_RECORD_ERROR_LENGTH_TOO_SMALL, 8);

    builder.size = 0;
    put_legacy_record(&builder, 1, 9, 0, 77, "key", "value", 5);
    set_big_endian(&builder, 26, (uint64_t)-2, 4);
    check_malformed(&builder, KAFKA_RECORD_ERROR_KEY_LENGTH, 26);
    set_big_endian(&builder, 26, 100, 4);
    check_malformed(&builder, KAFKA_RECORD_ERROR_KEY_LENGTH, 26);
    set_big_endian(&builder, 26, 10, 4); /* leaves no space for the value length */
    check_malformed(&builder, KAFKA_RECORD_ERROR_VALUE_LENGTH, 40);
    set_big_endian(&builder, 26, 3, 4);
    set_big_endian(&builder, 33, 6, 4);
    check_malformed(&builder, KAFKA_RECORD_ERROR_VALUE_LENGTH, 33);
    set_big_endian(&builder, 33, 4, 4);
    check_malformed(&builder, KAFKA_RECORD_ERROR_TRAILING_BYTES, 41);
}

/* Parses a wrapper whose decompressed value is `inner`. */
static void read_wrapper(struct kafka_wrapper *wrapper, int magic, int64_t offset, int attributes,
                         const struct builder *inner, bool is_complete)
{
    struct builder builder = {.size = 0};
    struct kafka_legacy_record outer;

    put_legacy_record(&builder, magic, offset, attributes, 99, NULL, "opaque", 6);
    struct kafka_cursor cursor = open_complete(&builder);
    assert_int_equal(kafka_legacy_record_read(&cursor, &outer), KAFKA_ITEM_COMPLETE);
    kafka_wrapper_read(wrapper, &outer, inner->data, inner->size, is_complete);
    close_cursor(&cursor);
}

static void put_inner(struct builder *inner, int magic, int64_t first_offset)
{
    for (int i = 0; i < 3; i++) {
        put_legacy_record(inner, magic, first_offset + i, 0, 10 + i, NULL, "v", 1);
    }
}

static int64_t inner_offset(const struct kafka_wrapper *wrapper, int64_t offset)
{
    struct kafka_legacy_record record = {.offset = offset};

    return kafka_wrapper_offset(wrapper, &record);
}

static int64_t inner_timestamp(const struct kafka_wrapper *wrapper, int64_t timestamp)
{
    struct kafka_legacy_record record = {.timestamp = timestamp};

    return kafka_wrapper_timestamp(wrapper, &record);
}

static void test_wrapper_offsets(void **state)
{
    struct builder inner = {.size = 0};
    struct kafka_wrapper wrapper;

    (void)state;
    put_inner(&inner, 1, 0);
    read_wrapper(&wrapper, 1, 102, KAFKA_CODEC_GZIP, &inner, true);
    assert_int_equal(wrapper.problems, 0);
    assert_int_equal(wrapper.count, 3);
    assert_int_equal(inner_offset(&wrapper, 0), 100);
    assert_int_equal(inner_offset(&wrapper, 2), 102);
    assert_int_equal(inner_timestamp(&wrapper, 11), 11);

    /* Producers send a wrapper offset of 0. */
    read_wrapper(&wrapper, 1, 0, KAFKA_CODEC_GZIP, &inner, true);
    assert_int_equal(wrapper.problems, 0);
    assert_int_equal(inner_offset(&wrapper, 2), 2);

    read_wrapper(&wrapper, 1, 1, KAFKA_CODEC_GZIP, &inner, true);
    assert_int_equal(wrapper.problems, KAFKA_WRAPPER_OFFSET_TOO_LOW);

    /* Inner offsets need not start at 0. */
    inner.size = 0;
    put_inner(&inner, 1, 5);
    read_wrapper(&wrapper, 1, 107, KAFKA_CODEC_GZIP, &inner, true);
    assert_int_equal(inner_offset(&wrapper, 5), 105);

    /* Offsets remain relative if the last inner offset is unknown. */
    read_wrapper(&wrapper, 1, 107, KAFKA_CODEC_GZIP, &inner, false);
    assert_int_equal(inner_offset(&wrapper, 5), 5);
    assert_int_equal(wrapper.problems, 0);

    /* Inner offsets are absolute in magic 0. */
    inner.size = 0;
    put_inner(&inner, 0, 100);
    read_wrapper(&wrapper, 0, 110, KAFKA_CODEC_GZIP, &inner, true);
    assert_int_equal(wrapper.problems, 0);
    assert_int_equal(inner_offset(&wrapper, 101), 101);
}

static void test_wrapper_append_time(void **state)
{
    struct builder inner = {.size = 0};
    struct kafka_wrapper wrapper;

    (void)state;
    put_inner(&inner, 1, 0);
    read_wrapper(&wrapper, 1, 2, KAFKA_CODEC_LZ4 | KAFKA_ATTRIBUTE_LOG_APPEND_TIME, &inner, true);
    assert_int_equal(inner_timestamp(&wrapper, 11), 99);
}

static void test_wrapper_problems(void **state)
{
    struct builder inner = {.size = 0};
    struct builder builder = {.size = 0};
    struct kafka_legacy_record outer;
    struct kafka_wrapper wrapper;

    (void)state;
    put_inner(&inner, 0, 0);
    read_wrapper(&wrapper, 1, 2, KAFKA_CODEC_GZIP, &inner, true);
    assert_int_equal(wrapper.problems, KAFKA_WRAPPER_MAGIC_MISMATCH);
    read_wrapper(&wrapper, 0, 2, KAFKA_CODEC_ZSTD, &inner, true);
    assert_int_equal(wrapper.problems, KAFKA_WRAPPER_BAD_CODEC);

    inner.size = 0;
    put_legacy_record(&inner, 1, 0, KAFKA_CODEC_SNAPPY, 0, NULL, "v", 1);
    read_wrapper(&wrapper, 1, 0, KAFKA_CODEC_GZIP, &inner, true);
    assert_int_equal(wrapper.problems, KAFKA_WRAPPER_NESTED);

    inner.size = 0;
    read_wrapper(&wrapper, 1, 0, KAFKA_CODEC_GZIP, &inner, true);
    assert_int_equal(wrapper.problems, KAFKA_WRAPPER_EMPTY);
    read_wrapper(&wrapper, 1, 0, KAFKA_CODEC_GZIP, &inner, false);
    assert_int_equal(wrapper.problems, 0);

    put_legacy_record(&builder, 1, 0, KAFKA_CODEC_GZIP, 0, NULL, NULL, -1);
    struct kafka_cursor cursor = open_complete(&builder);
    assert_int_equal(kafka_legacy_record_read(&cursor, &outer), KAFKA_ITEM_COMPLETE);
    kafka_wrapper_read(&wrapper, &outer, NULL, 0, true);
    assert_int_equal(wrapper.problems, KAFKA_WRAPPER_NULL_VALUE);
    close_cursor(&cursor);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_magic_0),
        cmocka_unit_test(test_real_client_record),
        cmocka_unit_test(test_magic_1),
        cmocka_unit_test(test_truncated_and_partial),
        cmocka_unit_test(test_down_conversion_padding),
        cmocka_unit_test(test_malformed),
        cmocka_unit_test(test_wrapper_offsets),
        cmocka_unit_test(test_wrapper_append_time),
        cmocka_unit_test(test_wrapper_problems),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
