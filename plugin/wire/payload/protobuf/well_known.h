/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Types that are shown in a special form, mostly as scalars. */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_WELL_KNOWN_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_WELL_KNOWN_H

#include "wire/payload/protobuf/model.h"
#include "wire/payload/protobuf/encoding.h"

#define KAFKA_PB_TEXT_SIZE 32
#define KAFKA_PB_ANY_NAME  "google.protobuf.Any"

/* Sets the `form` of the well-known types in a linked schema, whichever file defined them. */
void kafka_pb_mark_well_known(struct kafka_protobuf_schema *schema);

/*
 * Sets the kind and value of `event` from the items of a message; the event may then point into `text`. Returns false,
 * leaving the event unchanged, if the form is not scalar or cannot represent the items.
 */
bool kafka_pb_convert(enum kafka_pb_form form, const struct kafka_pb_item *items, size_t count,
                      struct kafka_value_event *event, char text[KAFKA_PB_TEXT_SIZE]);

#endif
