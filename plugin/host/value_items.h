/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Adds numeric and timestamp items. In a visible tree their labels are set immediately. The labels match those that
 * Wireshark would generate when printing, but cost far less: most Kafka values are plain decimals, and the rest repeat
 * often enough to be cached.
 */
#ifndef KAFKA_HOST_VALUE_ITEMS_H
#define KAFKA_HOST_VALUE_ITEMS_H

#include "compat.h"

/* Equivalents of proto_tree_add_int() and its siblings. They return NULL if `tree` is NULL. */
proto_item *kafka_add_int(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, int32_t value);
proto_item *kafka_add_uint(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, uint32_t value);
proto_item *kafka_add_int64(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, int64_t value);
proto_item *kafka_add_uint64(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, uint64_t value);
proto_item *kafka_add_boolean(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, bool value);

/* Adds an absolute or relative time. Dates before 1970 or from 3000 on are labeled in ISO 8601. */
proto_item *kafka_add_time(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, const nstime_t *time);

/* Adds an FT_ABSOLUTE_TIME field from milliseconds since the Unix epoch. -1 is shown as "-1 (none)". */
proto_item *kafka_add_milliseconds(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length,
                                   int64_t milliseconds);

/*
 * Labels a string item "Name: text". Leaves long strings and those with backslashes to Wireshark. `item` may be NULL.
 */
void kafka_label_string(proto_item *item, const char *text, size_t length);

/*
 * Arranges for the label caches to be cleared on each file load, as preferences can affect labels. Call once, during
 * handoff.
 */
void kafka_value_items_handoff(void);

/* Converts a Kafka timestamp: milliseconds since the Unix epoch, possibly negative. */
nstime_t kafka_time_of(int64_t milliseconds);

#endif
