/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/tree.h"

#include <epan/column-info.h>
#include <epan/tap.h>

static int expert_tap = -1;
static int probe_tap;
static const header_field_info *expert_protocol;

/* Wireshark registers its expert infos after the plugins. */
static void find_expert(void)
{
    int expert_id = proto_get_id_by_filter_name("_ws.expert");

    expert_tap = find_tap_id("expert");
    expert_protocol = expert_id >= 0 ? proto_registrar_get_nth((unsigned)expert_id) : NULL;
}

void kafka_tree_handoff(void)
{
    register_init_routine(find_expert);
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
