/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes legacy records (magic 0 and 1). Each value is also parsed as the decompressed content of a wrapper. */
#include "record_invariants.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_cursor cursor;
    struct kafka_legacy_record record;
    struct kafka_wrapper wrapper;

    if (!open_input(data, size, &cursor)) {
        return 0;
    }
    while (kafka_declared_remaining(&cursor) > 0) {
        (void)kafka_legacy_record_read(&cursor, &record);
        check_legacy_record(&record, cursor.data);
        if (record.parts == KAFKA_LEGACY_PARTS) {
            kafka_wrapper_read(&wrapper, &record, cursor.data + record.value.offset, record.value.length,
                               (record.attributes & 1) != 0);
            fuzz_sink = (unsigned)kafka_wrapper_offset(&wrapper, &record) +
                        (unsigned)kafka_wrapper_timestamp(&wrapper, &record);
        }
        REQUIRE(record.present > 0 && record.present <= kafka_declared_remaining(&cursor));
        cursor.offset += record.present;
    }
    return 0;
}
