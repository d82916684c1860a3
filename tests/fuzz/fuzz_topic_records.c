/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the search for topic records in an arbitrary slice of the cluster metadata log. */
#include "fuzz.h"
#include "wire/record/record_set.h"
#include "wire/record/topic_records.h"

struct counter {
    const struct kafka_cursor *records;
    size_t count;
};

static void on_record(void *context, const struct kafka_data_record *record)
{
    const uint8_t *data = record->data;
    struct counter *counter = context;
    size_t end =
        counter->records->limit < counter->records->captured ? counter->records->limit : counter->records->captured;
    struct kafka_topic_mapping mapping;

    REQUIRE(record->v2->end <= end);
    counter->count++;
    if (kafka_topic_record_read(data, &record->value, &mapping)) {
        REQUIRE(mapping.id == (const uint8_t *)mapping.name + mapping.name_length);
        REQUIRE((const uint8_t *)mapping.name >= data);
        REQUIRE(mapping.id + KAFKA_UUID_SIZE <= data + end);
        REQUIRE(kafka_is_valid_topic_name(mapping.name, mapping.name_length) &&
                !kafka_topic_id_is_reserved(mapping.id));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_cursor records;

    if (!open_input(data, size, &records)) {
        return 0;
    }
    struct counter all = {.records = &records};
    size_t budget = KAFKA_FIND_MAX_BYTES;
    kafka_find_records(&records, &budget, on_record, &all);
    REQUIRE(budget <= KAFKA_FIND_MAX_BYTES);
    /* A smaller budget must not find more records or underflow. */
    struct counter limited = {.records = &records};
    size_t smaller = size / 2;
    kafka_find_records(&records, &smaller, on_record, &limited);
    REQUIRE(smaller <= size / 2 && limited.count <= all.count);
    return 0;
}
