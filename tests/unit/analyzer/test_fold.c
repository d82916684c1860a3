/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Folding of effects into causes. */
#include "analyzer/fixture.h"

#include "analyzer/findings/fold.h"
#include "wire/schema/errors.h"

/* A finding that lasts from second `from` to second `to`. */
#define FINDING(name, from, to, ...)                                                                                   \
    {                                                                                                                  \
        .kind = KAFKA_FINDING_##name, .advice = KAFKA_ADVICE_##name, .title = "",                                      \
        .evidence = {.first = {from, {from, 0}}, .last = {to, {to, 0}}}, __VA_ARGS__                                   \
    }

/* Adds the effect first, and asserts that the cause ranks first either way. */
static bool folds(wmem_allocator_t *scope, struct kafka_finding cause, struct kafka_finding effect)
{
    struct kafka_finding_report report = {
        .scope = scope, .findings = wmem_array_new(scope, sizeof(void *)), .keeps_similar = true};
    struct kafka_finding *both[] = {&effect, &cause};

    wmem_array_append(report.findings, (const void *)both, 2);
    wmem_array_t *folded = kafka_findings_fold(&report);
    bool is_folded = wmem_array_get_count(folded) == 1;
    assert_ptr_equal(kafka_finding_at(folded, 0), &cause);
    if (!is_folded) {
        assert_ptr_equal(kafka_finding_at(folded, 1), &effect);
    } else if (effect.kind != KAFKA_FINDING_BROKER_DOWN) {
        assert_ptr_equal(kafka_finding_at(cause.effects, 0), &effect);
    }
    assert_true(!is_folded || cause.evidence.first.frame <= effect.evidence.first.frame);
    return is_folded;
}

static void test_effects_of_an_outage(void **state)
{
    const struct kafka_finding down = FINDING(BROKER_DOWN, 100, 120, .broker = 0, .address = "a");
    const struct kafka_finding related[] = {
        FINDING(PERSISTENT_ERROR, 98, 180, .error = 6),
        FINDING(PERSISTENT_ERROR, 180, 180, .error = 6),
        FINDING(FOLLOWER_STALLED, 100, 105, .broker = 1),
        FINDING(MEMBER_EVICTED, 150, 160, .broker = -1, .group = "g"),
        FINDING(REQUEST_STALLED, 70, 105, .broker = 0),
        FINDING(BROKER_DOWN, 101, 120, .broker = 0),
        FINDING(BROKER_DOWN, 99, 120, .broker = -1, .address = "a"),
    };
    const struct kafka_finding unrelated[] = {
        FINDING(PERSISTENT_ERROR, 97, 180, .error = 6),
        FINDING(PERSISTENT_ERROR, 100, 181, .error = 6),
        FINDING(PERSISTENT_ERROR, 100, 120, .error = 29),
        FINDING(FOLLOWER_STALLED, 97, 105, .broker = 0),
        FINDING(REQUEST_STALLED, 69, 105, .broker = 0),
        FINDING(REQUEST_STALLED, 97, 105, .broker = 1),
        FINDING(COMMIT_REWOUND, 105, 110, .broker = -1),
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

static void test_an_effect_needs_the_same_subject(void **state)
{
    const struct kafka_finding pairs[][2] = {
        {FINDING(PACKET_LOSS, 1, 30, .host = "a"), FINDING(REQUEST_STALLED, 1, 30, .host = "a")},
        {FINDING(THROTTLED, 1, 30, .client_id = "a"), FINDING(LAG_GROWING, 1, 30, .client_id = "a")},
        {FINDING(POLL_INTERVAL, 1, 30, .group = "a"), FINDING(REBALANCE_STORM, 1, 30, .group = "a")},
        {FINDING(REBALANCE_STORM, 1, 30, .group = "a"), FINDING(LAG_GROWING, 1, 30, .group = "a")},
        {FINDING(POISON_PILL, 1, 30, .topic = "a"), FINDING(CONSUMER_STALLED, 1, 30, .topic = "a")},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(pairs); i++) {
        struct kafka_finding other = pairs[i][1];
        other.host = other.client_id = other.group = other.topic = "b";
        other.broker = 1;
        assert_true(folds(*state, pairs[i][0], pairs[i][1]));
        assert_false(folds(*state, pairs[i][0], other));
    }
}

static void test_a_client_id_on_another_host_is_another_client(void **state)
{
    const struct kafka_finding error = FINDING(PERSISTENT_ERROR, 1, 30, .client_id = "rdkafka", .host = "a");
    const struct kafka_finding lag = FINDING(LAG_GROWING, 1, 30, .client_id = "rdkafka", .host = "b");

    assert_false(folds(*state, error, lag));
}

static void test_harm_to_data_is_never_an_effect(void **state)
{
    for (int cause = 0; cause < KAFKA_FINDING_BROKER_DOWN; cause++) {
        for (int harm = cause + 1; harm < KAFKA_FINDING_BROKER_DOWN; harm++) {
            struct kafka_finding one = FINDING(BROKER_DOWN, 1, 30, .topic = "a", .group = "a", .client_id = "a");
            struct kafka_finding other = one;
            one.kind = (enum kafka_finding_kind)cause;
            other.kind = (enum kafka_finding_kind)harm;
            assert_false(folds(*state, one, other));
        }
    }
}

static void test_equal_effects_stay_apart(void **state)
{
    const struct kafka_finding first = FINDING(LAG_GROWING, 1, 30, .group = "g");
    const struct kafka_finding second = FINDING(LAG_GROWING, 2, 30, .group = "g");

    assert_false(folds(*state, first, second));
}

/* Returns the first finding after folding a storm and the stalled consumer of its group. */
static struct kafka_finding fold_severities(wmem_allocator_t *scope, enum kafka_finding_severity of_cause,
                                            enum kafka_finding_severity of_effect)
{
    struct kafka_finding_report report = {.scope = scope, .findings = wmem_array_new(scope, sizeof(void *))};
    struct kafka_finding cause = FINDING(REBALANCE_STORM, 1, 30, .group = "g", .severity = of_cause);
    struct kafka_finding effect = FINDING(CONSUMER_STALLED, 1, 30, .group = "g", .severity = of_effect);
    struct kafka_finding *both[] = {&cause, &effect};

    wmem_array_append(report.findings, (const void *)both, 2);
    return *kafka_finding_at(kafka_findings_fold(&report), 0);
}

static void test_an_effect_raises_the_severity_of_a_proven_cause(void **state)
{
    const struct kafka_finding raised = fold_severities(*state, KAFKA_FINDING_WARNING, KAFKA_FINDING_ERROR);
    const struct kafka_finding apart = fold_severities(*state, KAFKA_FINDING_NOTE, KAFKA_FINDING_WARNING);

    assert_int_equal(raised.kind, KAFKA_FINDING_REBALANCE_STORM);
    assert_int_equal(raised.severity, KAFKA_FINDING_ERROR);
    assert_int_equal(apart.kind, KAFKA_FINDING_CONSUMER_STALLED);
}

static void test_only_some_errors_follow_from_an_outage(void **state)
{
    const struct kafka_finding down = FINDING(BROKER_DOWN, 1, 30, .broker = 0);
    const int16_t codes[] = {5, 6, 7, 8, 9, 13, 14, 15, 16, 41, 74};
    size_t next = 0;

    for (int16_t code = -1; code < 140; code++) {
        const struct kafka_finding error = FINDING(PERSISTENT_ERROR, 1, 30, .error = code);
        bool is_listed = next < G_N_ELEMENTS(codes) && codes[next] == code;
        assert_int_equal(folds(*state, down, error), is_listed);
        next += is_listed;
    }
}

static void test_an_effect_begins_during_its_cause_or_soon_after(void **state)
{
    const struct kafka_finding storm = FINDING(REBALANCE_STORM, 100, 120, .group = "g");
    struct kafka_finding before = FINDING(LAG_GROWING, 98, 110, .group = "g");
    struct kafka_finding after = FINDING(LAG_GROWING, 130, 180, .group = "g");

    assert_true(folds(*state, storm, before));
    assert_true(folds(*state, storm, after));
    before.evidence.first.time = (nstime_t){97, 999000000};
    after.evidence.first.time = (nstime_t){130, 1000000};
    assert_false(folds(*state, storm, before));
    assert_false(folds(*state, storm, after));
}

static void test_the_same_fault_at_about_the_same_time_is_one_finding(void **state)
{
    struct kafka_finding_report report = {.scope = *state, .findings = wmem_array_new(*state, sizeof(void *))};
    struct kafka_finding all[] = {
        FINDING(LAG_GROWING, 1, 30, .group = "a", .count = 5),
        FINDING(LAG_GROWING, 40, 50, .group = "b", .count = 9),
        FINDING(LAG_GROWING, 61, 70, .group = "late"),
        FINDING(LAG_GROWING, 2, 30, .group = "note", .severity = KAFKA_FINDING_NOTE),
        FINDING(LAG_GROWING, 3, 30, .group = "advice"),
        FINDING(LAG_GROWING, 4, 30, .group = "cause", .cause = "Another one."),
    };

    all[4].advice = KAFKA_ADVICE_LAG_GROWING_KEY;
    for (struct kafka_finding *each = all; each < all + G_N_ELEMENTS(all); each++) {
        wmem_array_append(report.findings, (const void *)&each, 1);
    }
    wmem_array_t *folded = kafka_findings_fold(&report);
    assert_int_equal(wmem_array_get_count(folded), 5);
    assert_ptr_equal(kafka_finding_at(folded, 0), &all[1]);
    assert_ptr_equal(kafka_finding_at(all[1].similar, 0), &all[0]);
    assert_string_equal(all[1].title, " (and 1 similar)");
    assert_int_equal(kafka_evidence_duration(&all[1].evidence), 49000 * KAFKA_MILLISECOND);
}

static void test_an_outage_hides_neither_a_shown_cause_nor_possible_loss(void **state)
{
    const struct kafka_finding down = FINDING(BROKER_DOWN, 1, 30, .broker = 0);
    struct kafka_finding stall = FINDING(CONSUMER_STALLED, 5, 30, .broker = -1);
    struct kafka_finding closes = FINDING(CONNECTION_DROPPED, 5, 30, .broker = 0);

    assert_true(folds(*state, down, stall));
    assert_true(folds(*state, down, closes));
    stall.cause = "The next batch is too large.";
    closes.advice = KAFKA_ADVICE_CONNECTION_DROPPED_ACKS_ZERO;
    assert_false(folds(*state, down, stall));
    assert_false(folds(*state, down, closes));
}

static void test_a_group_waits_at_the_block_or_just_before(void **state)
{
    struct kafka_finding cause = FINDING(OPEN_TRANSACTION, 1, 30, .topic = "t", .client_id = "c", .offset = 50);
    struct kafka_finding lag = FINDING(LAG_GROWING, 1, 30, .topic = "t", .group = "h", .client_id = "d");

    for (lag.offset = 48; lag.offset <= 51; lag.offset++) {
        assert_int_equal(folds(*state, cause, lag), lag.offset == 49 || lag.offset == 50);
    }
    /* Without an offset, the client ID stands in for an unknown group. */
    lag.offset = -1;
    assert_false(folds(*state, cause, lag));
    lag.client_id = "c";
    assert_true(folds(*state, cause, lag));
    cause.group = "g";
    assert_false(folds(*state, cause, lag));
}

static void test_an_effect_may_outlast_only_a_cause_that_persists(void **state)
{
    struct kafka_finding down = FINDING(BROKER_DOWN, 1, 30, .broker = 0);
    const struct kafka_finding pill = FINDING(POISON_PILL, 1, 1, .topic = "t");
    const struct kafka_finding storm = FINDING(REBALANCE_STORM, 1, 30, .group = "g");
    const struct kafka_finding stall = FINDING(CONSUMER_STALLED, 5, 600, .topic = "t", .group = "g");

    assert_false(folds(*state, storm, stall));
    assert_false(folds(*state, down, stall));
    down.is_ongoing = true;
    assert_true(folds(*state, down, stall));
    assert_true(folds(*state, pill, stall));
}

static void test_only_a_clients_fault_affects_another_cluster(void **state)
{
    const struct kafka_finding down = FINDING(BROKER_DOWN, 1, 30, .cluster = "A");
    const struct kafka_finding loss = FINDING(PACKET_LOSS, 1, 30, .cluster = "A", .host = "h");
    struct kafka_finding stall = FINDING(REQUEST_STALLED, 5, 30, .cluster = "B", .host = "h");

    assert_false(folds(*state, down, stall));
    assert_true(folds(*state, loss, stall));
    stall.cluster = kafka_clusters_join(stall.cluster, down.cluster);
    assert_true(folds(*state, down, stall));
}

static void test_hidden_names_keep_their_identity(void **state)
{
    struct kafka_strings *strings = kafka_strings_new(*state);

    strings->in_unconfirmed_message = true;
    const char *names[] = {kafka_strings_intern(strings, "a", true)->text,
                           kafka_strings_intern(strings, "b", true)->text};
    kafka_strings_hide(strings, true);
    const struct kafka_finding causes[] = {
        FINDING(THROTTLED, 1, 30, .client_id = names[0]),
        FINDING(REBALANCE_STORM, 1, 30, .group = names[0]),
        FINDING(POISON_PILL, 1, 30, .topic = names[0]),
    };
    for (size_t i = 0; i < G_N_ELEMENTS(names); i++) {
        const struct kafka_finding stall =
            FINDING(CONSUMER_STALLED, 1, 30, .client_id = names[i], .group = names[i], .topic = names[i]);
        for (size_t j = 0; j < G_N_ELEMENTS(causes); j++) {
            assert_int_equal(folds(*state, causes[j], stall), i == 0);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_effects_of_an_outage),
        CAPTURE_TEST(test_the_whole_subject_must_match),
        CAPTURE_TEST(test_an_effect_needs_the_same_subject),
        CAPTURE_TEST(test_a_client_id_on_another_host_is_another_client),
        CAPTURE_TEST(test_harm_to_data_is_never_an_effect),
        CAPTURE_TEST(test_equal_effects_stay_apart),
        CAPTURE_TEST(test_an_effect_raises_the_severity_of_a_proven_cause),
        CAPTURE_TEST(test_only_some_errors_follow_from_an_outage),
        CAPTURE_TEST(test_an_effect_begins_during_its_cause_or_soon_after),
        CAPTURE_TEST(test_the_same_fault_at_about_the_same_time_is_one_finding),
        CAPTURE_TEST(test_an_outage_hides_neither_a_shown_cause_nor_possible_loss),
        CAPTURE_TEST(test_a_group_waits_at_the_block_or_just_before),
        CAPTURE_TEST(test_an_effect_may_outlast_only_a_cause_that_persists),
        CAPTURE_TEST(test_only_a_clients_fault_affects_another_cluster),
        CAPTURE_TEST(test_hidden_names_keep_their_identity),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
