/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests parsing the records of a batch. */
#include "builder.h"

#include "wire/record/batch_check.h"
#include "wire/record/record.h"

static const struct batch_values default_batch = {
    .base_offset = 1000,
    .last_offset_delta = 2,
    .base_timestamp = 5000,
    .max_timestamp = 5100,
    .producer_id = 42,
    .base_sequence = INT32_MAX - 1,
    .record_count = 3,
};

/* A parsed batch with an iterator over its records. */
struct fixture {
    struct builder builder;
    struct kafka_cursor cursor;
    struct kafka_batch batch;
    struct kafka_record_iterator iterator;
};

static void open_batch(struct fixture *fixture, const struct batch_values *values, const struct builder *records)
{
    fixture->builder.size = 0;
    put_batch(&fixture->builder, values, records->data, records->size);
    fixture->cursor = open_complete(&fixture->builder);
    assert_int_equal(kafka_batch_read(&fixture->cursor, &fixture->batch), KAFKA_ITEM_COMPLETE);
    kafka_records_init(&fixture->iterator, &fixture->batch, &fixture->cursor);
}

static void put_three_records(struct builder *records)
{
    put_record(records, 0, 0, "key", "value");
    put_record(records, -7, 1, NULL, NULL);
    put_record(records, 100, 2, "", "");
}

static unsigned walk(struct fixture *fixture)
{
    struct kafka_record record;

    while (kafka_records_next(&fixture->iterator, &record) != KAFKA_ITEM_END) {
    }
    return kafka_batch_check_records(&fixture->batch, &fixture->iterator.stats);
}

static void test_three_records(void **state)
{
    struct builder records = {.size = 0};
    struct fixture fixture;
    struct kafka_record record;

    (void)state;
    put_three_records(&records);
    open_batch(&fixture, &default_batch, &records);

    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(record.parts, KAFKA_RECORD_PARTS);
    assert_int_equal(record.bounds[KAFKA_RECORD_LENGTH], 61);
    assert_int_equal(record.bounds[KAFKA_RECORD_ATTRIBUTES], 62);
    assert_int_equal(record.bounds[KAFKA_RECORD_KEY], 66);
    assert_int_equal(record.bounds[KAFKA_RECORD_VALUE_LENGTH], 69);
    assert_int_equal(record.bounds[KAFKA_RECORD_VALUE], 70);
    assert_int_equal(record.bounds[KAFKA_RECORD_HEADER_COUNT], 75);
    assert_int_equal(record.bounds[KAFKA_RECORD_PARTS], 76);
    assert_int_equal(record.end, 76);
    assert_span(fixture.cursor.data, &record.key, "key");
    assert_span(fixture.cursor.data, &record.value, "value");
    assert_int_equal(record.offset, 1000);
    assert_int_equal(record.timestamp, 5000);
    assert_int_equal(record.sequence, INT32_MAX - 1);

    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_span(fixture.cursor.data, &record.key, NULL);
    assert_span(fixture.cursor.data, &record.value, NULL);
    assert_int_equal(record.offset, 1001);
    assert_int_equal(record.timestamp, 4993);
    assert_int_equal(record.sequence, INT32_MAX);

    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_span(fixture.cursor.data, &record.key, "");
    assert_span(fixture.cursor.data, &record.value, "");
    assert_int_equal(record.timestamp, 5100);
    assert_int_equal(record.sequence, 0);

    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_END);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_END);
    assert_int_equal(fixture.iterator.stats.count, 3);
    assert_int_equal(fixture.iterator.stats.status, KAFKA_ITEM_END);
    assert_int_equal(fixture.iterator.stats.max_create_timestamp, 5100);
    assert_int_equal(kafka_batch_check_records(&fixture.batch, &fixture.iterator.stats), 0);
    close_cursor(&fixture.cursor);
}

static void test_log_append_time(void **state)
{
    struct builder records = {.size = 0};
    struct batch_values values = default_batch;
    struct fixture fixture;
    struct kafka_record record;

    (void)state;
    put_three_records(&records);
    values.attributes = KAFKA_ATTRIBUTE_LOG_APPEND_TIME;
    values.max_timestamp = 1;
    open_batch(&fixture, &values, &records);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(record.timestamp, 1);
    assert_int_equal(walk(&fixture), 0); /* the log append time may precede the create times */
    close_cursor(&fixture.cursor);
}

static void test_producer_without_max_timestamp(void **state)
{
    struct builder records = {.size = 0};
    struct batch_values values = default_batch;
    struct fixture fixture;

    (void)state;
    put_three_records(&records);
    values.max_timestamp = -1;
    open_batch(&fixture, &values, &records);
    assert_int_equal(walk(&fixture), 0); /* the broker fills in the maximum timestamp */
    close_cursor(&fixture.cursor);
}

static void test_extreme_deltas(void **state)
{
    struct builder records = {.size = 0};
    struct batch_values values = default_batch;
    struct fixture fixture;
    struct kafka_record record;

    (void)state;
    put_record(&records, INT64_MAX, INT32_MAX, NULL, NULL);
    put_record(&records, INT64_MIN, INT32_MIN, NULL, NULL);
    values.base_offset = INT64_MAX;
    values.record_count = 2;
    open_batch(&fixture, &values, &records);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(record.timestamp_delta, INT64_MAX);
    assert_int_equal(record.offset_delta, INT32_MAX);
    assert_int_equal(record.offset, INT64_MIN + INT32_MAX - 1); /* wraps around */
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(record.timestamp_delta, INT64_MIN);
    assert_int_equal(record.offset_delta, INT32_MIN);
    close_cursor(&fixture.cursor);
}

static void test_headers(void **state)
{
    struct builder body = {.size = 0};
    struct builder records = {.size = 0};
    struct batch_values values = default_batch;
    struct fixture fixture;
    struct kafka_record record;
    struct kafka_record_headers headers;
    struct kafka_record_header header;

    (void)state;
    put_record_fields(&body, 0, 2, "k", "v");
    put_varint(&body, 4);
    put_varint_text(&body, "trace");
    put_varint_text(&body, "1");
    put_varint_text(&body, "trace");
    put_varint_text(&body, NULL);
    put_varint_text(&body, "");
    put_varint_text(&body, "");
    put_varint_text(&body, "last");
    put_varint_text(&body, "x");
    put_record_body(&records, &body);
    values.record_count = 1;
    open_batch(&fixture, &values, &records);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(record.header_count, 4);
    kafka_record_headers_init(&headers, &record, fixture.cursor.data);

    static const char *const expected[][2] = {{"trace", "1"}, {"trace", NULL}, {"", ""}, {"last", "x"}};
    size_t at = record.bounds[KAFKA_RECORD_HEADERS];
    for (int i = 0; i < 4; i++) {
        assert_true(kafka_record_headers_next(&headers, &header));
        assert_int_equal(header.offset, at);
        assert_span(fixture.cursor.data, &header.key, expected[i][0]);
        assert_span(fixture.cursor.data, &header.value, expected[i][1]);
        assert_int_equal(header.value_offset, header.key.offset + header.key.length);
        at = header.end;
    }
    assert_int_equal(at, record.end);
    assert_false(kafka_record_headers_next(&headers, &header));
    assert_int_equal(walk(&fixture), 0);
    close_cursor(&fixture.cursor);
}

/* Puts `body` between two valid records. Asserts that it is malformed and that the next record is still parsed. */
static void check_bad_body(const struct builder *body, enum kafka_record_error error, size_t error_in_body,
                           int headers_before)
{
    struct builder records = {.size = 0};
    struct fixture fixture;
    struct kafka_record record;
    struct kafka_record_headers headers;
    struct kafka_record_header header;

    put_record(&records, 0, 0, "key", "value");
    size_t start = 61 + records.size;
    put_record_body(&records, body);
    put_record(&records, 0, 2, "key", "value");
    open_batch(&fixture, &default_batch, &records);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_MALFORMED);
    assert_int_equal(record.error, error);
    assert_int_equal(record.bounds[0], start);
    assert_int_equal(record.error_offset, start + 1 + error_in_body);
    kafka_record_headers_init(&headers, &record, fixture.cursor.data);
    int found = 0;
    while (kafka_record_headers_next(&headers, &header)) {
        found++;
    }
    assert_int_equal(found, headers_before);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(record.offset_delta, 2);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_END);
    assert_int_equal(kafka_batch_check_records(&fixture.batch, &fixture.iterator.stats), KAFKA_BATCH_BAD_RECORD);
    close_cursor(&fixture.cursor);
}

static void test_bad_lengths(void **state)
{
    struct builder body = {.size = 0};

    (void)state;
    put8(&body, 0);
    put_varint(&body, 0);
    put_varint(&body, 1);
    put_varint(&body, -2);
    put_varint_text(&body, "v");
    put_varint(&body, 0);
    check_bad_body(&body, KAFKA_RECORD_ERROR_KEY_LENGTH, 3, 0);

    body.size = 3;
    put_varint(&body, 1);
    put8(&body, 'k');
    put_varint(&body, 9); /* exceeds the remaining bytes */
    put_varint(&body, 0);
    check_bad_body(&body, KAFKA_RECORD_ERROR_VALUE_LENGTH, 5, 0);

    body.size = 0;
    put_record_fields(&body, 0, 1, "k", "v");
    size_t count_at = body.size;
    put_varint(&body, -1);
    check_bad_body(&body, KAFKA_RECORD_ERROR_HEADER_COUNT, count_at, 0);

    body.size = count_at;
    put_varint(&body, 5);
    check_bad_body(&body, KAFKA_RECORD_ERROR_HEADER_COUNT, count_at, 0);

    body.size = count_at;
    put_varint(&body, 3); /* each header needs at least two bytes */
    put_bytes(&body, "\0\0\0\0", 4);
    check_bad_body(&body, KAFKA_RECORD_ERROR_HEADER_COUNT, count_at, 0);
}

static void test_bad_headers(void **state)
{
    struct builder body = {.size = 0};

    (void)state;
    put_record_fields(&body, 0, 1, "k", "v");
    put_varint(&body, 2);
    put_varint_text(&body, "good");
    put_varint_text(&body, "one");
    size_t second = body.size;
    put_varint_text(&body, NULL);
    put_varint_text(&body, "x");
    check_bad_body(&body, KAFKA_RECORD_ERROR_HEADER_KEY_LENGTH, second, 1);

    body.size = second;
    put_varint_text(&body, "k");
    size_t value_at = body.size;
    put_varint(&body, -2);
    check_bad_body(&body, KAFKA_RECORD_ERROR_HEADER_VALUE_LENGTH, value_at, 1);

    body.size = second;
    put_varint_text(&body, "key and no value");
    check_bad_body(&body, KAFKA_RECORD_ERROR_RECORD_TOO_SHORT, body.size, 1);
}

static void test_bad_varint_and_trailing_bytes(void **state)
{
    struct builder body = {.size = 0};

    (void)state;
    put8(&body, 0);
    for (int i = 0; i < 10; i++) {
        put8(&body, 0xff);
    }
    put8(&body, 1);
    check_bad_body(&body, KAFKA_RECORD_ERROR_VARINT, 1, 0);

    body.size = 0;
    put_record_fields(&body, 0, 1, "k", "v");
    put_varint(&body, 0);
    size_t rest = body.size;
    put_text(&body, "??");
    check_bad_body(&body, KAFKA_RECORD_ERROR_TRAILING_BYTES, rest, 0);

    body.size = 0;
    put8(&body, 0);
    check_bad_body(&body, KAFKA_RECORD_ERROR_RECORD_TOO_SHORT, 1, 0);
}

static void test_record_longer_than_batch(void **state)
{
    struct builder records = {.size = 0};
    struct fixture fixture;
    struct kafka_record record;

    (void)state;
    put_record(&records, 0, 0, "key", "value");
    size_t second = records.size;
    put_record(&records, 0, 1, "key", "value");
    records.data[second] += 2; /* adds 1 to the zigzag-encoded length */
    open_batch(&fixture, &default_batch, &records);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_MALFORMED);
    assert_int_equal(record.error, KAFKA_RECORD_ERROR_RECORD_TOO_LONG);
    assert_int_equal(record.error_offset, 61 + second);
    assert_span(fixture.cursor.data, &record.key, "key"); /* the available fields are still parsed */
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_END);
    assert_int_equal(fixture.iterator.stats.status, KAFKA_ITEM_MALFORMED);
    assert_true((kafka_batch_check_records(&fixture.batch, &fixture.iterator.stats) & KAFKA_BATCH_BAD_RECORD) != 0);
    close_cursor(&fixture.cursor);

    records.size = 0;
    put_varint(&records, -1);
    put_text(&records, "rest");
    open_batch(&fixture, &default_batch, &records);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_MALFORMED);
    assert_int_equal(record.error, KAFKA_RECORD_ERROR_RECORD_LENGTH);
    close_cursor(&fixture.cursor);
}

static void test_count_mismatch(void **state)
{
    struct builder records = {.size = 0};
    struct batch_values values = default_batch;
    struct fixture fixture;

    (void)state;
    put_three_records(&records);
    values.record_count = 4;
    open_batch(&fixture, &values, &records);
    assert_int_equal(walk(&fixture), KAFKA_BATCH_COUNT_MISMATCH);
    close_cursor(&fixture.cursor);

    values.record_count = 2; /* the third record is still parsed */
    open_batch(&fixture, &values, &records);
    assert_int_equal(walk(&fixture), KAFKA_BATCH_COUNT_MISMATCH);
    assert_int_equal(fixture.iterator.stats.count, 3);
    close_cursor(&fixture.cursor);
}

static void test_trailing_bytes(void **state)
{
    struct builder records = {.size = 0};
    struct fixture fixture;

    (void)state;
    put_three_records(&records);
    put_text(&records, "rest");
    open_batch(&fixture, &default_batch, &records);
    assert_int_equal(walk(&fixture), KAFKA_BATCH_TRAILING_BYTES);
    assert_int_equal(fixture.iterator.stats.trailing_bytes, 4);
    assert_int_equal(fixture.iterator.stats.trailing_offset, fixture.builder.size - 4);
    assert_int_equal(fixture.iterator.stats.count, 3);
    close_cursor(&fixture.cursor);
}

static void test_deltas_and_times(void **state)
{
    struct builder records = {.size = 0};
    struct batch_values values = default_batch;
    struct fixture fixture;

    (void)state;
    put_record(&records, 0, 0, "k", "v");
    put_record(&records, 150, 0, "k", "v");
    put_record(&records, 100, 5, "k", "v");
    open_batch(&fixture, &values, &records);
    assert_int_equal(walk(&fixture), KAFKA_BATCH_OFFSETS_NOT_ASCENDING | KAFKA_BATCH_MAX_TIMESTAMP_TOO_LOW |
                                         KAFKA_BATCH_LAST_DELTA_TOO_LOW);
    assert_int_equal(fixture.iterator.stats.max_create_timestamp, 5150);
    close_cursor(&fixture.cursor);

    records.size = 0;
    put_record(&records, 0, 0, "k", "v");
    values.record_count = 1;
    open_batch(&fixture, &values, &records);
    assert_int_equal(walk(&fixture), KAFKA_BATCH_LAST_DELTA_TOO_HIGH);
    close_cursor(&fixture.cursor);
}

/* Ends the capture or the record set at every byte of the records. */
static void test_truncated_anywhere(void **state)
{
    struct builder records = {.size = 0};
    struct builder builder = {.size = 0};

    (void)state;
    put_three_records(&records);
    put_batch(&builder, &default_batch, records.data, records.size);
    size_t full_size = builder.size;
    for (size_t captured = 61; captured < full_size; captured++) {
        for (int partial = 0; partial < 2; partial++) {
            struct kafka_batch batch;
            struct kafka_record_iterator iterator;
            struct kafka_record record;
            builder.size = partial != 0 ? captured : full_size;
            struct kafka_cursor cursor = open_truncated(&builder, captured);
            (void)kafka_batch_read(&cursor, &batch);
            assert_int_equal(batch.status, partial != 0 ? KAFKA_ITEM_PARTIAL : KAFKA_ITEM_TRUNCATED);
            kafka_records_init(&iterator, &batch, &cursor);
            enum kafka_item_status status;
            int complete = 0;
            while ((status = kafka_records_next(&iterator, &record)) != KAFKA_ITEM_END) {
                assert_true(status == KAFKA_ITEM_COMPLETE || status == KAFKA_ITEM_TRUNCATED);
                complete += status == KAFKA_ITEM_COMPLETE ? 1 : 0;
                /* A truncated value is limited to its captured bytes. */
                assert_true(record.value.offset + record.value.length <= captured);
                if (captured > 70 && captured < 75) {
                    assert_int_equal(record.value.length, captured - 70);
                }
            }
            assert_int_equal(complete, captured < 76 ? 0 : captured < 83 ? 1 : 2);
            assert_int_equal(iterator.stats.status, KAFKA_ITEM_TRUNCATED);
            assert_int_equal(kafka_batch_check_records(&batch, &iterator.stats), 0);
            close_cursor(&cursor);
        }
    }
}

/* If the capture ends inside the headers, only the complete ones are returned. */
static void test_headers_truncated(void **state)
{
    struct builder body = {.size = 0};
    struct builder records = {.size = 0};
    struct builder builder = {.size = 0};
    struct kafka_batch batch;
    struct kafka_record_iterator iterator;
    struct kafka_record record;
    struct kafka_record_headers headers;
    struct kafka_record_header header;

    (void)state;
    put_record_fields(&body, 0, 0, "k", "v");
    put_varint(&body, 3);
    size_t first = body.size;
    for (int i = 0; i < 3; i++) {
        put_varint_text(&body, "key");
        put_varint_text(&body, "val");
    }
    put_record_body(&records, &body);
    put_batch(&builder, &default_batch, records.data, records.size);
    for (size_t captured = first; captured < body.size; captured++) {
        struct kafka_cursor cursor = open_truncated(&builder, 62 + captured);
        assert_int_equal(kafka_batch_read(&cursor, &batch), KAFKA_ITEM_TRUNCATED);
        kafka_records_init(&iterator, &batch, &cursor);
        assert_int_equal(kafka_records_next(&iterator, &record), KAFKA_ITEM_TRUNCATED);
        kafka_record_headers_init(&headers, &record, cursor.data);
        size_t found = 0;
        while (kafka_record_headers_next(&headers, &header)) {
            assert_span(cursor.data, &header.value, "val");
            found++;
        }
        assert_int_equal(found, (captured - first) / 8);
        close_cursor(&cursor);
    }
}

static void test_decompressed(void **state)
{
    struct builder records = {.size = 0};
    struct fixture fixture;
    struct kafka_record record;
    struct builder none = {.size = 0};

    (void)state;
    put_three_records(&records);
    open_batch(&fixture, &default_batch, &none);
    kafka_records_init_decompressed(&fixture.iterator, &fixture.batch, records.data, records.size, true);
    assert_int_equal(kafka_records_next(&fixture.iterator, &record), KAFKA_ITEM_COMPLETE);
    assert_int_equal(record.bounds[0], 0);
    assert_int_equal(record.offset, 1000);
    assert_int_equal(walk(&fixture), 0);

    /* Decompression failed inside or just before the third record. */
    for (size_t missing = 3; missing < 10; missing++) {
        kafka_records_init_decompressed(&fixture.iterator, &fixture.batch, records.data, records.size - missing, false);
        assert_int_equal(walk(&fixture), 0);
        assert_int_equal(fixture.iterator.stats.status, KAFKA_ITEM_TRUNCATED);
        assert_int_equal(fixture.iterator.stats.malformed, 0);
    }
    close_cursor(&fixture.cursor);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_three_records),
        cmocka_unit_test(test_log_append_time),
        cmocka_unit_test(test_producer_without_max_timestamp),
        cmocka_unit_test(test_extreme_deltas),
        cmocka_unit_test(test_headers),
        cmocka_unit_test(test_bad_lengths),
        cmocka_unit_test(test_bad_headers),
        cmocka_unit_test(test_bad_varint_and_trailing_bytes),
        cmocka_unit_test(test_record_longer_than_batch),
        cmocka_unit_test(test_count_mismatch),
        cmocka_unit_test(test_trailing_bytes),
        cmocka_unit_test(test_deltas_and_times),
        cmocka_unit_test(test_truncated_anywhere),
        cmocka_unit_test(test_headers_truncated),
        cmocka_unit_test(test_decompressed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
