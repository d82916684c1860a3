/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A client and a partition: the subject of most findings about data. */
#ifndef KAFKA_FINDINGS_DATA_PLACE_H
#define KAFKA_FINDINGS_DATA_PLACE_H

#include <inttypes.h>

#include "findings/detector.h"

/* Returns the key for a client's state in a partition. All of the client's connections share it. */
static inline struct kafka_key kafka_place_key(const struct kafka_sender *sender, const struct kafka_topic *topic,
                                               int32_t partition)
{
    return (struct kafka_key){{topic, sender->client_id, sender->address}, {partition}};
}

/* Returns `key`, or the key with the set's topic ID if `map` has had that one since before the name was known. */
struct kafka_key kafka_place_locate(const struct kafka_lru *map, struct kafka_key key,
                                    const struct kafka_observation *seen, const struct kafka_record_set *set);

/* Formats the partition of such a key as "orders-0". */
const char *kafka_place_name(const struct kafka_finding_report *report, const struct kafka_key *key);

/* Sets a finding's topic, partition and client ID from such a key, and its offset and count. */
void kafka_place_describe(const struct kafka_finding_report *report, struct kafka_finding *finding,
                          const struct kafka_key *key, int64_t offset, int64_t count);

#endif
