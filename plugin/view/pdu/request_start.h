/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The first segment of a request that spans several. It has no Kafka fields, so that filters match a message once. */
#ifndef KAFKA_VIEW_PDU_REQUEST_START_H
#define KAFKA_VIEW_PDU_REQUEST_START_H

#include "compat.h"

#include "history/connection.h"

/* Describes the request in Info. After the first pass, adds an expert info if its connection closed during it. */
void kafka_request_start_show(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree,
                              const struct kafka_request_start *start);

/* Registers the expert info. Call once. */
void kafka_request_start_register(int proto);

#endif
