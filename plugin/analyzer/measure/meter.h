/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts what each client achieves, from the messages that it is given: all of them for the findings, and those that
 * pass the filter for a table. Its memory grows with clients, partitions and unanswered Produce requests.
 */
#ifndef KAFKA_ANALYZER_MEASURE_METER_H
#define KAFKA_ANALYZER_MEASURE_METER_H

#include "history/records/entries.h"
#include "analyzer/measure/options.h"

struct kafka_meter;

/* Allocates a meter in `scope`, which must not outlive the history. */
struct kafka_meter *kafka_meter_new(wmem_allocator_t *scope, struct kafka_history *history,
                                    struct kafka_meter_options options);

/* Frees the offsets that were stored for the option `counts_refetched`. Does not access the history. */
void kafka_meter_clear(struct kafka_meter *meter);

/*
 * These count a message, each of its record sets, and each entry of a set. Call them in capture order, in any pass.
 * kafka_meter_add_set() returns whether the entries are needed. kafka_meter_add_entry() may read the records, and so
 * change entries->result.
 */
void kafka_meter_add_message(struct kafka_meter *meter, const struct kafka_decoded *message);
bool kafka_meter_add_set(struct kafka_meter *meter, const struct kafka_decoded *message,
                         const struct kafka_record_set *set);
void kafka_meter_add_entry(struct kafka_meter *meter, struct kafka_entries *entries);

#endif
