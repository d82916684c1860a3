/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reports malformed or suspicious message contents as expert infos on the offending bytes. */
#ifndef KAFKA_VIEW_PROBLEMS_H
#define KAFKA_VIEW_PROBLEMS_H

#include "wire/walk.h"
#include "view/show.h"

/*
 * Adds the expert info for a problem that the walker found. `tree` is the current subtree, or NULL; `captured` is the
 * offset at which the captured data ends. Fills in show->decoded.mistake if that is NULL.
 */
void kafka_show_problem(struct kafka_show *show, proto_tree *tree, const struct kafka_problem *problem,
                        size_t captured);

/* Adds the expert info for a tag whose `misplaced` is set. `item` is the tag's item, or NULL. */
void kafka_show_misplaced_tag(const struct kafka_show *show, proto_item *item, const struct kafka_tag *tag);

/* Reports a loopback broker address that is advertised to a remote client. */
kafka_annotate_cb kafka_check_host;

/* Reports an empty broker list in a Metadata response. `item` is the array's item, or NULL. */
void kafka_check_array(const struct kafka_show *show, proto_item *item, const struct kafka_field *field, int32_t count);

/* Returns a static phrase that explains why a message is truncated. The caller appends a space and the field name. */
const char *kafka_truncated_reason(const packet_info *pinfo);

/* Replaces the bytes in the label of a problem's item with a clause, which must not be empty. Spares the PDU's item. */
void kafka_label_problem(const struct kafka_show *show, proto_item *item, const char *text);

/* Adds a mistake to show->summary, which must not be NULL. Of several possible ones, only the first has room. */
void kafka_summarize_mistake(const struct kafka_show *show, const char *mistake);

#endif
