/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The visitor that builds the tree and the Info summary for a message body. */
#ifndef KAFKA_VIEW_MESSAGE_H
#define KAFKA_VIEW_MESSAGE_H

#include "wire/walk.h"
#include "view/show.h"

/* Shows the body described by show->decoded, from the cursor to its limit. Leaves the cursor where decoding stopped. */
enum kafka_walk_result kafka_show_body(struct kafka_show *show, struct kafka_cursor *cursor);

/* Shows the header tag section at the cursor and, if it is valid, advances past it. */
enum kafka_walk_result kafka_show_header_tags(struct kafka_show *show, struct kafka_cursor *cursor);

#endif
