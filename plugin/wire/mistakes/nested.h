/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mistakes in the subscriptions and assignments that consumers exchange through their coordinator. */
#ifndef KAFKA_WIRE_MISTAKES_NESTED_H
#define KAFKA_WIRE_MISTAKES_NESTED_H

#include "wire/body.h"
#include "wire/mistakes/mistake.h"
#include "wire/nested.h"

/* Describes a nested message whose `missing` is set. */
struct kafka_clause kafka_describe_early_end(const struct kafka_nested *nested);

/*
 * Describes the first subscription or assignment of a JoinGroup or SyncGroup request that ends early. The result is
 * empty if there is none. `protocol_type` is that of the group, or NULL.
 */
struct kafka_clause kafka_name_nested_mistake(const struct kafka_body *request, const char *protocol_type);

#endif
