/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sums record sets for summary tables. The outcome of produced records is looked up only at the end, so that one pass
 * gives the same totals as two.
 */
#ifndef KAFKA_REPORT_TOTALS_H
#define KAFKA_REPORT_TOTALS_H

#include "history/records/offset_set.h"
#include "report/row.h"
#include "report/scan.h"

/* Initialize with kafka_totals_init(), and free with kafka_totals_clear(). */
struct kafka_totals {
    int64_t records[KAFKA_STATUS_COUNT];
    int64_t without_acks; /* records produced with acks=0; not in `records` */
    int64_t inferred;     /* delivered records whose fetch offset is unknown */
    int64_t batches;
    int64_t corrupt_batches; /* not in `batches` or `bytes` */
    int64_t bytes;
    int64_t uncompressed_bytes; /* -1 if unknown */
    unsigned codecs;            /* bit n is set for codec n */
    int64_t first_offset;       /* of the records with a normal status; INT64_MAX if there are none */
    int64_t last_offset;        /* -1 if there are none */
    int64_t max_age;            /* milliseconds from creation to fetch; INT64_MIN if unknown */
    int64_t refetched;          /* delivered more than once; -1 if unknown */
    struct kafka_offset_set delivered;
    GTree *errors;   /* error code → count; NULL while empty */
    GArray *pending; /* produced sets that kafka_totals_settle() has yet to count; NULL while empty */
};

void kafka_totals_init(struct kafka_totals *totals);
void kafka_totals_clear(struct kafka_totals *totals);

/* Adds a set of the message. `decompress` reads the records of all batches, to measure and validate them. */
void kafka_totals_add(struct kafka_totals *totals, struct kafka_scan *scan, const struct kafka_tapped *message,
                      const struct kafka_record_set *set, bool decompress);

/* Counts the produced records by their outcome. Call after the last packet, before reading the totals. */
void kafka_totals_settle(struct kafka_totals *totals);

/* Adds the settled totals of `source`, which may only be cleared afterwards. */
void kafka_totals_merge(struct kafka_totals *totals, struct kafka_totals *source);

/* Returns the number of records that were delivered, acknowledged, stored or sent with acks=0. */
int64_t kafka_totals_records(const struct kafka_totals *totals);

#endif
