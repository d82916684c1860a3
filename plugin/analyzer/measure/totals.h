/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sums record sets. Produced records are counted when their outcome is known, so that one pass gives the same totals as
 * two.
 */
#ifndef KAFKA_ANALYZER_MEASURE_TOTALS_H
#define KAFKA_ANALYZER_MEASURE_TOTALS_H

#include "history/records/entries.h"

struct kafka_error_count {
    int16_t code;
    int64_t count;
};

/* Initialize with kafka_totals_init(). */
struct kafka_totals {
    wmem_allocator_t *scope; /* owns the lists */
    int64_t records[KAFKA_STATUS_COUNT];
    int64_t without_acks; /* records produced with acks=0; not in `records` */
    int64_t retried;      /* produced records that repeat an earlier attempt of an idempotent producer */
    int64_t inferred;     /* delivered records whose fetch offset is unknown */
    int64_t batches;
    int64_t corrupt_batches; /* not in `batches` or `bytes` */
    int64_t bytes;
    int64_t uncompressed_bytes; /* -1 if unknown */
    int64_t first_offset;       /* of the records with a normal status; INT64_MAX if there are none */
    int64_t last_offset;        /* -1 if there are none */
    wmem_array_t *errors;       /* struct kafka_error_count, in the order of the codes; NULL while empty */
    bool is_incomplete;         /* a set is truncated, and may have more records */
    unsigned codecs;            /* bit n is set for codec n */

    /* Private: the produced sets that are not in `records` yet. */
    uint32_t pending_count;
    uint32_t pending_capacity;
    struct kafka_pending_set *pending;
};

void kafka_totals_init(struct kafka_totals *totals, wmem_allocator_t *scope);

/* Starts a record set of the message. */
void kafka_totals_add_set(struct kafka_totals *totals, const struct kafka_decoded *message,
                          const struct kafka_record_set *set);

/*
 * Adds the current entry of that set, and passes its records to `callback` (may be NULL). `decompress` reads them, to
 * measure and validate the entry.
 */
void kafka_totals_add_entry(struct kafka_totals *totals, struct kafka_entries *entries, bool decompress,
                            kafka_range_cb *callback, void *context);

/*
 * Adds `source` to `sum`, including its pending sets with their outcomes so far. Read produced records only from such a
 * sum, because the counts of `source` omit the pending sets.
 */
void kafka_totals_merge(struct kafka_totals *sum, const struct kafka_history *history,
                        const struct kafka_totals *source);

/* Returns the number of records that were delivered, acknowledged, stored or sent with acks=0. */
int64_t kafka_totals_records(const struct kafka_totals *totals);

/* Returns the number of records, whatever their status. */
int64_t kafka_totals_all_records(const struct kafka_totals *totals);

/* Adds to a sum in which -1 means unknown. */
static inline void kafka_add_known(int64_t *sum, int64_t value)
{
    *sum = *sum >= 0 && value >= 0 && value <= INT64_MAX - *sum ? *sum + value : -1;
}

#endif
