/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/tree.h"

#include <epan/column-info.h>
#include <epan/expert.h>
#include <epan/tap.h>

/* Wireshark remembers the expansion for each subtree type, so each level has its own and can be collapsed. */
static int expanded_types[8];

static int expert_tap = -1;
static int probe_tap;
static const header_field_info *expert_protocol;

/* Wireshark registers its expert infos, and allocates the expansion states, after the plugins. */
static void on_new_capture(void)
{
    int expert_id = proto_get_id_by_filter_name("_ws.expert");

    for (size_t i = 0; i < array_length(expanded_types); i++) {
        tree_expanded_set(expanded_types[i], true);
    }
    expert_tap = find_tap_id("expert");
    expert_protocol = expert_id >= 0 ? proto_registrar_get_nth((unsigned)expert_id) : NULL;
}

void kafka_tree_handoff(void)
{
    for (size_t i = 0; i < array_length(expanded_types); i++) {
        int *type = &expanded_types[i];
        *type = -1;
        proto_register_subtree_array(&type, 1);
    }
    register_init_routine(on_new_capture);
    /* Without any listener, no pass would run the taps. */
    probe_tap = register_tap("kafka.probe");
    GString *error =
        register_tap_listener("kafka.probe", &probe_tap, NULL, TL_IS_DISSECTOR_HELPER, NULL, NULL, NULL, NULL);
    if (error != NULL) {
        g_string_free(error, TRUE);
    }
}

/* Taps run in every pass that produces output, and only then does Wireshark queue their data. */
bool kafka_is_preparatory_pass(packet_info *pinfo)
{
    tap_queue_packet(probe_tap, pinfo, &probe_tap);
    return fetch_tapped_data(probe_tap, 0) == NULL;
}

bool kafka_wants_expert(const packet_info *pinfo, proto_tree *tree)
{
    /* The Expert Info Severity column. */
    if (pinfo->cinfo != NULL && pinfo->cinfo->col_first != NULL && pinfo->cinfo->col_first[COL_EXPERT] >= 0) {
        return true;
    }
    /* Referencing a field also marks its protocol as referenced. */
    if (tree != NULL && expert_protocol != NULL && kafka_field_is_referenced(expert_protocol)) {
        return true;
    }
    return expert_tap > 0 && have_tap_listener(expert_tap);
}

proto_tree *kafka_tree_last_subtree(proto_tree *tree)
{
    proto_item *last = kafka_tree_last_item(tree);

    if (last == NULL) {
        return tree;
    }
    proto_tree *subtree = proto_item_get_subtree(last);
    return subtree != NULL ? subtree : proto_item_add_subtree(last, expanded_types[0]);
}

proto_tree *kafka_tree_for_note(proto_tree *tree)
{
    return kafka_tree_is_visible(tree) ? tree : kafka_tree_last_subtree(tree);
}

void kafka_tree_expand(proto_item *item, const proto_item *root)
{
    for (size_t i = 0; i < array_length(expanded_types) && item != NULL && item != root; i++) {
        item = proto_item_get_parent(proto_item_add_subtree(item, expanded_types[i]));
    }
}

/* Wireshark tracks the highest severity of all expert infos that have a frame number. */
void kafka_raise_expert_level(expert_field *expert)
{
    frame_data frame = {.num = 1};
    packet_info pinfo = {.num = 1, .fd = &frame, .pool = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE)};

    expert_add_info(&pinfo, NULL, expert);
    wmem_destroy_allocator(pinfo.pool);
}
