/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows how transactions affect read_committed consumers: open ones block them, and unlisted aborts mislead them. */
#ifndef KAFKA_VIEW_ANALYSIS_ISOLATION_H
#define KAFKA_VIEW_ANALYSIS_ISOLATION_H

#include "view/show.h"

/* Call after showing the record set in `leaf`. `item` is the set's item and may be NULL. */
void kafka_isolation_show_records(struct kafka_show *show, proto_tree *tree, proto_item *item,
                                  const struct kafka_leaf *leaf);

/* Call after showing a message body. Explains an empty incremental Fetch response to a blocked consumer. */
void kafka_isolation_show_unchanged(struct kafka_show *show);

/* Registers the fields and expert infos. Call once. */
void kafka_isolation_register(int proto);

#endif
