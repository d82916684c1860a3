/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes a record set with any mix of magic values, decompressing batches and wrappers as the dissector does. */
#include "history/records/log_transactions.h"
#include "record_invariants.h"
#include "status_invariants.h"
#include "wire/codec/decompress.h"
#include "wire/record/record_set.h"
#include "history/track.h"

static const struct kafka_decompress_limits limits = {(size_t)1 << 20, 20};

static void check_batch(const struct kafka_cursor *cursor, const struct kafka_batch *batch, struct kafka_buffer *buffer)
{
    struct kafka_record_iterator iterator;
    struct kafka_decompress_result result;
    enum kafka_codec codec = kafka_attributes_codec(batch->attributes);

    if (!kafka_batch_has_header(batch) || batch->size == 0) {
        return;
    }
    if (codec == KAFKA_CODEC_NONE) {
        kafka_records_init(&iterator, batch, cursor);
    } else {
        bool ok = kafka_decompress(codec, cursor->data + batch->offset + KAFKA_BATCH_RECORDS,
                                   batch->captured - KAFKA_BATCH_RECORDS, &limits, buffer, &result);
        kafka_records_init_decompressed(&iterator, batch, buffer->data, buffer->size, ok);
    }
    check_records(&iterator);
}

static void check_wrapper(const struct kafka_cursor *cursor, const struct kafka_legacy_record *record,
                          struct kafka_buffer *buffer)
{
    struct kafka_decompress_result result;
    struct kafka_wrapper wrapper;

    check_legacy_record(record, cursor->data);
    if (record->parts == KAFKA_LEGACY_PARTS) {
        bool ok = kafka_decompress(kafka_attributes_codec(record->attributes), cursor->data + record->value.offset,
                                   record->value.length, &limits, buffer, &result);
        kafka_wrapper_read(&wrapper, record, buffer->data, buffer->size, ok);
    }
}

/* Tracks each entry as a frame of a log file, then reads the whole set. */
static void check_as_log(const struct kafka_cursor *records)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    struct kafka_history *history = kafka_history_new(scope);
    const struct kafka_partition_ref ref = {0};
    struct kafka_cursor next = *records;
    struct kafka_record_set_entry entry;
    uint32_t frame = 0;

    for (struct kafka_cursor at = next; kafka_record_set_next(&next, &entry) != KAFKA_ITEM_END; at = next) {
        kafka_log_transactions_track(history, &ref, entry.kind != KAFKA_ENTRY_OTHER ? &at : NULL, ++frame, false);
    }
    check_sets(kafka_record_sets_of_log(scope, history, &ref, records, 1, false), NULL);
    wmem_destroy_allocator(scope);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_cursor cursor;
    struct kafka_record_set_entry entry;
    struct kafka_buffer buffer = {0};

    if (!open_input(data, size, &cursor)) {
        return 0;
    }
    check_as_log(&cursor);
    struct kafka_cursor search = cursor;
    size_t budget = KAFKA_FIND_MAX_BYTES;
    if (kafka_record_set_find_batch(&search, search.limit, &budget)) {
        struct kafka_batch batch;
        REQUIRE(kafka_batch_read(&search, &batch) == KAFKA_ITEM_COMPLETE && batch.magic == 2);
    }
    size_t start = 0;
    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        REQUIRE(entry.offset == start && cursor.offset > start && cursor.offset <= cursor.limit);
        REQUIRE(entry.captured <= entry.present);
        start = cursor.offset;
        if (entry.kind == KAFKA_ENTRY_BATCH) {
            check_batch(&cursor, &entry.batch, &buffer);
        } else if (entry.kind == KAFKA_ENTRY_LEGACY_RECORD) {
            check_wrapper(&cursor, &entry.legacy_record, &buffer);
        } else {
            REQUIRE(entry.status != KAFKA_ITEM_COMPLETE);
        }
    }
    kafka_buffer_free(&buffer);
    return 0;
}
