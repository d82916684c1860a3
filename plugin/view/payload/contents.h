/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the events of a decoded key, value or header into items, whatever its format. */
#ifndef KAFKA_VIEW_PAYLOAD_CONTENTS_H
#define KAFKA_VIEW_PAYLOAD_CONTENTS_H

#include "view/payload/context.h"

/*
 * Adds the wanted paths, values and custom fields of a decodable payload, and sets its problem on failure.
 *
 * With `is_displayed`, they form a labeled tree, and the result is the start of the value as JSON, in packet scope.
 * Otherwise paths and values are hidden, and the result is NULL.
 */
const char *kafka_show_contents(struct kafka_payload_view *view, bool is_displayed);

#endif
