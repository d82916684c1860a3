/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Registers the protocol and its fields, sharing both with Wireshark's built-in Kafka dissector. */
#ifndef KAFKA_HOST_REGISTRATION_H
#define KAFKA_HOST_REGISTRATION_H

#include "compat.h"

extern int proto_kafka;

/* Sets proto_kafka. Call once, before registering anything else. */
void kafka_protocol_register(void);

/* A field definition and the variable that receives its ID. */
struct kafka_field_row {
    int *id;
    header_field_info info;
};

/*
 * Registers fields, reusing those of the built-in dissector that have the same name and type. `rows` is copied, but the
 * IDs, strings and value tables that it points to must remain valid.
 */
void kafka_register_rows(const struct kafka_field_row *rows, size_t count);

/* Keys of the packet-scoped data under proto_kafka. The built-in dissector stores none. */
enum {
    KAFKA_KEY_OFFERED_TOPIC, /* the topic that Decode As offers */
    KAFKA_KEY_LAST_TAPPED,   /* the latest struct kafka_tapped */
    KAFKA_KEY_EXPORTS,       /* the array of exp_pdu_data_t that wait for the end of the segment */
    KAFKA_KEY_ANNOTATIONS,   /* the list of what kafka_should_annotate() has accepted */
};

#endif
