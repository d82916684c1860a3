/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parser for the header of a record batch (magic 2, KIP-98). */
#ifndef KAFKA_WIRE_RECORD_BATCH_H
#define KAFKA_WIRE_RECORD_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/codec/codec.h"
#include "wire/cursor.h"
#include "wire/record/error.h"

/* Field offsets from the start of the batch. The fields are contiguous. */
enum kafka_batch_layout {
    KAFKA_BATCH_BASE_OFFSET = 0,
    KAFKA_BATCH_LENGTH = 8, /* number of bytes after this field */
    KAFKA_BATCH_LEADER_EPOCH = 12,
    KAFKA_BATCH_MAGIC = 16, /* at the same offset in legacy records */
    KAFKA_BATCH_CRC = 17,
    KAFKA_BATCH_ATTRIBUTES = 21, /* the checksum covers from here to the end */
    KAFKA_BATCH_LAST_OFFSET_DELTA = 23,
    KAFKA_BATCH_BASE_TIMESTAMP = 27,
    KAFKA_BATCH_MAX_TIMESTAMP = 35,
    KAFKA_BATCH_PRODUCER_ID = 43,
    KAFKA_BATCH_PRODUCER_EPOCH = 51,
    KAFKA_BATCH_BASE_SEQUENCE = 53,
    KAFKA_BATCH_RECORD_COUNT = 57,
    KAFKA_BATCH_RECORDS = 61,
};

/* Attribute bits. Legacy records share bits 0 to 3. */
enum kafka_attributes {
    KAFKA_ATTRIBUTE_CODEC = 0x0007,
    KAFKA_ATTRIBUTE_LOG_APPEND_TIME = 0x0008,
    KAFKA_ATTRIBUTE_TRANSACTIONAL = 0x0010,
    KAFKA_ATTRIBUTE_CONTROL = 0x0020,
    KAFKA_ATTRIBUTE_DELETE_HORIZON = 0x0040, /* the base timestamp is also the delete horizon */
    KAFKA_ATTRIBUTE_UNUSED = 0xff80,
};

struct kafka_batch {
    enum kafka_item_status status;
    enum kafka_record_error error;
    size_t offset;   /* start of the batch in the cursor's data */
    size_t size;     /* declared total size in bytes; 0 if the length is missing or invalid */
    size_t present;  /* bytes within the record set; less than `size` for a partial batch */
    size_t captured; /* readable bytes; header fields beyond them are 0 */

    int64_t base_offset;
    int32_t length;
    int32_t leader_epoch;
    int8_t magic;
    uint32_t crc;
    uint16_t attributes;
    int32_t last_offset_delta;
    int64_t base_timestamp;
    int64_t max_timestamp;
    int64_t producer_id;
    int16_t producer_epoch;
    int32_t base_sequence;
    int32_t record_count;
};

/*
 * Reads the header of the batch at the cursor, whose limit must be the end of the record set. Does not check the magic.
 * The available fields are filled in regardless of the status. Never returns KAFKA_ITEM_END.
 */
enum kafka_item_status kafka_batch_read(const struct kafka_cursor *cursor, struct kafka_batch *batch);

/* Computes the checksum of a complete batch. `data` is the buffer it was read from. */
uint32_t kafka_batch_compute_crc(const struct kafka_batch *batch, const uint8_t *data);

/* Returns sequence + delta, wrapping from INT32_MAX to 0. A negative sequence (none) is returned unchanged. */
int32_t kafka_sequence_add(int32_t sequence, int32_t delta);

/* Wrapping addition, which avoids signed overflow on untrusted values. */
static inline int64_t kafka_add64(int64_t a, int64_t b)
{
    return (int64_t)((uint64_t)a + (uint64_t)b);
}

/* Wrapping subtraction, which avoids signed overflow on untrusted values. */
static inline int64_t kafka_subtract64(int64_t a, int64_t b)
{
    return (int64_t)((uint64_t)a - (uint64_t)b);
}

/* Returns whether the entire header was captured. */
static inline bool kafka_batch_has_header(const struct kafka_batch *batch)
{
    return batch->captured >= KAFKA_BATCH_RECORDS;
}

/* Returns a cursor over what follows the complete header of a batch. `data` is the buffer it was read from. */
static inline struct kafka_cursor kafka_batch_data(const struct kafka_batch *batch, const uint8_t *data)
{
    return (struct kafka_cursor){data, batch->offset + KAFKA_BATCH_RECORDS, batch->offset + batch->size,
                                 batch->offset + batch->captured};
}

/* Returns the codec bits of a batch's or legacy record's attributes. The value may be an unknown codec. */
static inline enum kafka_codec kafka_attributes_codec(uint16_t attributes)
{
    return (enum kafka_codec)(attributes & KAFKA_ATTRIBUTE_CODEC);
}

/* Returns the last offset that the batch covers. Compaction may have removed the record at that offset. */
static inline int64_t kafka_batch_last_offset(const struct kafka_batch *batch)
{
    return kafka_add64(batch->base_offset, batch->last_offset_delta);
}

/* Returns the producer sequence number of the batch's last offset. */
static inline int32_t kafka_batch_last_sequence(const struct kafka_batch *batch)
{
    return kafka_sequence_add(batch->base_sequence, batch->last_offset_delta);
}

#endif
