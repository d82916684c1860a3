/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mistakes in the length, checksum or records of a batch. */
#ifndef KAFKA_WIRE_MISTAKES_BATCH_H
#define KAFKA_WIRE_MISTAKES_BATCH_H

#include "wire/mistakes/mistake.h"
#include "wire/record/record_set.h"

/*
 * Like kafka_record_set_next(), but reads a batch with a wrong length at its real size, if its checksum proves that.
 * Its `length` stays as declared. `may_be_partial`: a size limit may have truncated the record set, as in a Fetch
 * response. `*searched` counts the bytes checksummed for the packet, up to KAFKA_FIND_MAX_BYTES.
 */
enum kafka_item_status kafka_record_set_next_corrected(struct kafka_cursor *cursor, bool may_be_partial,
                                                       size_t *searched, struct kafka_record_set_entry *entry);

/* Returns whether kafka_record_set_next_corrected() has corrected the size of a batch. */
static inline bool kafka_batch_has_wrong_length(const struct kafka_batch *batch)
{
    return batch->status == KAFKA_ITEM_COMPLETE && (int64_t)batch->size - KAFKA_BATCH_LEADER_EPOCH != batch->length;
}

static inline bool kafka_entry_has_wrong_length(const struct kafka_record_set_entry *entry)
{
    return entry->kind == KAFKA_ENTRY_BATCH && kafka_batch_has_wrong_length(&entry->batch);
}

/* Explains the length of a batch for which kafka_batch_has_wrong_length() holds. The result is never empty. */
struct kafka_clause kafka_name_batch_length_mistake(const struct kafka_batch *batch);

/*
 * Explains the wrong checksum of a complete batch or legacy record, whose bytes are `entry`, with `size` in total.
 * `*searched` is as above.
 */
struct kafka_clause kafka_name_checksum_mistake(const uint8_t *entry, size_t size, size_t *searched);

/*
 * Explains why the bytes at `records` are not the valid records of `batch`. `is_compressed`: they are the data of a
 * compressed batch that failed to decompress. Returns a static clause, or NULL unless exactly one mistake fits.
 */
const char *kafka_name_records_mistake(const struct kafka_batch *batch, struct kafka_cursor records,
                                       bool is_compressed);

#endif
