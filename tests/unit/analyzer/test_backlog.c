/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/fixture.h"

struct input {
    struct kafka_occurrence occurrence;
    int number;
};

static void expect_next(void *state, const void *input)
{
    int *processed = state;

    assert_int_equal(((const struct input *)input)->number, *processed);
    (*processed)++;
}

static void test_inputs_are_delayed_in_order(void **state)
{
    const int totals[] = {3, 2 * KAFKA_BACKLOG_SIZE + 10, 2 * KAFKA_BACKLOG_SIZE + 15};
    int processed = 0;
    int added = 0;
    struct kafka_history *history = kafka_history_new(*state);
    struct kafka_backlog *backlog = kafka_backlog_new(history, sizeof(struct input), expect_next, &processed);

    for (size_t i = 0; i < G_N_ELEMENTS(totals); i++) {
        int flushed = added;
        for (; added < totals[i]; added++) {
            kafka_backlog_add(backlog, &(struct input){.number = added});
        }
        assert_int_equal(processed, MAX(flushed, added - KAFKA_BACKLOG_SIZE));
        kafka_backlogs_flush(history, false);
        assert_int_equal(processed, added);
    }
}

/* Counts the inputs with each number, in a map with room for two numbers. */
static void count_input(void *map, const void *input)
{
    int *count = kafka_lru_get(map, &(struct kafka_key){.number = ((const struct input *)input)->number});

    (*count)++;
}

static int count_of(const struct kafka_lru *map, int number)
{
    const int *count = kafka_lru_find(map, &(struct kafka_key){.number = number});

    return count != NULL ? *count : 0;
}

static void test_a_preview_is_undone(void **state)
{
    const int numbers[] = {1, 2, 2, 3};
    struct kafka_history *history = kafka_history_new(*state);
    struct kafka_lru *map = kafka_lru_new(history, sizeof(int), 2);
    struct kafka_backlog *backlog = kafka_backlog_new(history, sizeof(struct input), count_input, map);
    struct kafka_preview preview = {.scope = wmem_allocator_new(WMEM_ALLOCATOR_STRICT)};

    count_input(map, &(struct input){.number = 2});
    for (size_t i = 0; i < G_N_ELEMENTS(numbers); i++) {
        kafka_backlog_add(backlog, &(struct input){.number = numbers[i]});
    }
    kafka_backlogs_preview(history, &preview);
    assert_true(count_of(map, 1) == 0 && count_of(map, 2) == 3 && count_of(map, 3) == 1);
    assert_int_equal(preview.evictions, 1);

    kafka_preview_undo(&preview);
    wmem_destroy_allocator(preview.scope);
    assert_true(count_of(map, 2) == 1 && count_of(map, 3) == 0);
    assert_int_equal(history->findings_dropped, 0);

    kafka_backlogs_flush(history, false);
    assert_true(count_of(map, 1) == 0 && count_of(map, 2) == 3 && count_of(map, 3) == 1);
    assert_int_equal(history->findings_dropped, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {CAPTURE_TEST(test_inputs_are_delayed_in_order),
                                       CAPTURE_TEST(test_a_preview_is_undone)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
