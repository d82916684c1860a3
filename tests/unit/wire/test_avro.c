/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what the comparison with fastavro cannot: errors, limits, byte ranges, exact text and rare logical types. */
#include "builder.h"

#include "wire/payload/avro/decode.h"
#include "wire/payload/json_writer.h"

#define BUDGET                        1000000
#define ARRAY(items)                  "{'type':'array','items':" items "}"
#define RECORD(name, type)            "{'type':'record','name':'" name "','fields':[{'name':'f','type':" type "}]}"
#define LOGICAL(type, name)           "{'type':'" type "','logicalType':'" name "'}"
#define FIXED(size, name)             "{'type':'fixed','name':'F','size':" #size ",'logicalType':'" name "'}"
#define DECIMAL(scale)                "{'type':'bytes','logicalType':'decimal','precision':4,'scale':" #scale "}"
#define CONNECT(type, name)           "{'type':'" type "','connect.name':'io.debezium.time." name "'}"
#define TWO_TO_THE_40                 "\x80\x80\x80\x80\x80\x40"
#define LONG_MINIMUM                  "\xff\xff\xff\xff\xff\xff\xff\xff\xff\1"
#define CHECK(schema, data, expected) check(kafka_json_write, schema, data, sizeof(data) - 1, expected)

/* Parses sources that are separated by "|" and use single quotes. */
static struct kafka_avro_schema *parse(const char *text, char *error)
{
    char **parts = g_strsplit(text, "|", 4);
    struct kafka_avro_source sources[4] = {0};
    size_t count = 0;

    for (; parts[count] != NULL; count++) {
        sources[count] = (struct kafka_avro_source){g_strdelimit(parts[count], "'", '"'), strlen(parts[count])};
    }
    struct kafka_avro_schema *schema = kafka_avro_schema_parse(sources, count, error);
    g_strfreev(parts);
    return schema;
}

/* Compares the output or the error, and checks that little of the budget was spent. */
static void check(kafka_value_cb *callback, const char *text, const char *data, size_t size, const char *expected)
{
    struct kafka_json_writer writer = {.out = g_string_new(NULL)};
    struct kafka_value_walk walk = {.callback = callback, .context = &writer, .budget = BUDGET};
    struct kafka_avro_schema *schema = parse(text, walk.error);

    if (schema == NULL) {
        g_string_assign(writer.out, walk.error);
    } else {
        enum kafka_value_status status = kafka_avro_decode(schema, (const uint8_t *)data, size, &walk);
        if (status != KAFKA_VALUE_OK) {
            g_string_printf(writer.out, "%s%s", status == KAFKA_VALUE_LIMIT ? "limit: " : "", walk.error);
        }
    }
    assert_string_equal(g_strdelimit(writer.out->str, "\"", '\''), expected);
    assert_true(BUDGET - walk.budget < 5000);
    kafka_avro_schema_free(schema);
    g_string_free(writer.out, true);
}

static void test_mismatches(void **state)
{
    (void)state;
    CHECK("'int'", "", "unexpected end of data");
    CHECK("'int'", "\2\2", "bytes left over after the value");
    CHECK("'int'", TWO_TO_THE_40, "int out of range");
    CHECK("'long'", "\xff" LONG_MINIMUM, "invalid varint");
    CHECK("'float'", "abc", "unexpected end of data");
    CHECK("'bytes'", "\1", "negative length");
    CHECK("'string'", "\4\0\xff", "invalid UTF-8");
    CHECK("['null','int']", "\4", "invalid union index");
    CHECK("{'type':'enum','name':'E','symbols':['A']}", "\1", "invalid enum index");
    CHECK(RECORD("R", ARRAY("'boolean'")), "\4\1\2\0", "invalid boolean in field f");
}

static void test_blocks(void **state)
{
    (void)state;
    CHECK(ARRAY("'int'"), "\3\4\2\4\2\6\0", "[1,2,3]");
    CHECK(ARRAY("'int'"), "\3\6\2\4\0", "wrong block size");
}

static void test_floats(void **state)
{
    (void)state;
    CHECK("'float'", "\xcd\xcc\xcc\x3d", "0.1");
    CHECK("'float'", "\0\0\0\x80", "-0.0");
    CHECK("'float'", "\xff\xff\x7f\x7f", "3.4028235e+38");
    CHECK("'double'", "\1\0\0\0\0\0\0\0", "5e-324");
    CHECK("'double'", "\x34\x33\x33\x33\x33\x33\xd3\x3f", "0.30000000000000004");
}

static void test_logical_types(void **state)
{
    (void)state;
    CHECK(LOGICAL("long", "timestamp-nanos"), "\1", "'1969-12-31T23:59:59.999999999Z'");
    CHECK(LOGICAL("long", "timestamp-millis"), LONG_MINIMUM, "'-292275055-05-16T16:47:04.192Z'");
    CHECK(LOGICAL("int", "date"), "\xfe\xff\xff\xff\x0f", "'+5881580-07-11'");
    CHECK(LOGICAL("int", "time-millis"), "\1", "'-00:00:00.001'");
    CHECK(LOGICAL("int", "timestamp-millis"), "\2", "1");
    CHECK(LOGICAL("bytes", "big-decimal"), "\6\2\x7b\4", "'1.23'");
    CHECK(LOGICAL("bytes", "big-decimal"), "\6\2\x7b\3", "'123E+2'");
    CHECK(LOGICAL("bytes", "big-decimal"), "\2\2", "'Ag=='");
    CHECK(DECIMAL(4), "\4\xff\0", "'-0.0256'");
    CHECK(DECIMAL(5), "\2\2", "'Ag=='");
    CHECK(FIXED(16, "uuid"), "0123456789jklmno", "'30313233-3435-3637-3839-6a6b6c6d6e6f'");
    CHECK(FIXED(1, "uuid"), "\2", "'Ag=='");
    CHECK(FIXED(12, "duration"), "\1\0\0\0\2\0\0\0\xff\xff\xff\xff", "{'months':1,'days':2,'milliseconds':4294967295}");
    CHECK(CONNECT("long", "MicroTimestamp"), "\2", "'1970-01-01T00:00:00.000001'");
    CHECK(CONNECT("int", "Date"), "\2", "'1970-01-02'");
    CHECK(CONNECT("string", "Date"), "\2x", "'x'");
}

static void test_names(void **state)
{
    (void)state;
    CHECK(RECORD("a.R", "'S'"), "", "undefined type a.S");
    CHECK(RECORD("a.R", "'S'") "|" RECORD("S", "'int'"), "\2", "{'f':{'f':1}}");
    CHECK(RECORD("a.R", "'S'") "|" RECORD("S", "'null'") "|" RECORD("a.S", "'int'"), "\2", "{'f':{'f':1}}");
    CHECK("'S'|" RECORD("S", "'int'") "|" RECORD("S", "'int'"), "\2", "{'f':1}");
    CHECK("'S'|" RECORD("S", "'int'") "|" RECORD("S", "'null'"), "", "conflicting definitions of S");
    CHECK(RECORD("S", RECORD("S", "'int'")), "", "conflicting definitions of S");
}

static void test_declarations(void **state)
{
    (void)state;
    CHECK(RECORD("R", "'int','default':['\\u0000',99999999999999999999]"), "\2", "{'f':1}");
    CHECK("[['int']]", "", "a union contains a union");
    CHECK("{'type':'array'}", "", "missing or invalid type");
    CHECK("{'type':'record','name':'R'}", "", "invalid fields in R");
    CHECK(FIXED(-1, ""), "", "invalid size of F");
}

static void test_unions(void **state)
{
    (void)state;
    CHECK(ARRAY("['null','int','string']"), "\6\0\2\2\4\2x\0", "[null,1,'x']");
    CHECK(ARRAY("['int','double','boolean']"), "\4\0\2\4\1\0", "[{'int':1},true]");
    CHECK(ARRAY("['string'," LOGICAL("int", "date") "]"), "\4\0\0\2\0\0", "[{'string':''},{'int':'1970-01-01'}]");
    CHECK(ARRAY("['A','B']") "|" RECORD("A", "'null'") "|" RECORD("B", "'null'"), "\2\2\0", "[{'B':{'f':null}}]");
    CHECK("['int','long']", "\2\2", "1");
}

static void test_comments(void **state)
{
    (void)state;
    CHECK("/* it's **/ [ // 'null',\r'int' /*/*/] // end", "\0\2", "1");
    CHECK("{'type':'enum','name':'E','doc':'\\'','symbols':['//a/*']}", "\0", "'//a/*'");
    CHECK("'int' /*/", "", "invalid JSON: end of file expected near '/'");
}

static void test_bombs(void **state)
{
    GString *text = g_string_new(RECORD("R0", "'null'"));

    (void)state;
    CHECK(ARRAY("'null'"), TWO_TO_THE_40, "limit: too much data to decode");
    CHECK(ARRAY("'null'"), LONG_MINIMUM "\0", "limit: too much data to decode");
    CHECK(ARRAY("'int'"), TWO_TO_THE_40, "unexpected end of data");
    CHECK("'string'", TWO_TO_THE_40, "unexpected end of data");
    CHECK(RECORD("R", "'R'"), "", "limit: nested too deeply in field f");
    /* Each level doubles the number of values. */
    for (int i = 1; i <= 200; i++) {
        g_string_prepend(text, "{'type':'record','fields':[{'name':'f','type':");
        g_string_append_printf(text, "},{'name':'f','type':'R%d'}],'name':'R%d'}", i - 1, i);
        if (i == 40) {
            CHECK(text->str, "", "limit: too much data to decode in field f");
        }
    }
    CHECK(text->str, "", "the schema is too deep");
    g_string_free(text, true);
}

static void write_range(void *context, const struct kafka_value_event *event)
{
    g_string_append_printf(((struct kafka_json_writer *)context)->out, "%zu+%zu ", event->offset, event->length);
}

static void test_ranges(void **state)
{
    (void)state;
    check(write_range, "{'type':'map','values':['null','string']}", "\4\2k\2\2v\2l\0\0", 10, "0+0 1+5 6+3 0+10 ");
}

static void test_unprefixed_bytes_and_budget(void **state)
{
    static const uint8_t data[32];
    struct kafka_value_walk walk = {.budget = 5};
    struct kafka_avro_schema *schema = parse("'bytes'", walk.error);

    (void)state;
    assert_int_equal(kafka_avro_decode_confluent(schema, data, sizeof data, &walk), KAFKA_VALUE_OK);
    assert_int_equal(walk.budget, 2);
    assert_int_equal(kafka_avro_decode_confluent(schema, data, sizeof data, &walk), KAFKA_VALUE_LIMIT);
    kafka_avro_schema_free(schema);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_mismatches),
        cmocka_unit_test(test_blocks),
        cmocka_unit_test(test_floats),
        cmocka_unit_test(test_logical_types),
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_declarations),
        cmocka_unit_test(test_unions),
        cmocka_unit_test(test_comments),
        cmocka_unit_test(test_bombs),
        cmocka_unit_test(test_ranges),
        cmocka_unit_test(test_unprefixed_bytes_and_budget),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
