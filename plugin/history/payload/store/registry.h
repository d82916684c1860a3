/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Learns schemas from the JSON documents of registries: Confluent's REST API and _schemas topic (also used by
 * Karapace, Redpanda and Apicurio), Apicurio's lookups by ID, and the output of AWS Glue's GetSchemaVersion.
 */
#ifndef KAFKA_HISTORY_PAYLOAD_STORE_REGISTRY_H
#define KAFKA_HISTORY_PAYLOAD_STORE_REGISTRY_H

#include <jansson.h>

#include "history/history.h"
#include "history/payload/schemas.h"
#include "wire/partitions.h"

/*
 * Adds the schema in a document, or those in an array of documents. `id` is the ID or GUID of a single document that
 * does not contain it, or NULL. Returns whether there was any schema.
 */
bool kafka_registry_add(struct kafka_schemas *schemas, const json_t *document, const char *id,
                        const struct kafka_schema_source *source);

/* Adds the schemas in a record set of the _schemas topic. Deducts scanned and decompressed bytes from *budget. */
void kafka_registry_add_records(struct kafka_schemas *schemas, const struct kafka_cursor *records, size_t *budget,
                                const struct kafka_schema_source *source);

/* Calls kafka_registry_add_records() if `topic` is _schemas. First pass only. */
void kafka_registry_track_records(const struct kafka_history *history, const struct kafka_topic_ref *topic,
                                  const struct kafka_cursor *records, size_t *budget, uint32_t frame);

/* Returns whether a request for `uri` or its response may contain a schema. */
bool kafka_registry_is_uri(const char *uri);

/* Tracks a successful HTTP exchange, given its bodies. `uri` and `request` are NULL if unknown. First pass only. */
void kafka_registry_track_http(struct kafka_schemas *schemas, const char *uri, const char *request,
                               const char *response, uint32_t frame);

#endif
