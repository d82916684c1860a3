/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parser for legacy records (magic 0 and 1), which predate record batches, and for wrappers, whose compressed value
 * contains further legacy records. All lengths are int32, even in flexible API versions.
 */
#ifndef KAFKA_WIRE_RECORD_LEGACY_H
#define KAFKA_WIRE_RECORD_LEGACY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/codec/codec.h"
#include "wire/cursor.h"
#include "wire/record/error.h"

/* The parts of a legacy record in wire order. */
enum kafka_legacy_record_part {
    KAFKA_LEGACY_OFFSET,
    KAFKA_LEGACY_SIZE, /* number of bytes after this field */
    KAFKA_LEGACY_CRC,
    KAFKA_LEGACY_MAGIC, /* the checksum covers from here to the end */
    KAFKA_LEGACY_ATTRIBUTES,
    KAFKA_LEGACY_TIMESTAMP, /* empty in magic 0 */
    KAFKA_LEGACY_KEY_LENGTH,
    KAFKA_LEGACY_KEY,
    KAFKA_LEGACY_VALUE_LENGTH,
    KAFKA_LEGACY_VALUE,
    KAFKA_LEGACY_PARTS
};

/* Minimum values of the size field, for a null key and value. */
#define KAFKA_LEGACY_MIN_SIZE_V0 14
#define KAFKA_LEGACY_MIN_SIZE_V1 22

struct kafka_legacy_record {
    enum kafka_item_status status;
    enum kafka_record_error error;
    size_t error_offset;
    size_t bounds[KAFKA_LEGACY_PARTS + 1]; /* part p spans bounds[p] to bounds[p + 1]; valid through bounds[parts] */
    unsigned parts;                        /* number of parts read */
    size_t total_size;                     /* declared size plus the offset and size fields; 0 if missing or invalid */
    size_t present;                        /* bytes within the record set; less than total_size if partial */
    size_t captured;                       /* readable bytes */

    int64_t offset;
    int32_t size;
    uint32_t crc;
    int8_t magic;
    uint8_t attributes;    /* bits 0 to 3 as in a batch */
    int64_t timestamp;     /* -1 in magic 0 */
    struct kafka_span key; /* only the captured part, if truncated */
    struct kafka_span value;
};

/*
 * Reads the legacy record at the cursor, whose limit must be the end of the record set. The magic, if captured, must be
 * 0 or 1. The available fields are filled in regardless of the status. Never returns KAFKA_ITEM_END.
 */
enum kafka_item_status kafka_legacy_record_read(const struct kafka_cursor *cursor, struct kafka_legacy_record *record);

/* Returns whether all bytes covered by the checksum were captured. */
bool kafka_legacy_record_can_verify_crc(const struct kafka_legacy_record *record);

/* Computes the checksum of a fully captured record. `data` is the buffer it was read from. */
uint32_t kafka_legacy_record_compute_crc(const struct kafka_legacy_record *record, const uint8_t *data);

enum kafka_wrapper_problem {
    KAFKA_WRAPPER_NULL_VALUE = 1 << 0,     /* nothing to decompress */
    KAFKA_WRAPPER_MAGIC_MISMATCH = 1 << 1, /* an inner record's magic differs from the wrapper's */
    KAFKA_WRAPPER_NESTED = 1 << 2,         /* an inner record is itself compressed */
    KAFKA_WRAPPER_OFFSET_TOO_LOW = 1 << 3, /* the wrapper's offset is below that of its last inner record */
    KAFKA_WRAPPER_BAD_CODEC = 1 << 4,      /* zstd or an unknown codec, neither of which legacy records allow */
    KAFKA_WRAPPER_EMPTY = 1 << 5,          /* no inner records */
};

/* Properties derived from a wrapper and its inner records. */
struct kafka_wrapper {
    unsigned problems;    /* bitmask of enum kafka_wrapper_problem */
    int32_t count;        /* number of complete inner records */
    int64_t base_offset;  /* added to inner offsets; 0 for magic 0, whose offsets are absolute */
    bool has_append_time; /* the wrapper's timestamp overrides the inner timestamps */
    int64_t append_time;
};

/*
 * Scans the decompressed inner records to determine the base offset and detect problems. `inner` may be NULL, with
 * `inner_size` 0, if the value is null or could not be decompressed. Pass false for `is_complete` if decompression
 * stopped at an error: the base offset of magic 1 is then unknown, and inner offsets remain relative.
 */
void kafka_wrapper_read(struct kafka_wrapper *wrapper, const struct kafka_legacy_record *outer, const uint8_t *inner,
                        size_t inner_size, bool is_complete);

/* Return the absolute offset and the effective timestamp of an inner record. */
int64_t kafka_wrapper_offset(const struct kafka_wrapper *wrapper, const struct kafka_legacy_record *inner);
int64_t kafka_wrapper_timestamp(const struct kafka_wrapper *wrapper, const struct kafka_legacy_record *inner);

#endif
