/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/item/field_group.h"
#include "host/printed_fields.h"
#include "host/tree.h"

/* Incremented whenever the references may have changed; invalidates the cached result of every field group. */
static uint64_t generation = 1;

void kafka_field_groups_update(const packet_info *pinfo, const proto_tree *tree)
{
    static bool was_visited;
    static bool had_tree;
    bool is_visited = pinfo->fd->visited;
    bool has_tree = tree != NULL; /* without one, kafka_hide_unprinted() references nothing */

    if (is_visited != was_visited || has_tree != had_tree || !kafka_has_fixed_references()) {
        generation++;
    }
    was_visited = is_visited;
    had_tree = has_tree;
}

void kafka_field_group_add(struct kafka_field_group *group, int id)
{
    if (group->infos == NULL) {
        group->infos = g_ptr_array_new();
    }
    g_ptr_array_add(group->infos, proto_registrar_get_nth((unsigned)id));
}

void kafka_register_group_rows(struct kafka_field_group *group, const struct kafka_field_row *rows, size_t count)
{
    kafka_register_rows(rows, count);
    for (size_t i = 0; i < count; i++) {
        kafka_field_group_add(group, *rows[i].id);
    }
}

void kafka_register_group_experts(struct kafka_field_group *group, int proto, ei_register_info *infos, size_t count)
{
    expert_register_field_array(expert_register_protocol(proto), infos, (int)count);
    for (size_t i = 0; i < count; i++) {
        kafka_field_group_add(group, infos[i].ids->hf);
    }
}

/* Usually no field is referenced, so the loop has no early exit; this lets the CPU overlap the loads. */
static uint32_t find_referenced(const struct kafka_field_group *group)
{
    uint32_t referenced = 0;

    for (unsigned i = 0; group->infos != NULL && i < group->infos->len; i++) {
        const header_field_info *info = g_ptr_array_index(group->infos, i);
        referenced |= (uint32_t)(kafka_field_is_referenced(info)) << (i % 32);
    }
    return referenced;
}

uint32_t kafka_referenced_mask(struct kafka_field_group *group)
{
    if (group->generation != generation) {
        group->referenced = find_referenced(group);
        group->generation = generation;
    }
    return group->referenced;
}

unsigned kafka_display_references(uint16_t display)
{
    const struct kafka_display_infos *infos = &kafka_display_infos[display];

    return (kafka_field_is_referenced(infos->primary) ? KAFKA_REFERENCED : 0) |
           (infos->alias != NULL && kafka_field_is_referenced(infos->alias) ? KAFKA_ALIAS_REFERENCED : 0);
}
