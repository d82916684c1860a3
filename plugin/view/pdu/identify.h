/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Determines the API, version and title of a PDU. */
#ifndef KAFKA_VIEW_PDU_IDENTIFY_H
#define KAFKA_VIEW_PDU_IDENTIFY_H

#include "view/pdu/context.h"

/*
 * Sets the API, version and title of `view` without adding tree items. For a request, also parses the header and
 * advances the cursor. view->title must be initialized.
 */
void kafka_pdu_identify(struct kafka_pdu_view *view);

/* Returns whether the request for an unmatched response may be missing from the capture. */
bool kafka_pdu_may_lack_request(const struct kafka_pdu_view *view);

#endif
