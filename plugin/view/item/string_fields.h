/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds protocol strings to the tree, sanitized so that Wireshark displays them in full whatever bytes they contain. */
#ifndef KAFKA_VIEW_ITEM_STRING_FIELDS_H
#define KAFKA_VIEW_ITEM_STRING_FIELDS_H

#include "view/show.h"

/*
 * Adds a string as field `hf` and returns the item, which spans from `offset` to the end of `value`. Invalid UTF-8
 * becomes U+FFFD and NUL becomes U+2400, each with an expert info. A null string is shown as KAFKA_NULL_TEXT with a
 * hidden kafka.null marker. `value` must be fully captured.
 */
proto_item *kafka_add_string(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, struct kafka_span value);

/*
 * Like kafka_add_string(), but the item spans `length` bytes and gets no null marker. Stores the display text, valid
 * for the current packet, in *text.
 */
proto_item *kafka_add_text(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                           struct kafka_span value, const char **text);

/* Returns the sanitized display text of a string without adding an item. Valid for the current packet. */
const char *kafka_get_display_text(struct kafka_show *show, struct kafka_span value);

/*
 * Returns whether a string contains NUL or invalid UTF-8 and the expert info for that is wanted. The caller must then
 * add the string even if its field is not wanted.
 */
bool kafka_should_report_text(const struct kafka_show *show, struct kafka_span value);

/* Returns a NUL-terminated copy of `length` bytes. Faster than Wireshark's equivalent, which copies byte by byte. */
const char *kafka_copy_text(wmem_allocator_t *scope, const void *bytes, size_t length);

#endif
