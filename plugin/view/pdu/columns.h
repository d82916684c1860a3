/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Updates the Protocol and Info columns. */
#ifndef KAFKA_VIEW_PDU_COLUMNS_H
#define KAFKA_VIEW_PDU_COLUMNS_H

#include "compat.h"

/*
 * Sets the Protocol column, appends one PDU's summary to Info and counts the PDU. `text` is copied. Only the first few
 * PDUs of a frame are listed.
 */
void kafka_columns_add(packet_info *pinfo, const char *text);

#endif
