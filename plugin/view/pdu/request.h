/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows a request: header, link to the response, and body. */
#ifndef KAFKA_VIEW_PDU_REQUEST_H
#define KAFKA_VIEW_PDU_REQUEST_H

#include "view/pdu/context.h"

/* Call after kafka_pdu_identify(). */
void kafka_request_show(struct kafka_pdu_view *view);

/* Returns whether the PDU is a request whose expected response is missing. Always false in the first pass. */
bool kafka_request_is_unanswered(const struct kafka_pdu_view *view);

#endif
