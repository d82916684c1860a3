/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The user's rules for keys, values and headers whose bytes do not reveal their format. */
#ifndef KAFKA_PAYLOAD_RULES_H
#define KAFKA_PAYLOAD_RULES_H

#include "payload/payload.h"

/* Strings that do not apply are empty. */
struct kafka_payload_rule {
    const char *topic; /* pattern with * and ? */
    enum kafka_payload_part part;
    const char *header;
    enum kafka_payload_format format;
    const char *file; /* Avro or Protobuf schema */
    const char *type; /* Protobuf message type, or the format of a window's inner key */
};

/* Appends a copy of the rule. */
void kafka_payload_rules_add(struct kafka_history *history, const struct kafka_payload_rule *rule);

/* Returns the first rule that matches, or NULL. A topic without a known name is matched by its ID. */
const struct kafka_payload_rule *kafka_payload_rules_find(const struct kafka_payload_input *input);

#endif
