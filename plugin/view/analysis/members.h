/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Explains group errors by their cause: the member that left, took over an instance ID, or triggered a rebalance. */
#ifndef KAFKA_VIEW_ANALYSIS_MEMBERS_H
#define KAFKA_VIEW_ANALYSIS_MEMBERS_H

#include "view/show.h"

/*
 * Returns a packet-scoped sentence that explains error `code` in a response, and sets *frame to the frame it refers to.
 * Returns NULL if the cause is unknown.
 */
const char *kafka_members_explain(const struct kafka_show *show, int64_t code, uint32_t *frame);

#endif
