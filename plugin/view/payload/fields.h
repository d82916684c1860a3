/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fields and expert infos of decoded keys and values, and which of them are wanted. */
#ifndef KAFKA_VIEW_PAYLOAD_FIELDS_H
#define KAFKA_VIEW_PAYLOAD_FIELDS_H

#include "view/item/subtrees.h"
#include "view/show.h"
#include "wire/partitions.h"

extern int hf_kafka_payload_format;
extern int hf_kafka_payload_framing;
extern int hf_kafka_payload_type;
extern int hf_kafka_payload_guess;
extern int hf_kafka_schema_id;
extern int hf_kafka_schema_guid;
extern int hf_kafka_schema_fingerprint;
extern int hf_kafka_schema_inferred;
extern int hf_kafka_schema_subject;
extern int hf_kafka_schema_source;
extern int hf_kafka_schema_frame;
extern int hf_kafka_decoded;
extern int hf_kafka_decoded_path;

extern struct kafka_subtrees ett_kafka_payload;
extern struct kafka_subtrees ett_kafka_decoded;

extern expert_field ei_kafka_payload_unframed;
extern expert_field ei_kafka_payload_unknown_id;
extern expert_field ei_kafka_payload_mismatch;
extern expert_field ei_kafka_payload_bad_schema;
extern expert_field ei_kafka_payload_unknown_fields;
extern expert_field ei_kafka_payload_limit;
extern expert_field ei_kafka_payload_conversion;

/* What is wanted of the keys, values and headers of one record set. All zero if they must not be decoded. */
struct kafka_payload_wants {
    bool is_application_data; /* neither an internal topic nor a control batch */
    bool any;                 /* at least one of the members below, a description of the encoding, or its problems */
    bool displayed;           /* the tree is visible, and kafka.decode_payloads is on */
    bool json_as_text;        /* JSON is displayed as text, and its members are hidden or absent */
    bool values;              /* kafka.decoded, even if hidden */
    bool paths;               /* kafka.decoded.path, even if hidden */
    bool custom;              /* custom fields */
    dissector_handle_t json;  /* NULL unless JSON fields are wanted */
    dissector_handle_t dissector; /* assigned to the topic, or NULL */
    const char *topic;            /* name or ID, in packet scope; set if `dissector` is */
};

/* Determines what is wanted for the records of `topic`, which it also offers for Decode As. */
struct kafka_payload_wants kafka_payload_wants_find(const struct kafka_show *show, const struct kafka_topic_ref *topic);

/* Registers fields, subtrees and expert infos. Call once. */
void kafka_payload_fields_register(int proto);

#endif
