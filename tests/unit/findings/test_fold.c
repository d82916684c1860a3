/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Folding of symptoms into causes. */
#include "findings/fixture.h"

#include "findings/fold.h"

/* A finding that lasts from second `from` to second `to`. */
#define FINDING(name, from, to, ...)                                                                                   \
    {                                                                                                                  \
        .kind = KAFKA_FINDING_##name, .summary = "", .evidence = {.first = {from, {from, 0}}, .last = {to, {to, 0}}},  \
        __VA_ARGS__                                                                                                    \
    }

/* Adds the symptom first, and asserts that the cause ranks first either way. */
static bool folds(wmem_allocator_t *scope, struct kafka_finding cause, struct kafka_finding symptom)
{
    struct kafka_finding_report report = {.scope = scope, .findings = wmem_array_new(scope, sizeof(void *))};
    struct kafka_finding *both[] = {&symptom, &cause};

    wmem_array_append(report.findings, (const void *)both, 2);
    wmem_array_t *folded = kafka_findings_fold(&report);
    bool is_folded = wmem_array_get_count(folded) == 1;
    assert_ptr_equal(kafka_finding_at(folded, 0), &cause);
    assert_ptr_equal(is_folded ? kafka_finding_at(cause.symptoms, 0) : kafka_finding_at(folded, 1), &symptom);
    return is_folded;
}

static void test_symptoms_of_an_outage(void **state)
{
    const struct kafka_finding down = FINDING(BROKER_DOWN, 100, 120, .broker = 0, .address = "a");
    const struct kafka_finding related[] = {
        FINDING(PERSISTENT_ERROR, 90, 200, .error = 6),
        FINDING(PERSISTENT_ERROR, 130, 200, .error = 6),
        FINDING(FOLLOWER_STALLED, 1, 105, .broker = 0),
        FINDING(BROKER_DOWN, 99, 120, .broker = 0, .is_likely = true),
        FINDING(BROKER_DOWN, 99, 120, .broker = -1, .address = "a"),
    };
    const struct kafka_finding unrelated[] = {
        FINDING(PERSISTENT_ERROR, 89, 200, .error = 6),
        FINDING(PERSISTENT_ERROR, 131, 200, .error = 6),
        FINDING(PERSISTENT_ERROR, 100, 120, .error = 29),
        FINDING(FOLLOWER_STALLED, 100, 105, .broker = 1),
        FINDING(BROKER_DOWN, 101, 120, .broker = 1, .address = "a"),
        FINDING(BROKER_DOWN, 101, 120, .broker = -1, .address = "b"),
        FINDING(BROKER_DOWN, 121, 130, .broker = 0),
    };

    for (size_t i = 0; i < G_N_ELEMENTS(related); i++) {
        assert_true(folds(*state, down, related[i]));
    }
    for (size_t i = 0; i < G_N_ELEMENTS(unrelated); i++) {
        assert_false(folds(*state, down, unrelated[i]));
    }
}

static void test_the_whole_subject_must_match(void **state)
{
    const struct kafka_finding cause = FINDING(OPEN_TRANSACTION, 1, 30, .topic = "t", .group = "g", .offset = 50);
    const struct kafka_finding lags[] = {
        FINDING(LAG_GROWING, 1, 30, .topic = "t", .group = "g", .partition = -1),
        FINDING(LAG_GROWING, 1, 30, .topic = "t", .group = "h", .offset = 49),
        FINDING(LAG_GROWING, 1, 30, .topic = "t", .group = "g", .partition = 1),
        FINDING(LAG_GROWING, 1, 30, .topic = "t", .group = "h"),
        FINDING(LAG_GROWING, 1, 30, .topic = "u", .group = "g"),
    };

    for (size_t i = 0; i < G_N_ELEMENTS(lags); i++) {
        assert_int_equal(folds(*state, cause, lags[i]), i < 2);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_symptoms_of_an_outage),
        CAPTURE_TEST(test_the_whole_subject_must_match),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
