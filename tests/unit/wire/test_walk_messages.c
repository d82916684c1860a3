/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the walker on every version of every message. It must find exactly the generated leaves. If the input ends
 * early, it must report the same events up to that point, followed by the correct problem.
 */
#include "message_generator.h"
#include "builder.h"

#define INVARIANT(condition) assert_true(condition)
#include "walk_invariants.h"

/* Total number of request and response versions, excluding data messages and layout variants. */
#define REQUESTS_AND_RESPONSES 736U

enum step_kind { LEAF, ARRAY_BEGIN, STRUCT_BEGIN, TAGS_BEGIN, TAG_BEGIN, END };

struct step {
    const struct kafka_field *field;
    size_t offset;
    size_t length;
    int64_t value;
    int32_t index;
    enum step_kind kind;
};

#define STEPS_MAX (1 << 14)

/* Visitor context that records the steps of a walk or, in a replay, compares them with the recorded ones. */
struct recorder {
    struct checker checker;
    struct step *steps;
    size_t count;
    bool is_replay;
    size_t problems[KAFKA_PROBLEM_TRAILING_BYTES + 1];
    struct kafka_problem last;
};

static void record_step(struct recorder *recorder, struct step step)
{
    assert_true(recorder->count < STEPS_MAX);
    struct step *recorded = &recorder->steps[recorder->count++];
    if (!recorder->is_replay) {
        *recorded = step;
        return;
    }
    assert_int_equal(step.kind, recorded->kind);
    assert_ptr_equal(step.field, recorded->field);
    assert_int_equal(step.index, recorded->index);
    assert_int_equal(step.offset, recorded->offset);
    assert_int_equal(step.length, recorded->length);
    assert_int_equal(step.value, recorded->value);
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct recorder *recorder = context;

    checker_on_leaf(&recorder->checker, leaf);
    record_step(recorder,
                (struct step){.kind = LEAF,
                              .field = leaf->field,
                              .index = leaf->index,
                              .offset = leaf->offset,
                              .length = leaf->length,
                              .value = leaf->integer + (int64_t)leaf->value.length + (leaf->value.is_null ? -1 : 0)});
}

static void on_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix, int32_t count)
{
    struct recorder *recorder = context;

    checker_on_array_begin(&recorder->checker, field, offset, prefix, count);
    record_step(recorder,
                (struct step){.kind = ARRAY_BEGIN, .field = field, .offset = offset, .length = prefix, .value = count});
}

static void on_struct_begin(void *context, const struct kafka_field *field, int32_t index, size_t offset, bool is_null)
{
    struct recorder *recorder = context;

    checker_on_struct_begin(&recorder->checker, field, index, offset, is_null);
    record_step(
        recorder,
        (struct step){.kind = STRUCT_BEGIN, .field = field, .index = index, .offset = offset, .value = is_null});
}

static void on_tags_begin(void *context, size_t offset, size_t prefix, uint32_t count)
{
    struct recorder *recorder = context;

    checker_on_tags_begin(&recorder->checker, offset, prefix, count);
    record_step(recorder, (struct step){.kind = TAGS_BEGIN, .offset = offset, .length = prefix, .value = count});
}

static void on_tag_begin(void *context, const struct kafka_tag *tag)
{
    struct recorder *recorder = context;

    checker_on_tag_begin(&recorder->checker, tag);
    record_step(recorder, (struct step){.kind = TAG_BEGIN,
                                        .field = tag->field,
                                        .offset = tag->offset,
                                        .length = tag->data.length,
                                        .value = tag->tag});
}

/* End events after a problem only close the open nodes early, so they are ignored. */
static void record_end(struct recorder *recorder, size_t end)
{
    if (recorder->checker.problems == 0) {
        record_step(recorder, (struct step){.kind = END, .offset = end, .value = recorder->checker.depth});
    }
}

static void on_array_end(void *context, size_t end)
{
    struct recorder *recorder = context;

    checker_on_array_end(&recorder->checker, end);
    record_end(recorder, end);
}

static void on_struct_end(void *context, size_t end)
{
    struct recorder *recorder = context;

    checker_on_struct_end(&recorder->checker, end);
    record_end(recorder, end);
}

static void on_tag_end(void *context, size_t end)
{
    struct recorder *recorder = context;

    checker_on_tag_end(&recorder->checker, end);
    record_end(recorder, end);
}

static void on_tags_end(void *context, size_t end)
{
    struct recorder *recorder = context;

    checker_on_tags_end(&recorder->checker, end);
    record_end(recorder, end);
}

static void on_problem(void *context, const struct kafka_problem *problem)
{
    struct recorder *recorder = context;

    checker_on_problem(&recorder->checker, problem);
    recorder->problems[problem->kind]++;
    recorder->last = *problem;
}

static void on_undecoded(void *context, size_t offset, size_t length)
{
    struct recorder *recorder = context;

    checker_on_undecoded(&recorder->checker, offset, length);
}

static const struct kafka_visitor recorder_visitor = {
    .leaf = on_leaf,
    .array_begin = on_array_begin,
    .array_end = on_array_end,
    .struct_begin = on_struct_begin,
    .struct_end = on_struct_end,
    .tags_begin = on_tags_begin,
    .tag_begin = on_tag_begin,
    .tag_end = on_tag_end,
    .tags_end = on_tags_end,
    .problem = on_problem,
    .undecoded = on_undecoded,
};

static struct generator generator;
static struct step steps[STEPS_MAX];
static struct recorder recorder;

/* Walks a prefix of the generated message. */
static enum kafka_walk_result run_walk(const struct kafka_message *message, int16_t version, size_t limit,
                                       size_t captured, bool is_replay)
{
    struct kafka_cursor cursor = open_truncated(&generator.bytes, captured);

    cursor.limit = limit;
    recorder = (struct recorder){.steps = steps, .is_replay = is_replay};
    checker_start(&recorder.checker, &cursor, kafka_versions_has(message->flexible, version));
    enum kafka_walk_result result = kafka_walk(&cursor, message, version, &recorder_visitor, &recorder);
    checker_finish(&recorder.checker, result);
    close_cursor(&cursor);
    return result;
}

/* Asserts that the recorded leaves match the generated ones. */
static void assert_leaves(size_t step_count)
{
    size_t leaf = 0;

    for (size_t i = 0; i < step_count; i++) {
        if (steps[i].kind == LEAF) {
            assert_true(leaf < generator.leaf_count);
            assert_ptr_equal(steps[i].field, generator.leaves[leaf].field);
            assert_int_equal(steps[i].index, generator.leaves[leaf].index);
            assert_int_equal(steps[i].offset, generator.leaves[leaf].offset);
            assert_int_equal(steps[i].length, generator.leaves[leaf].length);
            leaf++;
        }
    }
    assert_int_equal(leaf, generator.leaf_count);
}

static void check_leaves(const struct kafka_message *message, int16_t version)
{
    for (uint32_t seed = 0; seed < 20; seed++) {
        generate_message(&generator, message, version, seed);
        size_t size = generator.bytes.size;
        assert_int_equal(run_walk(message, version, size, size, false), KAFKA_WALK_COMPLETE);
        assert_leaves(recorder.count);
    }
}

static void test_leaves(void **state)
{
    (void)state;
    assert_true(for_each_layout(check_leaves) > REQUESTS_AND_RESPONSES);
}

static void check_truncation(const struct kafka_message *message, int16_t version)
{
    generate_message(&generator, message, version, 0);
    size_t size = generator.bytes.size;
    assert_int_equal(run_walk(message, version, size, size, false), KAFKA_WALK_COMPLETE);
    size_t full_count = recorder.count;

    for (size_t captured = 0; captured < size; captured++) {
        assert_int_equal(run_walk(message, version, size, captured, true), KAFKA_WALK_TRUNCATED);
        assert_int_equal(recorder.problems[KAFKA_PROBLEM_TRUNCATED], 1);
        assert_true(recorder.count <= full_count);
        assert_int_equal(recorder.last.offset + recorder.last.length, captured);
    }
}

static void test_truncated_capture(void **state)
{
    (void)state;
    assert_true(for_each_layout(check_truncation) > REQUESTS_AND_RESPONSES);
}

/* A message that ends early is always malformed and is never reported as truncated by the capture. */
static void check_short_message(const struct kafka_message *message, int16_t version)
{
    generate_message(&generator, message, version, 0);
    for (size_t limit = 0; limit < generator.bytes.size; limit++) {
        assert_int_equal(run_walk(message, version, limit, limit, false), KAFKA_WALK_MALFORMED);
        assert_int_equal(recorder.problems[KAFKA_PROBLEM_TRUNCATED], 0);
        assert_int_equal(recorder.problems[KAFKA_PROBLEM_TRAILING_BYTES], 0);
    }
}

static void test_short_message(void **state)
{
    (void)state;
    assert_true(for_each_layout(check_short_message) > REQUESTS_AND_RESPONSES);
}

static void check_trailing_bytes(const struct kafka_message *message, int16_t version)
{
    generate_message(&generator, message, version, 0);
    size_t size = generator.bytes.size;
    assert_int_equal(run_walk(message, version, size, size, false), KAFKA_WALK_COMPLETE);
    size_t full_count = recorder.count;

    put32(&generator.bytes, 0);
    assert_int_equal(run_walk(message, version, size + 4, size + 4, true), KAFKA_WALK_MALFORMED);
    assert_int_equal(recorder.count, full_count);
    assert_int_equal(recorder.checker.problems, 1);
    assert_int_equal(recorder.last.kind, KAFKA_PROBLEM_TRAILING_BYTES);
    assert_int_equal(recorder.last.offset, size);
    assert_int_equal(recorder.last.length, 4);
}

static void test_trailing_bytes(void **state)
{
    (void)state;
    assert_true(for_each_layout(check_trailing_bytes) > REQUESTS_AND_RESPONSES);
}

/* Corrupts each byte in turn. The result may be anything, but the invariants must hold. */
static void check_corruption(const struct kafka_message *message, int16_t version)
{
    static const uint8_t replacements[] = {0x00, 0x7f, 0x80, 0xff};

    generate_message(&generator, message, version, 0);
    size_t size = generator.bytes.size;
    for (size_t i = 0; i < size; i++) {
        uint8_t original = generator.bytes.data[i];
        generator.bytes.data[i] = replacements[i % 4];
        (void)run_walk(message, version, size, size, false);
        (void)run_walk(message, version, size, size - (size - i) / 2, false);
        generator.bytes.data[i] = original;
    }
}

static void test_corrupt_bytes(void **state)
{
    (void)state;
    assert_true(for_each_layout(check_corruption) > REQUESTS_AND_RESPONSES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_leaves),        cmocka_unit_test(test_truncated_capture),
        cmocka_unit_test(test_short_message), cmocka_unit_test(test_trailing_bytes),
        cmocka_unit_test(test_corrupt_bytes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
