/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What became of a data record. history/records/sets.h determines it. */
#ifndef KAFKA_WIRE_RECORD_STATUS_H
#define KAFKA_WIRE_RECORD_STATUS_H

#include <stdbool.h>

enum kafka_record_status {
    KAFKA_STATUS_UNKNOWN,
    /* Fetched records. */
    KAFKA_STATUS_DELIVERED,           /* available to the client, which may still discard it */
    KAFKA_STATUS_ABORTED,             /* hidden from a read_committed consumer; also used in log files */
    KAFKA_STATUS_BEFORE_FETCH_OFFSET, /* sent only because brokers do not split batches */
    KAFKA_STATUS_NOT_ACQUIRED,        /* outside the acquired ranges of a ShareFetch response (KIP-932) */
    /* Produced records. */
    KAFKA_STATUS_ACKNOWLEDGED,
    KAFKA_STATUS_DUPLICATE,      /* another attempt with the same producer ID, epoch and sequence was acknowledged */
    KAFKA_STATUS_FAILED,         /* may still be stored after a timeout or a leader change */
    KAFKA_STATUS_UNACKNOWLEDGED, /* acks=0, or no response was captured */
    /* Records in a log file. */
    KAFKA_STATUS_STORED,
    KAFKA_STATUS_COUNT,
};

/* Names as used in filters and tables. NULL for KAFKA_STATUS_UNKNOWN. */
extern const char *const kafka_record_status_names[KAFKA_STATUS_COUNT];

static inline bool kafka_status_is_normal(enum kafka_record_status status)
{
    return status == KAFKA_STATUS_DELIVERED || status == KAFKA_STATUS_ACKNOWLEDGED || status == KAFKA_STATUS_STORED;
}

#endif
