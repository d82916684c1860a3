/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Determines which endpoint of a connection is the client. */
#ifndef KAFKA_STREAM_ROLES_H
#define KAFKA_STREAM_ROLES_H

#include "compat.h"

#include "stream/call.h"

/* In the first pass, makes the sender (if `to_broker`) or receiver the client from this frame on, if none is known. */
void kafka_connection_set_client(struct kafka_connection *connection, const packet_info *pinfo, bool to_broker);

/* Tries to identify the client if it is still unknown, then sets call->to_broker and call->direction. */
void kafka_find_client(struct kafka_call *call);

#endif
