/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests parsing the names of partition directories and segment files. */
#include "builder.h"

#include "wire/segment/path.h"
#include "wire/schema/limits.h"

static void test_directory_names(void **state)
{
    static const struct {
        const char *directory;
        const char *topic; /* NULL if this is not a partition directory */
        int32_t partition;
    } cases[] = {
        {"orders-3", "orders", 3},
        {"a-b-c-12", "a-b-c", 12},
        {"__cluster_metadata-0", "__cluster_metadata", 0},
        {"v1.orders-2147483647", "v1.orders", INT32_MAX},
        {"orders-3.0123456789abcdef0123456789abcdef-delete", "orders", 3},
        {"v1.orders-3.0123456789abcdef-future", "v1.orders", 3},
        {"a-b-7.0123456789abcdef-stray", "a-b", 7},
        {"orders", NULL, 0},
        {"orders-", NULL, 0},
        {"-3", NULL, 0},
        {"orders-3x", NULL, 0},
        {"orders-2147483648", NULL, 0},
        {"orders-99999999999999999999", NULL, 0},
        {"-delete", NULL, 0},
        {".-delete", NULL, 0},
        {"", NULL, 0},
        {"/", NULL, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int32_t partition = 0;
        size_t length = kafka_parse_directory_name(cases[i].directory, &partition);
        assert_int_equal(length, cases[i].topic != NULL ? strlen(cases[i].topic) : 0);
        if (cases[i].topic != NULL) {
            assert_memory_equal(cases[i].directory, cases[i].topic, length);
            assert_int_equal(partition, cases[i].partition);
        }
    }
}

static void test_long_topics(void **state)
{
    char directory[KAFKA_TOPIC_NAME_MAX + 4];
    int32_t partition;

    (void)state;
    memset(directory, 'x', sizeof directory);
    memcpy(directory + KAFKA_TOPIC_NAME_MAX, "-0", 3);
    assert_int_equal(kafka_parse_directory_name(directory, &partition), KAFKA_TOPIC_NAME_MAX);
    memcpy(directory + KAFKA_TOPIC_NAME_MAX, "x-0", 4);
    assert_int_equal(kafka_parse_directory_name(directory, &partition), 0);
}

static void test_file_names(void **state)
{
    int64_t offset = -1;

    (void)state;
    assert_true(kafka_parse_segment_name("00000000000000000042.log", &offset));
    assert_int_equal(offset, 42);
    assert_true(kafka_parse_segment_name("00000000000000000361-0000000004.checkpoint", &offset));
    assert_int_equal(offset, KAFKA_BASE_OFFSET_SNAPSHOT);
    assert_false(kafka_parse_segment_name("00000000000000000042.index", &offset));
    assert_false(kafka_parse_segment_name("0000000000000000042.log", &offset));
    assert_false(kafka_parse_segment_name("000000000000000000042.log", &offset));
    assert_false(kafka_parse_segment_name("99999999999999999999.log", &offset));
    assert_false(kafka_parse_segment_name("00000000000000000361-4.checkpoint", &offset));
    assert_false(kafka_parse_segment_name("00000000000000000361-0000000004.log", &offset));
    assert_false(kafka_parse_segment_name("00000000000000000361.checkpoint", &offset));
    assert_false(kafka_parse_segment_name("server.log", &offset));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_directory_names),
        cmocka_unit_test(test_long_topics),
        cmocka_unit_test(test_file_names),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
