/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and counts record sets as the tables do, through wire/record/batch_parser.c and history/records/. */
#ifndef KAFKA_TESTS_FUZZ_STATUS_INVARIANTS_H
#define KAFKA_TESTS_FUZZ_STATUS_INVARIANTS_H

#include "fuzz.h"
#include "containers/list.h"
#include "history/records/entries.h"
#include "history/records/offset_set.h"

struct tally {
    struct kafka_entries entries;
    struct kafka_offset_set offsets;
    int64_t difference; /* records counted minus records read, in the current entry */
};

static inline void tally_range(void *context, const struct kafka_status_range *range, uint32_t records)
{
    struct tally *tally = context;
    const struct kafka_record_set_entry *entry = &tally->entries.entry;
    int32_t epoch = entry->kind == KAFKA_ENTRY_BATCH ? entry->batch.leader_epoch : -1;

    REQUIRE(records > 0 && range->last - range->first + 1 == records && range->status < KAFKA_STATUS_COUNT);
    if (kafka_offset_set_add(&tally->offsets, range->first, range->last, epoch) >= 0) {
        REQUIRE(kafka_offset_set_add(&tally->offsets, range->first, range->last, epoch) == records);
    }
    tally->difference += records;
}

static inline void tally_record(void *context, const struct kafka_data_record *record)
{
    struct tally *tally = context;

    touch_span(record->data, &record->key, SIZE_MAX);
    touch_span(record->value_bytes, &(struct kafka_span){.length = record->value.length}, SIZE_MAX);
    REQUIRE(kafka_entries_offset(&tally->entries, record) >= -1);
    tally->difference--;
}

/* Checks that counting and reading agree on every entry without an error. Checksums are ignored. */
static inline void check_sets(wmem_array_t *sets, const struct kafka_record_topic *topic)
{
    struct kafka_batch_parser parser = {{.max_decompressed_batch = 1 << 16, .max_decompressed_packet = 1 << 18},
                                        .max_records = 1000};
    struct tally tally = {0};

    for (uint32_t i = 0; i < kafka_list_count(sets); i++) {
        kafka_entries_init(&tally.entries, wmem_array_index(sets, i), &parser);
        while (kafka_entries_next(&tally.entries)) {
            tally.difference = 0;
            kafka_entries_count(&tally.entries, false, tally_range, &tally);
            kafka_entries_read(&tally.entries, topic, tally_record, &tally);
            REQUIRE(tally.entries.result != KAFKA_READ_OK || tally.difference == 0);
        }
    }
    REQUIRE(parser.budget.records <= parser.max_records);
    kafka_offset_set_clear(&tally.offsets);
    kafka_buffer_free(&parser.buffer);
}

#endif
