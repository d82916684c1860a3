/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows how a key, value or header is encoded, and what is wrong with it. */
#ifndef KAFKA_VIEW_PAYLOAD_ENCODING_H
#define KAFKA_VIEW_PAYLOAD_ENCODING_H

#include "view/payload/context.h"

/* Adds the wanted fields for framing, schema, format, type and guess. */
void kafka_show_encoding(const struct kafka_payload_view *view);

/* Adds expert infos for the payload's problems. `label` names the part of the record. Works without a tree. */
void kafka_show_payload_problems(const struct kafka_payload_view *view, const char *label);

#endif
