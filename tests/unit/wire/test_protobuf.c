/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what the JSON in tests/wire/protobuf does not show: type lookup, byte ranges and the budget. */
#include "builder.h"

#include <glib.h>

#include "wire/payload/protobuf/decode.h"

static const char text[] = "syntax = 'proto3'; package shop; import public 'x.proto'; enum E { Z = 0; }"
                           "message A { int32 a = 1; repeated int32 b = 2; string c = 3; }"
                           "message B { map<int32, x.Y> m = 1; message C {} message D {} }";
static const uint8_t value[] = {0x08, 1, 0x12, 3, 5, 0x80, 1, 0x08, 2, 0x20, 0};

static int compile(void **state)
{
    char error[KAFKA_VALUE_ERROR_SIZE];
    static const char other[] = "package shop; message Imported {}";
    struct kafka_protobuf_source sources[] = {{text, sizeof text - 1}, {other, sizeof other - 1}};

    *state = kafka_protobuf_schema_new(sources, 2, error);
    return *state == NULL;
}

static int release(void **state)
{
    kafka_protobuf_schema_free(*state);
    return 0;
}

static void test_indexes(void **state)
{
    static const struct {
        int32_t path[2];
        size_t count;
        const char *names[2]; /* without and with map entries */
    } cases[] = {
        {{0}, 0, {"shop.A", "shop.A"}},
        {{1}, 1, {"shop.B", "shop.B"}},
        {{1, 0}, 2, {"shop.B.C", ""}},
        {{1, 1}, 2, {"shop.B.D", "shop.B.C"}},
        {{1, 2}, 2, {"", "shop.B.D"}},
        {{2}, 1, {"", ""}},
        {{-1}, 1, {"", ""}},
        {{0, 0}, 2, {"", ""}},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        for (int entries = 0; entries < 2; entries++) {
            const struct kafka_protobuf_message *type =
                kafka_protobuf_find_indexes(*state, cases[i].path, cases[i].count, entries);
            assert_string_equal(type != NULL ? kafka_protobuf_message_name(type) : "", cases[i].names[entries]);
        }
    }
}

static void test_names(void **state)
{
    assert_string_equal(kafka_protobuf_message_name(kafka_protobuf_find_name(*state, "B.C")), "shop.B.C");
    assert_non_null(kafka_protobuf_find_name(*state, ".shop.Imported"));
    assert_null(kafka_protobuf_find_name(*state, "shop.E"));
    assert_null(kafka_protobuf_find_name(*state, "shop"));
    assert_string_equal(kafka_protobuf_schema_missing_type(*state), "x.Y");
    assert_string_equal(kafka_protobuf_schema_import(*state, 0)->path, "x.proto");
    assert_null(kafka_protobuf_schema_import(*state, 1));
}

static void trace(void *context, const struct kafka_value_event *event)
{
    g_string_append_len(context, event->name, (gssize)event->name_length);
    g_string_append_printf(context, "%s@%zu+%zu ", event->is_default ? "?" : "", event->offset, event->length);
}

static void test_byte_ranges(void **state)
{
    GString *out = g_string_new(NULL);
    struct kafka_value_walk walk = {.callback = trace, .context = out, .budget = 100};

    assert_int_equal(kafka_protobuf_decode(kafka_protobuf_find_name(*state, "A"), value, sizeof value, &walk),
                     KAFKA_VALUE_OK);
    assert_string_equal(out->str, "@0+0 a@7+2 b@2+0 @4+1 @5+2 @2+5 c?@0+0 4@9+2 @0+11 ");
    assert_int_equal(walk.unknown_fields, 1);
    g_string_free(out, true);
}

static void leave(void *context, const struct kafka_value_event *event)
{
    (void)event;
    longjmp(*(jmp_buf *)context, 1);
}

static void test_failures(void **state)
{
    const struct kafka_protobuf_message *type = kafka_protobuf_find_name(*state, "A");
    jmp_buf target;
    struct kafka_value_walk walk = {.callback = leave, .context = &target, .budget = 100};

    if (setjmp(target) == 0) {
        kafka_protobuf_decode(type, value, sizeof value, &walk);
        fail();
    }
    walk = (struct kafka_value_walk){.budget = 10};
    assert_int_equal(kafka_protobuf_decode(type, value, 6, &walk), KAFKA_VALUE_MISMATCH);
    assert_int_equal(kafka_protobuf_decode(type, value, sizeof value, &walk), KAFKA_VALUE_LIMIT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_indexes),
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_byte_ranges),
        cmocka_unit_test(test_failures),
    };

    return cmocka_run_group_tests(tests, compile, release);
}
