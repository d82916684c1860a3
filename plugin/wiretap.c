/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Entry points of the wiretap plugin, the only kind that capinfos, editcap and mergecap load. Wireshark and tshark also
 * load it, before the dissector plugin.
 */
#include "segment/wiretap.h"

#include "segment/reader.h"

/*
 * Value of WS_PLUGIN_DESC_FILE_TYPE. Older versions of wsutil/plugins.h lack it, and 4.0 does not install that header.
 */
#define PLUGIN_DESC_FILE_TYPE 2

WS_DLL_PUBLIC_DEF const char plugin_version[] = KAFKA_PLUGIN_VERSION;
WS_DLL_PUBLIC_DEF const int plugin_want_major = WIRESHARK_VERSION_MAJOR;
WS_DLL_PUBLIC_DEF const int plugin_want_minor = WIRESHARK_VERSION_MINOR;

WS_DLL_PUBLIC void plugin_register(void);
WS_DLL_PUBLIC uint32_t plugin_describe(void);

void plugin_register(void)
{
    static const wtap_plugin plugin = {kafka_segment_reader_register};

    wtap_register_plugin(&plugin);
}

uint32_t plugin_describe(void)
{
    return PLUGIN_DESC_FILE_TYPE;
}
