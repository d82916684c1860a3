/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the Protobuf message type of a payload. Serializers disagree on how to name it. */
#ifndef KAFKA_PAYLOAD_MESSAGE_TYPE_H
#define KAFKA_PAYLOAD_MESSAGE_TYPE_H

#include "payload/payload.h"
#include "wire/payload/protobuf/schema.h"

/*
 * Sets the type, removes the message indexes from the body and checks it, or sets a problem. `name` is the type to use
 * if the payload does not name one; if it is empty, that is the first type of the file.
 */
void kafka_payload_choose_message(const struct kafka_payload_input *input, struct kafka_payload *payload,
                                  const struct kafka_protobuf_schema *schema, const char *name);

#endif
