/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The record formats and codecs that each version of Produce and Fetch allows. */
#ifndef KAFKA_WIRE_RECORD_RECORD_RULES_H
#define KAFKA_WIRE_RECORD_RECORD_RULES_H

#include <stdbool.h>
#include <stdint.h>

struct kafka_record_rules {
    int16_t api_key;
    int16_t first_version;
    int16_t last_version;
    int8_t min_magic; /* brokers reject a lower magic in Produce; Fetch may return any older magic */
    int8_t max_magic;
    bool may_have_zstd;
};

/* Returns the rules for an API version, or NULL for other APIs, which carry magic 2 with any codec. */
const struct kafka_record_rules *kafka_record_rules_find(int16_t api_key, int16_t version);

#endif
