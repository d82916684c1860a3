/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows a response: header, link to the request (or candidate APIs if there is none), and body. */
#ifndef KAFKA_VIEW_PDU_RESPONSE_H
#define KAFKA_VIEW_PDU_RESPONSE_H

#include "view/pdu/context.h"

/* Call after kafka_pdu_identify(). */
void kafka_response_show(struct kafka_pdu_view *view);

#endif
