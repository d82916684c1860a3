/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The bounded map, and how it follows topic links. */
#include "analyzer/fixture.h"

static const struct kafka_detector no_detector;

static int *get(struct kafka_lru *map, const struct kafka_partition *partition)
{
    return kafka_lru_get(map, &(struct kafka_key){.partition = partition});
}

static void test_either_form_finds_the_value(void **state)
{
    for (int starts_by_id = 0; starts_by_id < 2; starts_by_id++) {
        const struct rig rig = make_rig(*state, &no_detector);
        struct kafka_lru *map = kafka_lru_new(rig.history, sizeof(int), 10);
        const struct kafka_partition *forms[] = {rig.partition, rig_partition_by_id(&rig, 1)};
        const struct kafka_key other = {.partition = forms[1 - starts_by_id]};
        const int *value = get(map, forms[starts_by_id]);
        assert_null(kafka_lru_find(map, &other));
        rig_learn_name(&rig, forms[1]);
        assert_ptr_equal(kafka_lru_find(map, &other), value);
        assert_ptr_equal(get(map, forms[0]), value);
        assert_ptr_equal(get(map, forms[1]), value);
    }
}

static void test_a_recreated_topic_inherits_nothing(void **state)
{
    const struct rig rig = make_rig(*state, &no_detector);
    struct kafka_lru *map = kafka_lru_new(rig.history, sizeof(int), 10);

    *get(map, rig.partition) = 7;
    rig_learn_name(&rig, rig_partition_by_id(&rig, 1));
    assert_int_equal(*get(map, rig.partition), 7);
    rig_learn_name(&rig, rig_partition_by_id(&rig, 2));
    assert_int_equal(*get(map, rig.partition), 0);
    assert_int_equal(*get(map, rig_partition_by_id(&rig, 1)), 7);
}

static void mark_destroyed(wmem_allocator_t *scope G_GNUC_UNUSED, void *value)
{
    **(bool **)value = true;
}

static void test_the_least_recently_used_is_destroyed_and_counted(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);
    struct kafka_lru *map = kafka_lru_new(history, sizeof(bool *), 2);
    const int uses[] = {0, 1, 0, 2};
    bool is_destroyed[3] = {0};

    kafka_lru_set_destructor(map, mark_destroyed);
    for (size_t i = 0; i < G_N_ELEMENTS(uses); i++) {
        *(bool **)kafka_lru_get(map, &(struct kafka_key){.number = uses[i]}) = &is_destroyed[uses[i]];
    }
    assert_true(!is_destroyed[0] && is_destroyed[1] && !is_destroyed[2]);
    assert_int_equal(history->findings_dropped, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_either_form_finds_the_value),
        CAPTURE_TEST(test_a_recreated_topic_inherits_nothing),
        CAPTURE_TEST(test_the_least_recently_used_is_destroyed_and_counted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
