/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Read access to the parts of Wireshark's protocol tree for which it has no accessor functions. */
#ifndef KAFKA_HOST_TREE_H
#define KAFKA_HOST_TREE_H

#include "compat.h"

/* Returns whether the tree is displayed or printed, rather than built only for filters. False for NULL. */
static inline bool kafka_tree_is_visible(const proto_tree *tree)
{
    return tree != NULL && PTREE_DATA(tree)->visible;
}

/* Returns the number of items added to the packet so far. `tree` must not be NULL. */
static inline unsigned kafka_tree_item_count(const proto_tree *tree)
{
    return PTREE_DATA(tree)->count;
}

/* Returns the last child of `tree`, or NULL if it has none or is NULL. */
static inline proto_item *kafka_tree_last_item(const proto_tree *tree)
{
    return tree != NULL ? tree->last_child : NULL;
}

/* Returns the registered label of the field of an item in a visible tree. */
static inline const char *kafka_item_name(const proto_item *item)
{
    return PITEM_FINFO(item)->hfinfo->name;
}

/* Returns whether a filter, column or tap references the field or, for a protocol, any of its fields. */
static inline bool kafka_field_is_referenced(const header_field_info *field)
{
    return field->ref_type != HF_REF_TYPE_NONE;
}

/* Returns whether a column, filter or tap needs all expert infos in this pass. `tree` may be NULL. */
bool kafka_wants_expert(const packet_info *pinfo, proto_tree *tree);

/*
 * Returns whether this pass only prepares a later one, as when tshark -2 or sharkd first reads a capture. False in the
 * GUI, whose first pass also produces output. Call while a packet is being dissected.
 */
bool kafka_is_preparatory_pass(packet_info *pinfo);

/* Returns the subtree of the last item in `tree`, or `tree` itself if it is empty or NULL. */
proto_tree *kafka_tree_last_subtree(proto_tree *tree);

/*
 * Returns the parent for an item that is shown between the protocols, given the packet's top-level tree. tshark's
 * protocol hierarchy lists every top-level item as a protocol, so the item is nested if the tree is not visible.
 */
proto_tree *kafka_tree_for_note(proto_tree *tree);

/* Makes the GUI show `item` and its ancestors below `root` expanded, until the user collapses them. */
void kafka_tree_expand(proto_item *item, const proto_item *root);

/* Raises the expert light in the status bar to the severity of `expert`. Call between packets. */
void kafka_raise_expert_level(expert_field *expert);

/* Call once, during handoff. */
void kafka_tree_handoff(void);

#endif
