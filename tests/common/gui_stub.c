/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * LD_PRELOAD shim that makes the plugin treat tshark as the Wireshark GUI, so that tshark prints the GUI version of the
 * statistics tables. $CAPTURE_FRAMES must be the number of frames in the capture.
 */
#include "compat.h"

#include <stdlib.h>

#if KAFKA_WIRESHARK_AT_LEAST(4, 7)
#include <uiqt/plugin_if.h>
#else
#include <epan/plugin_if.h>
#endif

/* The plugin detects the GUI by the presence of this Qt symbol. */
const char *qVersion(void);

const char *qVersion(void)
{
    return "none";
}

void plugin_if_get_ws_info(ws_info_t **info)
{
    static ws_info_t capture;

    capture.cf_count = (uint32_t)strtoul(getenv("CAPTURE_FRAMES"), NULL, 10);
    *info = &capture;
}
