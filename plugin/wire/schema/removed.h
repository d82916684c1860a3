/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Request versions that Kafka has removed (KIP-896). Clients that rely on them fail after a broker upgrade. */
#ifndef KAFKA_WIRE_SCHEMA_REMOVED_H
#define KAFKA_WIRE_SCHEMA_REMOVED_H

#include "wire/schema/schema.h"

struct kafka_removal {
    int16_t api_key;
    struct kafka_versions versions;
    const char *release; /* "4.0" */
};

extern const struct kafka_removal kafka_removals[];
extern const size_t kafka_removal_count;

/* Returns the release that removed this API version, as a static string, or NULL if it has not been removed. */
const char *kafka_removed_in(int16_t api_key, int16_t version);

#endif
