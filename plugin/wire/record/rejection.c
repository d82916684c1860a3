/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/rejection.h"

#include <schema/keys.h>

#include "wire/record/batch_check.h"
#include "wire/record/record_rules.h"

/* Kafka 4.0 removed the earlier versions, and older brokers did not apply these rules to them. */
#define MIN_VERSION 3

/* The start of an LZ4 frame: the magic number, read as big-endian, and a byte of flags. */
#define LZ4_MAGIC       0x04224d18U
#define LZ4_FLAGS       4
#define LZ4_INDEPENDENT 0x20U
#define LZ4_DICTIONARY  0x01U

/* Returns from the calling function if the rule is broken. */
#define REJECT_IF(condition, field, error, rule)                                                                       \
    if (condition) {                                                                                                   \
        static const struct kafka_rejection rejection = {rule, KAFKA_BATCH_##field, KAFKA_ERROR_##error};              \
        return &rejection;                                                                                             \
    }

const struct kafka_rejection *kafka_rejection_of_set(struct kafka_produce_request request, size_t size)
{
    REJECT_IF(request.version >= MIN_VERSION && size == 0, LENGTH, INVALID_RECORD, "each partition needs a batch")
    return NULL;
}

static const struct kafka_rejection *check_codec(int16_t version, const struct kafka_batch *batch, const uint8_t *data)
{
    enum kafka_codec codec = kafka_attributes_codec(batch->attributes);
    const uint8_t *frame = data + batch->offset + KAFKA_BATCH_RECORDS;
    bool is_lz4 = codec == KAFKA_CODEC_LZ4 && batch->captured > KAFKA_BATCH_RECORDS + LZ4_FLAGS &&
                  kafka_load32(frame) == LZ4_MAGIC;

    REJECT_IF(codec > KAFKA_CODEC_ZSTD, ATTRIBUTES, UNKNOWN_SERVER_ERROR,
              "the codec must be none, gzip, snappy, lz4 or zstd")
    REJECT_IF(codec == KAFKA_CODEC_ZSTD && !kafka_record_rules_find(KAFKA_API_PRODUCE, version)->may_have_zstd,
              ATTRIBUTES, UNSUPPORTED_COMPRESSION_TYPE, "zstd needs Produce v7 or later")
    REJECT_IF(is_lz4 && (frame[LZ4_FLAGS] & LZ4_INDEPENDENT) == 0, RECORDS, UNKNOWN_SERVER_ERROR,
              "lz4 blocks must be independent, not linked")
    REJECT_IF(is_lz4 && (frame[LZ4_FLAGS] & LZ4_DICTIONARY) != 0, RECORDS, UNKNOWN_SERVER_ERROR,
              "an lz4 frame must not have a dictionary ID")
    return NULL;
}

static const struct kafka_rejection *check_header(struct kafka_produce_request request, const struct kafka_batch *batch,
                                                  const uint8_t *data)
{
    unsigned problems = kafka_batch_check_header(batch);

    REJECT_IF((batch->attributes & KAFKA_ATTRIBUTE_TRANSACTIONAL) != 0 && request.lacks_transactional_id, ATTRIBUTES,
              TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "a transactional batch needs a transactional ID in the request")
    REJECT_IF(batch->base_offset != 0, BASE_OFFSET, INVALID_RECORD, "the base offset must be 0")
    REJECT_IF(batch->record_count <= 0, RECORD_COUNT, INVALID_RECORD, "the record count must be at least 1")
    REJECT_IF((problems & KAFKA_BATCH_COUNT_LAST_DELTA_MISMATCH) != 0, LAST_OFFSET_DELTA, INVALID_RECORD,
              "the last offset delta must be the record count minus 1")
    REJECT_IF((batch->attributes & KAFKA_ATTRIBUTE_CONTROL) != 0, ATTRIBUTES, INVALID_RECORD,
              "only brokers may write control batches")
    REJECT_IF((problems & KAFKA_BATCH_PRODUCER_WITHOUT_SEQUENCE) != 0, BASE_SEQUENCE, INVALID_RECORD,
              "a batch with a producer ID needs a sequence number")
    REJECT_IF(batch->producer_id >= 0 && batch->producer_epoch < -1, PRODUCER_EPOCH, INVALID_PRODUCER_EPOCH,
              "the producer epoch must not be below -1")
    /* With a timestamp, the outcome depends on the topic's message.timestamp.type. */
    REJECT_IF((batch->attributes & KAFKA_ATTRIBUTE_LOG_APPEND_TIME) != 0 && batch->max_timestamp == -1, ATTRIBUTES,
              INVALID_TIMESTAMP, "the timestamp type must be CreateTime")
    return check_codec(request.version, batch, data);
}

const struct kafka_rejection *kafka_rejection_of_entry(struct kafka_produce_request request,
                                                       const struct kafka_record_set_entry *entry, const uint8_t *data,
                                                       bool is_first)
{
    /* Brokers ignore a partial entry after a complete one. */
    if (request.version < MIN_VERSION || entry->status == KAFKA_ITEM_PARTIAL || entry->status == KAFKA_ITEM_MALFORMED ||
        !kafka_entry_has_header(entry)) {
        return NULL;
    }
    REJECT_IF(entry->kind != KAFKA_ENTRY_BATCH, MAGIC, INVALID_RECORD, "Produce v3 and later need magic 2")
    REJECT_IF(!is_first, LENGTH, INVALID_RECORD, "a partition takes only one batch per request")
    return check_header(request, &entry->batch, data);
}

const struct kafka_rejection *kafka_rejection_of_contents(struct kafka_produce_request request,
                                                          const struct kafka_batch *batch,
                                                          const struct kafka_batch_contents *contents)
{
    const struct kafka_record_stats *stats = &contents->stats;

    if (request.version < MIN_VERSION) {
        return NULL;
    }
    /* Brokers have the same limit as KAFKA_DECOMPRESS_DEFAULT_ZSTD_WINDOW_LOG. */
    REJECT_IF(contents->error == KAFKA_DECOMPRESS_WINDOW, RECORDS, UNKNOWN_SERVER_ERROR,
              "the zstd window must not exceed 128 MiB")
    REJECT_IF((contents->notes & KAFKA_DECOMPRESS_NOTE_LZ4_OLD_CHECKSUM) != 0, RECORDS, UNKNOWN_SERVER_ERROR,
              "the lz4 header checksum must not cover the magic number")
    if (contents->error != KAFKA_DECOMPRESS_NONE || stats->status != KAFKA_ITEM_END || stats->malformed > 0) {
        return NULL;
    }
    /* Brokers read only the first frame, so they never see a surplus in the others. */
    if ((contents->notes & KAFKA_DECOMPRESS_NOTE_LZ4_LATER_FRAME) != 0) {
        REJECT_IF(stats->count <= batch->record_count && stats->trailing_bytes == 0, RECORDS, INVALID_RECORD,
                  "the records must be in a single lz4 frame")
        return NULL;
    }
    REJECT_IF(stats->count != batch->record_count, RECORD_COUNT, INVALID_RECORD,
              "the record count must match the records")
    REJECT_IF(stats->trailing_bytes > 0, RECORDS, INVALID_RECORD, "no bytes may follow the last record")
    REJECT_IF(stats->is_misnumbered && kafka_attributes_codec(batch->attributes) != KAFKA_CODEC_NONE, RECORDS,
              UNKNOWN_SERVER_ERROR, "the offset deltas of a compressed batch must be 0, 1, 2 and so on")
    return NULL;
}

bool kafka_is_format_error(int16_t code)
{
    return code == KAFKA_ERROR_INVALID_RECORD || code == KAFKA_ERROR_CORRUPT_MESSAGE ||
           code == KAFKA_ERROR_UNKNOWN_SERVER_ERROR;
}

bool kafka_rejection_may_cause(const struct kafka_rejection *rejection, int16_t code)
{
    return rejection != NULL &&
           (code == rejection->error || (kafka_is_format_error(code) && kafka_is_format_error(rejection->error)));
}
