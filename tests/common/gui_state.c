/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * LD_PRELOAD shim that prints what only the GUI shows: the menu path of each Kafka dialog, where each numeric
 * preference appears, the expert light after the first of two passes, the summary under which an expert info is listed,
 * and the fields whose subtrees are expanded.
 */
#define _GNU_SOURCE /* RTLD_NEXT */
#include "compat.h"

#include <dlfcn.h>
#include <stdio.h>

#include <epan/prefs-int.h>
#include <epan/stat_tap_ui.h>

#define NEXT(function) ((__typeof__(&(function)))dlsym(RTLD_NEXT, #function))

void register_stat_tap_table_ui(stat_tap_table_ui *ui)
{
    if (g_str_has_prefix(ui->cli_string, "kafka,")) {
        printf("Menu: %s\n", ui->title);
    }
    NEXT(register_stat_tap_table_ui)(ui);
}

void prefs_register_uint_preference(module_t *module, const char *name, const char *title, const char *description,
                                    unsigned base, unsigned *variable)
{
    if (g_strcmp0(module->name, "kafka") == 0) {
        printf("%s: %s\n", module->use_gui ? "Page" : "Advanced", name);
    }
    NEXT(prefs_register_uint_preference)(module, name, title, description, base, variable);
}

void postseq_cleanup_all_protocols(void)
{
    NEXT(postseq_cleanup_all_protocols)();
    printf("Light: %s\n", val_to_str_const((uint32_t)expert_get_highest_severity(), expert_severity_vals, "None"));
}

/* Has its own name in C because the return type depends on the Wireshark version. */
void on_expert(packet_info *pinfo, proto_item *item, expert_field *expert, const char *format,
               ...) __asm__("expert_add_info_format");
void on_expert(packet_info *pinfo, proto_item *item, expert_field *expert, const char *format _U_, ...)
{
    printf("Expert: %s\n", proto_registrar_get_name(expert->hf));
    expert_add_info(pinfo, item, expert);
}

proto_tree *proto_item_add_subtree(proto_item *item, const int type)
{
    if (item != NULL && PITEM_FINFO(item) != NULL && type > 0 && tree_expanded(type)) {
        printf("Expanded: %s\n", PITEM_FINFO(item)->hfinfo->abbrev);
    }
    return NEXT(proto_item_add_subtree)(item, type);
}
