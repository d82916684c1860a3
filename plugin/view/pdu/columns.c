/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/pdu/columns.h"

#include <epan/column-info.h>

#include "host/escape.h"
#include "view/packet.h"

/* Maximum number of PDUs listed in Info; a frame can contain thousands. */
#define MAX_SUMMARIES 8

void kafka_columns_add(packet_info *pinfo, const char *text)
{
    uint32_t index = kafka_frame_count_pdu(pinfo);

    text = kafka_printable(pinfo->pool, text);
    if (index == 0) {
        col_set_str(pinfo->cinfo, COL_PROTOCOL, "Kafka");
        col_add_str(pinfo->cinfo, COL_INFO, text);
    } else if (index < MAX_SUMMARIES) {
        col_append_sep_str(pinfo->cinfo, COL_INFO, " | ", text);
    } else if (index == MAX_SUMMARIES) {
        col_append_str(pinfo->cinfo, COL_INFO, " | \xe2\x80\xa6");
    }
    col_set_fence(pinfo->cinfo, COL_INFO);
}
