/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows the breakdown of response times and the number of requests in flight. */
#ifndef KAFKA_VIEW_ANALYSIS_TIMES_H
#define KAFKA_VIEW_ANALYSIS_TIMES_H

#include "history/connection.h"

#include "wire/walk.h"

struct kafka_show;
struct kafka_text;

/* Adds the number of requests in flight on the connection after this message. */
void kafka_times_show_in_flight(struct kafka_show *show, uint32_t in_flight);

/* Adds the components of `elapsed`, the time since the request, under time_item (under show->tree if it is NULL). */
void kafka_times_show(struct kafka_show *show, proto_item *time_item, const struct kafka_exchange *exchange,
                      const nstime_t *elapsed);

/*
 * Appends the main cause of delay to a response's Info text if the response time, excluding intentional waits, reaches
 * the slow_response preference.
 */
void kafka_times_append_slow_reason(struct kafka_text *text, packet_info *pinfo, const struct kafka_pdu *pdu);

/* Adds an expert info if the throttle time in `leaf` is positive. `item` is the leaf's item, or NULL. */
void kafka_times_explain_throttling(struct kafka_show *show, proto_item *item, const struct kafka_leaf *leaf);

/* Registers fields and expert infos. Call once. */
void kafka_times_register(int proto);

#endif
