/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Scans record sets for state tracking, and extracts topic ID mappings from cluster metadata records (KIP-631). */
#ifndef KAFKA_WIRE_RECORD_TOPIC_RECORDS_H
#define KAFKA_WIRE_RECORD_TOPIC_RECORDS_H

#include "wire/cursor.h"
#include "wire/record/record.h"
#include "wire/topic_names.h"
#include "wire/record/batch_parser.h"

/* Parses a cluster metadata record value. Returns true for a valid TopicRecord; `mapping` then points into `data`. */
bool kafka_topic_record_read(const uint8_t *data, const struct kafka_span *value, struct kafka_topic_mapping *mapping);

/*
 * Invokes `callback` for each record between the cursor and its limit. The range may start and end within a batch, as
 * parts of snapshots do. Only complete, uncompressed (as brokers write them), non-control batches with a valid checksum
 * are read. For `budget`, see kafka_record_set_find_batch().
 */
void kafka_find_records(const struct kafka_cursor *records, size_t *budget, kafka_data_record_cb *callback,
                        void *context);

#endif
