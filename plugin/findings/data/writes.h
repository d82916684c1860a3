/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers the record sets of Produce requests until their responses assign offsets. */
#ifndef KAFKA_FINDINGS_DATA_WRITES_H
#define KAFKA_FINDINGS_DATA_WRITES_H

#include "findings/detector.h"

struct kafka_write {
    const struct kafka_topic *topic;      /* as passed to the detector */
    const struct kafka_topic *wire_topic; /* the name or ID in the request */
    int32_t partition;
    uint32_t crc;  /* of the last batch; 0 for legacy records */
    int64_t first; /* offset; not negative */
    int64_t end;   /* exclusive */
};

struct kafka_writes {
    struct kafka_lru *pending;             /* exchange and index → struct kafka_write */
    const struct kafka_exchange *exchange; /* the latest request */
    int64_t count;                         /* of its sets */
};

typedef void kafka_write_cb(void *context, const struct kafka_observation *seen, const struct kafka_write *write);

void kafka_writes_init(struct kafka_writes *writes, struct kafka_history *history);

/* Remembers a set, unless it is not from a Produce request or its number of records is unknown. */
void kafka_writes_add(struct kafka_writes *writes, const struct kafka_observation *seen,
                      const struct kafka_record_set *set, const struct kafka_topic *topic);

/* For a Produce response, invokes `callback` for each acknowledged set other than the duplicates of idempotent ones. */
void kafka_writes_complete(struct kafka_writes *writes, const struct kafka_observation *seen, kafka_write_cb *callback,
                           void *context);

#endif
