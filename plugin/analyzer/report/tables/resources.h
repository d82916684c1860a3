/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes what an administrative message changes, for kafka,changes. Config values and secrets are never read. */
#ifndef KAFKA_ANALYZER_REPORT_TABLES_RESOURCES_H
#define KAFKA_ANALYZER_REPORT_TABLES_RESOURCES_H

#include "analyzer/report/names.h"

/*
 * Appends the resources in `body`, which is that of `message` or of the request with `api_key` that it forwards.
 * Returns false if the request only validates the change.
 */
bool kafka_resources_list(struct kafka_elements *list, const struct kafka_tapped *message, int16_t api_key,
                          const struct kafka_body *body);

/* Returns the topic that an element of such a list names or configures, or NULL. */
const struct kafka_topic *kafka_resource_topic(const struct kafka_element *element);

/* Completes the list of an OffsetCommit request with the previous offsets in a list of struct kafka_group_offset. */
void kafka_resources_set_previous(struct kafka_elements *list, wmem_array_t *offsets);

#endif
