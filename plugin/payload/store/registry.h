/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Learns schemas from the JSON documents of registries: Confluent's REST API and _schemas topic (also used by
 * Karapace, Redpanda and Apicurio), Apicurio's lookups by ID, and the output of AWS Glue's GetSchemaVersion.
 */
#ifndef KAFKA_PAYLOAD_STORE_REGISTRY_H
#define KAFKA_PAYLOAD_STORE_REGISTRY_H

#include <jansson.h>

#include "payload/schemas.h"
#include "history/exchange_state.h"
#include "wire/partitions.h"
#include "wire/record/read_cache.h"

/*
 * Adds the schema in a document, or those in an array of documents. `id` is the ID or GUID of a single document that
 * does not contain it, or NULL. Returns whether there was any schema.
 */
bool kafka_registry_add(struct kafka_schemas *schemas, const json_t *document, const char *id,
                        const struct kafka_schema_source *source);

/* Adds the schemas in a record set of the _schemas topic. `cache` may be NULL. */
void kafka_registry_add_records(struct kafka_schemas *schemas, const struct kafka_cursor *records,
                                const struct kafka_schema_source *source, struct kafka_read_cache *cache);

/* Calls kafka_registry_add_records() for fetched or stored records if `topic` is _schemas. First pass only. */
void kafka_registry_track_records(const struct kafka_history *history, const struct kafka_topic_ref *topic,
                                  const struct kafka_cursor *records, uint32_t frame);

/*
 * Adds the schemas in a message that kafka_track() has returned. Produced ones are unconfirmed until the response
 * confirms or removes them. First pass only.
 */
void kafka_registry_track(const struct kafka_decoded *message);

/* Returns whether a request for `uri` or its response may contain a schema. */
bool kafka_registry_is_uri(const char *uri);

/*
 * Tracks a successful HTTP exchange, given its bodies. `uri` and `request` are NULL if unknown. `captured` is the size
 * of the bodies on the wire, in bytes. First pass only.
 */
void kafka_registry_track_http(struct kafka_schemas *schemas, const char *uri, const char *request,
                               const char *response, size_t captured, uint32_t frame);

#endif
