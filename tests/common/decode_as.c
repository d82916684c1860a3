/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * LD_PRELOAD shim that dumps the Decode As state to the file named by $DECODE_AS when tshark exits. It writes each
 * changed entry in Wireshark's decode_as_entry format, then an "offered TABLE NAME" line per selectable dissector.
 */
#define _GNU_SOURCE /* RTLD_NEXT */
#include "compat.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>

#include <epan/epan.h>

static const char *describe_handle(dissector_handle_t handle)
{
    return handle != NULL ? dissector_handle_get_description(handle) : "(none)";
}

static void write_row(const char *table, ftenum_t type, void *port, void *entry, void *file)
{
    if (type == FT_UINT16) {
        fprintf(file, "decode_as_entry: %s,%u,%s,%s\n", table, GPOINTER_TO_UINT(port),
                describe_handle(dtbl_entry_get_initial_handle(entry)), describe_handle(dtbl_entry_get_handle(entry)));
    }
}

static void write_choice(const char *table, void *handle, void *file)
{
    fprintf(file, "offered\t%s\t%s\n", table, describe_handle(handle));
}

void epan_cleanup(void)
{
    FILE *file = fopen(getenv("DECODE_AS"), "w");

    dissector_all_tables_foreach_changed(write_row, file);
    dissector_table_foreach_handle("tcp.port", write_choice, file);
    dissector_table_foreach_handle("tls.port", write_choice, file);
    fclose(file);
    ((void (*)(void))dlsym(RTLD_NEXT, "epan_cleanup"))();
}
