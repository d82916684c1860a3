/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps control characters in a capture away from the terminal. Wireshark prints custom labels, expert messages and
 * columns as they are given. Field values remain exact, so that filters match them.
 */
#ifndef KAFKA_HOST_ESCAPE_H
#define KAFKA_HOST_ESCAPE_H

#include "compat.h"

/* Returns `text` if it is safe to print, otherwise an escaped copy in `scope`. See wire/text/escape.h. */
const char *kafka_printable(wmem_allocator_t *scope, const char *text);

/* Like kafka_printable(), but also shortens the text to fit ITEM_LABEL_LENGTH, without splitting a character. */
const char *kafka_printable_label(wmem_allocator_t *scope, const char *text);

/*
 * Escapes the labels of the items that follow `previous` in a visible tree, and of all their descendants, including
 * those of other dissectors. Pass the result of kafka_tree_last_item() from before they were added.
 */
void kafka_escape_labels(proto_tree *tree, const proto_item *previous);

#endif
