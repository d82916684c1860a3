/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding topic records in the cluster metadata log. */
#include "builder.h"

#include "wire/record/record_set.h"
#include "wire/record/topic_records.h"

static const struct batch_values default_batch = {.last_offset_delta = 1, .record_count = 2, .producer_id = -1};

struct mappings {
    size_t count;
    char names[4][16];
    uint8_t last_bytes[4];
};

static void on_record(void *context, const struct kafka_data_record *record)
{
    const uint8_t *data = record->data;
    struct mappings *mappings = context;
    struct kafka_topic_mapping mapping;

    if (!kafka_topic_record_read(data, &record->value, &mapping)) {
        return;
    }
    assert_true(mappings->count < 4 && mapping.name_length < sizeof mappings->names[0]);
    memcpy(mappings->names[mappings->count], mapping.name, mapping.name_length);
    mappings->names[mappings->count][mapping.name_length] = '\0';
    mappings->last_bytes[mappings->count++] = mapping.id[KAFKA_UUID_SIZE - 1];
}

/* Appends a metadata record with the layout of a TopicRecord (type 2). Every byte of the topic ID is `id`. */
static void put_topic(struct builder *records, int frame_version, int type, const char *name, uint8_t id)
{
    static struct builder value;

    value.size = 0;
    put_uvarint(&value, (uint64_t)frame_version);
    put_uvarint(&value, (uint64_t)type);
    put_uvarint(&value, 0);
    put_uvarint(&value, strlen(name) + 1);
    put_bytes(&value, name, strlen(name));
    for (int i = 0; i < KAFKA_UUID_SIZE; i++) {
        put8(&value, id);
    }
    put_uvarint(&value, 0);
    put_varint(records, (int64_t)value.size + 6);
    put8(records, 0);
    put_varint(records, 0);
    put_varint(records, 0);
    put_varint(records, -1);
    put_varint(records, (int64_t)value.size);
    put_bytes(records, value.data, value.size);
    put_varint(records, 0);
}

static struct mappings find(const struct builder *set, size_t begin, size_t limit, size_t budget)
{
    struct kafka_cursor cursor = {.data = set->data, .offset = begin, .limit = limit, .captured = set->size};
    struct mappings mappings = {0};

    kafka_find_records(&cursor, &budget, on_record, &mappings);
    return mappings;
}

/* Builds two batches. Returns the byte offset of the second. */
static size_t put_log(struct builder *set)
{
    static struct builder records;

    set->size = records.size = 0;
    put_topic(&records, 1, 2, "orders", 7);
    put_topic(&records, 1, 3, "partition", 8);
    put_batch(set, &default_batch, records.data, records.size);
    size_t second = set->size;
    records.size = 0;
    put_topic(&records, 0, 2, "frame", 9);
    put_topic(&records, 1, 2, "no name", 9);
    put_topic(&records, 1, 2, "reserved", 0);
    put_topic(&records, 1, 2, "other", 10);
    put_batch(set, &default_batch, records.data, records.size);
    return second;
}

static void test_finds_topics(void **state)
{
    static struct builder set;

    (void)state;
    size_t second = put_log(&set);
    struct mappings mappings = find(&set, 0, set.size, KAFKA_FIND_MAX_BYTES);
    assert_int_equal(mappings.count, 2);
    assert_string_equal(mappings.names[0], "orders");
    assert_int_equal(mappings.last_bytes[0], 7);
    assert_string_equal(mappings.names[1], "other");
    assert_int_equal(mappings.last_bytes[1], 10);
    /* Only batches that lie entirely within the slice are searched. */
    assert_string_equal(find(&set, 1, set.size, KAFKA_FIND_MAX_BYTES).names[0], "other");
    assert_int_equal(find(&set, 0, set.size - 1, KAFKA_FIND_MAX_BYTES).count, 1);
    assert_int_equal(find(&set, 0, second - 1, KAFKA_FIND_MAX_BYTES).count, 0);
    assert_int_equal(find(&set, 0, set.size, second).count, 0);
}

static void test_skips_corrupt_control_and_compressed_batches(void **state)
{
    static struct builder set;
    static struct builder records;
    struct batch_values control = default_batch;
    struct batch_values compressed = default_batch;

    (void)state;
    size_t second = put_log(&set);
    set.data[second - 1] ^= 1;
    assert_int_equal(find(&set, 0, second, KAFKA_FIND_MAX_BYTES).count, 0);
    control.attributes = KAFKA_ATTRIBUTE_CONTROL;
    compressed.attributes = 1;
    put_topic(&records, 1, 2, "orders", 7);
    set.size = 0;
    put_batch(&set, &control, records.data, records.size);
    put_batch(&set, &compressed, records.data, records.size);
    assert_int_equal(find(&set, 0, set.size, KAFKA_FIND_MAX_BYTES).count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_finds_topics),
        cmocka_unit_test(test_skips_corrupt_control_and_compressed_batches),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
