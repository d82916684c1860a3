/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariants of parsed records, shared by the fuzz targets for the record formats. */
#ifndef KAFKA_TESTS_FUZZ_RECORD_INVARIANTS_H
#define KAFKA_TESTS_FUZZ_RECORD_INVARIANTS_H

#include "fuzz.h"
#include "wire/record/batch_check.h"
#include "wire/record/control.h"
#include "wire/record/legacy.h"
#include "wire/record/record.h"

static inline void check_record(const struct kafka_record *record, const uint8_t *data, size_t end)
{
    struct kafka_record_headers headers;
    struct kafka_record_header header;
    struct kafka_control_key key;
    int32_t found = 0;

    REQUIRE(record->parts <= KAFKA_RECORD_PARTS);
    REQUIRE((record->status == KAFKA_ITEM_COMPLETE) == (record->parts == KAFKA_RECORD_PARTS) ||
            record->status == KAFKA_ITEM_MALFORMED);
    REQUIRE((record->status == KAFKA_ITEM_MALFORMED) == (record->error != KAFKA_RECORD_ERROR_NONE));
    for (unsigned part = 0; part < record->parts; part++) {
        REQUIRE(record->bounds[part] <= record->bounds[part + 1]);
    }
    REQUIRE(record->bounds[record->parts] <= end);
    REQUIRE(record->error == KAFKA_RECORD_ERROR_NONE || record->error_offset <= end);
    if (record->parts > KAFKA_RECORD_KEY) {
        touch_span(data, &record->key, end);
        (void)kafka_control_key_read(data, &record->key, &key);
        if (record->parts > KAFKA_RECORD_VALUE && key.definition != NULL) {
            struct kafka_control_value value;
            (void)kafka_control_value_read(data, &record->value, key.definition, &value);
            REQUIRE(value.body_start <= value.end && value.end <= end);
        }
    }
    if (record->parts > KAFKA_RECORD_VALUE) {
        touch_span(data, &record->value, end);
    }
    kafka_record_headers_init(&headers, record, data);
    while (kafka_record_headers_next(&headers, &header)) {
        found++;
        touch_span(data, &header.key, end);
        touch_span(data, &header.value, end);
        REQUIRE(header.offset < header.value_offset && header.value_offset < header.end && header.end <= end);
    }
    REQUIRE(record->status == KAFKA_ITEM_COMPLETE
                ? found == record->header_count
                : found == 0 || found < record->header_count || record->error == KAFKA_RECORD_ERROR_TRAILING_BYTES);
}

static inline void check_records(struct kafka_record_iterator *iterator)
{
    const struct kafka_cursor *cursor = &iterator->cursor;
    size_t end = cursor->limit < cursor->captured ? cursor->limit : cursor->captured;
    struct kafka_record record;
    int32_t count = 0;

    while (kafka_records_next(iterator, &record) != KAFKA_ITEM_END) {
        count++;
        check_record(&record, cursor->data, end);
    }
    REQUIRE(iterator->stats.count == count);
    REQUIRE(iterator->stats.malformed <= count);
    REQUIRE(iterator->stats.trailing_bytes <= end);
    fuzz_sink = kafka_batch_check_records(iterator->batch, &iterator->stats);
}

static inline void check_legacy_record(const struct kafka_legacy_record *record, const uint8_t *data)
{
    size_t end = record->bounds[0] + record->captured;

    REQUIRE(record->captured <= record->present);
    REQUIRE(record->total_size == 0 || record->present <= record->total_size);
    for (unsigned part = 0; part < record->parts; part++) {
        REQUIRE(record->bounds[part] <= record->bounds[part + 1]);
    }
    REQUIRE(record->bounds[record->parts] <= end);
    REQUIRE((record->status == KAFKA_ITEM_MALFORMED) == (record->error != KAFKA_RECORD_ERROR_NONE));
    if (record->parts > KAFKA_LEGACY_KEY) {
        touch_span(data, &record->key, end);
    }
    if (record->parts > KAFKA_LEGACY_VALUE) {
        touch_span(data, &record->value, end);
    }
    if (kafka_legacy_record_can_verify_crc(record)) {
        fuzz_sink = kafka_legacy_record_compute_crc(record, data);
    }
}

#endif
