/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The racks of clients and brokers, which decide the replica that a consumer fetches from (KIP-392). */
#ifndef KAFKA_HISTORY_FETCH_RACKS_H
#define KAFKA_HISTORY_FETCH_RACKS_H

#include "model/identity.h"
#include "wire/body.h"

/* `rack` is not empty and points into the message. In a request, it is the sender's, and `broker` has no meaning. */
typedef void kafka_rack_cb(void *context, int32_t broker, struct kafka_name rack);

/* Reports each rack in a request, or in a response that lists brokers. */
void kafka_each_rack(const struct kafka_body *body, kafka_rack_cb *callback, void *context);

#endif
