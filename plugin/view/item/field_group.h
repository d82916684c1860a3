/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Field groups: whether a filter, column or tap references any field of a group. The result is cached. */
#ifndef KAFKA_VIEW_ITEM_FIELD_GROUP_H
#define KAFKA_VIEW_ITEM_FIELD_GROUP_H

#include "compat.h"

#include "view/item/fields.h"

/*
 * Invalidates the cached results, unless the references cannot have changed. Call before showing each message, after
 * kafka_hide_unprinted(). Groups may be tested only while a message is being shown.
 */
void kafka_field_groups_update(const packet_info *pinfo, const proto_tree *tree);

/* Fields that are tested together because they depend on the same work. A zeroed struct is an empty group. */
struct kafka_field_group {
    GPtrArray *infos;    /* const header_field_info pointers; NULL while the group is empty */
    uint64_t generation; /* generation in which `referenced` was computed */
    uint32_t referenced;
};

/* Adds an already registered field to the group. */
void kafka_field_group_add(struct kafka_field_group *group, int id);

/* Register fields or expert infos and add them to the group. Wireshark retains `infos`; `rows` is copied. */
void kafka_register_group_rows(struct kafka_field_group *group, const struct kafka_field_row *rows, size_t count);
void kafka_register_group_experts(struct kafka_field_group *group, int proto, ei_register_info *infos, size_t count);

/* Returns a mask of the referenced fields. The nth field added, counting from 0, maps to bit n % 32. */
uint32_t kafka_referenced_mask(struct kafka_field_group *group);

/* Returns whether a filter, column or tap references any field of the group. */
static inline bool kafka_any_referenced(struct kafka_field_group *group)
{
    return kafka_referenced_mask(group) != 0;
}

/* Returns flags for whether the field of kafka_displays[display] and its alias are referenced. Not cached. */
#define KAFKA_REFERENCED       0x1U
#define KAFKA_ALIAS_REFERENCED 0x2U
unsigned kafka_display_references(uint16_t display);

#endif
