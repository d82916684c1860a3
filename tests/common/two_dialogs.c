/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * LD_PRELOAD shim, used with gui_stub.so, that simulates two open "kafka,errors" dialogs. The first third of the
 * packets goes to dialog 1, the second third to dialog 2, and the rest to dialog 1 again, as if its filter had changed.
 * tshark then prints the table of dialog 2 followed by that of dialog 1.
 */
#define _GNU_SOURCE /* RTLD_NEXT */
#include "compat.h"

#include <dlfcn.h>
#include <stdlib.h>

#include <epan/stat_tap_ui.h>

#include "gui_stub.h"

static stat_tap_table_ui *table_ui;
static void (*original_init)(stat_tap_table_ui *ui);
static tap_packet_cb original_packet;

static void on_init(stat_tap_table_ui *ui)
{
    (void)ui;
}

static void *set_frame_count(capture_file *file, void *count)
{
    file->count = *(const unsigned *)count;
    return NULL;
}

static tap_packet_status on_packet(void *data, packet_info *pinfo, epan_dissect_t *edt, const void *tapped,
                                   tap_flags_t flags)
{
    static char dialogs[2];
    static unsigned third, last, phase;

    (void)data;
    if (third == 0) {
        third = (unsigned)strtoul(getenv("CAPTURE_FRAMES"), NULL, 10) / 3;
    }
    if (pinfo->num > last) {
        /* Wireshark continues to read the table that the other dialog displays. */
        stat_tap_table *other_table =
            phase == 2 ? g_array_index(table_ui->tables, stat_tap_table *, table_ui->tables->len - 1) : NULL;
        phase++;
        last += third;
        plugin_if_get_capture_file(set_frame_count, &last);
        table_ui->refcount = 2;
        original_init(table_ui);
        if (other_table != NULL) {
            stat_tap_add_table(table_ui, other_table);
        }
    }
    stat_data_t stat_data = {table_ui, &dialogs[phase % 2]};
    return original_packet(&stat_data, pinfo, edt, tapped, flags);
}

void register_stat_tap_table_ui(stat_tap_table_ui *ui)
{
    void (*next)(stat_tap_table_ui *) = (void (*)(stat_tap_table_ui *))dlsym(RTLD_NEXT, "register_stat_tap_table_ui");

    if (strcmp(ui->cli_string, "kafka,errors") == 0) {
        table_ui = ui;
        original_init = ui->stat_tap_init_cb;
        original_packet = ui->packet_func;
        ui->stat_tap_init_cb = on_init;
        ui->packet_func = on_packet;
    }
    next(ui);
}
