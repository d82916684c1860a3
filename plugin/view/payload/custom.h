/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts decoded values to the types of custom fields (host/custom_fields.h). */
#ifndef KAFKA_VIEW_PAYLOAD_CUSTOM_H
#define KAFKA_VIEW_PAYLOAD_CUSTOM_H

#include "view/payload/context.h"

/*
 * Adds custom field `hf` to `tree` (may be NULL) for a scalar that is not null and whose text form is `text`. If the
 * field's type cannot hold the value, adds an expert info instead.
 */
void kafka_add_custom_field(const struct kafka_payload_view *view, proto_tree *tree, int hf,
                            const struct kafka_value_event *event, const char *text);

#endif
