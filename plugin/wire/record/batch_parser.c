/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/batch_parser.h"

#include <glib.h>
#include <stdlib.h>
#include <string.h>

#include "wire/codec/decompress.h"
#include "wire/mistakes/batch.h"
#include "wire/record/internal.h"

#define MAX_RECORDS_PER_BYTE 32

/* State for reading one entry. */
struct iteration {
    struct kafka_batch_parser *parser;
    const struct kafka_record_topic *topic;
    kafka_data_record_cb *callback;
    void *context;
    struct kafka_data_record record;
    enum kafka_read_result result; /* the first failure */
};

uint64_t kafka_parser_checksums;
uint64_t kafka_parser_decompressions;

uint32_t kafka_parser_max_records(uint32_t max_items, size_t captured)
{
    uint64_t bytes = MIN(captured, UINT32_MAX);

    return (uint32_t)MAX(bytes, MIN(max_items, bytes * MAX_RECORDS_PER_BYTE));
}

bool kafka_parser_find_batch(struct kafka_read_budget *budget, struct kafka_cursor *cursor, size_t end)
{
    size_t remaining = KAFKA_FIND_MAX_BYTES - budget->searched;
    bool is_found = kafka_record_set_find_batch(cursor, end, &remaining);

    budget->searched = KAFKA_FIND_MAX_BYTES - remaining;
    return is_found;
}

bool kafka_parser_resynchronize(struct kafka_read_budget *budget, struct kafka_cursor *cursor,
                                struct kafka_record_set_entry *entry)
{
    bool is_length_suspect = entry->status == KAFKA_ITEM_PARTIAL || entry->kind == KAFKA_ENTRY_OTHER ||
                             (entry->status == KAFKA_ITEM_MALFORMED && entry->size == 0);
    struct kafka_cursor next = *cursor;

    next.offset = entry->offset + 1;
    if (!is_length_suspect || !kafka_parser_find_batch(budget, &next, cursor->offset)) {
        return false;
    }
    cursor->offset = next.offset;
    entry->present = next.offset - entry->offset;
    entry->captured = entry->present;
    if (entry->kind == KAFKA_ENTRY_LEGACY_RECORD) {
        entry->legacy_record.present = entry->legacy_record.captured = entry->present;
    } else {
        entry->batch.present = entry->batch.captured = entry->present;
    }
    return true;
}

size_t kafka_parser_output_limit(const struct kafka_options *options, const struct kafka_read_budget *budget)
{
    size_t max = options->max_decompressed_packet;
    size_t remaining = max > budget->decompressed ? max - budget->decompressed : 0;

    return MIN(remaining, options->max_decompressed_batch);
}

bool kafka_parser_decompress(const struct kafka_options *options, struct kafka_read_budget *budget,
                             enum kafka_codec codec, const uint8_t *input, size_t size, struct kafka_buffer *output,
                             struct kafka_decompress_result *result)
{
    const struct kafka_decompress_limits limits = {kafka_parser_output_limit(options, budget),
                                                   KAFKA_DECOMPRESS_DEFAULT_ZSTD_WINDOW_LOG};
    bool is_complete = kafka_decompress(codec, input, size, &limits, output, result);

    /* Discarded output also counts, because it cost as much time to produce. */
    budget->decompressed += result->produced;
    return is_complete;
}

const struct kafka_record_topic *kafka_parser_masking_topic(const struct kafka_options *options,
                                                            const struct kafka_record_topic *topic, const uint8_t *data,
                                                            const struct kafka_span *key,
                                                            const struct kafka_span *value)
{
    if (options->show_passwords) {
        return NULL;
    }
    if (topic != NULL && kafka_internal_may_be_secret(topic, data, key, value)) {
        return topic;
    }
    return kafka_internal_detect_sensitive(data, key, value);
}

bool kafka_parser_verify_crc(const struct kafka_batch_parser *parser, const struct kafka_record_set_entry *entry,
                             const uint8_t *data, bool *is_valid)
{
    const struct kafka_read_key key = {data + entry->offset, entry->captured, KAFKA_CODEC_NONE};
    const struct kafka_cached_read *cached = kafka_read_cache_find(parser->cache, &key);

    if (cached != NULL) {
        *is_valid = cached->is_valid;
        return true;
    }
    if (!kafka_entry_verify_crc(entry, data, is_valid)) {
        return false;
    }
    kafka_parser_checksums++;
    kafka_read_cache_add(parser->cache, &(struct kafka_cached_read){key, .is_valid = *is_valid});
    return true;
}

/*
 * Returns whether an entry can be read, or why not, judging only by its header. A partial entry was shortened by a
 * fetch size limit, and a truncated one by the capture.
 */
static enum kafka_read_result check_header(const struct kafka_record_set_entry *entry)
{
    if (entry->status == KAFKA_ITEM_PARTIAL) {
        return KAFKA_READ_PARTIAL;
    }
    if (entry->status == KAFKA_ITEM_TRUNCATED) {
        return KAFKA_READ_TRUNCATED;
    }
    if (entry->status != KAFKA_ITEM_COMPLETE || entry->kind == KAFKA_ENTRY_OTHER ||
        kafka_entry_has_wrong_length(entry)) {
        return KAFKA_READ_CORRUPT;
    }
    if (entry->kind == KAFKA_ENTRY_BATCH && entry->batch.record_count < 0) {
        return KAFKA_READ_CORRUPT;
    }
    return KAFKA_READ_OK;
}

enum kafka_read_result kafka_parser_check(const struct kafka_batch_parser *parser,
                                          const struct kafka_record_set_entry *entry, const uint8_t *data)
{
    enum kafka_read_result result = check_header(entry);
    bool is_valid;

    if (result == KAFKA_READ_OK && parser->options.verify_checksums &&
        kafka_parser_verify_crc(parser, entry, data, &is_valid) && !is_valid) {
        return KAFKA_READ_CORRUPT;
    }
    return result;
}

const char *kafka_parser_explain_check(const struct kafka_record_set_entry *entry)
{
    if (entry->error != KAFKA_RECORD_ERROR_NONE) {
        return kafka_record_error_text(entry->error);
    }
    if (entry->status != KAFKA_ITEM_COMPLETE) {
        return "the batch is shorter than its declared length";
    }
    if (entry->kind == KAFKA_ENTRY_OTHER) {
        return "the bytes are not a batch";
    }
    if (kafka_entry_has_wrong_length(entry)) {
        return "the length is wrong";
    }
    return check_header(entry) == KAFKA_READ_OK ? "the checksum is wrong" : "the record count is negative";
}

/*
 * Returns whether an entry inside a compressed legacy wrapper is a complete, uncompressed legacy record with a correct
 * checksum, if that is verified. Bypasses the checksum cache, because the buffer of `data` is reused.
 */
static bool is_valid_inner_record(const struct kafka_options *options, const struct kafka_record_set_entry *entry,
                                  const uint8_t *data)
{
    bool is_valid;

    if (entry->kind != KAFKA_ENTRY_LEGACY_RECORD || check_header(entry) != KAFKA_READ_OK) {
        return false;
    }
    bool is_nested_wrapper = kafka_attributes_codec(entry->legacy_record.attributes) != KAFKA_CODEC_NONE;
    if (is_nested_wrapper) {
        return false;
    }
    if (options->verify_checksums && kafka_entry_verify_crc(entry, data, &is_valid)) {
        return is_valid;
    }
    return true;
}

static void fail(struct iteration *it, enum kafka_read_result result)
{
    if (it->result == KAFKA_READ_OK) {
        it->result = result;
    }
}

static void fail_as_corrupt(struct iteration *it, const char *reason)
{
    if (it->result == KAFKA_READ_OK) {
        it->result = KAFKA_READ_CORRUPT;
        it->parser->corruption = reason;
    }
}

/* Charges one record to the budget. Returns false once that is exhausted. */
static bool charge_record(struct iteration *it)
{
    if (it->parser->budget.records >= it->parser->max_records) {
        fail(it, KAFKA_READ_OVERSIZED);
        return false;
    }
    it->parser->budget.records++;
    return true;
}

static void emit(struct iteration *it, struct kafka_span key, struct kafka_span value, int64_t offset,
                 int64_t timestamp)
{
    struct kafka_data_record *record = &it->record;
    const struct kafka_record_topic *masking =
        kafka_parser_masking_topic(&it->parser->options, it->topic, record->data, &key, &value);
    uint8_t *masked = NULL;

    record->key = key;
    record->value = value;
    record->value_bytes = record->data + value.offset;
    record->offset = offset;
    record->timestamp = timestamp;
    if (masking != NULL) {
        masked = malloc(value.length);
        if (masked == NULL) {
            fail(it, KAFKA_READ_OVERSIZED);
            return;
        }
        memcpy(masked, record->value_bytes, value.length);
        kafka_internal_mask(masking, record->data, &key, &value, masked);
        record->value_bytes = masked;
    }
    it->callback(it->context, record);
    free(masked);
}

/* The output is valid until the parser decompresses again. */
static struct kafka_cached_read decompress_once(struct kafka_batch_parser *parser, const struct kafka_read_key *key)
{
    const struct kafka_cached_read *cached = kafka_read_cache_find(parser->cache, key);
    size_t limit = kafka_parser_output_limit(&parser->options, &parser->budget);
    struct kafka_decompress_result result;

    /* Each parser has its own budget, and another limit can lead to another outcome. */
    if (cached != NULL &&
        (cached->limit == limit || (cached->error == KAFKA_DECOMPRESS_NONE && cached->produced <= limit))) {
        parser->budget.decompressed += cached->produced;
        return *cached;
    }
    kafka_parser_decompressions++;
    (void)kafka_parser_decompress(&parser->options, &parser->budget, key->codec, key->input, key->size, &parser->buffer,
                                  &result);
    const struct kafka_cached_read read = {.key = *key,
                                           .error = result.error,
                                           .notes = result.notes,
                                           .limit = limit,
                                           .produced = result.produced,
                                           .output = parser->buffer.data,
                                           .output_size = parser->buffer.size};
    kafka_read_cache_add(parser->cache, &read);
    return read;
}

/* Makes the decompressed data the base of the records. Returns whether there is any. */
static bool decompress(struct iteration *it, enum kafka_codec codec, size_t offset, size_t size)
{
    const struct kafka_cached_read read =
        decompress_once(it->parser, &(struct kafka_read_key){it->record.data + offset, size, codec});

    if (read.error == KAFKA_DECOMPRESS_LIMIT || read.error == KAFKA_DECOMPRESS_WINDOW ||
        read.error == KAFKA_DECOMPRESS_MEMORY) {
        fail(it, KAFKA_READ_OVERSIZED);
    } else if (read.error != KAFKA_DECOMPRESS_NONE) {
        fail_as_corrupt(it, kafka_decompress_error_text(read.error));
    }
    it->parser->contents.error = read.error;
    it->parser->contents.notes = read.notes;
    it->record.data = read.output;
    it->parser->decompressed_size = read.output_size;
    return read.output_size > 0;
}

static void read_batch(struct iteration *it, const struct kafka_batch *batch)
{
    const struct kafka_cursor cursor = {
        .data = it->record.data, .limit = batch->offset + batch->size, .captured = batch->offset + batch->captured};
    enum kafka_codec codec = kafka_attributes_codec(batch->attributes);
    struct kafka_record_iterator records;
    struct kafka_record record;

    if (codec == KAFKA_CODEC_NONE || batch->size == KAFKA_BATCH_RECORDS) {
        kafka_records_init(&records, batch, &cursor);
    } else {
        (void)decompress(it, codec, batch->offset + KAFKA_BATCH_RECORDS, batch->captured - KAFKA_BATCH_RECORDS);
        kafka_records_init_decompressed(&records, batch, it->record.data, it->parser->decompressed_size,
                                        it->result == KAFKA_READ_OK);
    }
    const struct kafka_cursor contents = records.cursor;
    it->record.v2 = &record;
    for (; kafka_records_next(&records, &record) != KAFKA_ITEM_END && charge_record(it); it->record.index++) {
        if (record.status == KAFKA_ITEM_COMPLETE) {
            emit(it, record.key, record.value, record.offset, record.timestamp);
        } else {
            fail_as_corrupt(it, kafka_record_error_text(record.error));
        }
    }
    it->record.v2 = NULL;
    if (records.is_done) {
        it->parser->contents.stats = records.stats;
    }
    if (it->record.index != batch->record_count) {
        fail_as_corrupt(it, "the record count does not match the records");
    }
    if (it->result == KAFKA_READ_CORRUPT) {
        bool is_compressed = it->parser->contents.error != KAFKA_DECOMPRESS_NONE;
        it->parser->mistake = kafka_name_records_mistake(
            batch, is_compressed ? kafka_batch_data(batch, cursor.data) : contents, is_compressed);
    }
}

static void read_wrapper(struct iteration *it, const struct kafka_legacy_record *outer)
{
    struct kafka_record_set_entry entry;
    struct kafka_wrapper wrapper;

    if (outer->value.length == 0 ||
        !decompress(it, kafka_attributes_codec(outer->attributes), outer->value.offset, outer->value.length)) {
        fail_as_corrupt(it, "the compressed message is empty");
        return;
    }
    size_t size = it->parser->decompressed_size;
    struct kafka_cursor cursor = {.data = it->record.data, .limit = size, .captured = size};
    bool is_complete = it->result == KAFKA_READ_OK;
    kafka_wrapper_read(&wrapper, outer, cursor.data, size, is_complete);
    for (; kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END && charge_record(it); it->record.index++) {
        const struct kafka_legacy_record *inner = &entry.legacy_record;
        if (!is_valid_inner_record(&it->parser->options, &entry, cursor.data)) {
            fail_as_corrupt(it, "an inner message is invalid");
            continue;
        }
        /* Magic 1 offsets are relative to the last inner record (KIP-31). */
        int64_t offset = is_complete || outer->magic == 0 ? kafka_wrapper_offset(&wrapper, inner) : -1;
        emit(it, inner->key, inner->value, offset, kafka_wrapper_timestamp(&wrapper, inner));
    }
}

enum kafka_read_result kafka_parser_read(struct kafka_batch_parser *parser, const struct kafka_record_set_entry *entry,
                                         const uint8_t *data, const struct kafka_record_topic *topic,
                                         kafka_data_record_cb *callback, void *context)
{
    struct iteration it = {parser,
                           topic,
                           callback,
                           context,
                           .record.data = data,
                           .result = entry->status == KAFKA_ITEM_COMPLETE ? KAFKA_READ_OK : KAFKA_READ_TRUNCATED};
    const struct kafka_legacy_record *legacy = &entry->legacy_record;

    parser->contents = (struct kafka_batch_contents){0};
    parser->corruption = NULL;
    parser->mistake = NULL;
    if (!kafka_entry_has_header(entry) || kafka_entry_is_control(entry)) {
        return it.result;
    }
    if (entry->kind == KAFKA_ENTRY_BATCH) {
        read_batch(&it, &entry->batch);
    } else if (kafka_attributes_codec(legacy->attributes) != KAFKA_CODEC_NONE) {
        read_wrapper(&it, legacy);
    } else if (it.result == KAFKA_READ_OK && charge_record(&it)) {
        emit(&it, legacy->key, legacy->value, legacy->offset, legacy->timestamp);
    }
    return it.result;
}
