/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Field registration, and the fields that are not in the schema: framing, headers, tags, lengths and raw bytes. */
#ifndef KAFKA_VIEW_ITEM_FIELDS_H
#define KAFKA_VIEW_ITEM_FIELDS_H

#include "compat.h"

#include "view/item/display.h"
#include "view/item/subtrees.h"
#include "host/registration.h"
#include "wire/cursor.h"

extern int hf_kafka_len;
extern int hf_kafka_api_key;
extern int hf_kafka_request_key;
extern int hf_kafka_response_key;
extern int hf_kafka_api_version;
extern int hf_kafka_request_version;
extern int hf_kafka_response_version;
extern int hf_kafka_response_assumed;
extern int hf_kafka_response_candidate;
extern int hf_kafka_correlation_id;
extern int hf_kafka_client_id;
extern int hf_kafka_header_version;
extern int hf_kafka_body_version;
extern int hf_kafka_request_frame;
extern int hf_kafka_response_frame;
extern int hf_kafka_time;
extern int hf_kafka_time_ms;
extern int hf_kafka_no_response;
extern int hf_kafka_null;
extern int hf_kafka_uuid;
extern int hf_kafka_timestamp;
extern int hf_kafka_tagged_fields_count;
extern int hf_kafka_tagged_field;
extern int hf_kafka_tagged_field_tag;
extern int hf_kafka_tagged_field_size;
extern int hf_kafka_tagged_field_data;
extern int hf_kafka_records_size;
extern int hf_kafka_bytes_length;
extern int hf_kafka_problem;
extern int hf_kafka_undecoded;
extern int hf_kafka_unknown_body;
extern int hf_kafka_continuation;
extern int hf_kafka_proxy_header;
extern int hf_kafka_sasl_token;

extern int ett_kafka;
extern int ett_kafka_leaf;
extern int ett_kafka_null; /* contains only hidden items */
extern struct kafka_subtrees ett_kafka_array;
extern struct kafka_subtrees ett_kafka_struct;
extern struct kafka_subtrees ett_kafka_records;
extern struct kafka_subtrees ett_kafka_tags;
extern struct kafka_subtrees ett_kafka_tag;

/* Field IDs, indexed like kafka_displays[]. */
extern int *hf_kafka_displays;

/* Wireshark's field info for each row of kafka_displays[]. `alias` is NULL if the row has no alias. */
struct kafka_display_infos {
    const header_field_info *primary;
    const header_field_info *alias;
};
extern struct kafka_display_infos *kafka_display_infos;

/* The value given to null strings, to distinguish them from empty ones (docs/display.md). */
#define KAFKA_NULL_TEXT "[ Null ]"

/* Registers the schema fields, and the fields and subtree types above. Call once. */
void kafka_fields_register(void);

/*
 * Expands the 4-byte authorized operations mask (KIP-430) at `offset` into flags under `parent`. INT32_MIN means that
 * the client did not request the mask; `parent` is then only annotated.
 */
void kafka_add_authorized_operations(proto_item *parent, tvbuff_t *tvb, int offset, int32_t value);

/* Returns whether any authorized operation flag is wanted. */
bool kafka_wants_authorized_operations(proto_tree *tree);

/* Adds the length prefix of `value`, which starts at `offset`, as "<label> Length". Null is shown as -1. */
proto_item *kafka_add_bytes_length(proto_tree *tree, tvbuff_t *tvb, const char *label, size_t offset,
                                   const struct kafka_span *value);

#endif
