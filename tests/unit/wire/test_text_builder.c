/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the bounded text builder. */
#include "builder.h"

#include "wire/text/builder.h"

static void assert_text(const struct kafka_text *text, const char *expected)
{
    assert_string_equal(text->bytes, expected);
    assert_int_equal(text->used, strlen(expected));
}

static void test_numbers(void **state)
{
    char buffer[64];
    struct kafka_text text;

    (void)state;
    kafka_text_init(&text, buffer, sizeof buffer);
    kafka_text_number(&text, 0);
    kafka_text_labeled(&text, " ", -1);
    kafka_text_labeled(&text, " min=", INT64_MIN);
    kafka_text_labeled(&text, " max=", INT64_MAX);
    assert_text(&text, "0 -1 min=-9223372036854775808 max=9223372036854775807");
}

static void test_size_includes_nul(void **state)
{
    char buffer[] = "xyz";
    struct kafka_text text;

    (void)state;
    kafka_text_init(&text, buffer, sizeof buffer);
    assert_text(&text, "");
    kafka_text_put(&text, "abcd", 3);
    assert_false(text.is_truncated);
    kafka_text_begin(&text);
    kafka_text_string(&text, "d");
    assert_true(text.is_truncated);
    assert_text(&text, "abc");
}

/* A piece that overflows is removed entirely, but a later one that fits is still appended. */
static void test_oversized_piece_is_skipped(void **state)
{
    char buffer[8];
    struct kafka_text text;

    (void)state;
    kafka_text_init(&text, buffer, sizeof buffer);
    kafka_text_labeled(&text, "a=", 1);
    kafka_text_labeled(&text, " b=", 22);
    kafka_text_string(&text, "s");
    assert_text(&text, "a=1");
    kafka_text_labeled(&text, " c=", 3);
    assert_text(&text, "a=1 c=3");
    assert_true(text.is_truncated);
}

/* A list ends at the first piece that overflows, with a single ellipsis. */
static void test_list_overflow(void **state)
{
    char buffer[8 + KAFKA_TEXT_MIN_RESERVE];
    struct kafka_text text;

    (void)state;
    kafka_text_init_list(&text, buffer, sizeof buffer, KAFKA_TEXT_MIN_RESERVE);
    kafka_text_number(&text, 1);
    kafka_text_labeled(&text, ", ", 22222);
    kafka_text_begin(&text);
    kafka_text_string(&text, "3");
    assert_text(&text, "1, " KAFKA_ELLIPSIS);
}

/* Even a full list has space for the ellipsis and a suffix, up to the end of the buffer. */
static void test_list_reserve(void **state)
{
    char buffer[4 + KAFKA_TEXT_MIN_RESERVE];
    struct kafka_text text;

    (void)state;
    kafka_text_init_list(&text, buffer, sizeof buffer, KAFKA_TEXT_MIN_RESERVE);
    kafka_text_labeled(&text, "[", 12);
    kafka_text_begin(&text);
    kafka_text_drop(&text);
    assert_false(kafka_text_suffix(&text, "] ms"));
    assert_true(kafka_text_suffix(&text, "] s"));
    assert_text(&text, "[12, " KAFKA_ELLIPSIS "] s");
}

static void test_utf8_prefix(void **state)
{
    /* Characters of 2, 1 and 4 bytes. */
    static const char bytes[] = "\xc3\xa9z\xf0\x9f\x98\x80";
    static const size_t expected[] = {0, 0, 2, 3, 3, 3, 3, 7, 7};

    (void)state;
    for (size_t max = 0; max < sizeof expected / sizeof *expected; max++) {
        assert_int_equal(kafka_utf8_prefix(bytes, sizeof bytes - 1, max), expected[max]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_numbers),
        cmocka_unit_test(test_size_includes_nul),
        cmocka_unit_test(test_oversized_piece_is_skipped),
        cmocka_unit_test(test_list_overflow),
        cmocka_unit_test(test_list_reserve),
        cmocka_unit_test(test_utf8_prefix),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
