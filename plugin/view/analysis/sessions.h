/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows the Fetch or share session that a message belongs to. */
#ifndef KAFKA_VIEW_ANALYSIS_SESSIONS_H
#define KAFKA_VIEW_ANALYSIS_SESSIONS_H

#include "compat.h"

#include "wire/partitions.h"
#include "wire/walk.h"

struct kafka_session_snapshot;
struct kafka_show;

/*
 * For the partition index in `leaf` of a response, adds the frame that added the partition to the session, under `item`
 * (under `tree` if `item` is NULL). Adds an expert info if the partition is known not to be in the session.
 */
void kafka_sessions_show_partition(struct kafka_show *show, proto_tree *tree, proto_item *item,
                                   const struct kafka_topic_ref *topic, const struct kafka_leaf *leaf);

/* Shows the session of an exchange and the partitions it contained at that time. */
void kafka_sessions_show(struct kafka_show *show, const struct kafka_session_snapshot *use);

/* Registers fields and expert infos. Call once. */
void kafka_sessions_register(int proto);

#endif
