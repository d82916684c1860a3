/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/data/place.h"

const char *kafka_place_name(const struct kafka_finding_report *report, const struct kafka_key *key)
{
    return kafka_describe_partition(report, key->refs[0], key->numbers[0]);
}

struct kafka_key kafka_place_locate(const struct kafka_lru *map, struct kafka_key key,
                                    const struct kafka_observation *seen, const struct kafka_record_set *set)
{
    struct kafka_key by_id = key;

    if (!set->ref.topic.is_id || kafka_lru_find(map, &key) != NULL) {
        return key;
    }
    by_id.refs[0] = kafka_topic_find(seen->history->model->topics, &set->ref.topic);
    return kafka_lru_find(map, &by_id) != NULL ? by_id : key;
}

void kafka_place_describe(const struct kafka_finding_report *report, struct kafka_finding *finding,
                          const struct kafka_key *key, int64_t offset, int64_t count)
{
    finding->topic = key->refs[0] != NULL ? kafka_describe_topic(report, key->refs[0]) : NULL;
    finding->client_id = key->refs[1];
    finding->partition = (int32_t)key->numbers[0];
    finding->offset = offset;
    finding->count = count;
}
