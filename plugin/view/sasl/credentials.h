/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reports SASL users to Wireshark's credentials tap (Tools > Credentials, tshark -z credentials). */
#ifndef KAFKA_VIEW_SASL_CREDENTIALS_H
#define KAFKA_VIEW_SASL_CREDENTIALS_H

#include "view/show.h"

/* Registers the tap. Call once, after kafka_sasl_register(). */
void kafka_credentials_register(void);

/* Queues the user name and mechanism if the PDU contains a user name and the tap has a listener. */
void kafka_credentials_queue(packet_info *pinfo, const struct kafka_pdu *pdu, bool to_broker);

#endif
